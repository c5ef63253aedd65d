/**
 * The steps of a backup, in their order. The plugin supplies the commands, and a playbook may amend the steps.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, type Observation, voters } from "../../model/facts/observation.ts";
import { sh } from "../dsl/command.ts";
import { nothing } from "../dsl/effect.ts";
import { Malformed } from "../dsl/malformed.ts";
import { leader, member, not } from "../dsl/probe.ts";
import { type Acting, fetch, must, run, type Step, step } from "../dsl/step.ts";
import type { BackupCommands, BackupFacts } from "../dsl/task.ts";
import { node } from "../dsl/where.ts";

/** The name of the task, and the kind of the snapshot that it fetches. */
export const BACKUP = "backup";

const DEFAULT_STEP_TIMEOUT_MS = 600_000;
/** The share of a node's disk that a default backup leaves free. Ceph's monitors exit below it. */
const DEFAULT_RESERVE_PERCENT = 5;

export const backupStepIds = [
  "snapshot",
  "follower",
  "verify",
  "fetch-snapshot",
  "read-contents",
  "clean-up",
] as const;
export type BackupStepId = typeof backupStepIds[number];

/** The titles for a plugin whose commands do all that {@linkcode BackupCommands} asks for. */
export const fullBackupTitles: NonNullable<BackupCommands<never>["titles"]> = {
  take: "take a snapshot after a linearizable read",
  verify: "test-restore the snapshot in a private network, and compare the restored data",
  contents: "read the number of keys for the manifest",
};

/** What the case `backup` of a playbook is about. */
export interface BackupSubject {
  readonly member: Member;
  readonly node: HostNode;
  /** The standard steps. */
  readonly steps: readonly Step<BackupStepId>[];
}

/** The case `backup` of a playbook that does not define it. */
export const standardBackup = ({ steps }: BackupSubject): BackupSubject["steps"] => steps;

/** The part of the policy that the steps depend on. */
export interface BackupSettings {
  /** If false, the snapshot is not test-restored. */
  readonly verify?: boolean | undefined;
  /** A default backup starts no test instance, and leaves more of the node's disk free. */
  readonly isDefault?: boolean | undefined;
  /** The time limit of each step, in milliseconds. */
  readonly timeoutMs?: number | undefined;
}

/** The member that a backup is taken from, and its service. */
export type SourceFacts<O> = Omit<BackupFacts<O>, "dir" | "file">;

/** Whether a backup is verified by a test restore. That test never runs on the leader, so a cluster with one voter has none. */
export const verifies = (
  { verify, isDefault }: BackupSettings,
  seen: Observation,
  { cannotVerify }: Pick<BackupCommands<never>, "cannotVerify"> = {},
): boolean => verify !== false && !isDefault && !cannotVerify && voters(seen).length > 1;

/** Adds the paths of the temporary files on the node. */
export function backupFacts<O>(source: SourceFacts<O>): BackupFacts<O> {
  const dir = `/var/lib/quorate/${source.service}/backup`;
  return { ...source, dir, file: `${dir}/snapshot` };
}

function standardSteps<O>(
  commands: BackupCommands<O>,
  facts: BackupFacts<O>,
  settings: BackupSettings,
): readonly Step<BackupStepId>[] {
  const { timeoutMs = DEFAULT_STEP_TIMEOUT_MS } = settings;
  const { dir, node: { name } } = facts;
  const onSource = (id: BackupStepId, action: Acting, title: string): Step<BackupStepId> =>
    step(id, action, { title, on: node(facts.node), effect: nothing, idempotent: true, timeoutMs });
  const isVerified = verifies(settings, facts.seen, commands);
  // After this time the node deletes the temporary files itself, in case the backup was interrupted.
  const expirySeconds = Math.ceil(4 * timeoutMs / 1000);
  // A test restore needs room for a second copy of the data.
  const copies = isVerified ? 2 : 1;
  const room = settings.isDefault ? [copies, 0, DEFAULT_RESERVE_PERCENT] : [copies];
  const create = sh`quorate_scratch_create ${dir} ${expirySeconds} ${commands.data(facts)} ${room}`;
  const isFollower = must(
    not(leader(member(facts.member.id))),
    `${name} has become the leader`,
    advise({ again: "the backup" }),
  );
  const testRestoreSteps = (): readonly Step<BackupStepId>[] => [
    step("follower", isFollower, { title: `check that ${name} is still a follower` }),
    onSource(
      "verify",
      run(commands.verify(facts)),
      commands.titles?.verify ?? "test the snapshot with the plugin's command",
    ),
  ];
  return [
    onSource(
      "snapshot",
      run(sh`${create} && ${commands.take(facts)}`),
      commands.titles?.take ?? "take a snapshot",
    ),
    ...isVerified ? testRestoreSteps() : [],
    onSource("fetch-snapshot", fetch(facts.file, BACKUP), "download the snapshot and verify its hash"),
    onSource(
      "read-contents",
      run(sh`quorate_scratch_contents ${dir}`),
      commands.titles?.contents ?? "read the plugin's notes for the manifest, if any",
    ),
    onSource("clean-up", run(sh`quorate_scratch_remove ${dir}`), `remove the temporary files on ${name}`),
  ];
}

/**
 * The steps of a backup, with the amendments of the playbook's case `backup`. Throws TypeError for a step with an effect: a backup
 * does not hold the service's locks, so a repair may run at the same time.
 */
export function backupSteps<O, F extends SourceFacts<O>>(
  commands: BackupCommands<O>,
  facts: F,
  settings: BackupSettings = {},
  amend: (facts: F & BackupSubject) => readonly Step[] = standardBackup,
): readonly Step[] {
  const steps = amend({ ...facts, steps: standardSteps(commands, backupFacts<O>(facts), settings) });
  const hasEffect = (does: string | undefined): boolean => Boolean(does) && does !== "nothing";
  const unsafe = steps.find(({ effect, undo }) => hasEffect(effect?.does) || hasEffect(undo?.effect?.does));
  if (unsafe === undefined) return steps;
  throw new Malformed(
    unsafe.id,
    "a backup does not hold the service's locks, so its steps must have the effect nothing. Use a task to change a member",
  );
}
