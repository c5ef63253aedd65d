/** The etcd of Debian 13 on real hosts, only with `--long`. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(etcdAdapter({ etcd: "3.5", base: "trixie" }), "");
