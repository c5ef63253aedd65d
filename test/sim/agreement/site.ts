/**
 * A simulated cluster with generated faults, and a management node that runs command lines. Import it through `load.ts`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { stringify } from "yaml";
import type { Message } from "../../../src/alerts/message.ts";
import { runLine } from "../../../src/cli/main.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat, loadPlugins } from "../../../src/manager/registry.ts";
import { simulationFor } from "../../../src/manager/simulator_models.ts";
import type { Event } from "../../../src/model/event.ts";
import { valuesOf } from "../../../src/sim/command_line.ts";
import type { Host } from "../../../src/sim/host.ts";
import { Run, SimulatedManager } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import type { Blindness } from "../blind/blindness.ts";
import { SETTLE_MS } from "../blind/cluster_states.ts";
import { blindedOutside } from "../blind/outside.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { enter } from "./doubles/current.ts";
import { injectFaults } from "./faults.ts";

await loadPlugins();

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

export interface Output {
  readonly code: number;
  /** Both streams, as a terminal shows them. */
  readonly text: string;
  readonly events: readonly Event[];
  readonly alerts: readonly Message[];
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

const subjects = new Map<string, SimulatedService>();

function subjectOf(text: string): SimulatedService {
  const known = subjects.get(text);
  if (known !== undefined) return known;
  const { config, problems } = parseConfig(text, "quorate.yaml", configFormat);
  const [service] = config?.services ?? [];
  assert.ok(config && service, JSON.stringify(problems));
  const { subject } = simulationFor({ config, service });
  subjects.set(text, subject);
  return subject;
}

/** A command also waits for real files. Simulated time may pass only while it waits for something simulated. */
class Process extends Run {
  #waits = 0;

  override move<T>(answer: Promise<T>): Promise<T> {
    this.#waits++;
    return super.move(answer).finally(() => this.#waits--);
  }

  async complete(command: Promise<number>): Promise<number> {
    let code: number | undefined;
    command.then((exitCode) => code = exitCode);
    const { time } = this.world;
    const deadline = time.now + 3_600_000;
    while (code === undefined) {
      await setImmediate();
      assert.ok(
        await time.pass(() => code !== undefined || this.#waits === 0, deadline),
        "the command hangs",
      );
    }
    return code;
  }
}

export class Site implements Disposable {
  readonly world: World;
  readonly #dir = Deno.makeTempDirSync({ prefix: "quorate-agreement-" });
  readonly #manager = new SimulatedManager("manager");
  readonly #random: Random;
  readonly #config: string;
  readonly #subject: SimulatedService;
  readonly #blindness = new Map<string, Blindness>();
  #commands = 0;
  /** The injected faults, for the message of a failed test. */
  faults: readonly string[] = [];

  /** Builds the state of a scenario. The directory has the config only if `hasConfig`. */
  static async of(scenario: Scenario, hasConfig: boolean): Promise<Site> {
    using cleanup = new DisposableStack();
    const site = cleanup.use(new Site(scenario));
    if (hasConfig) Deno.writeTextFileSync(`${site.#dir}/quorate.yaml`, site.#config, { mode: 0o600 });
    await site.#build(scenario);
    cleanup.move();
    return site;
  }

  private constructor(scenario: Scenario) {
    const random = this.#random = new Random(scenario.seed);
    this.#config = configOf(scenario, random.pick([3, 3, 3, 5]) ?? 3);
    const { target, model, service } = this.#subject = subjectOf(this.#config);
    this.world = new World(random.fork(), target.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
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
      const run = newRun(world, this.#manager, this.#random.fork(), target);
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
  async quorate(...args: readonly string[]): Promise<Output> {
    const { service, target } = this.#subject;
    const id = `${++this.#commands}`;
    const process = new Process(this.world, this.#manager, this.#random.fork(), id, target, () => true);
    process.history.gone = valuesOf(args, "--gone");
    if (args[0] === "rebuild") process.history.rebuilds = args[2];
    const events: Event[] = [];
    const alerts: Message[] = [];
    const printed: string[] = [];
    using _environment = enter({
      service,
      config: this.#config,
      outside: blindedOutside(process.outside(), (node) => this.#blindness.get(node) ?? {}),
      onAlert: (message) => alerts.push(message),
      onEvent(event) {
        process.follow(event);
        events.push(event);
      },
    });
    const stream = {
      write: (text: string) => printed.push(text),
      terminal: false,
      size: () => ({ columns: 110, rows: 40 }),
    };
    const code = await process.complete(runLine(args, {
      out: stream,
      err: stream,
      cwd: this.#dir,
      env: { HOME: this.#dir, QUORATE_STATE: `${this.#dir}/state` },
      signals: { on: () => () => {}, leave: () => assert.fail("no signal was sent") },
      ask: (question) => /, type (.+) \(Enter/.exec(question)?.[1] ?? null,
    }));
    return { code, text: printed.join(""), events, alerts };
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#dir, { recursive: true });
  }
}
