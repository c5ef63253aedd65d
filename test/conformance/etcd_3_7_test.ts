/** etcd 3.7 on real hosts, only with `--long`. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(etcdAdapter({ etcd: "3.7" }), "");
