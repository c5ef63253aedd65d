/**
 * Fits a service of a user's config to the simulator, and says what is simulated differently.
 *
 * @module
 */
import { durationText } from "../model/duration.ts";
import type { Policy } from "../model/observation.ts";
import type { ServiceTask } from "../playbook/dsl/task.ts";
import { withoutInput } from "./input.ts";
import type { Subject } from "./scenario.ts";

export interface Simulation {
  readonly subject: Subject;
  /** Where the simulation differs from the config, one sentence each. */
  readonly notes: readonly string[];
}

const MINUTE_MS = 60_000, DAY_MS = 86_400_000;

/** A simulated host needs up to a minute for a change, and a schedule must come to rest within hours. */
const RANGES = [
  ["stabilize", 0, 5 * MINUTE_MS],
  ["deadAfter", 0, 10 * MINUTE_MS],
  ["deadline", 2 * MINUTE_MS, 30 * MINUTE_MS],
  ["joinTimeout", MINUTE_MS, 30 * MINUTE_MS],
  ["removalWindow", 0, 10 * MINUTE_MS],
] as const;
const MOST_TRIES = 5;

export function simulationOf({ service, target, model }: Subject): Simulation {
  const notes = target.policy.paused ? ["policy.paused is ignored"] : [];
  let policy: Policy = { ...target.policy, paused: false };
  for (const [key, leastMs, mostMs] of RANGES) {
    const configured = policy[`${key}Ms`] ?? 0, ms = Math.min(Math.max(configured, leastMs), mostMs);
    if (ms === configured) continue;
    notes.push(`policy.${key} is simulated as ${durationText(ms)}, not ${durationText(configured)}`);
    policy = { ...policy, [`${key}Ms`]: ms };
  }
  if (policy.repairTries > MOST_TRIES) {
    notes.push(`policy.repairTries is simulated as ${MOST_TRIES}, not ${policy.repairTries}`);
    policy = { ...policy, repairTries: MOST_TRIES };
  }
  const left = [
    ...service.certificates?.issue ? ["the issuing of certificates"] : [],
    ...policy.backup && policy.backup.everyMs ? ["scheduled backups"] : [],
    ...policy.reboot ? ["policy.reboot"] : [],
  ];
  if (left.length > 0) notes.push(`not simulated: ${left.join(", ")}`);
  const tasks = (service.tasks ?? []).map(simulatedTask);
  return {
    subject: { service: { ...withoutInput(service), tasks }, target: { ...target, policy }, model },
    notes,
  };
}

/**
 * Simulated hosts run no checks of tasks, so nothing ends the need for such a task. Each task is therefore done only once on each
 * member. That includes the restart which follows a renewal of certificates.
 */
const simulatedTask = (task: ServiceTask): ServiceTask => ({
  ...task,
  everyMs: Math.max(task.everyMs, DAY_MS),
  ...task.check && { due: () => "it is simulated" },
});
