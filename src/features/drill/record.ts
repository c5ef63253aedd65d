/**
 * The last drill of a service in the state directory, and what follows from it: whether the next one is due, and what has failed
 * or is overdue.
 *
 * @module
 */
import * as v from "valibot";
import { asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import {
  type Drill,
  type DrillCheck,
  drillParts,
  type DrillPolicy,
  drillResults,
  preflightSubject,
  verdictOf,
} from "../../model/policy/drill.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";

interface DrillRecord {
  /** The last drill that ran to its end. */
  readonly last?: Drill | undefined;
  /** When the scheduler first found a drill due, and when it last started one. Both are removed when a drill ends. */
  readonly dueMs?: number | undefined;
  readonly triedMs?: number | undefined;
}

const time = v.pipe(v.string(), v.isoTimestamp());
const schema = v.object({
  last: v.optional(v.object({
    service: v.string(),
    plugin: v.string(),
    startedAt: time,
    endedAt: time,
    checks: v.array(v.object({
      part: v.picklist(drillParts),
      subject: v.string(),
      result: v.picklist(drillResults),
      evidence: v.string(),
      unblock: v.exactOptional(v.string()),
      ms: v.exactOptional(v.number()),
    })),
  })),
  dueMs: v.optional(v.number()),
  triedMs: v.optional(v.number()),
});

const recordOf = (dir: string, service: string) =>
  storedRecord<DrillRecord>(servicePaths(dir, service).lastDrill, schema);

/** `dir` is the state directory. An unreadable record counts as empty, so that a drill is due. */
export const readDrillRecord = (dir: string, service: string): DrillRecord =>
  recordOf(dir, service).read().value ?? {};

export const writeDrillRecord = (dir: string, service: string, record: DrillRecord): Promise<void> =>
  recordOf(dir, service).write(record);

/** A test that could not run must not clear the alert of its earlier failure, so the record keeps that failure. */
export function withOpenFailures(drill: Drill, earlier: Drill | undefined): Drill {
  const failures = earlier?.checks.filter(({ result }) => result === "failed") ?? [];
  const checks = drill.checks.flatMap(({ isPostponed, ...check }) => {
    const open = isPostponed ? failures.filter((failure) => standsFor(check, failure)) : [];
    return open.length > 0 ? open : [check];
  });
  return { ...drill, checks };
}

/** A postponed test without a subject stands for all tests of its part, and that of a spare also for its preflight. */
const standsFor = ({ part, subject }: DrillCheck, other: DrillCheck): boolean =>
  part === other.part && (subject === "" || [subject, preflightSubject(subject)].includes(other.subject));

/** A drill that has failed or was interrupted is repeated after this time, or after its interval if that is shorter. */
const RETRY_MS = 6 * 3_600_000;
/** A drill is overdue when it is late by a quarter of its interval, or by this time if that is longer. */
const GRACE_MS = 3_600_000;

export function isDrillDue({ last, triedMs }: DrillRecord, everyMs: number, nowMs: number): boolean {
  const retryMs = Math.min(RETRY_MS, everyMs);
  // A time in the future, after the clock was set back, must not suspend the drills.
  const hasPassed = (ms: number, sinceMs: number): boolean => Math.abs(nowMs - sinceMs) >= ms;
  if (triedMs !== undefined && !hasPassed(retryMs, triedMs)) return false;
  return last === undefined ||
    hasPassed(verdictOf(last.checks) === "failed" ? retryMs : everyMs, Date.parse(last.endedAt));
}

/**
 * One entry for each failed check of the last drill, and one if the next drill is overdue. Without `policy.drill.every` there are
 * none, because no later drill would clear them.
 */
export function drillProblems(
  dir: string,
  service: string,
  { everyMs }: DrillPolicy = {},
  nowMs: number,
): readonly Pick<Refusal, "evidence" | "unblock">[] {
  if (everyMs === undefined) return [];
  const { last, dueMs = nowMs } = readDrillRecord(dir, service);
  const command = `quorate drill ${service}` as const;
  const lateMs = nowMs - (last === undefined ? dueMs : Date.parse(last.endedAt) + everyMs);
  const graceMs = last === undefined ? GRACE_MS : Math.max(everyMs / 4, GRACE_MS);
  const failures = (last?.checks ?? []).filter(({ result }) => result === "failed").map((check) => {
    const name = `${check.part} ${check.subject}`.trim();
    return {
      evidence: `the drill of ${last?.endedAt} failed: ${name}: ${check.evidence}`,
      unblock: advise(
        check.unblock === undefined ? { correct: "that" } : asAdvice(check.unblock),
        "then",
        { run: command },
      ),
    };
  });
  if (lateMs <= graceMs) return failures;
  const history = last ? `the last one was at ${last.endedAt}` : "there was none yet";
  return [...failures, {
    evidence: `the drill is overdue; ${history}`,
    unblock: advise({ note: `\`${command}\` runs it now` }),
  }];
}
