/**
 * Copies one backup to all its targets at the same time, and starts while the snapshot is still downloading.
 *
 * @module
 */
import type { Clock } from "../../engine/outside.ts";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Deleting } from "../../model/runs/event.ts";
import { storeCopy } from "./copies.ts";
import type { Manifest } from "./manifest.ts";
import { type BackupProgress, type Backups, snapshotPath } from "./records.ts";
import { SnapshotSource } from "./snapshot_source.ts";

export type CopyEnd =
  & { readonly warnings: readonly string[] }
  & ({ readonly stored: Pick<BackupProgress, "mount"> } | { readonly error: unknown });

/** The copies of one download. */
interface Attempt {
  readonly source: SnapshotSource;
  readonly cancel: AbortController;
  readonly ends: Map<string, Promise<CopyEnd>>;
}

/** Disposing it cancels the copies that have not ended, and waits until they have removed their partial files. */
export class RunningCopies implements AsyncDisposable {
  readonly #attempts: Attempt[] = [];

  constructor(
    readonly backups: Backups,
    readonly clock: Clock,
    readonly stop: AbortSignal,
    readonly emit: (deleting: Deleting) => void,
  ) {}

  /** Starts copying a snapshot while it downloads. If the download is repeated, the copies start again too. */
  follow(source: SnapshotSource, targets: readonly CopyTarget[]): void {
    const attempt = this.#begin(source);
    for (const target of targets) this.#start(attempt, target);
  }

  /** Waits for the copy of a stored backup to finish, and starts it first if necessary. Never rejects. */
  finish(backup: Manifest, target: CopyTarget): Promise<CopyEnd> {
    const { name } = backup;
    const last = this.#attempts.at(-1);
    const attempt = last?.source.name === name
      ? last
      : this.#begin(new SnapshotSource(name, snapshotPath(this.backups, name)));
    attempt.source.accept(backup);
    return attempt.ends.get(target.url) ?? this.#start(attempt, target);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#attempts.at(-1)?.cancel.abort();
    await Promise.all(this.#attempts.flatMap(({ ends }) => [...ends.values()]));
  }

  #begin(source: SnapshotSource): Attempt {
    this.#attempts.at(-1)?.cancel.abort();
    const attempt = { source, cancel: new AbortController(), ends: new Map() };
    this.#attempts.push(attempt);
    return attempt;
  }

  #start({ source, cancel, ends }: Attempt, target: CopyTarget): Promise<CopyEnd> {
    const warnings: string[] = [];
    const stop = AbortSignal.any([this.stop, cancel.signal]);
    // Wait for any cancelled copy to end first, because it uses the same temporary name.
    const end = Promise.all(this.#attempts.map((one) => one.ends.get(target.url)))
      .then(() =>
        storeCopy(this.backups, target, source, this.clock.wall(), {
          warn: (text) => warnings.push(text),
          emit: this.emit,
        }, stop)
      )
      .then((stored) => ({ stored, warnings }), (error) => ({ error, warnings }));
    ends.set(target.url, end);
    return end;
  }
}
