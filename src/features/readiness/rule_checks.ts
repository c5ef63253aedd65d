/**
 * Assesses the changes that would follow a failure: a member loses its disk, its host, or the quorum. The real change gets the same
 * assessment, so the answers stay right when a rule changes. Pure.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { advise } from "../../model/advice/advise.ts";
import { approving } from "../../model/policy/allowed_work.ts";
import type { Change } from "../../model/runs/change.ts";
import { quorumOver } from "../../model/network/network.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { Emergency, ReadinessResult } from "../../model/problems/readiness.ts";
import type { Objection } from "../../model/problems/refusal.ts";
import { assessChange } from "../../classify/assessment/assess.ts";
import { clusterObjections, nodeObjection, policyObjections } from "../../classify/objections.ts";
import { spareObstacle } from "../../classify/spares/choice.ts";
import { afterFailure, lostHost, stopped, wiped } from "./failures.ts";

/** A voter on a node of the config. */
export interface Voter {
  readonly member: Member;
  readonly node: HostNode;
}

/**
 * Converts the rules' answer for one node to a readiness result. There is none if the refusal clears without an
 * operator, for example with the first `apply`.
 */
export function ruled(
  node: HostNode,
  emergency: Emergency,
  refusal: Objection | undefined,
): readonly ReadinessResult[] {
  const about = { node: node.name, neededFor: [emergency] };
  if (refusal === undefined) return [{ ...about, check: "rules", result: "ok" }];
  const { rule, reason, evidence, unblock, passes, actionable } = refusal;
  const limit = reason?.kind === "unsupported" ? reason.what : undefined;
  if (passes || actionable === false || limit === "unnamed") return [];
  // Skip this limitation, because a test on the nodes reports it, and also finds OSDs on other hosts.
  if (limit === "besideOsds") return [];
  // Do not show the refusal's command. It is meant for the day of the failure, and today it would discard a healthy
  // member's data.
  const advice = refusal.untilConfirmed
    ? advise({ nothing: "`quorate status` names the command after such a failure" })
    : unblock;
  const isLimit = refusal.isLimit ||
    (limit !== undefined && (emergency === "recover" || emergency === "restore"));
  return [{
    ...about,
    check: `rule:${rule}`,
    result: isLimit ? "unsupported" : "fails",
    evidence,
    unblock: advice,
  }];
}

/** Whether a policy rule would hold the change back. `policy.allow` does not count: it only asks for an approval. */
function heldBack(input: Input, change: Change): Objection | undefined {
  const target = { ...input.target, policy: approving(input.target.policy) };
  return policyObjections({ ...input, target }, change)[0];
}

const firstObjection = (input: Input, change: Change): Objection | undefined =>
  assessChange(input, change)[0] ?? heldBack(input, change);

/** Whether the member would be repaired after it has lost its data. */
export function repairResult(input: Input, { member, node }: Voter): readonly ReadinessResult[] {
  const { seen } = input;
  const facts = seen.nodes[node.name];
  if (facts === undefined) return [];
  const after = afterFailure(seen, [wiped(facts)]);
  const change: Change = { case: "repairWiped", member: { ...member, health: "unhealthy" }, node };
  const ofNode = nodeObjection(node, facts);
  // Report nothing if a present fault, such as a blocked path, leaves no tolerance for this failure. The assessment
  // reports that once, not for each node.
  if (ofNode === undefined && after.state !== "held") return [];
  return ruled(node, "repair", ofNode ?? firstObjection({ ...input, seen: after }, change));
}

/**
 * Reports a voter that cannot create files in its data directory. It is unlikely to survive the election that another
 * member's failure causes.
 */
export function writeResult({ seen }: Input, { node }: Voter): readonly ReadinessResult[] {
  const dir = seen.nodes[node.name]?.unwritable;
  return dir === undefined ? [] : [{
    check: "writable-data",
    node: node.name,
    neededFor: ["repair"],
    result: "fails",
    evidence: `the member cannot write to ${dir}`,
    unblock: advise({ correct: "the owner and the permissions of that directory and its files" }),
  }];
}

/** Whether `recover` and `restore` would accept this node after all members have stopped. */
export function recoveryResults(input: Input, { member, node }: Voter): readonly ReadinessResult[] {
  const { seen } = input;
  const members = seen.members.map((m): Member => ({ ...m, health: "unhealthy", leader: false }));
  const nodes = Object.fromEntries(Object.values(seen.nodes).map((f) => [f.node, stopped(f)]));
  const after: Observation = { ...seen, state: "lost", members, nodes, quorum: quorumOver(members) };
  const beginning = { node, others: [], former: [], token: "", decided: false, memberId: member.id };
  return ([
    { case: "recover", ...beginning },
    { case: "restore", ...beginning, snapshot: { path: "", sha256: "" } },
  ] as const).flatMap((change) =>
    ruled(
      node,
      change.case,
      nodeObjection(node, seen.nodes[node.name]) ?? firstObjection({ ...input, seen: after }, change),
    )
  );
}

/** Whether the spare would replace the member after its host is lost. */
export function replaceResult(
  input: Input,
  { member, node }: Voter,
  spare: HostNode,
): readonly ReadinessResult[] {
  const seen = { ...afterFailure(input.seen, [lostHost(node)]), state: input.seen.state };
  const after = { ...input, seen };
  const dead: Member = { ...member, health: "unhealthy" };
  const refusal = clusterObjections(input)[0] ?? spareObstacle(after, node, spare) ??
    heldBack(after, { case: "replace", member: dead, oldNode: node, node: spare, dead: true });
  const setting = refusal?.remedies?.find((remedy) => remedy.do === "set");
  const otherwise = advise({ addMember: "voters" }, "or", { unset: [spare.name, "`spares:`"] });
  // The advice of the quorum rules is meant for the time after the failure, but a setting can be made now.
  const advised = refusal?.rule !== "S6" && refusal?.rule !== "S7" ? refusal : {
    ...refusal,
    unblock: setting === undefined
      ? advise(otherwise, ".", { note: `a loss of ${node.name} needs an operator` }, ":", refusal.unblock)
      : advise({ set: `${setting.key}: ${setting.value}` }, ",", otherwise),
  };
  return ruled(spare, "replace", advised).map((one) => ({ ...one, replaces: node.name }));
}
