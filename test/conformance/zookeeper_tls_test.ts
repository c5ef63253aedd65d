/** ZooKeeper with TLS on real hosts, only with `--long`. */
import { zooKeeperWithTls } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(zooKeeperWithTls, "");
