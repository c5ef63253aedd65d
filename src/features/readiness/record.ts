/**
 * The last results of the readiness checks in the state directory. They only save work: without them, the checks run again.
 *
 * @module
 */
import * as v from "valibot";
import { asAdvice } from "../../model/advice/advice_text.ts";
import {
  emergencies,
  problemsIn,
  type Readiness,
  type ReadinessResult,
} from "../../model/problems/readiness.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";

export interface Stamps {
  /** A hash of the config and the facts that the results depend on. */
  readonly stamp: string;
  /** Like `stamp`, for the tests on each node. */
  readonly nodeStamps?: Readonly<Record<string, string>>;
}

/** The stored results. `checkedMs` is when all tests last ran, so no result is older than that. */
export interface ReadinessRecord extends Readiness, Stamps {
  /** When some of the tests were last repeated. */
  readonly repeatedMs?: number;
}

const about = {
  check: v.string(),
  node: v.string(),
  neededFor: v.array(v.picklist(emergencies)),
  replaces: v.exactOptional(v.string()),
};
const schema = v.object({
  stamp: v.string(),
  nodeStamps: v.exactOptional(v.record(v.string(), v.string())),
  checkedMs: v.number(),
  repeatedMs: v.exactOptional(v.number()),
  results: v.array(v.union([
    v.object({ ...about, result: v.literal("ok") }),
    v.object({
      ...about,
      result: v.picklist(["fails", "unsupported", "unknown"]),
      evidence: v.string(),
      unblock: v.pipe(v.string(), v.transform(asAdvice)),
      byDesign: v.exactOptional(v.literal(true)),
    }),
  ])),
});

const recordOf = (dir: string, service: string) =>
  storedRecord<ReadinessRecord>(servicePaths(dir, service).readiness, schema);

/** Reads the stored results. Undefined if there are none, or if they cannot be read. `dir` is the state directory. */
export const readReadiness = (dir: string, service: string): ReadinessRecord | undefined =>
  recordOf(dir, service).read().value;

export const writeReadiness = (dir: string, service: string, record: ReadinessRecord): Promise<void> =>
  recordOf(dir, service).write(record);

const DAY_MS = 86_400_000;
/** How soon a failed test is repeated, so that a fix is noticed quickly. */
const RETRY_MS = 3_600_000;

function isOld(last: ReadinessRecord, nowMs: number): boolean {
  const hasFailed = problemsIn(last).some(({ result }) => result !== "unsupported");
  return Math.abs(nowMs - last.checkedMs) >= (hasFailed ? RETRY_MS : DAY_MS);
}

export const isDue = (last: ReadinessRecord | undefined, stamp: string, nowMs: number): boolean =>
  last?.stamp !== stamp || isOld(last, nowMs);

/** The tests that need not run again: they have passed recently, and their node has not changed since. */
export function stillPassed(
  last: ReadinessRecord | undefined,
  { nodeStamps = {} }: Stamps,
  nowMs: number,
): readonly ReadinessResult[] {
  if (last === undefined || isOld(last, nowMs)) return [];
  return last.results.filter(({ check, node }) =>
    node in nodeStamps && last.nodeStamps?.[node] === nodeStamps[node] &&
    !problemsIn(last).some((problem) => problem.node === node && problem.check === check)
  );
}
