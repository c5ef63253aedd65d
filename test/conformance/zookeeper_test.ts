/** ZooKeeper on real hosts. The default run has only a dynamic ensemble without TLS. */
import { dynamicZooKeeper, staticZooKeeper, zooKeeperWithTls } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(dynamicZooKeeper, "bootstrap add replaceDead znode");
conformsOnHosts(staticZooKeeper, "");
conformsOnHosts(zooKeeperWithTls, "");
