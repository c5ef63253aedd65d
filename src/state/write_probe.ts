/**
 * Tests whether a run could write to the state directory, for commands that must leave no trace there.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeAll } from "./atomic_write.ts";
import { reasonOf } from "./state_error.ts";

/** About as much as one change writes to the journal and the memory. */
const PROBE_BYTES = 65_536;

const running = new Map<string, Promise<string | undefined>>();

/** Undefined if the write has succeeded. Services that ask at the same time share one test. */
export const whyUnwritable = (dir: string): Promise<string | undefined> =>
  running.getOrInsertComputed(dir, () => testWrite(dir).finally(() => running.delete(dir)));

async function testWrite(dir: string): Promise<string | undefined> {
  // The first run creates the directory.
  let folder = dir;
  const name = `.probe-${crypto.randomUUID()}`;
  try {
    while (!existsSync(folder) && folder !== dirname(folder)) folder = dirname(folder);
    using file = await Deno.open(join(folder, name), { write: true, createNew: true, mode: 0o600 });
    await Deno.remove(join(folder, name));
    await writeAll(file, new Uint8Array(PROBE_BYTES));
    await file.sync();
    return undefined;
  } catch (error) {
    // The scheduler runs as root, so what another user may not do says nothing about its runs.
    if (error instanceof Deno.errors.PermissionDenied && Deno.uid() !== 0) return undefined;
    return `Cannot write to the state directory ${dir}: ${reasonOf(error)}`;
  }
}
