/**
 * Finds members that run but do not serve. Such a member is restarted after `policy.restartAfter`, unless it loads its data or
 * catches up, or healthy members follow it. The rules allow that only while the other members hold the quorum without it (S6).
 *
 * @module
 */
import type { Statement } from "../../model/advice/advice_steps.ts";
import { advise } from "../../model/advice/advise.ts";
import { expiredOn } from "../../model/facts/certificate_expiry.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import { durationText } from "../../model/text/duration.ts";
import { isStarting } from "../../model/facts/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  type Memory,
  type Observation,
  type Policy,
} from "../../model/facts/observation.ts";
import type { Stall } from "../../model/facts/proof.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { full, heldByPerson } from "../../rules/hosts/node_fit.ts";
import { RETRY, retryBackoff } from "../../rules/steps/retry_backoff.ts";
import { dataOwner } from "./data_fault.ts";
import { backoff, due, dueUnless, type Finding, type Input, refused, wait } from "../input.ts";
import { nodeObjection, objectionsToRunning } from "../objections.ts";
import { progressMark } from "./progress.ts";
import { testOfExiting, unprovenDamage } from "./rebuild.ts";

/**
 * Whether a healthy member names this running member as its leader. The member then works, even if it does not answer
 * Quorate, and its successor might not answer either. A proven write fault outweighs that evidence.
 */
export function isFollowed({ members, nodes }: Observation, leader: Member): boolean {
  if (leader.writeFault !== undefined || leader.diverged) return false;
  if (nodes[leader.node ?? ""]?.process !== "yes") return false;
  return members.some(({ id, health, node = "" }) =>
    id !== leader.id && health === "healthy" && nodes[node]?.view?.leaderId === leader.id
  );
}

/**
 * Whether this member runs or is starting, and may hang. A member that has diverged or has a full disk is excluded,
 * because a restart does not help it.
 */
function mayBeStalled(member: Member, facts: NodeFacts): boolean {
  if (member.role !== "voter" || member.health !== "unhealthy") return false;
  if (member.maintenance || member.diverged || member.writeFault?.fix !== undefined) return false;
  const isRunning = facts.process === "yes" && (facts.unit.active === "active" || isStarting(facts));
  return isRunning && dataOwner(facts) === member.id;
}

/**
 * How long a member may load its data. The limit doubles with each restart that has not helped, so that a slow member
 * finishes in the end.
 */
const loadingLimitMs = ({ attempts }: Memory, node: string, { joinTimeoutMs }: Policy): number =>
  joinTimeoutMs * 2 ** (attempts[caseKey("repairCrashed", node)]?.count ?? 0);

/** Whether the process on this node belongs to the cluster, but is not in its member list. */
export const runsOutside = (seen: Observation, facts: NodeFacts): boolean =>
  facts.process === "yes" && !facts.sharesProcess && memberOn(seen, facts.node) === undefined &&
  typeof facts.data.identity === "object" && facts.data.identity.clusterId === seen.clusterId;

/** Records since when each watched node has made no progress. Returns the same object if nothing has changed. */
export function countStalls(memory: Memory, seen: Observation, wallMs: number, policy: Policy): Memory {
  const { stalled: before = {}, ...rest } = memory;
  const stalled: Record<string, Stall> = {};
  for (const facts of Object.values(seen.nodes)) {
    const { node } = facts;
    if (!isWatched(seen, facts, node in before)) continue;
    const joinTimeoutMs = loadingLimitMs(memory, node, policy);
    const mark = progressMark(before[node], facts, memberOn(seen, node), wallMs, { joinTimeoutMs });
    if (mark !== undefined) stalled[node] = mark;
  }
  if (Object.keys({ ...before, ...stalled }).every((node) => before[node] === stalled[node])) return memory;
  return Object.keys(stalled).length === 0 ? rest : { ...rest, stalled };
}

/**
 * Whether to measure this node's progress, because it is starting, joining, or may hang. Without a quorum no member can
 * make progress, so none is measured.
 */
function isWatched(seen: Observation, facts: NodeFacts, wasWatched: boolean): boolean {
  if (seen.state !== "held") return false;
  const member = memberOn(seen, facts.node);
  if (member === undefined) return runsOutside(seen, facts);
  if (facts.process !== "yes") return facts.process === "no" && facts.unit.active === "activating";
  if (member.role === "learner" && member.caughtUp !== "yes") return true;
  // A member that goes from election to election may miss one check. That does not count as progress, so keep measuring
  // it.
  if (member.health === "unknown") return wasWatched;
  if (isFollowed(seen, member)) return false;
  return mayBeStalled(member, facts);
}

export const stallOf = (input: Input, node: string): Stall | undefined =>
  countStalls(input.memory, input.seen, input.wallMs, input.target.policy).stalled?.[node];

/** Whether the process on this node has made no progress for `policy.restartAfter`. */
export function isStalled(input: Input, node: string): boolean {
  const sinceMs = stallOf(input, node)?.sinceMs;
  return sinceMs !== undefined && input.wallMs - sinceMs >= (input.target.policy.restartAfterMs ?? Infinity);
}

/** The next step for a desired member whose process runs, and which is not healthy. */
export function notServing(input: Input, member: Member, node: HostNode, facts: NodeFacts): Finding {
  const { restartAfterMs, readOnly } = input.target.policy;
  const diagnosis = diagnosisOf(node, facts, member);
  if (member.writeFault?.fix !== undefined) return refused(diagnosis);
  // Check the disk first, so that a member which crashes because of its disk gets the same advice whether or not the
  // check finds a process.
  const badDisk = facts.disk?.readOnly
    ? nodeObjection(node, facts)
    : facts.activity?.crashLoop && full(node, facts);
  if (badDisk !== undefined) return refused(badDisk);
  // Neither a wait nor a restart helps a member whose certificate has expired.
  const paths = facts.activity?.stopped ? [] : expiredOn(facts);
  if (paths.length > 0) {
    return refused({
      ...diagnosis,
      unblock: advise(
        { renew: `what has expired on ${node.name}: ${paths.join(", ")}` },
        ".",
        { note: `\`quorate certs ${input.target.service}\` lists all certificates` },
      ),
      preconditions: [{ kind: "certificateValid", node: node.name, paths }],
    });
  }
  if (facts.activity === undefined || isStarting(facts) || !mayBeStalled(member, facts)) {
    return awaitHealth(node, diagnosis);
  }

  const toHost = nodeObjection(node, facts) ?? heldByPerson(node, facts, "masked");
  // With Restart=always, a check almost never finds a crashing member without a process. One more restart would not help.
  if (facts.activity.crashLoop !== undefined) {
    if (facts.activity.crashLoop.damaged) {
      return toHost === undefined ? rebuild(input, member, node) : refused(toHost);
    }
    const mayTest = toHost === undefined && !input.mayWait;
    return (mayTest ? testOfExiting(input, member, node) : undefined) ?? awaitHealth(node, diagnosis);
  }
  if (restartAfterMs === undefined || readOnly !== undefined) return awaitHealth(node, diagnosis);
  if (isFollowed(input.seen, member)) {
    const note = "Quorate will not restart the member, because it is the leader of healthy members";
    return awaitHealth(node, { ...diagnosis, unblock: advise(diagnosis.unblock, ".", { note }) });
  }

  const restart = { case: "repairCrashed", member, node, stalled: true } as const;
  const key = caseKey("repairCrashed", node.name);
  const isDue = isStalled(input, node.name);
  if (isDue && toHost !== undefined) return refused(toHost);
  if (isDue && !input.mayWait) {
    if (key in input.memory.attempts && facts.activity.damage !== undefined) {
      return rebuild(input, member, node);
    }
    // Use the back-off for a limit of one try. That delays a second restart by minutes, because the first has not
    // helped.
    if (retryBackoff(input.memory, key, 1, input.wallMs) === undefined) return due(restart);
  }
  const objection = toHost ?? objectionsToRunning(input, restart)[0];
  return awaitHealth(node, withRestartOutlook(input, node.name, diagnosis, objection));
}

const awaitHealth = (node: HostNode, refusal: Refusal): Finding =>
  wait(`${node.name} is running but is not healthy yet`, refusal);

function rebuild(input: Input, member: Member, node: HostNode): Finding {
  const refusal = unprovenDamage(input, member, node) ?? backoff(input, caseKey("rebuild", node.name));
  return dueUnless(refusal, { case: "rebuild", member, node });
}

/** Adds to a refusal whether Quorate will restart the member. `objection` is what the rules would say to that restart. */
function withRestartOutlook(
  input: Input,
  node: string,
  diagnosis: Refusal,
  objection: Refusal | undefined,
): Refusal {
  const { memory, target: { policy } } = input;
  const { restartAfterMs = 0 } = policy;

  const mayRetry = objection === undefined && caseKey("repairCrashed", node) in memory.attempts;
  let outlook: Statement = `Quorate restarts the member once it has made no progress for ${
    restartAfterMs / 1000
  } s`;
  if (mayRetry) outlook = "a restart has not helped so far; `quorate apply --retry` tries one more";
  if (objection !== undefined) outlook = `Quorate will not restart the member, because ${objection.evidence}`;

  // The memory of any young process grows for a moment, so only longer work suggests that it loads data.
  const mayLoad = (stallOf(input, node)?.busyMs ?? 0) >= restartAfterMs;
  const limit = durationText(loadingLimitMs(memory, node, policy));
  const ifLoading = mayLoad &&
    advise(
      { note: `it may be loading its data, which is allowed to take ${limit}` },
      ";",
      { if: "it needs longer", raise: "policy.joinTimeout" },
    );
  const refusal = { ...diagnosis, unblock: advise(diagnosis.unblock, ".", { note: outlook }, ifLoading) };
  if (mayRetry) return { ...refusal, remedies: [RETRY] };
  return objection === undefined ? { ...refusal, mayPass: true } : refusal;
}

/** Describes what is wrong with a member whose process runs, and quotes the member's own error if it has logged one. */
export function diagnosisOf(
  node: HostNode,
  facts: NodeFacts,
  { writeFault }: Pick<Member, "writeFault">,
): Refusal {
  const reason = { kind: "notServing", node: node.name } as const;
  const check = findCause(node.name);
  const { stopped, error, crashLoop } = facts.activity ?? {};
  const logged = error === undefined || stopped ? "" : `; its log repeats: ${error}`;
  if (writeFault !== undefined) {
    const evidence = `${node.name} is running but does not count as a voter: ${writeFault.why}${logged}`;
    return { rule: "S5", evidence, unblock: writeFault.fix ?? check, reason };
  }
  if (crashLoop !== undefined) {
    const why = crashLoop.line === undefined ? logged : `; its last error: ${crashLoop.line}`;
    const evidence = `${node.name} keeps crashing, and has been restarted ${facts.unit.restarts} times${why}`;
    return { rule: "S5", evidence, unblock: check, reason };
  }
  const trouble = stopped ? "a signal has stopped its process" : facts.view?.trouble ?? "it serves no reads";
  if (facts.unit.active === "activating") {
    const unblock = advise(
      { wait: "while the member loads its data" },
      ";",
      { if: "loading does not finish", do: check },
    );
    return { rule: "S5", evidence: `${node.name} is still starting: ${trouble}${logged}`, unblock, reason };
  }
  return {
    rule: "S5",
    evidence: `${node.name} is running but is unhealthy: ${trouble}${logged}`,
    unblock: check,
    reason,
  };
}
