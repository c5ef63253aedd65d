/**
 * Classifies states that do not exist yet, so that advice promises only what the rules will permit.
 *
 * @module
 */
import type { Verdict } from "../model/change.ts";
import { project } from "../rules/project.ts";
import { classify } from "./classify.ts";
import type { Input, Judge } from "./input.ts";

const writesLatch = (verdict: Verdict): boolean =>
  verdict.kind === "change" && verdict.change.case === "repairConfig" && verdict.change.latchOnly;

/**
 * The verdict that follows the pending latches, if a member is unhealthy. `apply` latches an adopted cluster before it repairs
 * anything, but the operator needs to know about the repair.
 */
export function afterLatches(input: Input, verdict: Verdict): Verdict {
  const { members } = input.seen;
  if (!writesLatch(verdict) || members.every(({ health }) => health === "healthy")) return verdict;
  let { seen } = input;
  for (const { node, health } of members) {
    if (node !== undefined && health === "healthy") seen = project(seen, { does: "latches", node });
  }
  // The change that writes a latch also corrects the settings that only matter at a first start.
  const drift: Judge["drift"] = (...args) => ({ ...input.judge.drift(...args), firstStart: {} });
  const next = classify({ ...input, seen, judge: { ...input.judge, drift } });
  return next.kind === "steady" ? verdict : next;
}
