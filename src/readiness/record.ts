/**
 * The last results of the readiness checks in the state directory. They only save work: without them, the checks run again.
 *
 * @module
 */
import { dirname, join } from "node:path";
import * as v from "valibot";
import { emergencies, problemsIn, type Readiness } from "../model/readiness.ts";
import { writeAside } from "../state/atomic_write.ts";
import { fileNameOf } from "../state/paths.ts";

export interface ReadinessRecord extends Readiness {
  /** A hash of the config and the facts that the results depend on. */
  readonly stamp: string;
}

const about = {
  check: v.string(),
  node: v.string(),
  neededFor: v.array(v.picklist(emergencies)),
  replaces: v.exactOptional(v.string()),
};
const schema = v.object({
  stamp: v.string(),
  checkedMs: v.number(),
  results: v.array(v.union([
    v.object({ ...about, result: v.literal("ok") }),
    v.object({
      ...about,
      result: v.picklist(["fails", "unsupported", "unknown"]),
      evidence: v.string(),
      unblock: v.string(),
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

export function isDue(last: ReadinessRecord | undefined, stamp: string, nowMs: number): boolean {
  if (last?.stamp !== stamp) return true;
  const hasFailed = problemsIn(last).some(({ result }) => result !== "unsupported");
  return Math.abs(nowMs - last.checkedMs) >= (hasFailed ? RETRY_MS : DAY_MS);
}
