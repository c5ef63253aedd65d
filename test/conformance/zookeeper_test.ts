/** A dynamic ZooKeeper ensemble on real hosts. */
import { dynamicZooKeeper, newestZooKeeper, zooKeeperWithTls } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({
  usual: { adapter: dynamicZooKeeper, plays: "bootstrap add replaceDead" },
  inTurn: [newestZooKeeper, zooKeeperWithTls, dynamicZooKeeper],
});
