/**
 * Remembers where the alerts and metrics of a config go, so that they still have a destination when the config no longer loads.
 * The record belongs to the config's path, because two configs may use the same service name.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import type { Receivers } from "../config/alerts.ts";
import { statePaths } from "../state/paths.ts";
import { type OpenRecord, openRecord } from "./fallback_record.ts";
import type { AlertIncident } from "./incident.ts";
import { hashOf } from "./problems.ts";

/** Where the alerts and metrics of one config file go. */
export interface Destinations {
  readonly services: readonly string[];
  readonly alerts?: Receivers | undefined;
  readonly textfile?: string | undefined;
}

export interface FileRecord {
  /** The destinations from the last time that the file loaded. */
  readonly valid?: Destinations | undefined;
  /** Where the file's error was reported. Set while the file does not load, or the end of its incident is undelivered. */
  readonly reported?: Destinations | undefined;
  readonly incident?: AlertIncident | undefined;
}

/** The record of each config file, by its absolute path. */
export type ConfigRecord = Readonly<Record<string, FileRecord>>;

const receivers = v.custom<Receivers>((value) =>
  v.is(v.looseObject({ on: v.array(v.string()), timeoutMs: v.number() }), value)
);
const destinations = v.looseObject({
  services: v.array(v.string()),
  alerts: v.optional(receivers),
  textfile: v.optional(v.string()),
});
const times = v.record(v.string(), v.string());
const channels = v.array(v.string());
const incidentShape = v.looseObject({
  since: v.string(),
  firstSeen: times,
  gone: times,
  sent: v.record(v.string(), channels),
  notified: channels,
  ended: v.optional(channels),
});
const schema = v.record(
  v.string(),
  v.looseObject({
    valid: v.optional(destinations),
    reported: v.optional(destinations),
    incident: v.optional(v.custom<AlertIncident>((value) => v.is(incidentShape, value))),
  }),
);

const storedForm = (record: ConfigRecord): object | undefined =>
  Object.keys(record).length === 0 ? undefined : record;

/**
 * Opens the record of a config, which only its owner can read. `config` is the absolute path of a file or a folder, and
 * `dir` is the state directory.
 */
export async function openConfigRecord(dir: string, config: string): Promise<OpenRecord<ConfigRecord>> {
  const path = join(statePaths(dir).configs, `${hashOf(config)}.json`);
  const opened = await openRecord<ConfigRecord>(path, { schema, storedForm, empty: {} });
  // Ignore a record that another user may have written, because it names a command to run.
  const file = await Deno.lstat(path).catch(() => undefined);
  const isOurs = file === undefined ||
    (file.isFile && file.uid === Deno.uid() && ((file.mode ?? 0) & 0o022) === 0);
  return isOurs ? opened : { ...opened, record: {} };
}
