/** Ceph monitors on real hosts. */
import { RetryingMonitors } from "../lab/ceph_kit.ts";
import { cephAdapter } from "./adapters/ceph.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({
  usual: { adapter: cephAdapter(), plays: "repairWiped" },
  inTurn: [cephAdapter({ base: "trixie" }, RetryingMonitors), cephAdapter({}, RetryingMonitors)],
});
