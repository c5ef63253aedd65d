/**
 * Tests the paths to a learner's own ports while it copies the data (S28). A firewall that rejects connections looks like a closed
 * port, so the test is repeated until the learner listens.
 *
 * @module
 */
import type { Path } from "../../model/network.ts";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { joinBlocked } from "../../rules/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { pathsBetween } from "./network_paths.ts";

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
    for (const node of await this.#test()) {
      this.warn(`the ports of ${this.learner.name} could not be checked from ${node}`);
    }
  }

  /** Waits for the test that is running, and begins no other. */
  async cancel(): Promise<void> {
    this.#repetitions.abort();
    await this.#background;
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#repetitions;
    for (let pauseMs = FIRST_PAUSE_MS; !this.#isConclusive && !signal.aborted; pauseMs *= 2) {
      await this.run.outside.clock.sleep(pauseMs, signal);
      if (!signal.aborted) await this.#test();
    }
  }

  /** Returns the nodes that could not test their paths. */
  async #test(): Promise<readonly string[]> {
    const { outside, service, target } = this.run;
    const query = { paths: this.#paths, joiners: [], listen: false };
    const { blocked, closed = [], untested } = await outside.checks.paths(service, query);
    this.refusal = joinBlocked(blocked, [this.learner.name], target.desired.map(({ name }) => name));
    const areAllOpen = closed.length === 0 && untested.length === 0;
    this.#isConclusive = this.refusal !== undefined || areAllOpen;
    return untested;
  }
}

function isServingVoter(seen: Observation, node: string): boolean {
  const member = memberOn(seen, node);
  return member?.role === "voter" && member.health === "healthy" && seen.nodes[node]?.reached === true;
}
