/**
 * Records in the state directory when the certificates of `certs client` expire. Quorate cannot read a client's files, so the
 * newest certificate that it has issued under a name counts.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { writeAside } from "../../state/atomic_write.ts";
import { fileNameOf } from "../../state/paths.ts";

const time = v.pipe(v.number(), v.minValue(0), v.maxValue(8.64e15));
const schema = v.object({ fromMs: time, untilMs: time, folder: v.string() });

/** Times are in milliseconds since 1970. `folder` is where the files were written. */
type Issued = v.InferOutput<typeof schema>;

interface TrackedClient {
  readonly name: string;
  /** Undefined if the record is damaged. */
  readonly issued: Issued | undefined;
}

const SUFFIX = ".json";
const folderOf = (dir: string, service: string): string => join(dir, "clients", fileNameOf(service));

/** The first to expire comes first. `dir` is the state directory. Throws if it cannot be read. */
export function trackedClients(dir: string, service: string): readonly TrackedClient[] {
  const folder = folderOf(dir, service);
  try {
    return [...Deno.readDirSync(folder)].filter(({ name }) => name.endsWith(SUFFIX)).map(({ name }) => ({
      name: name.slice(0, -SUFFIX.length),
      issued: issuedIn(Deno.readTextFileSync(join(folder, name))),
    })).toSorted((a, b) => (a.issued?.untilMs ?? 0) - (b.issued?.untilMs ?? 0));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}

function issuedIn(text: string): Issued | undefined {
  try {
    return v.parse(schema, JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** `name` must be usable as a file name. Throws the file system's error. */
export async function track(dir: string, service: string, name: string, issued: Issued): Promise<void> {
  await Deno.mkdir(folderOf(dir, service), { recursive: true, mode: 0o700 });
  await writeAside(join(folderOf(dir, service), name + SUFFIX), `${JSON.stringify(issued)}\n`);
}

export const untrack = (dir: string, service: string, name: string): Promise<void> =>
  Deno.remove(join(folderOf(dir, service), name + SUFFIX));
