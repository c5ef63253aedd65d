/** Ceph monitors 16.2 on real hosts. */
import { cephAdapter } from "./adapters/ceph.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(cephAdapter(), "repairWiped");
