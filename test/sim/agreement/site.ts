/**
 * A simulated cluster with generated faults, and a management node that runs command lines. Import it through `load.ts`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import type { Outside } from "../../../src/engine/outside.ts";
import type { Host } from "../../../src/sim/host.ts";
import { Random } from "../../../src/sim/random.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import type { Blindness } from "../blind/blindness.ts";
import { SETTLE_MS } from "../blind/cluster_states.ts";
import { blindedOutside } from "../blind/outside.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { ManagementNode, type Output, subjectOf } from "./command_line.ts";
import { injectFaults } from "./faults.ts";

/** The keys of each simulated service in a config. */
export const services: Readonly<Record<string, object>> = {
  "etcd": { plugin: "etcd" },
  "zookeeper": { plugin: "zookeeper" },
  "static": { plugin: "zookeeper", options: { membership: "static" } },
  "ceph-mon": { plugin: "ceph-mon" },
  "kafka-kraft": { plugin: "kafka-kraft" },
};

/** A scenario, which fully determines the simulated state. */
export interface Scenario {
  readonly service: string;
  readonly seed: number;
  readonly isAdopted: boolean;
}

interface Variant {
  readonly policy?: object;
  readonly spares?: readonly string[];
}

/** Settings that forbid or add a repair. Each even seed gets one of them. */
const VARIANTS: readonly Variant[] = [
  { policy: { paused: true } },
  { spares: ["n9"], policy: { replaceAfter: "3m" } },
  { policy: { allow: ["settings"] } },
  { spares: ["n9"], policy: { replaceAfter: "3m", paused: true } },
  { policy: { restartAfter: false } },
];

function configOf({ service, seed }: Scenario, size: number): string {
  const members = Array.from({ length: size }, (_, at) => `n${at + 1}`);
  const variant = seed % 2 === 0 ? VARIANTS[seed / 2 % VARIANTS.length] : undefined;
  const nodes = [...members, ...variant?.spares ?? []];
  const policy = { ...variant?.policy, alertAfter: "0s" };
  return stringify({
    version: 1,
    nodes: Object.fromEntries(nodes.map((name, at) => [name, { host: `192.0.2.${at + 1}` }])),
    alerts: { command: ["/bin/true"] },
    services: { store: { ...services[service], ...variant, members, existing: true, policy } },
  });
}

export class Site implements Disposable {
  readonly world: World;
  readonly #node: ManagementNode;
  readonly #random: Random;
  readonly #subject: SimulatedService;
  readonly #blindness = new Map<string, Blindness>();
  /** The injected faults, for the message of a failed test. */
  faults: readonly string[] = [];

  /** Builds the state of a scenario. The directory has the config only if `hasConfig`. */
  static async of(scenario: Scenario, hasConfig: boolean): Promise<Site> {
    using cleanup = new DisposableStack();
    const site = cleanup.use(new Site(scenario));
    if (hasConfig) site.#node.saveConfig();
    await site.#build(scenario);
    cleanup.move();
    return site;
  }

  private constructor(scenario: Scenario) {
    const random = this.#random = new Random(scenario.seed);
    const config = configOf(scenario, random.pick([3, 3, 3, 5]) ?? 3);
    const { target, model, service } = this.#subject = subjectOf(config);
    this.world = new World(random.fork(), target.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
    const blinded = (outside: Outside): Outside =>
      blindedOutside(outside, (node) => this.#blindness.get(node) ?? {});
    this.#node = new ManagementNode(this.world, random, this.#subject, config, blinded);
  }

  async #build({ isAdopted }: Scenario): Promise<void> {
    const { world } = this;
    const { target } = this.#subject;
    const write = (): void => {
      world.write();
      world.time.after(3_000, write);
    };
    world.cluster.form(target.desired);
    write();
    await world.settle(SETTLE_MS);
    if (isAdopted) {
      const run = newRun(world, this.#node.manager, this.#random.fork(), target);
      assert.equal(await finished(world, applyIn(run, this.#subject)), "converged");
    }
    const start = world.trace.length;
    await injectFaults(world, this.#random, this.#members, this.#blindness);
    await world.settle(SETTLE_MS);
    this.faults = world.trace.slice(start, start + 12);
  }

  get #members(): readonly Host[] {
    return this.#subject.target.desired.map(({ name }) => this.world.host(name));
  }

  get hasStoppedMember(): boolean {
    return this.#members.some(({ up, process }) => !up || !process);
  }

  /** Runs `quorate` with these arguments, and confirms whatever it asks. */
  quorate(...args: readonly string[]): Promise<Output> {
    return this.#node.quorate(...args);
  }

  [Symbol.dispose](): void {
    this.#node[Symbol.dispose]();
  }
}
