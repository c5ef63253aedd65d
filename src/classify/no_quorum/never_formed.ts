/**
 * Recognizes a cluster that an operator or an installer has begun to create. It has never had a quorum, so it has not lost one, and
 * there is nothing to recover.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { FORMER_CLUSTER } from "../../rules/identity/s01_bootstrap.ts";
import type { Input } from "../input.ts";

const hasNeverJoined = ({ view }: NodeFacts): boolean => view?.neverJoined === true;
const hasNoMember = ({ data }: NodeFacts): boolean => data.state === "empty" || data.state === "pristine";

/**
 * Whether the cluster has never had a quorum: one member reports that, and every other voter is known to have no
 * history either.
 */
export function neverHadQuorum({ seen, memory, target }: Input): boolean {
  if (seen.state !== "lost" || memory.clusterId !== undefined) return false;
  if (seen.members.some(({ node }) => node === undefined)) return false;
  const hosts = target.nodes.map(({ name }) => seen.nodes[name]);
  return hosts.some((facts) => facts !== undefined && hasNeverJoined(facts)) &&
    hosts.every((facts) => facts?.latch === "none" && (hasNeverJoined(facts) || hasNoMember(facts)));
}

/**
 * The refusal for a cluster that has never formed. Its members may have been recreated in place of a former cluster, so
 * only an operator may complete it (S1).
 */
export function notFormed({ seen, target }: Input): Refusal {
  const hosts = target.desired.flatMap(({ name }) => seen.nodes[name] ?? []);
  const started = hosts.filter(hasNeverJoined).map(({ node }) => node);
  const missing = hosts.filter(hasNoMember).map(({ node }) => node);
  const [first = "NODE"] = started;
  const lacksMembers = 2 * started.length <= hosts.length;
  return {
    rule: "S1",
    nodes: lacksMembers ? missing : started,
    reason: { kind: "notThisService", nodes: started },
    certainty: "proven",
    evidence: `no member has data from a quorum: the service runs on ${started.join(", ")}` +
      (missing.length === 0 ? "" : `, and has no data on ${missing.join(", ")}`),
    unblock: lacksMembers
      ? advise({
        if: "this cluster is meant to be new",
        start: `a member on ${missing.join(", ")}, created as that on ${first} was`,
      })
      : causesIn(seen)?.cure ?? findCause(first),
    preconditions: [{ kind: "membersConnected", nodes: hosts.map(({ node }) => node) }],
    loses: FORMER_CLUSTER,
  };
}
