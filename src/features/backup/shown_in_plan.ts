/**
 * Shows a backup that is due as a task in `plan`. `apply` does not run that task in its loop: it takes the backup after the
 * service's locks are released (job.ts), so that the backup delays no repair.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { ServiceTask } from "../../playbook/dsl/task.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";
import type { Backups } from "./records.ts";
import { backupChange } from "./choose_follower.ts";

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
    due({ seen, member }) {
      const change = backupChange(backups, target, seen);
      return change?.member.id === member.id ? change.why : undefined;
    },
    steps: (due, context) => service.steps({ case: "task", task: BACKUP, ...due, disturbs: false }, context),
  };
  return { ...service, tasks: [...service.tasks ?? [], task] };
}
