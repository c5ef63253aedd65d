/**
 * Takes one backup: runs the steps on a follower, and stores the snapshot with its manifest.
 *
 * The steps affect no member. So a backup holds neither the service's lease nor its locks, but only its own lock on that follower.
 *
 * @module
 */
import { viewOf } from "../../engine/view/view.ts";
import { nodeLocksOnly } from "../../engine/locks/lease.ts";
import { type Locks, nodeLocks } from "../../engine/locks/node_locks.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { Store } from "../../model/io/store.ts";
import { reportStart } from "../../engine/steps/change.ts";
import { type ChangeEnd, runSteps } from "../../engine/steps/runner.ts";
import type { Execution } from "../../engine/steps/step_context.ts";
import { subjectOf } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { nameOfCopy } from "../../model/policy/unconfirmed_copy.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { BACKUP, type BackupStepId, verifies } from "../../playbook/standard/backup.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { noRoomText, roomIn } from "./disk_room.ts";
import { contentsOf } from "./rebuilt_cluster.ts";
import { backupName, type Manifest } from "./manifest.ts";
import { type Downloaded, partFile } from "./part_file.ts";
import { addBackup, type Backups, snapshotPath } from "./records.ts";
import { SnapshotSource } from "./snapshot_source.ts";
import { type BackupChange, chooseSource } from "./choose_follower.ts";

/**
 * Matches the line that describes a snapshot: its number of entries, and optionally a digest of the cluster's origin,
 * as in `1200 9f2c`.
 */
const CONTENTS_LINE = /^(\d+)(?: (\w+))?$/;

/** How a backup or a copy ended without success. Its events have already reported that. */
export interface Unsuccessful {
  readonly outcome: "failed" | "refused" | "unfinished";
  readonly why: string;
}

type Emit = (happening: Happening) => void;
const CLEAN_UP: BackupStepId = "clean-up";
const READ_CONTENTS: BackupStepId = "read-contents";
const CLEAN_UP_MS = 60_000;

/** What is known about a backup before its download. */
export type NextBackup = Pick<Manifest, "bytes" | "clusterId">;

/** What is called each time the download of the snapshot starts. */
export interface DownloadHooks {
  /** Called before the first byte is written, if the node has reported the snapshot's size. */
  beforeDownload?(next: NextBackup): Promise<void>;
  onDownload?(source: SnapshotSource): void;
}

/** Takes a backup. Throws if the manager's file system fails, or if the snapshot is unusable. */
export async function takeBackup(
  base: ServiceRun,
  backups: Backups,
  report: Emit,
  stop: AbortSignal,
  hooks: DownloadHooks = {},
  onChecked: (seen: Observation) => void = () => {},
): Promise<Manifest | Unsuccessful> {
  const { clock } = base.outside;
  const isDefault = backups.isDefault === true && base.request?.do !== "backup";
  // The backup's name contains the time at which its source was chosen, so `name` and `seen` are assigned further down,
  // before any step runs.
  const { run, emit, results } = captureResults(
    base,
    report,
    () => new SnapshotSource(name, snapshotPath(backups, name)),
    (bytes) => hooks.beforeDownload?.({ bytes, clusterId: seen.clusterId ?? "" }),
    hooks.onDownload,
    isDefault ? () => withinRoom(backups) : undefined,
  );

  const view = viewOf(run);
  const choice = await chooseSource(run, backups, view);
  onChecked(choice.seen);
  if (choice.warning !== undefined) emit({ event: "warned", text: choice.warning });
  if ("refusal" in choice) {
    // The run before a default backup has reported the cluster's problems already.
    return unsuccessful({ kind: "refused", refusal: choice.refusal }, isDefault ? () => {} : emit);
  }

  const { seen, change, steps } = choice;
  const name: string = backupName(run.request?.do === "backup", clock.wall());
  const locks = backupLocks(run);
  try {
    const lock = await locks.on(change.node.name);
    if (lock.kind === "refused") return unsuccessful(lock, emit);
    if (lock.kind === "busy") return busy(lock.holder);
    const execution = { run, view, locks, lease: nodeLocksOnly(), emit, stop, deadlineAt: Infinity };
    const reportDone = reportStart(execution, { case: change.case, subject: subjectOf(change) }, steps);
    const end = await runSteps(execution, steps);
    if (end.kind !== "done") {
      // Clean up only while the lock is held, because otherwise the files may belong to another backup by now. A timer
      // on the node then removes them.
      if (lock.session.held) await cleanUp(execution, steps);
      return unsuccessful(end, emit);
    }
    const { downloaded, contents } = results;
    if (downloaded === undefined) {
      throw new Error("no step has fetched the snapshot: keep the step fetch-snapshot");
    }
    const manifest = await storeBackup(run, backups, { name, seen, change, downloaded, contents, isDefault });
    reportDone();
    return manifest;
  } finally {
    await locks.close();
  }
}

/** A check that throws once a download has outgrown the room that a default backup may use. */
function withinRoom(backups: Backups): (bytes: number) => void {
  const room = roomIn(backups);
  return (bytes) => {
    if (bytes > room) throw new Error(noRoomText(backups));
  };
}

/** What the steps of a backup produce. The fields are filled in while the steps run. */
interface StepResults {
  downloaded: Downloaded | undefined;
  contents: string;
}

/**
 * Steps return no values. So this wraps the store, to send the download to a `.part` file, and the event handler, to keep the
 * output of the step `read-contents`. Run the steps with the returned `run` and `emit`, and then read `results`.
 */
function captureResults(
  base: ServiceRun,
  report: Emit,
  newSource: () => SnapshotSource,
  beforeDownload: (bytes: number) => Promise<void> | undefined,
  onDownload: DownloadHooks["onDownload"],
  newSizeCheck?: () => (bytes: number) => void,
): { readonly run: ServiceRun; readonly emit: Emit; readonly results: Readonly<StepResults> } {
  const { store } = base.outside;
  const results: StepResults = { downloaded: undefined, contents: "" };
  const snapshot: Store["snapshot"] = async (kind, size) => {
    if (kind !== BACKUP) return await store.snapshot(kind, size);
    if (size !== undefined) await beforeDownload(size);
    const checkSize = newSizeCheck?.();
    const source = newSource();
    const file = await partFile(
      `${source.path}.part`,
      () => source.notify(),
      (found) => results.downloaded = found,
    );
    onDownload?.(source);
    let bytes = 0;
    return {
      ...file,
      async write(piece) {
        checkSize?.(bytes += piece.length);
        await file.write(piece);
      },
    };
  };
  const emit: Emit = (happening) => {
    if (happening.event === "stepDone" && happening.step.id === READ_CONTENTS) {
      results.contents = happening.output ?? "";
    }
    report(happening);
  };
  const run = { ...base, outside: { ...base.outside, store: { ...store, snapshot } } };
  return { run, emit, results };
}

/**
 * The locks for a backup. Locks are named after the unit, so a different unit name gives the backup a lock that no
 * repair waits for.
 */
export function backupLocks(run: ServiceRun): Locks {
  const place = { unit: `${run.service.name}.backup`, dataDir: run.service.dataDir };
  return nodeLocks({ ...run, service: { ...run.service, ...place, placeOn: () => place } });
}

/** Runs the step `clean-up` alone, even after a signal to stop. Its events keep its position among the steps. */
export async function cleanUp(execution: Execution, steps: readonly Step[]): Promise<void> {
  const index = steps.findIndex(({ id }) => id === CLEAN_UP);
  const step = steps[index];
  if (step === undefined) return;
  const position = { index: index + 1, total: steps.length };
  const emit: Emit = (happening) =>
    execution.emit(
      "step" in happening && happening.event !== "undone"
        ? { ...happening, step: { ...happening.step, ...position } }
        : happening,
    );
  await runSteps({ ...execution, emit, stop: new AbortController().signal }, [{
    ...step,
    timeoutMs: CLEAN_UP_MS,
  }]);
}

export type Stopped<E = ChangeEnd> = E extends { readonly kind: "done" } ? never
  : Omit<E, "acted" | "removed">;

function unsuccessful(end: Stopped, emit: Emit): Unsuccessful {
  switch (end.kind) {
    case "refused":
      emit({ event: "refused", refusals: [end.refusal] });
      return { outcome: "refused", why: end.refusal.evidence };
    case "yielded":
      return busy(end.holder);
    case "interrupted":
      return { outcome: "unfinished", why: end.why };
    case "outdated":
      return { outcome: "unfinished", why: "the members have changed" };
    case "failed": {
      const { output, what, on } = end.failure;
      return { outcome: "failed", why: `${output?.split("\n").at(-1) ?? what} (on ${on})` };
    }
  }
}

export const busy = (holder: string): Unsuccessful => ({
  outcome: "unfinished",
  why: `another backup is running (${holder})`,
});

interface Taken {
  readonly name: string;
  readonly seen: Observation;
  readonly change: BackupChange;
  readonly downloaded: Downloaded;
  /** The line that the plugin has written to `contents`; see `BackupCommands.take`. */
  readonly contents: string;
  readonly isDefault: boolean;
}

/** Checks the downloaded snapshot, gives it its final name, and then writes the manifest. */
async function storeBackup(
  { service, target }: ServiceRun,
  backups: Backups,
  taken: Taken,
): Promise<Manifest> {
  const { name, seen, change: { node, member }, downloaded: { prefix, ...digest } } = taken;
  const path = snapshotPath(backups, name);
  using file = await openSnapshot(`${path}.part`, prefix);
  const found = await backups.readSnapshot(file);
  if (found.damage !== undefined) {
    throw new Error(`the snapshot of ${node.name} is unusable: ${found.damage}`);
  }
  const [, entries, origin] = CONTENTS_LINE.exec(taken.contents) ?? [];
  const copyName = nameOfCopy(target, seen);
  const manifest: Manifest = {
    format: 1,
    name,
    service: service.name,
    plugin: service.plugin,
    clusterId: seen.clusterId ?? "",
    ...copyName !== undefined && { copyName },
    node: node.name,
    version: member.version ?? found.version,
    ...contentsOf(found),
    ...origin && { landmarks: { ...found.landmarks, origin: { at: 0, digest: origin } } },
    ...entries && { entries: Number(entries) },
    verified: verifies({ ...backups.policy, isDefault: taken.isDefault }, seen, service),
    ...taken.isDefault && { isDefault: true },
    ...digest,
  };
  await Deno.rename(`${path}.part`, path);
  return await addBackup(backups, manifest);
}
