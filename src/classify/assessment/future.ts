/**
 * Classifies states that do not exist yet, so that advice promises only what the rules will permit.
 *
 * @module
 */
import { hasFailed } from "../../model/facts/member_process.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { project } from "../../playbook/projection.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import type { Input, Judge } from "../input.ts";
import { recentFailedStarts } from "../no_quorum/lost_quorum.ts";
import { stallOf } from "../repairs/stalled.ts";
import { decide } from "../decide.ts";
import { imagine } from "../imagine.ts";

const writesLatch = (verdict: Verdict): boolean =>
  verdict.kind === "change" && verdict.change.case === "repairConfig" && verdict.change.latchOnly;

/**
 * The verdict that follows the pending latches, if a member is unhealthy or missing. `apply` writes the latches of an
 * adopted cluster before it repairs anything, but the operator needs to know about the repair.
 */
export function afterLatches(input: Input, verdict: Verdict): Verdict {
  const { members } = input.seen;
  const isComplete = input.target.desired.every(({ name }) => members.some(({ node }) => node === name));
  const isHealthy = isComplete && members.every(({ health }) => health === "healthy");
  if (!writesLatch(verdict) || isHealthy) return verdict;
  let { seen } = input;
  for (const { node, health } of members) {
    if (node !== undefined && health === "healthy") seen = project(seen, { does: "latches", node });
  }
  // The change that writes a latch also corrects the settings that only matter at a first start.
  const drift: Judge["drift"] = (...args) => ({ ...input.judge.drift(...args), firstStart: {} });
  const next = decide(imagine({ ...input, seen, judge: { ...input.judge, drift } })).verdict;
  return next.kind === "steady" ? verdict : next;
}

/** The restart that `apply` makes after `policy.restartAfter`, if this node's process is frozen and the rules then permit it. */
export function restartOfFrozen(input: Input, node: string): Verdict | undefined {
  const facts = input.seen.nodes[node];
  const stall = stallOf(input, node);
  if (facts === undefined || !isFrozen(facts) || stall === undefined) return undefined;
  const memory = { ...input.memory, stalled: { [node]: stall } };
  const wallMs = input.wallMs + (input.target.policy.restartAfterMs ?? 0);
  const future = imagine({ ...input, memory, wallMs, mayWait: false });
  const verdict = afterLatches(future, decide(future).verdict);
  const isRestart = verdict.kind === "change" && verdict.change.case === "repairCrashed" &&
    verdict.change.node.name === node;
  return isRestart ? verdict : undefined;
}

/** The state after the pending restart, if a recent run has started the same members and they have failed again. */
export function afterFailedRestart(input: Input, verdict: Verdict): Input | undefined {
  if (verdict.kind !== "change" || verdict.change.case !== "restart") return undefined;
  // Count only the members that still run without a quorum, or are still failed. One that is merely stopped, or whose
  // settings have changed, may have been fixed since.
  const startedWithoutQuorum = recentFailedStarts(input).flatMap((node) => input.seen.nodes[node] ?? [])
    .filter((facts) => facts.process === "yes" || (hasFailed(facts) && !facts.changedSinceExit)).map((
      { node },
    ) => node);
  return startedWithoutQuorum.length === 0
    ? undefined
    : imagine({ ...input, startedWithoutQuorum, mayWait: false });
}
