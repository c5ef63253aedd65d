/**
 * Chooses the members that are restarted at the same time, because they run with expired files. The rolling restart cannot do
 * that: it needs all members healthy, and a restarted member cannot connect to peers that still present expired certificates.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
import { memberOn, type Observation, voters } from "../model/observation.ts";
import { quorumText } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";

interface Restarts {
  readonly nodes: readonly HostNode[];
  readonly refusals: readonly Refusal[];
}

/**
 * A node in maintenance is never restarted. A quorum is interrupted only if no majority with valid files can form otherwise, and
 * not during a maintenance.
 */
export function expiredRestarts(expired: readonly HostNode[], seen: Observation): Restarts {
  const free = expired.filter(({ name }) => seen.nodes[name]?.hold === undefined);
  const all = voters(seen), isVoter = ({ name }: HostNode): boolean => all.some((m) => m.node === name);
  const isHalf = 2 * free.filter(isVoter).length >= all.length && !all.some((m) => m.maintenance);
  if (seen.state !== "held" || isHalf) return { nodes: free, refusals: [] };
  const nodes = free.filter(({ name }) => memberOn(seen, name)?.health !== "healthy");
  // A member that fails its check may still vote over the connections that it has.
  const names = nodes.filter(isVoter).map(({ name }) => name).join(", ");
  if (names === "" || seen.quorum.margin >= 0) return { nodes, refusals: [] };
  return {
    nodes: nodes.filter((node) => !isVoter(node)),
    refusals: [{
      rule: "S6",
      evidence: `restarting ${names} to replace expired certificates would leave ${quorumText(seen.quorum)}`,
      unblock:
        `restore the other members first, or restart the service on ${names} when downtime is acceptable`,
    }],
  };
}
