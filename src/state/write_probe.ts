/**
 * Tests whether a run could write to the state directory, for commands that must leave no trace there.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { writeAll } from "./atomic_write.ts";
import { pathExists } from "./path_exists.ts";
import { reasonOf } from "./state_error.ts";

/** The size of the test write: about as much as one change writes to the journal and the memory. */
const PROBE_BYTES = 65_536;

const running = new Map<string, Promise<string | undefined>>();

/**
 * Why a test write to the state directory has failed, or undefined if it succeeded. Services that ask at the same time
 * share one test.
 */
export const whyUnwritable = (dir: string): Promise<string | undefined> =>
  running.getOrInsertComputed(dir, () => testWrite(dir).finally(() => running.delete(dir)));

async function testWrite(dir: string): Promise<string | undefined> {
  // If the directory does not exist yet, test its nearest parent, because the first run creates it.
  let folder = dir;
  const name = `.probe-${crypto.randomUUID()}`;
  try {
    while (!pathExists(folder) && folder !== dirname(folder)) folder = dirname(folder);
    using file = await Deno.open(join(folder, name), { write: true, createNew: true, mode: 0o600 });
    await Deno.remove(join(folder, name));
    await writeAll(file, new Uint8Array(PROBE_BYTES));
    await file.sync();
    return undefined;
  } catch (error) {
    // Ignore a denied permission unless this is root. The scheduler runs as root, so another user's permissions say
    // nothing about its runs.
    if (error instanceof Deno.errors.PermissionDenied && Deno.uid() !== 0) return undefined;
    return `Cannot write to the state directory ${dir}: ${reasonOf(error)}`;
  }
}
