/**
 * Runs the checks of an urgent join in parallel with its steps. Each check ends before the first step that it protects:
 *
 * - The step order, addresses, needs and settings are checked before all else. Otherwise a node that is not ready would
 *   make the voters hash their data in each run.
 * - The preflight (S12) ends before the first change, so that no member is removed for a node that cannot start.
 * - So do the hashes (S27), because the learner copies the leader's data.
 * - So do the tests of routes and packets (S28), because the copy needs those paths, and the removal counts them.
 * - Rejected connections to the new node (S28) show only at an open port. That test ends before the promotion, because
 *   a learner is part of no quorum.
 *
 * If the hashes cannot be compared in time, the join continues with a warning, because the cluster would otherwise stay
 * one voter short. So does the promotion, if the learner's ports cannot be tested.
 *
 * A learner that fails the last test stays, and holds up other joins. So this order applies only to a wiped member, or
 * to a join after a recovery, for which no other node waits. The learner must open all its ports, and Quorate must
 * promote it. Otherwise all checks come first, with test ports.
 *
 * @module
 */
import { type Observation, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type Effect, preflightNodeOf } from "../../playbook/dsl/effect.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { joinersOf } from "../../rules/quorum/s28_network.ts";
import { LearnerPortTest } from "../probes/learner_ports.ts";
import { hasLargeDatabase } from "../probes/member_hashes.ts";
import { checksNetworkLate, type InspectionResult, type NextChange } from "../decision/inspections.ts";
import type { EarlyEnd, ParallelChecks } from "../steps/step_context.ts";

/** The node that these steps start as a learner with all its ports open, and that a later step promotes to a voter. */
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
 * Whether the checks run in parallel with the steps. A learner that fails such a check stays in the cluster, and blocks
 * every other join (S8), so no other node may be waiting to join. A planned change is not urgent, so its checks always
 * run first.
 */
export function overlapsChecks({ run, change, seen, steps }: NextChange): boolean {
  // The preflight queries a member, and a member does not answer while it hashes a large database.
  if (hasLargeDatabase(seen)) return false;
  // If a voter is about to leave, its blocked paths may be acceptable, but only the full network test can decide that.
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

  /**
   * `inspection` is the pending result of the data and network tests, if they are still running. In that case they have
   * opened no test ports.
   */
  constructor(
    { run, change, seen, steps }: NextChange,
    inspection: Promise<InspectionResult> | undefined,
    warn: (text: string) => void,
  ) {
    this.#inspection = inspection;
    // Avoid an unhandled rejection. An error is thrown where the result is awaited.
    inspection?.catch(() => {});
    const learner = joinersOf(change).find(({ name }) => name === promotedLearnerOf(steps));
    if (learner === undefined) return;
    // Test the learner's own ports if no test ports were used. That includes a resumed join: its running learner
    // occupies the ports, and results of earlier runs are not reused.
    const isResumed = seen.nodes[learner.name]?.process !== "no";
    if (inspection !== undefined || isResumed) this.#ports = new LearnerPortTest(run, seen, learner, warn);
  }

  get refusal(): Refusal | undefined {
    return this.#ports?.refusal;
  }

  /** Waits for the checks that protect this step. Returns the step's result if a check forbids it. */
  async before(step: Step): Promise<EarlyEnd | undefined> {
    if (isPreflight(step)) return undefined;
    if (!await this.hasPassedInspection()) return { kind: "outdated" };
    if (listeningLearnerOf(step.effect) !== undefined) this.#ports?.begin();
    if (step.effect.does === "promotes") await this.#ports?.finish();
    const { refusal } = this;
    return refusal && { kind: "refused", refusal };
  }

  /**
   * Waits for the tests of the data and the network, and returns whether they passed. If not, the change has to be
   * chosen again.
   */
  async hasPassedInspection(): Promise<boolean> {
    const result = await this.#inspection;
    return result === undefined || result.kind === "passed";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#inspection, this.#ports?.cancel()]);
  }
}
