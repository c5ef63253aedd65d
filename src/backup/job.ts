/**
 * One run of backup work for a service: takes a backup if one is due, copies it, and deletes expired ones.
 *
 * @module
 */
import { dirname, join } from "node:path";
import type { Clock } from "../engine/outside.ts";
import { whyStopped } from "../engine/steps/step_context.ts";
import type { Happening } from "../model/event.ts";
import { exitCodeOf } from "../model/exit_codes.ts";
import type { CopyTarget } from "../model/backup_policy.ts";
import type { Request } from "../model/request.ts";
import { lockFile } from "../state/lock_file.ts";
import { reasonOf } from "../state/state_error.ts";
import { DamagedBackup, storeCopy } from "./copies.ts";
import { lostBy } from "./rebuilt_cluster.ts";
import { type Manifest, nameIn } from "./manifest.ts";
import {
  type Backups,
  localBackups,
  manifestPath,
  type Progress,
  readRecord,
  snapshotPath,
  writeRecord,
} from "./records.ts";
import { expired, newestFirst } from "./retention.ts";
import { scheduleOf } from "./schedule.ts";
import { busy, type Unsuccessful } from "./take.ts";

interface Job {
  readonly backups: Backups;
  readonly clock: Clock;
  /** With the request `backup`, a backup is taken and copied even if none is due. */
  readonly request: Request | undefined;
  readonly stop: AbortSignal;
  emit(h: Happening): void;
  take(): Promise<Manifest | Unsuccessful>;
}

/** Emits the end of the run, and returns its exit code. */
export async function runBackups(job: Job): Promise<number> {
  const { backups, clock, emit } = job;
  const began = clock.now(), results: (Unsuccessful | undefined)[] = [];
  let isBusy = false;
  try {
    for (const dir of [dirname(backups.lockFile), backups.folder]) {
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
    }
    const lock = lockFile(backups.lockFile);
    await using held = lock.take();
    isBusy = held === undefined;
    if (held !== undefined) { for await (const result of work(job)) results.push(result); }
    else if (job.request?.do === "backup") results.push(busy(lock.note()?.holder ?? "on this machine"));
  } catch (error) {
    results.push({
      outcome: "failed",
      why: `cannot write to ${backups.folder} or ${backups.recordFile}: ${reasonOf(error)}`,
    });
  }
  const failure = results.find((one) => one !== undefined),
    changed = results.filter((one) => one === undefined).length;
  const outcome = failure?.outcome ?? (isBusy ? "yielded" : changed > 0 ? "converged" : "steady");
  emit({ event: "runEnded", outcome, changed, ms: clock.now() - began, ...failure && { why: failure.why } });
  return exitCodeOf[outcome];
}

/** Yields the result of the backup and of each copy; undefined is success. */
async function* work(job: Job): AsyncGenerator<Unsuccessful | undefined> {
  const { backups, clock, stop } = job, isRequested = job.request?.do === "backup";
  let record = readRecord(backups);
  const update = (target: CopyTarget | undefined, next: (now: Progress) => Progress) => {
    record = target === undefined
      ? { ...record, backup: next(record.backup) }
      : { ...record, copies: { ...record.copies, [target.url]: next(record.copies[target.url] ?? {}) } };
    return writeRecord(backups, record);
  };
  const started = (now: Progress): Progress => ({
    ...now,
    sinceMs: Math.min(now.sinceMs ?? Infinity, clock.wall()),
  });
  const failed = ({ outcome, why }: Unsuccessful) => (now: Progress): Progress =>
    outcome === "unfinished"
      ? now
      : { ...now, failure: { count: (now.failure?.count ?? 0) + 1, lastMs: clock.wall(), why } };

  let taken: Manifest | undefined;
  if (isRequested || scheduleOf(backups, clock.wall()).isDue) {
    await removeUnfinished(backups);
    await update(undefined, started);
    const end = await job.take().catch((error): Unsuccessful => ({
      outcome: "failed",
      why: reasonOf(error),
    }));
    if ("name" in end) taken = end;
    else await removeUnfinished(backups);
    yield "name" in end ? undefined : end;
    await update(undefined, "name" in end ? () => ({}) : failed(end));
  }
  if (taken !== undefined) {
    const previous = newestFirst(localBackups(backups), clock.wall()).find(({ name }) => name !== taken.name);
    if (previous !== undefined && lostBy(taken, [previous]).length > 0) {
      job.emit({
        event: "warned",
        text: `the cluster was rebuilt or emptied since ${previous.name}. Its earlier backups are kept; ` +
          "if you no longer need them, delete them by hand",
      });
    }
    for (const { name } of expired(localBackups(backups), taken, clock.wall(), backups.policy.retain)) {
      await Deno.remove(snapshotPath(backups, name));
      await Deno.remove(manifestPath(backups, name));
    }
  }

  const { newest, dueCopies } = scheduleOf(backups, clock.wall()), backup = taken ?? newest;
  for (const target of isRequested && taken !== undefined ? backups.policy.copyTo ?? [] : dueCopies) {
    if (backup === undefined) return;
    if (stop.aborted) return yield { outcome: "unfinished", why: whyStopped(stop) };
    await update(target, started);
    const end = await copy(job, target, backup);
    yield "outcome" in end ? end : undefined;
    await update(target, "outcome" in end ? failed(end) : () => end);
  }
}

/** The caller holds the lock, so these files were left by a run that failed or was killed. */
async function removeUnfinished({ folder }: Backups): Promise<void> {
  for await (const { name } of Deno.readDir(folder)) {
    if (name === `${nameIn(name)}.snapshot.part`) await Deno.remove(join(folder, name));
  }
}

async function copy(
  { backups, clock, emit, stop }: Job,
  target: CopyTarget,
  backup: Manifest,
): Promise<Unsuccessful | Progress> {
  const began = clock.now(), change = { case: "task", subject: `copy to ${target.url}` };
  const named = { id: "copy", title: `copy ${backup.name}, and delete expired copies` };
  const step = { ...named, index: 1, total: 1 };
  emit({ event: "changeStarted", ...change, steps: [named] });
  emit({ event: "stepStarted", step, on: "management" });
  let stored: Progress;
  try {
    stored = await storeCopy(
      backups,
      target,
      backup,
      clock.wall(),
      (text) => emit({ event: "warned", text }),
      stop,
    );
  } catch (error) {
    if (stop.aborted) return { outcome: "unfinished", why: whyStopped(stop) };
    // A snapshot without a manifest does not count as a backup, so a new backup is due.
    if (error instanceof DamagedBackup) await Deno.remove(manifestPath(backups, backup.name)).catch(() => {});
    const what = reasonOf(error), next = "the older copies are unchanged; a later run tries again";
    emit({ event: "stepFailed", step, ms: clock.now() - began, failure: { on: "management", what, next } });
    return { outcome: "failed", why: what };
  }
  emit({ event: "stepDone", step, ms: clock.now() - began });
  emit({ event: "changeDone", ...change, ms: clock.now() - began });
  return { ...stored, name: backup.name };
}
