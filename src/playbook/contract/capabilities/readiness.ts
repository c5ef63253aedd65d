import type { HostNode, NodeFacts } from "../../../model/node.ts";
import type { Observation } from "../../../model/observation.ts";
import type { Need, Outlook } from "../node_tests.ts";

/** Hooks of plugins that were written before `nodeTests`. */
export interface ReadinessCapability {
  /** @deprecated Use an entry of `nodeTests` with `when: "member"`. */
  memberNeeds?(node: HostNode, seen: Observation): readonly Need[];
  /** @deprecated Use an entry of `nodeTests` with `when: "join"`. */
  spareNeeds?(node: HostNode, seen: Observation): readonly Need[];
  /** @deprecated Use an entry of `nodeTests` with `when: "audit"`. */
  outlook?(node: HostNode, facts: NodeFacts, seen: Observation): Outlook;
}
