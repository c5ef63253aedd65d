/**
 * Whether the other members have shown that they hold the quorum without a member that was stopped.
 *
 * Where every check needs an answer of a majority, as in etcd, ZooKeeper and Kafka, any check that began after the stop
 * shows that. But a member may also answer under a lease of the former quorum, as Ceph's monitors do for 5 s. Such an answer
 * still names the stopped member, in its quorum or as its leader, and proves nothing.
 *
 * @module
 */
import { type Member, memberOn, type Observation } from "../facts/observation.ts";
import { known, type Tri } from "../facts/tri.ts";
import { failedWriteProbes, hasCommittedProbe } from "../facts/write_probe.ts";

/** Whether the evidence for the quorum may come from a quorum that has this member. */
export function isStillCounted(seen: Observation, { id, node }: Member): boolean {
  // A lease serves no write.
  if (hasCommittedProbe(seen)) return false;
  return seen.members.some((other) => {
    if (other.node === node || other.role !== "voter" || other.health !== "healthy") return false;
    const view = seen.nodes[other.node ?? ""]?.view;
    return view?.leaderId === id || view?.inQuorum?.includes(id) === true;
  });
}

/** Whether a healthy majority serves without the member on this node. All facts must be newer than its stop. */
export function holdsQuorumWithout(seen: Observation, node: string): Tri {
  if (seen.state !== "held") return seen.state === "unknown" ? "unknown" : "no";
  if (failedWriteProbes(seen).length > 0) return "unknown";
  const member = memberOn(seen, node);
  const mayHaveHelped = seen.nodes[node]?.process === "yes" || member?.health === "healthy";
  if (mayHaveHelped || (member !== undefined && isStillCounted(seen, member))) return "no";
  return known(seen.quorum.healthy >= seen.quorum.needed);
}
