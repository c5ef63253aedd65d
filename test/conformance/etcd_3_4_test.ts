/** etcd 3.4 on real hosts, only with `--long`. Each command is compared with its declared effect. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(etcdAdapter({ etcd: "3.4" }), "", { effects: true });
