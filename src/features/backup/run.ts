/**
 * One run of backup work for a service: takes a backup if one is due, copies it, and deletes expired ones.
 *
 * @module
 */
import { dirname } from "node:path";
import type { Clock } from "../../engine/outside.ts";
import { whyStopped } from "../../engine/steps/step_context.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Happening } from "../../model/runs/event.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Request } from "../../model/runs/request.ts";
import { lockFile } from "../../state/lock_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { noRoomText } from "./disk_room.ts";
import { deleteExpired, deletionsForRoom, makeRoom, removeUnfinished } from "./local_deletions.ts";
import { isEmptied, lostBy } from "./rebuilt_cluster.ts";
import { lastTakenFirst, type Manifest } from "./manifest.ts";
import {
  type BackupProgress,
  type Backups,
  localBackups,
  manifestPath,
  readRecord,
  writableTargets,
  writeRecord,
} from "./records.ts";
import { type CopyEnd, RunningCopies } from "./running_copies.ts";
import { scheduleOf, undecidedCopies } from "./schedule.ts";
import { DamagedBackup } from "./snapshot_source.ts";
import { busy, type DownloadHooks, type Unsuccessful } from "./take.ts";

interface Job {
  readonly backups: Backups;
  readonly clock: Clock;
  /** With the request `backup`, a backup is taken and copied even if none is due. */
  readonly request: Request | undefined;
  readonly stop: AbortSignal;
  emit(happening: Happening): void;
  take(hooks: DownloadHooks): Promise<Manifest | Unsuccessful>;
}

const isDefaultRun = ({ backups, request }: Job): boolean =>
  backups.isDefault === true && request?.do !== "backup";

/** Emits the end of the run, and returns its exit code. */
export async function runBackups(job: Job): Promise<number> {
  const { backups, clock, emit } = job;
  const began = clock.now();
  const results: (Unsuccessful | undefined)[] = [];
  let isBusy = false;
  try {
    for (const dir of [dirname(backups.lockFile), backups.folder]) {
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
    }
    const lock = lockFile(backups.lockFile);
    await using held = lock.take();
    isBusy = held === undefined;
    if (!isBusy) {
      for await (const result of work(job)) results.push(result);
      if (job.request?.do === "backup") results.push(...refuseUndecidedCopies(job));
    } else if (job.request?.do === "backup") {
      results.push(busy(lock.note()?.holder ?? "on this machine"));
    }
  } catch (error) {
    results.push({
      outcome: "failed",
      why: `cannot write to ${backups.folder} or ${backups.recordFile}: ${reasonOf(error)}`,
    });
  }
  const failure = results.find((one) => one !== undefined);
  const changed = results.filter((one) => one === undefined).length;
  const success = changed > 0 ? "converged" : "steady";
  const end = {
    event: "runEnded",
    changed,
    ms: clock.now() - began,
    ...job.request?.do !== "backup" && { isBackup: true as const },
  } as const;
  if (failure !== undefined && isDefaultRun(job)) {
    // Nobody has asked for this backup, so it does not fail the run.
    const text = `the daily backup was skipped: ${failure.why}`;
    if (!job.stop.aborted) emit({ event: "warned", text });
    emit({ ...end, outcome: "steady" });
    return exitCodeOf.steady;
  }
  const outcome = failure?.outcome ?? (isBusy ? "yielded" : success);
  emit({ ...end, outcome, ...failure && { why: failure.why } });
  return exitCodeOf[outcome];
}

function refuseUndecidedCopies({ backups, emit }: Job): readonly Unsuccessful[] {
  const refusals = undecidedCopies(backups);
  if (refusals.length > 0) emit({ event: "refused", refusals });
  return refusals.map(({ evidence }) => ({ outcome: "refused", why: evidence }));
}

/** Takes the backup. A default backup is not begun if there is no way to fit one of the last one's size. */
async function takeIfRoom(
  job: Job,
  onDownload: NonNullable<DownloadHooks["onDownload"]>,
): Promise<Manifest | Unsuccessful> {
  const { backups, clock, emit } = job;
  try {
    if (!isDefaultRun(job)) return await job.take({ onDownload });
    const [last = { bytes: 0, clusterId: "" }] = lastTakenFirst(localBackups(backups));
    if (deletionsForRoom(backups, last, clock.wall()) === undefined) {
      return { outcome: "failed", why: noRoomText(backups) };
    }
    return await job.take({
      onDownload,
      beforeDownload: (next) => makeRoom(backups, next, clock.wall(), emit),
    });
  } catch (error) {
    return { outcome: "failed", why: reasonOf(error) };
  }
}

/** Takes the backup and makes its copies, and yields the result of each. Undefined means success. */
async function* work(job: Job): AsyncGenerator<Unsuccessful | undefined> {
  const { backups, clock, stop, emit } = job;
  const isRequested = job.request?.do === "backup";
  let record = readRecord(backups);
  let written = Promise.resolve();
  const recordProgress = (
    target: CopyTarget | undefined,
    next: (progress: BackupProgress) => BackupProgress,
  ) => {
    record = target === undefined
      ? { ...record, backup: next(record.backup) }
      : { ...record, copies: { ...record.copies, [target.url]: next(record.copies[target.url] ?? {}) } };
    // Serialize the writes, because copies finish in any order, and an older record must not replace a newer one.
    return written = written.catch(() => {}).then(() => writeRecord(backups, record));
  };
  const started = (progress: BackupProgress): BackupProgress => ({
    ...progress,
    sinceMs: Math.min(progress.sinceMs ?? Infinity, clock.wall()),
  });
  // A default backup is never overdue. If each run ends before it does, only its failures can slow and report the tries.
  const failed = ({ outcome, why }: Unsuccessful) => (progress: BackupProgress): BackupProgress =>
    outcome === "unfinished" && !isDefaultRun(job)
      ? progress
      : { ...progress, failure: { count: (progress.failure?.count ?? 0) + 1, lastMs: clock.wall(), why } };

  await using copies = new RunningCopies(backups, clock, stop, emit);
  const copyTo = writableTargets(backups);
  let taken: Manifest | undefined;
  // These targets receive the backup while it is still being downloaded.
  let streamedTargets: readonly CopyTarget[] = [];
  if (isRequested || scheduleOf(backups, clock.wall()).isDue) {
    await removeUnfinished(backups, emit);
    await recordProgress(undefined, started);
    streamedTargets = isRequested ? copyTo : scheduleOf(backups, clock.wall()).openTargets;
    const end = await takeIfRoom(job, (source) => copies.follow(source, streamedTargets));
    if ("name" in end) taken = end;
    else await removeUnfinished(backups, emit);
    yield "name" in end ? undefined : end;
    await recordProgress(undefined, "name" in end ? () => ({}) : failed(end));
  }
  if (taken !== undefined) {
    warnIfRebuilt(job, taken);
    await deleteExpired(backups, taken, clock.wall(), emit);
  }

  const { newest, dueCopies } = scheduleOf(backups, clock.wall());
  const backup = taken ?? newest;
  const targets = copyTo.filter((one) =>
    dueCopies.includes(one) || (taken !== undefined && streamedTargets.includes(one))
  );
  if (backup === undefined || targets.length === 0) return;
  if (stop.aborted) return yield { outcome: "unfinished", why: whyStopped(stop) };
  for (const target of targets) await recordProgress(target, started);
  // Each result is recorded at once, so that a target that hangs does not make the others overdue.
  const running = targets.map((target) => {
    const ended = copies.finish(backup, target).then(async (end) => {
      const result = await resultOf(job, backup, end);
      await recordProgress(target, "outcome" in result ? failed(result) : () => result);
      return { result, warnings: end.warnings };
    });
    ended.catch(() => {});
    return { target, ended };
  });
  try {
    for (const { target, ended } of running) yield await report(job, target, backup, ended);
  } finally {
    await Promise.allSettled(running.map(({ ended }) => ended));
  }
}

function warnIfRebuilt({ backups, emit }: Job, taken: Manifest): void {
  const previous = lastTakenFirst(localBackups(backups)).find(({ name }) => name !== taken.name);
  if (previous === undefined || lostBy(taken, [previous]).length === 0) return;
  const text = isEmptied(taken, previous)
    ? `the cluster was rebuilt or emptied since ${previous.name}. That backup is kept`
    : `the cluster was rebuilt since ${previous.name}. Its earlier backups are kept`;
  emit({ event: "warned", text });
}

async function resultOf(
  { backups, stop, emit }: Job,
  { name }: Manifest,
  end: CopyEnd,
): Promise<Unsuccessful | BackupProgress> {
  if ("stored" in end) return { ...end.stored, name };
  if (stop.aborted) return { outcome: "unfinished", why: whyStopped(stop) };
  // Delete the manifest of a damaged snapshot. It then no longer counts as a backup, so a new backup is due.
  if (end.error instanceof DamagedBackup) {
    const path = manifestPath(backups, name);
    emit({ event: "deleting", path, reason: "damaged" });
    await Deno.remove(path).catch(() => {});
  }
  return { outcome: "failed", why: reasonOf(end.error) };
}

/**
 * Reports one copy as a change. Copies run in parallel but are reported in sequence, so the reported duration is only
 * the time spent waiting for this copy.
 */
async function report(
  { clock, emit }: Job,
  target: CopyTarget,
  backup: Manifest,
  ended: Promise<{ readonly result: Unsuccessful | BackupProgress; readonly warnings: readonly string[] }>,
): Promise<Unsuccessful | undefined> {
  const began = clock.now();
  const change = { case: "task", subject: `copy to ${target.url}` };
  const named = { id: "copy", title: `copy ${backup.name}, and delete expired copies` };
  const step = { ...named, index: 1, total: 1 };
  emit({ event: "changeStarted", ...change, steps: [named] });
  emit({ event: "stepStarted", step, on: "management" });
  const { result, warnings } = await ended;
  const ms = clock.now() - began;
  for (const text of warnings) emit({ event: "warned", text });
  if (!("outcome" in result)) {
    emit({ event: "stepDone", step, ms });
    emit({ event: "changeDone", ...change, ms });
    return undefined;
  }
  if (result.outcome === "failed") {
    const next = advise({ note: "the older copies are unchanged; a later run tries again" });
    emit({ event: "stepFailed", step, ms, failure: { on: "management", what: result.why, next } });
  }
  return result;
}
