/**
 * Reads and writes a record: a JSON file in the state directory that a schema validates. The owner of a record decides what a
 * missing, damaged or unreadable file means.
 *
 * @module
 */
import { dirname } from "node:path";
import * as v from "valibot";
import { writeAside } from "./atomic_write.ts";

type Reading<T> =
  | { readonly state: "valid"; readonly value: T }
  | { readonly state: "missing" | "damaged"; readonly value?: never }
  | { readonly state: "unreadable"; readonly value?: never; readonly error: unknown };

interface StoredRecord<T> {
  /** Reads the record. A missing, damaged or unreadable file is reported in the result, never thrown. */
  read(): Reading<T>;
  /** Whether `write` would leave the file as it is. An unreadable file counts as missing. */
  holds(value: T | undefined): boolean;
  /** Replaces the file atomically, and creates its folder. Undefined deletes it. Throws the file system's error. */
  write(value: T | undefined): Promise<void>;
}

/** The record at `path`. `storedForm` is the inverse of a schema that transforms; it may return undefined for "no file". */
export function storedRecord<T>(
  path: string,
  schema: v.GenericSchema<unknown, T>,
  storedForm: (value: T) => unknown = (value) => value,
): StoredRecord<T> {
  const textOf = (value: T | undefined): string | undefined => {
    const stored = value === undefined ? undefined : storedForm(value);
    return stored === undefined ? undefined : `${JSON.stringify(stored)}\n`;
  };
  return {
    read() {
      try {
        const value = parseRecord(schema, Deno.readTextFileSync(path));
        return value === undefined ? { state: "damaged" } : { state: "valid", value };
      } catch (error) {
        return error instanceof Deno.errors.NotFound ? { state: "missing" } : { state: "unreadable", error };
      }
    },
    holds(value) {
      try {
        return Deno.readTextFileSync(path) === textOf(value);
      } catch {
        return textOf(value) === undefined;
      }
    },
    async write(value) {
      const text = textOf(value);
      if (text === undefined) return await remove(path);
      await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await writeAside(path, text);
    },
  };
}

/** Undefined if the text is not JSON, or does not match the schema. */
export function parseRecord<T>(schema: v.GenericSchema<unknown, T>, text: string): T | undefined {
  try {
    return v.parse(schema, JSON.parse(text));
  } catch {
    return undefined;
  }
}

const remove = (path: string): Promise<void> =>
  Deno.remove(path).catch((error) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  });
