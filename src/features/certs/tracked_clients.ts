/**
 * Records in the state directory when the certificates of `certs client` expire. Quorate cannot read a client's files, so the
 * newest certificate that it has issued under a name counts.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";

const time = v.pipe(v.number(), v.minValue(0), v.maxValue(8.64e15));
const schema = v.object({ fromMs: time, untilMs: time, folder: v.string() });

/** One issued client certificate. Times are in milliseconds since 1970. `folder` is where its files were written. */
type Issued = v.InferOutput<typeof schema>;

interface TrackedClient {
  readonly name: string;
  /** Undefined if the record is damaged. */
  readonly issued: Issued | undefined;
}

const SUFFIX = ".json";
const recordOf = (dir: string, service: string, name: string) =>
  storedRecord(join(servicePaths(dir, service).clients, name + SUFFIX), schema);

/**
 * The tracked client certificates, the first to expire first. `dir` is the state directory. Throws if it cannot be
 * read.
 */
export function trackedClients(dir: string, service: string): readonly TrackedClient[] {
  try {
    const files = [...Deno.readDirSync(servicePaths(dir, service).clients)].map(({ name }) => name);
    return files.filter((file) => file.endsWith(SUFFIX)).flatMap((file) => {
      const name = file.slice(0, -SUFFIX.length);
      const reading = recordOf(dir, service, name).read();
      if (reading.state === "unreadable") throw reading.error;
      return reading.state === "missing" ? [] : { name, issued: reading.value };
    }).toSorted((a, b) => (a.issued?.untilMs ?? 0) - (b.issued?.untilMs ?? 0));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}

/** Records an issued client certificate. `name` must be usable as a file name. Throws the file system's error. */
export const track = (dir: string, service: string, name: string, issued: Issued): Promise<void> =>
  recordOf(dir, service, name).write(issued);

export const untrack = (dir: string, service: string, name: string): Promise<void> =>
  recordOf(dir, service, name).write(undefined);
