/**
 * Compares a service with its state at the start of a wait. It uses the facts of each node, because there is no member list
 * without a quorum.
 *
 * @module
 */
import { type Member, memberOn, type Observation } from "../model/facts/observation.ts";
import { PLANNED_ELECTION_MS } from "./election_limits.ts";

/** How a service is worse than its baseline. */
interface Deterioration {
  /** A clause such as "n2 has stopped". */
  readonly what: string;
  /** The members run and their hosts answer, so the run's own change may be the cause. */
  readonly mayBeOwnFault?: true;
}

export class Baseline {
  /** The members that were healthy, by node. */
  readonly #healthy: ReadonlyMap<string, Member>;
  /** Since when each of the formerly healthy members has failed every check. */
  readonly #failingSince = new Map<string, number>();

  constructor(readonly seen: Observation) {
    const members = seen.state === "held" ? seen.members : [];
    this.#healthy = new Map(
      members.flatMap((m) => m.health === "healthy" && m.node !== undefined ? [[m.node, m] as const] : []),
    );
  }

  /**
   * How the service has become worse than its baseline, if it has.
   *
   * @param nowMs The monotonic clock.
   * @param excused The nodes whose members the run itself may have stopped.
   * @param checkMs How long the check took, which is how long it has waited for any host that does not answer.
   */
  worse(
    seen: Observation,
    nowMs: number,
    excused: ReadonlySet<string> = new Set(),
    checkMs = 0,
  ): Deterioration | undefined {
    const isHeld = seen.state === "held";
    const watched = [...this.#healthy.keys()].filter((node) =>
      !excused.has(node) && (!isHeld || memberOn(seen, node) !== undefined)
    );
    const stopped = watched.filter((node) => seen.nodes[node]?.reached && seen.nodes[node].process === "no");
    if (stopped.length > 0) return deterioration(stopped, "has stopped", "have stopped");
    // If the quorum needs the members that the run has stopped, losing it is expected.
    const watchedVoters = watched.filter((node) => this.#healthy.get(node)?.role === "voter");
    const isLossExpected = watchedVoters.length < this.seen.quorum.needed;
    const isSilent = (node: string): boolean => seen.nodes[node]?.reached === false;
    const isFailing = (node: string): boolean =>
      isHeld ? memberOn(seen, node)?.health !== "healthy" : !isLossExpected || isSilent(node);
    for (const node of this.#healthy.keys()) {
      if (!watched.includes(node) || !isFailing(node)) this.#failingSince.delete(node);
      else if (!this.#failingSince.has(node)) {
        this.#failingSince.set(node, isSilent(node) ? nowMs - checkMs : nowMs);
      }
    }
    const failing = watched.filter((node) =>
      nowMs - (this.#failingSince.get(node) ?? nowMs) >= PLANNED_ELECTION_MS
    );
    if (failing.length === 0) return undefined;
    const silent = failing.filter(isSilent);
    return silent.length > 0
      ? deterioration(silent, "does not answer", "do not answer")
      : { ...deterioration(failing, "is no longer healthy", "are no longer healthy"), mayBeOwnFault: true };
  }
}

const deterioration = (nodes: readonly string[], one: string, several: string): Deterioration => ({
  what: `${nodes.join(", ")} ${nodes.length === 1 ? one : several}`,
});
