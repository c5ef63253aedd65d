/**
 * Stores a manager's state between runs as files: its memory, its local lock, and snapshots.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import type { Memory } from "../model/facts/observation.ts";
import { syncDir, writeAll } from "./atomic_write.ts";
import { openSnapshot } from "./snapshot_file.ts";
import { isMemory } from "./memory_format.ts";
import { lockFile } from "./lock_file.ts";
import type { SnapshotFile, Store } from "../model/io/store.ts";
import { reasonOf, StateError } from "./state_error.ts";
import { listSnapshots } from "./snapshots.ts";
import { servicePaths, snapshotsDir, statePaths } from "./paths.ts";
import { storedRecord } from "./record.ts";

export { StateError };

/** Validates the memory without transforming it, so that the fields of a newer release survive the next write. */
const memorySchema = v.custom<Memory>(isMemory);

/** Chooses the snapshots to delete. `paths` is sorted newest first. */
type Surplus = (paths: readonly string[], keep: number) => Promise<readonly string[]>;

/**
 * The files of one service under a state directory. Nothing is created before it is needed, so that `plan` and `status`
 * leave no trace. Snapshots go to `backupDir` if that is given.
 */
export function fileStore(
  dir: string,
  service: string,
  backupDir?: string,
  surplus: Surplus = (paths, keep) => Promise.resolve(paths.slice(keep)),
): Store {
  const paths = servicePaths(dir, service);
  const lock = lockFile(paths.lock);
  const snapshots = snapshotsDir(dir, service, backupDir);
  const snapshotsOf = async (kind: string) =>
    (await listSnapshots(dir, service, backupDir).catch(() => []))
      .filter(({ path, unfinished }) => !unfinished && basename(path).startsWith(`${safeKind(kind)}-`));
  return {
    readMemory: () => Promise.try(readMemory, paths.memory),
    writeMemory: (value) =>
      writeOrThrow(paths.memory, () => storedRecord(paths.memory, memorySchema).write(value)),
    lock: () => takeLock(paths.lock, lock),
    announce: lock.announce,
    holder: lock.note,
    trouble: () => troubleIn(paths.writeTest, statePaths(dir).journal),
    open: openSnapshot,
    async snapshot(kind) {
      await makeDir(snapshots);
      // After a rollback, delete no snapshot, because an old one may have the writes that the cluster has lost (S32).
      const keepsAll = readMemory(paths.memory).committed?.rollback !== undefined;
      return await snapshotFile(snapshots, safeKind(kind), keepsAll ? () => Promise.resolve([]) : surplus);
    },
    newestSnapshot: async (kind) => (await snapshotsOf(kind))[0]?.takenMs,
    async thinSnapshots(kind, afterMs, onDelete) {
      const [_newest, ...older] = (await snapshotsOf(kind)).filter(({ takenMs }) => takenMs > afterMs);
      for (const { path } of older) {
        onDelete?.(path);
        await Deno.remove(path).catch(() => {});
      }
    },
  };
}

/** Takes the local lock. Undefined if another process holds it. Throws a StateError if its file cannot be created. */
export const takeLock = (path: string, lock = lockFile(path)): Promise<AsyncDisposable | undefined> =>
  writeOrThrow(path, () => {
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    return Promise.resolve(lock.take());
  });

const safeKind = (kind: string): string => kind.replaceAll(/[^A-Za-z0-9_.-]/g, "_");

/** Runs a write, and converts its error into a `StateError`. */
async function writeOrThrow<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new StateError(`Cannot write ${path}: ${reasonOf(error)}`);
  }
}

/** The data for the test write: about as much as one change writes to the journal and the memory. */
const PROBE = new Uint8Array(65_536);

/** Tests the writes that a change needs, because only a write shows a full disk. The caller holds the lock. */
async function troubleIn(probe: string, journal: string): Promise<string | undefined> {
  let path = probe;
  try {
    await makeDir(dirname(probe));
    {
      using file = await Deno.open(probe, { write: true, create: true, truncate: true, mode: 0o600 });
      await writeAll(file, PROBE);
      await file.sync();
    }
    path = journal;
    (await Deno.open(journal, { append: true, create: true, mode: 0o600 })).close();
    return undefined;
  } catch (error) {
    return `Cannot write ${path}: ${reasonOf(error)}`;
  } finally {
    await Deno.remove(probe).catch(() => {});
  }
}

const makeDir = (path: string): Promise<void> => Deno.mkdir(path, { recursive: true, mode: 0o700 });

/**
 * Reads the stored memory. Throws if the file is unreadable or damaged, because treating it as empty would allow a
 * second bootstrap (S1).
 */
function readMemory(path: string): Memory {
  const reading = storedRecord(path, memorySchema).read();
  if (reading.state === "valid") return reading.value;
  if (reading.state === "missing") return { attempts: {} };
  if (reading.state === "unreadable") {
    throw new StateError(`Cannot read the state file ${path}: ${reasonOf(reading.error, "read")}`);
  }
  throw new StateError(
    `The state file ${path} is damaged. This file prevents a second bootstrap, so Quorate ` +
      "does not ignore it. Check the members with `quorate status --state DIR`, where DIR is an empty folder. " +
      "If the members are correct, delete the damaged file",
  );
}

const PART = ".snapshot.part";
const KEPT = ".snapshot";

/** Opens a new snapshot file, named `<kind>-<UTC time>.snapshot`, so that the names of one kind sort by age. */
async function snapshotFile(dir: string, kind: string, surplus: Surplus): Promise<SnapshotFile> {
  const namesEndingIn = async (end: string): Promise<readonly string[]> => {
    const names = (await Array.fromAsync(Deno.readDir(dir))).map((entry) => entry.name);
    return names.filter((name) => name === nameAt(timeIn(name), end)).sort();
  };
  const nameAt = (time: string, end = KEPT): string => `${kind}-${time}${end}`;
  const timeIn = (name: string): string => /\d{8}T\d{9}Z/.exec(name)?.[0] ?? "";
  // The caller holds the service's lock, so any partial file is from a process that has died.
  for (const stale of await namesEndingIn(PART)) await Deno.remove(join(dir, stale));

  const kept = await namesEndingIn(KEPT);
  const msOf = (stamp: string): number =>
    Date.parse(stamp.replace(/^(....)(..)(..T..)(..)(..)(...)Z$/, "$1-$2-$3:$4:$5.$6Z"));
  const compact = (ms: number): string => new Date(ms).toISOString().replaceAll(/[-:.]/g, "");
  // Even after the clock was set back, the new snapshot must sort last, or it would be pruned.
  const time = Math.max(Date.now(), ...kept.map((name) => msOf(timeIn(name)) + 1));
  const path = join(dir, nameAt(compact(time)));
  const aside = join(dir, nameAt(compact(time), PART));
  const hash = createHash("sha256");
  const file = await Deno.open(aside, { write: true, createNew: true, mode: 0o600 });
  let open = true;
  const close = (): void => {
    if (open) file.close();
    open = false;
  };
  return {
    path,
    async write(piece) {
      const writing = writeAll(file, piece);
      hash.update(piece);
      await writing;
    },
    sha256: () => hash.copy().digest("hex"),
    async keep(count, onDelete) {
      await file.sync();
      close();
      await Deno.rename(aside, path);
      await syncDir(path);
      const all = (await namesEndingIn(KEPT)).toReversed().map((name) => join(dir, name));
      for (const old of await surplus(all, Math.max(count, 1))) {
        onDelete?.(old);
        await Deno.remove(old);
      }
    },
    async drop() {
      close();
      await Deno.remove(aside).catch((error) => {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      });
    },
  };
}
