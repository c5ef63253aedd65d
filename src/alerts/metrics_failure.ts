/**
 * Records why a run could not write its metrics. The scheduler's service may write to fewer folders than an operator's
 * shell, so `status` cannot detect the failure by testing a write itself.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { writeAside } from "../state/atomic_write.ts";
import { statePaths } from "../state/paths.ts";
import { hashOf } from "./problems.ts";

const pathOf = (dir: string, textfile: string): string =>
  join(statePaths(dir).metricsErrors, hashOf(textfile));

/** The error of the last write to `textfile`; undefined if it succeeded. `dir` is the state directory. */
export const metricsFailure = (dir: string, textfile: string): Promise<string | undefined> =>
  Deno.readTextFile(pathOf(dir, textfile)).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  });

/**
 * Records the result of writing a metrics file. `why` is undefined after a success. Never throws, because an unwritable
 * state directory is reported separately.
 */
export async function recordMetricsWrite(
  dir: string,
  textfile: string,
  why: string | undefined,
): Promise<void> {
  const path = pathOf(dir, textfile);
  try {
    if (why === await metricsFailure(dir, textfile)) return;
    if (why === undefined) return await Deno.remove(path);
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeAside(path, why);
  } catch { /* See above. */ }
}
