/**
 * Tests the paths to a learner's own ports while it copies the data (S28). A firewall that rejects connections looks like a closed
 * port, so the test is repeated until the learner listens.
 *
 * @module
 */
import type { BlockedPath, Path } from "../../model/network.ts";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { joinBlocked } from "../../rules/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { pathsBetween } from "./network_paths.ts";
import type { PathResult } from "./port_probe.ts";

/** etcd opens its ports within about this time. Each further pause is twice as long. */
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

  /** The learner is about to start. */
  begin(): void {
    this.#background ??= this.#repeat();
    // `cancel` throws an error of the test.
    this.#background.catch(() => {});
  }

  /** The learner is in sync, so one more test is final. */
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

  /** Waits for the test that is running, and begins no other. */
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
      // The copy may saturate the link, and a port may open during a test. So only a repeated rejection counts before the end.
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
