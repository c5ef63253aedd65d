/**
 * What a manager stores for one service. `src/state` implements it with files, and the simulator in memory.
 *
 * @module
 */
import type { Memory } from "../facts/observation.ts";

/** What this manager keeps between runs, for one service. */
export interface Store {
  readMemory(): Promise<Memory>;
  /** Throws a StateError if the memory cannot be written. */
  writeMemory(memory: Memory): Promise<void>;
  /**
   * Takes the local lock of the service without waiting; undefined if another process holds it (S20). Throws a StateError
   * if the lock cannot be created.
   */
  lock(): Promise<AsyncDisposable | undefined>;
  /**
   * Writes the title of a change that has begun, such as "add n4", into the local lock file, if this store holds the
   * lock. Never throws.
   */
  announce?(change: string): void;
  /** What the holder of the local lock has written into the lock file. Undefined if it has written nothing. */
  holder?(): LockNote | undefined;
  /** Why a change could not be recorded now, such as a full disk; undefined if it can. */
  trouble(): Promise<string | undefined>;
  /**
   * Opens a temporary file for a snapshot. Once its hash is verified, the method `keep` gives it its final name, and
   * deletes the older snapshots beyond the number `keep`. `drop` deletes it. `bytes` is its size, if that is known.
   */
  snapshot(kind: string, bytes?: number): Promise<SnapshotFile>;
  /** The wall-clock time of the newest verified snapshot of this kind. Undefined if there is none, or it cannot be read. */
  newestSnapshot?(kind: string): Promise<number | undefined>;
  /** Of the snapshots of this kind that are newer than `afterMs`, keeps only the newest. Never throws. */
  thinSnapshots?(kind: string, afterMs: number, onDelete?: (path: string) => void): Promise<void>;
  /** Opens a file on the management node for reading. Throws if that fails. */
  open(path: string): Promise<SnapshotBytes & Disposable>;
}

export interface LockNote {
  /** The process that holds the lock, as "host:pid since TIME". */
  readonly holder: string;
  /** The newest change that the holder has announced. */
  readonly changing: string | undefined;
}

export interface SnapshotFile {
  readonly path: string;
  write(piece: Uint8Array): Promise<void>;
  /** Lower-case hex SHA-256 of all pieces so far. */
  sha256(): string;
  /** Stores the snapshot, and deletes the older ones beyond `count`. `onDelete` is called before each deletion. */
  keep(count: number, onDelete?: (path: string) => void): Promise<void>;
  drop(): Promise<void>;
}

/** A file, read in pieces. */
export interface SnapshotBytes {
  /** The size in bytes. */
  readonly size: number;
  /** Reads `length` bytes at the offset `at`, or fewer at the end of the file. */
  read(at: number, length: number): Promise<Uint8Array>;
  /** Lower-case hex SHA-256 of the first `length` bytes. */
  sha256(length: number): Promise<string>;
  /** The caller needs only the revision, `landmarks` and `recovered`, so the plugin need not verify the whole snapshot. */
  readonly skipChecks?: true;
}
