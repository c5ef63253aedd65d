/**
 * Records the sent alerts of a service in the state directory. If that is not writable, the record is kept in `/dev/shm`,
 * so that a full disk does not repeat the same alert every minute.
 *
 * @module
 */
import { dirname, join } from "node:path";
import * as v from "valibot";
import { writeAside } from "../state/atomic_write.ts";
import { fileNameOf } from "../state/store.ts";
import type { Channel, Incidents } from "./incident.ts";
import type { RecordedOutage } from "./outage.ts";
import { hashOf } from "./problems.ts";
import { sentRecordSchema, storedForm } from "./sent_format.ts";
import type { MissedChanges } from "./undelivered.ts";

export interface SentRecord {
  readonly incidents: Incidents;
  readonly outage?: RecordedOutage | undefined;
  readonly missed: MissedChanges;
  /** By channel: the fingerprint of the alert about an unfinished change. */
  readonly begun: Readonly<Partial<Record<Channel, string>>>;
  /** Alerts that the last run could not deliver. */
  readonly unsent: readonly Unsent[];
}

/** An alert that has not arrived. Each run tries again. */
export interface Unsent {
  readonly channel: Channel;
  /** Of the first attempt; ISO 8601 in UTC. */
  readonly since: string;
  readonly why: string;
}

interface SentRecordFile {
  readonly record: SentRecord;
  /** Throws the file system's error if neither place is writable. */
  write(record: SentRecord): Promise<void>;
}

/** Writable under the hardening of our systemd unit as well, and there until the machine restarts. */
const MEMORY = "/dev/shm";

/** `dir` is the state directory. An unreadable record counts as empty, which costs one repeated alert at most. */
export async function openSentRecord(dir: string, service: string): Promise<SentRecordFile> {
  const path = join(dir, "alerts", `${fileNameOf(service)}.json`);
  const folder = join(MEMORY, `quorate-${Deno.uid()}`);
  const spare = join(folder, `${hashOf(path)}.json`);
  // Written while the other could not be: it is the newer one.
  const spared = await isOurs(folder) ? await textAt(spare) : undefined;
  const before = spared ?? await textAt(path) ?? "";
  return {
    record: recordIn(before),
    async write(record) {
      const stored = storedForm(record), none = stored === undefined;
      const now = none ? "" : JSON.stringify(stored) + "\n";
      if (now === before && spared === undefined) return;
      try {
        if (none) await removed(path);
        else {
          await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
          await writeAside(path, now);
        }
      } catch (error) {
        await Deno.mkdir(folder, { mode: 0o700 }).catch(() => {});
        if (!await isOurs(folder)) throw error;
        return await writeAside(spare, now);
      }
      if (spared !== undefined) await removed(spare);
    },
  };
}

/** Everybody may write to the memory's folder: one that another user has made there is not read. */
async function isOurs(folder: string): Promise<boolean> {
  const found = await Deno.lstat(folder).catch(() => undefined);
  return found?.isDirectory === true && found.uid === Deno.uid() && ((found.mode ?? 0) & 0o022) === 0;
}

const textAt = (path: string): Promise<string | undefined> => Deno.readTextFile(path).catch(() => undefined);

const removed = (path: string): Promise<void> =>
  Deno.remove(path).catch((error) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  });

function recordIn(text: string): SentRecord {
  try {
    return v.parse(sentRecordSchema, JSON.parse(text));
  } catch {
    return { incidents: {}, missed: {}, begun: {}, unsent: [] };
  }
}
