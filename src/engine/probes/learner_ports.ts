/**
 * Tests the paths to a learner's own ports while it copies the data (S28). A firewall that rejects connections looks like a closed
 * port, so the test is repeated until the learner listens.
 *
 * @module
 */
import type { BlockedPath, Path } from "../../model/network/network.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { joinBlocked } from "../../rules/quorum/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { pathsBetween } from "./network_paths.ts";
import type { PathResult } from "./port_probe.ts";

/** The pause before the first test. etcd opens its ports within about this time. Each further pause is twice as long. */
const FIRST_PAUSE_MS = 400;

export class LearnerPortTest {
  /** Why the learner must not get a vote. */
  refusal: Refusal | undefined;
  readonly #paths: readonly Path[];
  readonly #repetitions = new AbortController();
  #background: Promise<void> | undefined;
  #isConclusive = false;

  constructor(
    private readonly run: ServiceRun,
    seen: Observation,
    private readonly learner: HostNode,
    private readonly warn: (text: string) => void,
  ) {
    const voters = run.target.desired.filter(({ name }) =>
      name !== learner.name && isServingVoter(seen, name)
    );
    const ends = [...voters, learner].map((node) => ({ node }));
    this.#paths = pathsBetween(run.service, ends).filter(({ to }) => to === learner.name);
  }

  /** Starts the repeated test in the background. Call it when the learner is about to start. */
  begin(): void {
    this.#background ??= this.#repeat();
    // Avoid an unhandled rejection. `cancel` rethrows any error of the background test.
    this.#background.catch(() => {});
  }

  /**
   * Runs a final test if there is no result yet. Call it when the learner is in sync, because its ports must be open by
   * then.
   */
  async finish(): Promise<void> {
    await this.cancel();
    if (this.#isConclusive) return;
    const { blocked, closed = [], untested } = await this.#test();
    this.#conclude(blocked);
    const { name } = this.learner;
    for (const node of untested) this.warn(`the ports of ${name} could not be checked from ${node}`);
    for (const port of new Set(closed.map(({ port }) => port))) {
      this.warn(
        `port ${port} of ${name} could not be checked, because nothing listens on it at ${this.learner.address}`,
      );
    }
  }

  /** Waits for the running test, and starts no further test. */
  async cancel(): Promise<void> {
    this.#repetitions.abort();
    await this.#background;
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#repetitions;
    let wasRejected = false;
    for (let pauseMs = FIRST_PAUSE_MS; !this.#isConclusive && !signal.aborted; pauseMs *= 2) {
      await this.run.outside.clock.sleep(pauseMs, signal);
      if (signal.aborted) return;
      const { blocked, closed = [], untested } = await this.#test();
      // Copying the data may saturate the link, and a port may open during a test. So until the learner is in sync, a
      // path counts as blocked only if it is refused twice in a row.
      const rejected = blocked.filter(({ why }) => why === "refused");
      const areAllOpen = closed.length === 0 && untested.length === 0 && blocked.length === 0;
      if (areAllOpen || (wasRejected && rejected.length > 0)) this.#conclude(rejected);
      wasRejected = rejected.length > 0;
    }
  }

  #test(): Promise<PathResult> {
    return this.run.outside.checks.paths(this.run.service, {
      paths: this.#paths,
      joiners: [],
      listen: false,
    });
  }

  #conclude(blocked: readonly BlockedPath[]): void {
    this.refusal = joinBlocked(blocked, [this.learner.name], this.run.target.desired.map(({ name }) => name));
    this.#isConclusive = true;
  }
}

function isServingVoter(seen: Observation, node: string): boolean {
  const member = memberOn(seen, node);
  return member?.role === "voter" && member.health === "healthy" && seen.nodes[node]?.reached === true;
}
