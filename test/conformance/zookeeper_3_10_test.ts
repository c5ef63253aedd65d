/** A dynamic ensemble of ZooKeeper 3.10 on real hosts, only with `--long`. */
import { newestZooKeeper } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(newestZooKeeper, "");
