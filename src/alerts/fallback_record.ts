/**
 * A record in the state directory that moves to `/dev/shm` while that directory is not writable. So a full disk does not repeat
 * the same alert every minute.
 *
 * @module
 */
import type * as v from "valibot";
import { parseRecord, storedRecord } from "../state/record.ts";
import { hashOf } from "./problems.ts";
import { readShared, writeShared } from "./shared_memory.ts";

export interface OpenRecord<T> {
  readonly record: T;
  /** Throws the file system's error if neither place is writable. */
  write(record: T): Promise<void>;
}

interface Format<T> {
  readonly schema: v.GenericSchema<unknown, T>;
  /** Converts the record to its stored form. Undefined means that no file is needed. */
  storedForm(record: T): object | undefined;
  /** The value to use if the record is unreadable. That costs at most one repeated alert. */
  readonly empty: T;
}

export async function openRecord<T>(
  path: string,
  { schema, storedForm, empty }: Format<T>,
): Promise<OpenRecord<T>> {
  const file = storedRecord(path, schema, storedForm);
  const key = hashOf(path);
  // Prefer the copy in `/dev/shm`. It exists only if the last write to the state directory has failed, so it is newer.
  const fallback = await readShared(key);
  return {
    record: (fallback === undefined ? file.read().value : parseRecord(schema, fallback)) ?? empty,
    async write(record) {
      if (fallback === undefined && file.holds(record)) return;
      try {
        await file.write(record);
      } catch (error) {
        // An empty record is written too, because it has to hide the older one in the state directory.
        if (await writeShared(key, `${JSON.stringify(storedForm(record) ?? {})}\n`)) return;
        throw error;
      }
      if (fallback !== undefined) await writeShared(key, undefined);
    },
  };
}
