/** A dynamic ZooKeeper ensemble on real hosts. */
import { dynamicZooKeeper } from "./adapters/zookeeper.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(dynamicZooKeeper, "bootstrap add replaceDead");
