/**
 * The last results of the readiness checks in the state directory. They only save work: without them, the checks run again.
 *
 * @module
 */
import { dirname, join } from "node:path";
import * as v from "valibot";
import { emergencies, problemsIn, type Readiness, type ReadinessResult } from "../../model/readiness.ts";
import { writeAside } from "../../state/atomic_write.ts";
import { fileNameOf } from "../../state/paths.ts";

export interface Stamps {
  /** A hash of the config and the facts that the results depend on. */
  readonly stamp: string;
  /** The same for the tests on each node. */
  readonly nodeStamps?: Readonly<Record<string, string>>;
}

/** `checkedMs` is when all tests last ran, so no result is older. */
export interface ReadinessRecord extends Readiness, Stamps {
  /** When some of the tests ran again. */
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
      unblock: v.string(),
      byDesign: v.exactOptional(v.literal(true)),
    }),
  ])),
});

const pathOf = (dir: string, service: string): string =>
  join(dir, "readiness", `${fileNameOf(service)}.json`);

/** Undefined if there is none, or if it cannot be read. `dir` is the state directory. */
export function readReadiness(dir: string, service: string): ReadinessRecord | undefined {
  try {
    return v.parse(schema, JSON.parse(Deno.readTextFileSync(pathOf(dir, service))));
  } catch {
    return undefined;
  }
}

export async function writeReadiness(dir: string, service: string, record: ReadinessRecord): Promise<void> {
  const path = pathOf(dir, service);
  await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeAside(path, `${JSON.stringify(record)}\n`);
}

const DAY_MS = 86_400_000;
/** After a failed test, so that its correction shows soon. */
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
