/**
 * A backup as a task: the member that it is taken from, and its steps.
 *
 * `plan` shows it like any other task. `apply` runs it after the service's locks are released (job.ts), so that it delays no repair.
 *
 * @module
 */
import type { ServiceRun } from "../engine/outside.ts";
import type { Due } from "../model/change.ts";
import { type Member, type Observation, type Target, voters } from "../model/observation.ts";
import { sh } from "../playbook/dsl/command.ts";
import { nothing } from "../playbook/dsl/effect.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { leader, member as memberWithId, not } from "../playbook/dsl/probe.ts";
import { type Acting, fetch, must, run, type Step, step } from "../playbook/dsl/step.ts";
import type { ServiceTask } from "../playbook/dsl/task.ts";
import { node as onNode } from "../playbook/dsl/where.ts";
import { unfit } from "../rules/node_fit.ts";
import { type Backups, readRecord } from "./records.ts";
import shell from "./scratch.sh" with { type: "text" };

export const BACKUP = "backup";
type Source = Omit<Due, "why">;

/** A healthy follower, which has not diverged (S27): the one with the most free space, and the next one after each failure. */
export function sourceOf(backups: Backups, { nodes }: Target, seen: Observation): Source | undefined {
  const free = (m: Member): number => seen.nodes[m.node ?? ""]?.disk?.freeBytes ?? 0;
  const able = voters(seen).filter((m) => m.health === "healthy" && !(m.leader && voters(seen).length > 1))
    .toSorted((a, b) => free(b) - free(a)).flatMap((member) => {
      const node = nodes.find(({ name }) => name === member.node), host = seen.nodes[member.node ?? ""];
      return node !== undefined && host !== undefined && unfit(node, host) === undefined
        ? [{ member, node }]
        : [];
    });
  return able[(readRecord(backups).backup.failure?.count ?? 0) % able.length];
}

/** A single voter is the leader, where nothing is verified. */
export const verifies = ({ policy }: Backups, seen: Observation): boolean =>
  policy.verify !== false && voters(seen).length > 1;

/** The folder of the temporary files on the node. */
export const scratchOf = ({ service }: Backups): string => `/var/lib/quorate/${service}/backup`;

/** The last step cleans up, and is also run after a failure. */
export function backupSteps(
  backups: Backups,
  target: Target,
  seen: Observation,
  source: Source,
): readonly Step[] {
  const { service } = backups, { member, node } = source, timeoutMs = target.policy.deadlineMs;
  const dir = scratchOf(backups), file = `${dir}/snapshot`;
  const facts = { service, options: undefined, seen, ...source, dir, file }, commands = backups.commands();
  const one = (id: string, action: Acting, title: string): Step =>
    step(id, action, { title, on: onNode(node), effect: nothing, idempotent: true, timeoutMs });
  const data = commands.data(facts), seconds = Math.ceil(4 * timeoutMs / 1000);
  const create = sh`quorate_scratch_create ${dir} ${seconds} ${data} ${verifies(backups, seen) ? 2 : 1}`;
  return [
    one(
      "snapshot",
      run(sh`${create} && ${commands.take(facts)}`),
      "take a snapshot after a linearizable read",
    ),
    ...(verifies(backups, seen)
      ? [
        step(
          "follower",
          must(not(leader(memberWithId(member.id))), `${node.name} has become the leader`, "try again"),
          {
            title: `check that ${node.name} is still a follower`,
          },
        ),
        one(
          "verify",
          run(commands.verify(facts)),
          "test-restore the snapshot in a private network, and compare the restored data",
        ),
      ]
      : []),
    one("fetch-snapshot", fetch(file, BACKUP), "download the snapshot and verify its hash"),
    one("clean-up", run(sh`quorate_scratch_remove ${dir}`), `remove the temporary files on ${node.name}`),
  ];
}

export const withScratchShell = (service: Service): Service => ({
  ...service,
  shell: `${service.shell}\n${shell}`,
});

export const withoutBackupTask = (service: Service): Service =>
  service.tasks?.some(({ name }) => name === BACKUP)
    ? { ...service, tasks: service.tasks.filter(({ name }) => name !== BACKUP) }
    : service;

/** The service as `plan` shows it while a backup is due. */
export function withBackupTask({ service, target }: ServiceRun, backups: Backups): Service {
  const task: ServiceTask = {
    name: BACKUP,
    everyMs: 1,
    once: true,
    due: ({ seen, member }) =>
      sourceOf(backups, target, seen)?.member.id === member.id ? "a backup is due" : undefined,
    steps: (due, { seen }) => backupSteps(backups, target, seen, due),
  };
  return {
    ...withScratchShell(service),
    tasks: [...service.tasks ?? [], task],
    steps: (change, context) =>
      change.case === "task" && change.task === BACKUP
        ? task.steps(change, context)
        : service.steps(change, context),
  };
}
