/**
 * Takes one backup: compares the members' data, runs the steps on a follower, and stores the snapshot with its manifest.
 *
 * Its steps affect no member. So it holds neither the service's lease nor its locks, but only a lock of its own on that follower.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { answerOn } from "../engine/facts/command_probe.ts";
import { compareData } from "../engine/facts/data_and_network_checks.ts";
import { viewOf } from "../engine/facts/view.ts";
import { nodeLocksOnly } from "../engine/lease.ts";
import { nodeLocks } from "../engine/node_locks.ts";
import type { ServiceRun, SnapshotFile } from "../engine/outside.ts";
import { runSteps } from "../engine/steps/runner.ts";
import { script } from "../engine/steps/step_context.ts";
import type { Happening } from "../model/event.ts";
import type { Memory, Observation, Target } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { quote, renderCommand } from "../playbook/dsl/render.ts";
import { titleOf } from "../playbook/dsl/step.ts";
import { serviceOfAnother } from "../rules/s01_bootstrap.ts";
import { namesake } from "../rules/s03_namesake.ts";
import { givenUp } from "../rules/recovery/s19_replaced_cluster.ts";
import { diverged } from "../rules/s27_diverged.ts";
import { writeAll, writeAside } from "../state/atomic_write.ts";
import { type HashedPrefix, openSnapshot } from "../state/snapshot_file.ts";
import { countGarbage } from "./garbage.ts";
import { contentsOf } from "./history.ts";
import { backupName, type Manifest, manifestText } from "./manifest.ts";
import { type Backups, manifestPath, snapshotPath } from "./records.ts";
import { BACKUP, backupSteps, scratchOf, sourceOf, verifies, withScratchShell } from "./task.ts";

/** How a backup or a copy ended without success. Its events say so already. */
export interface Miss {
  readonly outcome: "failed" | "refused" | "unfinished";
  readonly why: string;
}

/** Throws what the manager's file system reports. */
export async function takeBackup(
  given: ServiceRun,
  backups: Backups,
  isManual: boolean,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<Manifest | Miss> {
  const { target, outside: { clock, store } } = given;
  const refused = (refusal: Refusal): Miss => {
    emit({ event: "refused", refusals: [refusal] });
    return { outcome: "refused", why: refusal.evidence };
  };
  const service = withScratchShell(given.service);
  const snapshot = () =>
    partFile(`${snapshotPath(backups, name)}.part`, (...found) => [digest, prefix] = found);
  const run = { ...given, service, outside: { ...given.outside, store: { ...store, snapshot } } };
  let digest = { bytes: 0, sha256: "" }, prefix: HashedPrefix | undefined, noted = "";

  const view = viewOf(run, answerOn(run));
  const [first, memory] = await Promise.all([view.observe(true), store.readMemory()]);
  const doubt = inDoubt(target, first, memory);
  if (doubt !== undefined) return refused(doubt);
  const compared = await compareData(run, view, first);
  const seen = view.include(compared), [uncompared] = compared.notices ?? [];
  const split = seen.divergence?.minority.length === 0 ? diverged(seen) : undefined;
  if (split !== undefined) return refused(split);
  if (uncompared !== undefined && memory.diverged) {
    return refused(noSource(`${uncompared.text}, and an earlier comparison found diverged data`));
  }
  if (uncompared !== undefined) emit({ event: "warned", text: uncompared.text });
  const source = sourceOf(backups, target, seen);
  if (source === undefined) return refused(noSource("no healthy follower can be reached"));

  const began = clock.now(), name = backupName(isManual, clock.wall());
  const steps = backupSteps(backups, target, seen, source);
  const change = { case: "task", subject: `${BACKUP} on ${source.node.name}` };
  const placeOn = () => ({ unit: `${service.name}.backup`, dataDir: service.dataDir });
  const locks = nodeLocks({ ...run, service: { ...service, ...placeOn(), placeOn } });
  try {
    const lock = await locks.on(source.node.name);
    if (lock.kind === "refused") return refused(lock.refusal);
    if (lock.kind === "busy") return busy(lock.holder);
    emit({
      event: "changeStarted",
      ...change,
      steps: steps.map((s) => ({ id: s.id, title: titleOf(s) })),
    });
    // Read after the download, and before the last step removes it.
    const beforeStep = async (): Promise<undefined> => {
      if (digest.bytes === 0) return;
      const reply = await lock.session.run(`cat -- ${quote(`${scratchOf(backups)}/contents`)}`, {
        timeoutMs: 60_000,
      });
      if (reply.kind === "exited") noted = new TextDecoder().decode(reply.stdout);
    };
    const end = await runSteps(
      { run, view, locks, lease: nodeLocksOnly(), emit, stop, deadlineAt: Infinity, beforeStep },
      steps,
    );
    const cleanUp = steps.at(-1)?.action;
    if (end.kind !== "done" && cleanUp?.do === "run" && lock.session.held) {
      await lock.session.run(script(renderCommand(cleanUp.command, () => ""), run, source.node.name), {
        timeoutMs: 60_000,
      });
    }
    switch (end.kind) {
      case "refused":
        return refused(end.refusal);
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
  } finally {
    await locks.close();
  }

  const path = snapshotPath(backups, name);
  using file = await openSnapshot(`${path}.part`, prefix);
  const sight = await backups.readSnapshot(file), { damage, version } = sight;
  if (damage !== undefined) throw new Error(`the snapshot of ${source.node.name} is unusable: ${damage}`);
  const [, entries, origin] = /^(\d+)(?: (\w+))?\n/.exec(noted) ?? [];
  const manifest: Manifest = {
    format: 1,
    name,
    service: service.name,
    plugin: service.plugin,
    clusterId: seen.clusterId ?? "",
    node: source.node.name,
    version: source.member.version ?? version,
    ...contentsOf(sight),
    ...origin && { landmarks: { ...sight.landmarks, origin: { at: 0, digest: origin } } },
    ...entries && { entries: Number(entries) },
    verified: verifies(backups, seen),
    ...digest,
  };
  await Deno.rename(`${path}.part`, path);
  await writeAside(manifestPath(backups, name), manifestText(manifest));
  emit({ event: "changeDone", ...change, ms: clock.now() - began });
  return manifest;
}

export const busy = (holder: string): Miss => ({
  outcome: "unfinished",
  why: `another backup is running (${holder})`,
});

/** Why what answers may not be this service, or may not be current. */
const inDoubt = (target: Target, seen: Observation, memory: Memory): Refusal | undefined =>
  seen.conflicts[0] ?? givenUp(seen, memory) ?? serviceOfAnother(target, seen)[0] ??
    namesake(target, seen)[0] ??
    (seen.state === "held" ? undefined : noSource("no quorum is seen"));

const noSource = (why: string): Refusal => ({
  rule: "S24",
  evidence: `a backup cannot be taken from any member: ${why}`,
  unblock: "see `quorate status`",
  reason: { kind: "backupMissing" },
});

/** A download that stays under its temporary name until it has been read. */
async function partFile(
  path: string,
  complete: (digest: Pick<Manifest, "bytes" | "sha256">, prefix: HashedPrefix | undefined) => void,
): Promise<SnapshotFile> {
  const file = await Deno.open(path, { write: true, create: true, truncate: true, mode: 0o600 });
  const hash = createHash("sha256");
  // SSH delivers 32 KiB at a time, and each write costs a switch to another thread.
  const buffer = new Uint8Array(1024 ** 2);
  let bytes = 0, filled = 0;
  // A snapshot may end with the checksum of all that precedes it. So the state of the hash is kept from shortly before the end.
  let older: HashedPrefix | undefined, newer: HashedPrefix | undefined;
  const flush = async (): Promise<void> => {
    await writeAll(file, buffer.subarray(0, filled));
    filled = 0;
  };
  const sha256 = (): string => hash.copy().digest("hex");
  return {
    path: path.replace(/\.part$/, ""),
    sha256,
    async write(piece) {
      if (filled + piece.length > buffer.length) await flush();
      // Only the built-in client delivers small pieces, and allocates a buffer for each.
      if (filled === 0 && piece.length >= buffer.length / 2) await writeAll(file, piece);
      else {
        buffer.set(piece, filled);
        filled += piece.length;
        countGarbage(piece.length);
      }
      if (bytes - (newer?.bytes ?? 0) >= buffer.length) {
        [older, newer] = [newer, { bytes, hash: hash.copy() }];
      }
      hash.update(piece);
      bytes += piece.length;
    },
    async keep() {
      await flush();
      await file.sync();
      file.close();
      complete({ bytes, sha256: sha256() }, older);
    },
    async drop() {
      file[Symbol.dispose]();
      await Deno.remove(path).catch(() => {});
    },
  };
}
