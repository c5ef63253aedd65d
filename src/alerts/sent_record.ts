/**
 * Records the sent alerts of a service in the state directory. If that is not writable, the record is kept in `/dev/shm`,
 * so that a full disk does not repeat the same alert every minute.
 *
 * @module
 */
import { join } from "node:path";
import { servicePaths } from "../state/paths.ts";
import { storedRecord } from "../state/record.ts";
import { hashOf } from "./problems.ts";
import { type SentRecord, sentRecordSchema, storedForm } from "./sent_format.ts";

interface SentRecordFile {
  readonly record: SentRecord;
  /** Throws the file system's error if neither place is writable. */
  write(record: SentRecord): Promise<void>;
}

/** Our hardened systemd unit may write here too, and files stay until the machine restarts. */
const MEMORY = "/dev/shm";

const EMPTY: SentRecord = { incidents: {}, missed: {}, begun: {}, unsent: [] };

/** `dir` is the state directory. An unreadable record counts as empty, which costs one repeated alert at most. */
export async function openSentRecord(dir: string, service: string): Promise<SentRecordFile> {
  const path = servicePaths(dir, service).alerts;
  const folder = join(MEMORY, `quorate-${Deno.uid()}`);
  const file = storedRecord(path, sentRecordSchema, storedForm);
  // An empty record is written too, because it has to hide the older one in the state directory.
  const fallback = storedRecord(
    join(folder, `${hashOf(path)}.json`),
    sentRecordSchema,
    (record) => storedForm(record) ?? {},
  );
  // It exists only if the last write to the state directory has failed, so it is the newer one.
  const newer = await isOurs(folder) ? fallback.read() : undefined;
  const hasFallback = newer?.state === "valid" || newer?.state === "damaged";
  return {
    record: (hasFallback ? newer : file.read()).value ?? EMPTY,
    async write(record) {
      if (!hasFallback && file.holds(record)) return;
      try {
        await file.write(record);
      } catch (error) {
        await Deno.mkdir(folder, { mode: 0o700 }).catch(() => {});
        if (!await isOurs(folder)) throw error;
        return await fallback.write(record);
      }
      if (hasFallback) await fallback.write(undefined);
    },
  };
}

/** Every user may write to `/dev/shm`, so a folder that another user has created there is not used. */
async function isOurs(folder: string): Promise<boolean> {
  const found = await Deno.lstat(folder).catch(() => undefined);
  return found?.isDirectory === true && found.uid === Deno.uid() && ((found.mode ?? 0) & 0o022) === 0;
}
