/**
 * S33: a run changes only the hosts of its own cluster. A host is under `nodes:`, or it is a former member of the cluster that
 * serves this config, or the operator has given it up in a recovery. The argument is in docs/design/copies.md.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { whyInOtherUse, whyNotPermitted } from "../../model/quorum/former_host.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/**
 * Refuses a command on a host that this run may not change. The step runner calls it before sending any command.
 * `places` has names of nodes, or `management`.
 */
export const foreignHost = (
  target: Target,
  seen: Observation,
  places: readonly string[],
): Refusal | undefined =>
  places.flatMap((name) => name === "management" ? [] : forbidsHost(target, seen, name) ?? [])[0];

function forbidsHost({ nodes }: Target, seen: Observation, name: string): Refusal | undefined {
  const node = nodes.find((other) => other.name === name);
  const why = node === undefined ? "Quorate has no record of it" : whyNotOwn(nodes, seen, node);
  return why === undefined ? undefined : {
    rule: "S33",
    evidence: `${node?.host ?? name} is not under \`nodes:\`, and ${why}`,
    unblock: advise({ if: "Quorate is to change that host", listHost: "it" }),
    reason: { kind: "notInConfig", node: name },
  };
}

function whyNotOwn(nodes: readonly HostNode[], seen: Observation, node: HostNode): string | undefined {
  if (node.former === undefined) return undefined;
  const facts = seen.nodes[node.name];
  return whyNotPermitted(nodes, seen, node.former) ?? (facts && whyInOtherUse(seen, node.former, facts));
}
