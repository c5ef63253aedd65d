/** Ceph monitors on real hosts. */
import { cephAdapter } from "./adapters/ceph.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({
  usual: { adapter: cephAdapter(), plays: "repairWiped" },
  inTurn: [cephAdapter({ base: "trixie" }), cephAdapter()],
});
