/**
 * Runs the checks of an urgent join beside its steps. Each check ends before the first step that it protects;
 * docs/design/engine.md has the argument for each.
 *
 * @module
 */
import { type Observation, voters } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { type Effect, preflightNodeOf } from "../playbook/dsl/effect.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { joinersOf } from "../rules/s28_network.ts";
import { LearnerPortTest } from "./facts/learner_ports.ts";
import { hasLargeDatabase } from "./facts/member_hashes.ts";
import { checksNetworkLate, type InspectionResult, type NextChange } from "./inspections.ts";
import type { EarlyEnd, ParallelChecks } from "./steps/step_context.ts";

/** The node that these steps start with all its ports open, and that gets its vote only from a later step. */
function promotedLearnerOf(steps: readonly Step[]): string | undefined {
  const [node] = steps.flatMap(({ effect }) => listeningLearnerOf(effect) ?? []);
  return steps.some(({ effect }) => effect.does === "promotes" && effect.node === node) ? node : undefined;
}

const listeningLearnerOf = (effect: Effect): string | undefined =>
  effect.does === "starts" && effect.listens && !effect.votes ? effect.node : undefined;

const isPreflight = ({ effect }: Step): boolean => preflightNodeOf(effect) !== undefined;

const hasHealthyVoter = ({ members }: Observation, node: string): boolean =>
  members.some((member) => member.node === node && member.role === "voter" && member.health === "healthy");

/**
 * Whether the checks run beside the steps. A learner that fails a late check stays, and no second one may join (S8). So no other
 * node may be waiting to join. A planned change has time, and is refused before it touches anything.
 */
export function overlapsChecks({ run, change, seen, steps }: NextChange): boolean {
  // The preflight asks a member, and a member that hashes a large database does not answer.
  if (hasLargeDatabase(seen)) return false;
  // Only the full test of the network can excuse the blocked paths of a voter that is about to leave.
  const allVotersStay = voters(seen).every(({ node }) =>
    run.target.desired.some(({ name }) => name === node)
  );
  if (!allVotersStay) return false;
  const learner = promotedLearnerOf(steps);
  const isUrgent = change.case === "repairWiped" || (change.case === "add" && run.afterRecovery === true);
  const isLastToJoin = run.target.desired.every(({ name }) =>
    name === learner || hasHealthyVoter(seen, name)
  );
  const beginsWithPreflight = steps.slice(0, 1).some(isPreflight);
  return learner !== undefined && isUrgent && isLastToJoin && beginsWithPreflight &&
    !checksNetworkLate(change, steps);
}

export class JoinChecks implements ParallelChecks, AsyncDisposable {
  readonly #inspection: Promise<InspectionResult> | undefined;
  readonly #ports: LearnerPortTest | undefined;

  /** `inspection`: the tests of the data and the network, if they are still running. They have then opened no test ports. */
  constructor(
    { run, change, seen, steps }: NextChange,
    inspection: Promise<InspectionResult> | undefined,
    warn: (text: string) => void,
  ) {
    this.#inspection = inspection;
    // An error is thrown where the result is awaited.
    inspection?.catch(() => {});
    const learner = joinersOf(change).find(({ name }) => name === promotedLearnerOf(steps));
    if (learner === undefined) return;
    // No test port is opened beside a running learner, and no run relies on the result of an earlier one.
    const isResumed = seen.nodes[learner.name]?.process !== "no";
    if (inspection !== undefined || isResumed) this.#ports = new LearnerPortTest(run, seen, learner, warn);
  }

  get refusal(): Refusal | undefined {
    return this.#ports?.refusal;
  }

  /** Waits for the checks that protect this step. Returns its end if it must not run. */
  async before(step: Step): Promise<EarlyEnd | undefined> {
    if (isPreflight(step)) return undefined;
    if (!await this.hasPassedInspection()) return { kind: "outdated" };
    if (listeningLearnerOf(step.effect) !== undefined) this.#ports?.begin();
    if (step.effect.does === "promotes") await this.#ports?.finish();
    const { refusal } = this;
    return refusal && { kind: "refused", refusal };
  }

  /** Waits for the tests of the data and the network. After a finding, the change has to be chosen again. */
  async hasPassedInspection(): Promise<boolean> {
    const result = await this.#inspection;
    return result === undefined || result.kind === "passed";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#inspection, this.#ports?.cancel()]);
  }
}
