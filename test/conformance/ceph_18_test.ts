/** Ceph monitors 18.2 on real hosts, only with `--long`. */
import { cephAdapter } from "./adapters/ceph.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(cephAdapter({ base: "trixie" }), "");
