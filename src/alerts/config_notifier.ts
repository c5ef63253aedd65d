/**
 * Reports the files of a config that do not load, by alerts and in the metrics. A failure here is a warning.
 *
 * @module
 */
import { reasonOf } from "../state/state_error.ts";
import { statePaths } from "../state/paths.ts";
import { sendInBatches } from "./batches.ts";
import { type FileTransition, fileTransitions, type LoadedFile, type Occasion } from "./config_incidents.ts";
import { type ConfigRecord, type FileRecord, openConfigRecord } from "./config_record.ts";
import { PATIENCE_MS, withLocks } from "./file_locks.ts";
import { afterDelivery, type Alert } from "./incident.ts";
import { withBrokenConfig } from "./metrics.ts";
import { type MetricsOptions, updateMetricsFile } from "./metrics_file.ts";

/**
 * Sends the alerts and writes the metrics about a config's files. `config` is the absolute path of the file or the
 * folder. Returns the heartbeat URLs of the files that do not load.
 */
export function reportConfig(
  config: string,
  files: readonly LoadedFile[],
  occasion: Occasion,
  options: MetricsOptions,
): Promise<readonly string[]> {
  const { dir, warn } = options;
  return withLocks([statePaths(dir).configsLock], PATIENCE_MS, async () => {
    const { record, write } = await openConfigRecord(dir, config);
    const transitions = fileTransitions(record, files, occasion);
    for (const { path, isBroken, destinations: { textfile } } of transitions) {
      if (textfile === undefined) continue;
      await updateMetricsFile(textfile, (samples) => withBrokenConfig(samples, path, isBroken), options);
    }
    const deliveries = transitions.flatMap(({ alerts, destinations: { alerts: receivers } }) =>
      receivers === undefined ? [] : alerts.map((alert) => ({ alert, receivers }))
    );
    const errors = await sendInBatches(deliveries, dir, warn);
    const delivered = new Set(deliveries.map(({ alert }) => alert).filter((alert) => !errors.has(alert)));
    await write(recordAfter(record, transitions, delivered)).catch((error) =>
      warn(`the receivers of ${config} could not be stored in ${dir}: ${reasonOf(error)}`)
    );
    return transitions.flatMap(({ isBroken, destinations }) =>
      isBroken ? destinations.alerts?.heartbeat ?? [] : []
    );
  });
}

function recordAfter(
  before: ConfigRecord,
  transitions: readonly FileTransition[],
  delivered: ReadonlySet<Alert>,
): ConfigRecord {
  const after: Record<string, FileRecord> = { ...before };
  for (const transition of transitions) {
    const { path, valid, destinations } = transition;
    const isOver = transition.isLastAlert && transition.alerts.every((alert) => delivered.has(alert));
    const incident = isOver ? undefined : afterDelivery(transition, delivered);
    const hasDestination = [valid, incident && destinations].some((one) =>
      (one?.alerts ?? one?.textfile) !== undefined
    );
    if (!hasDestination || (valid ?? incident) === undefined) delete after[path];
    else after[path] = { valid, ...incident && { incident, reported: destinations } };
  }
  return after;
}
