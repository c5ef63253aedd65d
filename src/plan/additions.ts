/**
 * Everything that Quorate adds to the steps of a playbook, whether built in or custom, in the order in which it is applied.
 * `deno task docs` copies the texts into the comment at the top of each built-in playbook.
 *
 * @module
 */
import type { Step } from "../playbook/dsl/step.ts";
import { inOrderAfterRecovery, inRunOrder } from "../rules/data/s18_snapshot.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";
import { withDamageTests } from "./damage_tests.ts";
import { withFinalWait } from "./final_wait.ts";
import { withHookSteps } from "./hook_steps.ts";
import { withJoinRecord } from "./join_steps.ts";
import { withKill } from "./kill_step.ts";
import { loadSteps } from "./load_steps.ts";
import { withMaintenanceMarks } from "./maintenance_steps.ts";
import { withRestartPreflights } from "./restart_preflight.ts";
import { withStopChecks } from "./stop_check.ts";
import { withStopConfirmation } from "./stop_confirmation.ts";

type Rewrite = (steps: readonly Step[], subject: ChangeToPlan) => readonly Step[];

/**
 * The checks that the step runner makes before each step. `src/engine/change/step_checks.ts` implements them, except
 * for `src/engine/steps/drain_record.ts`.
 */
export type StepCheckName =
  | "joinChecks"
  | "snapshotReuse"
  | "lateNetwork"
  | "lateNeeds"
  | "publication"
  | "networkRenewal"
  | "drainRecord";

type Addition =
  & { readonly text: string }
  & (
    /** Adds steps. `src/rules/steps/order.ts` then checks the order of the whole list. */
    | { readonly insert: Rewrite }
    /** Changes the list after that check. */
    | { readonly arrange: Rewrite }
    | { readonly beforeStep: StepCheckName }
    /** The file that reacts to what happens during the change. No plan can show this in advance. */
    | { readonly reactsIn: string }
  );

export const ADDITIONS: readonly Addition[] = [
  {
    insert: withJoinRecord,
    text:
      "It records the earlier voters on a joining node (`witnesses`), until they confirm the join (`confirm-join`).",
  },
  {
    insert: withKill,
    text: "Before `repairCrashed`, it kills a process that runs but does not serve (`kill`).",
  },
  {
    insert: withFinalWait,
    text: "After `restartMember`, and after a task that interrupts a member, it waits (`wait-all`).",
  },
  {
    insert: withStopConfirmation,
    text: "If a voter is to stay stopped, it waits for a quorum without that voter (`wait-write`), and " +
      "otherwise starts it again.",
  },
  {
    insert: withMaintenanceMarks,
    text: "After `stopMember`, it records the maintenance (`mark`).",
  },
  {
    insert: withHookSteps,
    text: "It inserts your hooks `beforeStop`, `afterStart` and `afterChange`. On an unconfirmed copy of a " +
      "cluster, it leaves out all hooks (`skip-hooks`).",
  },
  {
    insert: withStopChecks,
    text: "If a process has other work, as a Kafka broker does, it checks that this work allows a stop " +
      "(`may-stop`, `may-stop-now`).",
  },
  {
    insert: withRestartPreflights,
    text:
      "Before it interrupts a serving member, it checks that the member could start again (`can-return`).",
  },
  {
    insert: withDamageTests,
    text: "Before a `rebuild` that no operator has requested, it proves the damage (`test-data`, " +
      "`test-empty-start`).",
  },
  {
    arrange: (steps, { service, change, context }) => [
      ...loadSteps(service, change, context.seen).map(({ step }) => step),
      ...steps,
    ],
    text: "Before `recover`, it lets the service read a copy of each usable disk (`load`).",
  },
  {
    arrange: (steps, { change, context: { seen, desired }, afterRecovery }) =>
      afterRecovery ? inOrderAfterRecovery(steps, change, seen, desired) : inRunOrder(steps, change, seen),
    text: "It moves `snapshot` to the end of `repairWiped`, and of an `add` to two or more voters that " +
      "tolerate no failure, unless your own steps follow the snapshot.",
  },
  {
    beforeStep: "joinChecks",
    text: "It tests the data and the network of an urgent join in parallel with the steps.",
  },
  {
    beforeStep: "snapshotReuse",
    text: "It skips `snapshot` in the `replace` of a dead member if it has a recent one.",
  },
  {
    beforeStep: "lateNetwork",
    text: "If your own steps precede a join, it tests the network of the new node after them.",
  },
  {
    beforeStep: "lateNeeds",
    text: "It also tests the binaries, files and free space of that node after them.",
  },
  {
    beforeStep: "publication",
    text: "With `publish:`, it gives clients the new addresses before a healthy member leaves.",
  },
  {
    beforeStep: "networkRenewal",
    text: "Before a working voter is removed, it repeats a test of the network that is no longer recent.",
  },
  {
    beforeStep: "drainRecord",
    text: "It drains one healthy member at a time, and postpones `afterStart` until its member is healthy.",
  },
  {
    reactsIn: "src/engine/steps/preflight_renewal.ts",
    text: "It repeats a preflight that is no longer recent when the member list changes.",
  },
  {
    reactsIn: "src/engine/steps/monitor.ts",
    text: "If the quorum is lost during a step, it starts the other stopped members.",
  },
];

/** The steps of the playbook, with those that Quorate inserts. */
export const withInsertions: Rewrite = (steps, subject) =>
  ADDITIONS.reduce((all, addition) => "insert" in addition ? addition.insert(all, subject) : all, steps);

/** The result of {@linkcode withInsertions}, in the order in which it runs. */
export const arranged: Rewrite = (steps, subject) =>
  ADDITIONS.reduce((all, addition) => "arrange" in addition ? addition.arrange(all, subject) : all, steps);

/** The checks before each step, in the order in which the step runner makes them. */
export const STEP_CHECKS: readonly StepCheckName[] = ADDITIONS.flatMap((addition) =>
  "beforeStep" in addition ? [addition.beforeStep] : []
);
