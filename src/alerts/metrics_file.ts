/**
 * Updates a metrics file, one process at a time.
 *
 * @module
 */
import { writeAside } from "../state/atomic_write.ts";
import { statePaths } from "../state/paths.ts";
import { reasonOf } from "../state/state_error.ts";
import { PATIENCE_MS, withLocks } from "./file_locks.ts";
import { metricsText, type Samples, samplesIn } from "./metrics.ts";
import { recordMetricsWrite } from "./metrics_failure.ts";

export interface MetricsOptions {
  /** The state directory. */
  readonly dir: string;
  readonly version: string;
  /** How long to wait for the lock of another process. */
  readonly patienceMs?: number;
  warn(text: string): void;
}

/** Applies `update` to the samples in a metrics file. A failure is a warning, and is recorded for `status`. */
export function updateMetricsFile(
  textfile: string,
  update: (samples: Samples) => Samples,
  { dir, version, patienceMs = PATIENCE_MS, warn }: MetricsOptions,
): Promise<void> {
  return withLocks([statePaths(dir).metricsLock], patienceMs, async () => {
    try {
      const text = await Deno.readTextFile(textfile).catch((error) => {
        if (error instanceof Deno.errors.NotFound) return "";
        throw error;
      });
      // The exporter reads the file as another user.
      await writeAside(textfile, metricsText(update(samplesIn(text)), version, textfile), 0o644);
      await recordMetricsWrite(dir, textfile, undefined);
    } catch (error) {
      warn(`the metrics ${textfile} could not be written: ${reasonOf(error)}`);
      const isMissing = error instanceof Deno.errors.NotFound;
      await recordMetricsWrite(dir, textfile, isMissing ? "its folder did not exist" : reasonOf(error));
    }
  });
}
