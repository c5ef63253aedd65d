/** The example plugin on real hosts. */
import { metadAdapter } from "./adapters/metad.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({
  usual: { adapter: metadAdapter, plays: "bootstrap replace repairWiped" },
  inTurn: [metadAdapter],
});
