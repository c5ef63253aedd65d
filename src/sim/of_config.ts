/**
 * Adapts a service of a user's config to the simulator, and lists where the simulation differs from the config.
 *
 * @module
 */
import { durationText } from "../model/text/duration.ts";
import type { Policy } from "../model/facts/observation.ts";
import type { ServiceTask } from "../playbook/dsl/task.ts";
import { withoutInput } from "./input.ts";
import type { Feature, Model } from "./model.ts";
import { onDefaultModel } from "./raft/declared_effects.ts";
import type { SimulatedService } from "./scenario.ts";

export interface Simulation {
  readonly subject: SimulatedService;
  /** Where the simulation differs from the config, one sentence each. */
  readonly notes: readonly string[];
}

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/**
 * The limits of the policy's durations. A simulated change takes up to a minute, and a schedule must settle within
 * hours.
 */
const RANGES = [
  ["stabilize", 0, 5 * MINUTE_MS],
  ["deadAfter", 0, 10 * MINUTE_MS],
  ["deadline", 2 * MINUTE_MS, 30 * MINUTE_MS],
  ["joinTimeout", MINUTE_MS, 30 * MINUTE_MS],
  ["removalWindow", 0, 10 * MINUTE_MS],
] as const;
const MAX_TRIES = 5;

const DEFAULT_MODEL_NOTES = [
  "the plugin ran on the default Raft model, which applies the effect that each step declares",
  "the model cannot prove that a command does what it declares: test that on real hosts",
  "the plugin's node check, `forbids` and probes that run a command were not used, and `drift` only for `configured` settings",
];

const MISSING_FEATURE_NOTES: Readonly<Record<Feature, string>> = {
  preflight: "the playbook has no preflight, so it may remove a member for a node that cannot start",
  ports: "the plugin has no `ports`, so no firewall that blocks them is simulated",
  comparison: "the plugin has no `comparison`, so no member with diverged data is simulated",
  rebuild: "the playbook has no case `rebuild`, so a member with damaged data may stay down",
  recover: "the plugin cannot recover a service, so a lost quorum may stay lost",
};

/** Without a `model`, the service runs on the default one. */
export function simulationOf(
  { service, target }: Omit<SimulatedService, "model">,
  model: Model | undefined,
): Simulation {
  const notes = [
    ...target.policy.paused ? ["policy.paused is ignored"] : [],
    ...target.policy.allow ? ["policy.allow is ignored"] : [],
  ];
  // The limits are dropped, because an approval of all work would also permit the shrink that a cut-off config asks for.
  const { allow: _allow, window: _window, ...unlimited } = target.policy;
  let policy: Policy = { ...unlimited, paused: false };
  if (policy.upgrade?.pause === "after-first") {
    const { pause: _, ...upgrade } = policy.upgrade;
    notes.push("policy.upgrade.pause is ignored");
    policy = { ...policy, upgrade };
  }
  for (const [key, minMs, maxMs] of RANGES) {
    const configured = policy[`${key}Ms`] ?? 0;
    const ms = Math.min(Math.max(configured, minMs), maxMs);
    if (ms === configured) continue;
    notes.push(`policy.${key} is simulated as ${durationText(ms)}, not ${durationText(configured)}`);
    policy = { ...policy, [`${key}Ms`]: ms };
  }
  if (policy.repairTries > MAX_TRIES) {
    notes.push(`policy.repairTries is simulated as ${MAX_TRIES}, not ${policy.repairTries}`);
    policy = { ...policy, repairTries: MAX_TRIES };
  }
  const notSimulated = [
    ...service.certificates?.issue ? ["the issuing of certificates"] : [],
    ...policy.backup && policy.backup.everyMs ? ["scheduled backups"] : [],
    ...policy.reboot ? ["policy.reboot"] : [],
    ...model === undefined && target.version !== undefined ? ["upgrades"] : [],
  ];
  if (notSimulated.length > 0) notes.push(`not simulated: ${notSimulated.join(", ")}`);
  const tasks = (service.tasks ?? []).map(simulatedTask);
  if (model !== undefined) {
    return {
      subject: { service: { ...withoutInput(service), tasks }, target: { ...target, policy }, model },
      notes,
    };
  }
  const { version: _, ...unversioned } = target;
  const subject = onDefaultModel({ ...service, tasks }, { ...unversioned, policy });
  const lacking = (subject.model.lacks ?? []).map((feature) => MISSING_FEATURE_NOTES[feature]);
  return { subject, notes: [...notes, ...lacking, ...DEFAULT_MODEL_NOTES] };
}

/**
 * Limits a task to one run on each member. Simulated hosts do not run the checks of tasks, so a task would otherwise
 * stay due forever. This includes the restart after a certificate renewal.
 */
const simulatedTask = (task: ServiceTask): ServiceTask => ({
  ...task,
  everyMs: Math.max(task.everyMs, DAY_MS),
  ...task.check && { due: () => "it is simulated" },
});
