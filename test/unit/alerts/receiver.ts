/** Runs of one service whose alerts go to a server on loopback. */
import assert from "node:assert/strict";
import { signals } from "../../../src/alerts/notifier.ts";
import { add, type RunSummary } from "../../../src/alerts/run_summary.ts";
import type { Receivers } from "../../../src/config/alerts.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { events } from "../report/samples.ts";

export const summaryOf = (happenings: readonly Happening[], service = "metadata"): RunSummary =>
  events(service, happenings).reduce<RunSummary | undefined>((sum, e) => add(sum, e), undefined) ??
    assert.fail();

const down: Refusal = {
  rule: "S4",
  evidence: "n3 cannot be reached over SSH (timed out)",
  unblock: "bring n3 back",
  reason: { kind: "memberSilent", member: "a3", node: "n3" },
  remedies: [{ do: "removeMember", node: "n3", replace: true }],
};

const twoOfThree = {
  event: "observed",
  case: "refused",
  state: "held",
  quorum: quorumOf(3, 2),
  faults: { n3: "down" },
  ms: 1,
} as const;

export const hostDown: readonly Happening[] = [
  twoOfThree,
  { event: "refused", refusals: [down] },
  { event: "runEnded", outcome: "refused", changed: 0, ms: 400, why: down.evidence },
];

/** `recover` has worked, and the dead host is still under `members:`. */
export const recovered: readonly Happening[] = [
  { event: "changeStarted", case: "recover", subject: "n1", steps: [] },
  { event: "changeDone", case: "recover", subject: "n1", ms: 1 },
  { ...twoOfThree, quorum: quorumOf(2, 2), faults: {} },
  { event: "refused", refusals: [down] },
  { event: "runEnded", outcome: "unfinished", changed: 2, ms: 400, why: down.evidence },
];

/** Reports one run at the current time, and returns its warnings. */
export async function runWith(
  dir: string,
  alerts: Partial<Receivers>,
  happenings: readonly Happening[],
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const notifier = signals([{
    services: [{ name: "metadata", policy: { alertAfterMs: 0 } }],
    alerts: { on: ["change", "refusal", "failure", "quorumLost", "recovery"], timeoutMs: 30_000, ...alerts },
  }], { dir, host: "mg", version: "1", warn: (text) => warnings.push(text), torn: false });
  for (const one of happenings) {
    notifier.onEvent({ time: new Date().toISOString(), run: "r1", service: "metadata", ...one });
  }
  await notifier.ended("metadata");
  await notifier.close();
  return warnings;
}
