/** A static ZooKeeper ensemble on real hosts, only with `--long`. */
import { staticZooKeeper } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({ inTurn: [staticZooKeeper] });
