/**
 * Plays scenarios on simulated hosts. Results are checked against the true state of the simulated cluster,
 * and the simulator's invariants must hold after every command.
 *
 * @module
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import type { Chosen } from "../../src/config/config.ts";
import { parseConfig } from "../../src/config/read.ts";
import { applyService } from "../../src/engine/apply.ts";
import { type Request, toRebuild } from "../../src/model/runs/request.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import { survey } from "../../src/engine/recovery/recovery_proposal.ts";
import { newestList, storedLists } from "../../src/features/adopt/unconfirmed.ts";
import { bind, configFormat } from "../../src/manager/registry.ts";
import { modelOf, simulationFor } from "../../src/manager/simulator_models.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { exitCodeOf } from "../../src/model/problems/exit_codes.ts";
import { planService } from "../../src/plan/plan.ts";
import { ink } from "../../src/report/lines.ts";
import { planDocument } from "../../src/report/plan_json.ts";
import { assessVerdict } from "../../src/classify/assessment/assess.ts";
import { checkCode } from "../../src/features/status/json_and_exit_code.ts";
import { fleetText } from "../../src/features/status/many_services.ts";
import { runCommand, valuesOf } from "../../src/sim/command_line.ts";
import { isolate, switchOff } from "../../src/sim/faults/random_faults.ts";
import { erase, type Host } from "../../src/sim/host.ts";
import { withoutInput } from "../../src/sim/input.ts";
import { type Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { onDefaultModel } from "../../src/sim/raft/declared_effects.ts";
import { World } from "../../src/sim/world.ts";
import type { WatchedChange } from "../../src/authoring/conformance/effects.ts";
import { watchChanges } from "../effects/watch.ts";
import { type More, serviceConfig } from "../lab/managed.ts";
import type { Adapter } from "./adapter.ts";
import type { InjectedFault, Testbed, TestbedResult } from "../../src/authoring/conformance/testbed.ts";
import { finished, newRun, switchOn } from "../sim/runs.ts";

const HOUR_MS = 3_600_000;
/** This long after a fault, the invariants expect the manager to know about it. */
const REST_MS = 20_000;

export class Simulator implements Testbed {
  readonly hosts = ["n1", "n2", "n3", "n4", "n5"];
  readonly service = "simulated";
  #world!: World;
  #manager = new SimulatedManager("manager");
  /** The config, or its problems. */
  #chosen: Chosen | string = "there is no config";
  /** For each host, a function that restores the data that a wipe has deleted. */
  readonly #unwipe = new Map<string, () => void>();
  #runs = 0;
  /** The number of commands that have changed anything. */
  #commands = 0;
  /** Set by `forget`: the next command sees the cluster for the first time. */
  #isUnknown = false;
  #hasForgotten = false;
  /** The config was written by an adoption without a quorum. */
  #existing = false;
  /** The options that the adoption has written. */
  #adopted: object = {};
  #configured: readonly [members: readonly string[], more: More] = [[], {}];

  constructor(readonly adapter: Adapter, readonly installed: string | undefined, readonly seed = 1) {}

  configure(members: readonly string[], more: More): void {
    const { plugin, options } = this.adapter.simulator;
    const nodes = Object.fromEntries(this.hosts.map((name, at) => [name, { host: `192.0.2.${at + 1}` }]));
    this.#configured = [members, more];
    const services = {
      [this.service]: {
        ...serviceConfig(plugin.name, members, { ...options, ...this.#adopted }, more),
        existing: this.#existing,
      },
    };
    const text = stringify({ version: 1, nodes, services });
    const { config, problems } = parseConfig(text, "quorate.yaml", { ...configFormat, plugins: [plugin] });
    const service = config?.services[0];
    this.#chosen = config && service ? { config, service } : JSON.stringify(problems);
  }

  async reset(version = this.installed): Promise<void> {
    this.#isUnknown = this.#existing = false;
    this.#adopted = {};
    // Set the options now, because the model reads them only once.
    this.configure(["n1"], { options: this.adapter.toReplaceDeadHost ?? {} });
    const chosen = this.#chosen;
    assert.ok(typeof chosen !== "string", `${chosen}`);
    const { model, target, service } = simulationFor(chosen).subject;
    const world = new World(new Random(this.seed), target.nodes, model, version ?? "1.0", service.dataDir);
    this.#world = world;
    // After an adoption, even a run that refuses everything else writes the latches.
    const isExpected = (does: string) => does === "nothing" || (does === "latches" && this.#hasForgotten);
    world.begins = (_, { does }) => void (!isExpected(does) && this.#commands++);
    this.switchManager();
    this.adapter.simulator.prepare?.(world);
    const write = (): void => {
      world.write();
      world.time.after(2_000, write);
    };
    write();
    await this.#rest();
  }

  /** Lets virtual time pass until `work` is done. Throws if an invariant is violated. */
  async #await<T>(work: Promise<T>): Promise<T> {
    const done = await finished(this.#world, work.then((value) => ({ value })));
    assert.ok(done && this.#world.violation === undefined, this.#story());
    return done.value;
  }
  #rest(ms = REST_MS): Promise<void> {
    return this.#await(this.#world.time.sleep(ms));
  }
  #story(): string {
    return this.#world.trace.slice(-40).join("\n");
  }
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    for (let tries = 0; !await holds(); tries++) {
      assert.ok(tries < 12, `Not in time: ${what}\n${this.#story()}`);
      await this.#rest();
    }
  }

  // ---- faults ---------------------------------------------------------------------------------------------------------

  /** For each fault, a function that injects it and a function that removes it. */
  #faults(host: Host): { readonly [F in InjectedFault]?: readonly [begin: () => void, end?: () => void] } {
    const world = this.#world;
    const { own } = host;
    const crash = () => world.end(host, "exit-code");
    const stop = () => world.end(host, "success");
    const unmanage = (closed: boolean) => {
      world.cut(this.#manager.name, host.name, closed);
      world.cut(host.name, this.#manager.name, closed);
      world.lastCut = world.time.now;
    };
    const cut = (closed: boolean) => (isolate(world, host, closed), unmanage(closed));
    const freeze = (frozen: boolean) => world.cluster.change(() => void (host.frozen = frozen));
    const wipe = () => {
      const { disk } = own;
      const files = [...own.files];
      this.#unwipe.set(host.name, () => {
        own.disk = disk;
        for (const [name, text] of files) own.files.set(name, text);
      });
      crash();
      erase(own);
    };
    const addOldData = () => {
      const disk = { ...own.disk ?? assert.fail("there is no data"), clusterId: "c1", memberId: "m1" };
      const old = ["20200101T000000Z", "20200102T000000Z"]
        .map((at) => ({ path: `data.quorate-${at}-c1-m1`, at, disk }));
      own.aside = [...old, ...own.aside];
    };
    return {
      stopped: [stop, () => {}],
      crashed: [crash],
      disabled: [() => (stop(), host.unit.enabled = false), () => host.unit.enabled = true],
      startedByHand: [() => world.start(host)],
      wiped: [wipe, () => this.#unwipe.get(host.name)?.()],
      startedEmpty: [() => (wipe(), world.start(host))],
      diskFull: [() => (stop(), host.full = true), () => host.full = false],
      poweredOff: [() => switchOff(world, host), () => switchOn(world, host.name)],
      frozen: [() => freeze(true), () => freeze(false)],
      cutOff: [() => cut(true), () => cut(false)],
      unmanaged: [() => unmanage(true), () => unmanage(false)],
      latchLost: [() => host.marks.delete("latch")],
      marksLost: [() => host.marks.clear()],
      oldData: [addOldData],
    };
  }
  cause(fault: InjectedFault, host: string): Promise<void> {
    (this.#faults(this.#world.host(host))[fault] ?? assert.fail(`${fault} is not simulated`))[0]();
    this.#world.fault(host, fault, fault);
    return Promise.resolve();
  }
  async end(fault: InjectedFault, host: string): Promise<void> {
    (this.#faults(this.#world.host(host))[fault]?.[1] ?? assert.fail(`${fault} has no end`))();
    this.#world.tell(host, `no longer ${fault}`);
    this.#world.lastRepair = this.#world.time.now;
    await this.#rest();
  }

  // ---- Quorate --------------------------------------------------------------------------------------------------------

  switchManager(): void {
    this.#manager = new SimulatedManager("manager");
  }

  /**
   * Resets the cluster to one that Quorate has never seen: no latches, no start guards, and no stored state.
   * Only the marks that keep a host out of service remain.
   */
  forget(): void {
    for (const { marks } of this.#world.hosts.values()) {
      for (const mark of marks.keys()) if (!["fenced", "maintenance"].includes(mark)) marks.delete(mark);
    }
    this.adapter.simulator.firstContact?.erase(this.#world);
    this.switchManager();
    this.#isUnknown = this.#hasForgotten = true;
  }

  /** Takes the members from the evidence, as `init --from` does. Simulated hosts have no units or files for its probes. */
  async #adopt(): Promise<void> {
    if (!this.#isUnknown) return;
    this.#adopted = this.adapter.simulator.firstContact?.options(this.#world) ?? {};
    this.configure(...this.#configured);
    const started = this.#start();
    assert.ok(typeof started !== "string", `${started}`);
    const { run } = started;
    const { seen } = await this.#await(checkReadOnly(run));
    this.#isUnknown = false;
    this.#existing = true;
    const listed = seen.state !== "held" &&
      newestList(storedLists(seen, await this.#await(survey(run, seen))))?.members;
    const found = listed && run.target.nodes.filter((n) => listed.some((m) => run.service.claims(m, n)));
    const [members, more] = this.#configured;
    this.configure(found ? found.map(({ name }) => name) : members, more);
  }

  /** Adds options to the adopted config, as an operator would. */
  addOptions(options: object): void {
    this.#adopted = { ...this.#adopted, ...options };
    this.configure(...this.#configured);
  }

  /** Whether the config lists this host under `members`. */
  isMember(host: string): boolean {
    return this.#configured[0].includes(host);
  }

  /** Starts a new process on the management node, or returns the problems of the config. */
  #start(request?: Request): { readonly process: Run; readonly run: ServiceRun } | string {
    const chosen = this.#chosen;
    if (typeof chosen === "string") return chosen;
    this.adapter.simulator.firstContact?.configure(this.#world, chosen.service.options);
    const { service, target } = bind(chosen.config, chosen.service, undefined, request);
    const simulated = modelOf(chosen.service)
      ? withoutInput(service)
      : onDefaultModel(service, target).service;
    const process = newRun(this.#world, this.#manager, new Random(this.seed + ++this.#runs), target);
    return { process, run: { service: simulated, target, outside: process.outside(), request } };
  }

  async run(
    args: readonly string[],
    onEvent?: (happening: Happening, process: Run) => void,
  ): Promise<TestbedResult> {
    await this.#rest();
    await this.#adopt();
    this.#world.tell("operator", `quorate ${args.join(" ")}`);
    const started = this.#start(this.#requestOf(args));
    const events: Happening[] = [];
    if (typeof started === "string") return { code: 78, events, text: started };
    const { process, run } = started;
    if (args[0] === "status") {
      const checked = await this.#await(checkReadOnly(run));
      const looked = {
        plugin: run.service.plugin,
        target: run.target,
        ...checked,
        assessment: assessVerdict(checked.input, checked.verdict),
      };
      const code = args.includes("--check") ? checkCode(looked) : 0;
      return { code, events, text: ink(fleetText([looked]), false) };
    }
    if (args[0] === "plan" || args.includes("--dry-run")) {
      const checked = await this.#await(checkReadOnly(run));
      const assessment = assessVerdict(checked.input, checked.verdict);
      const plan = planService(run.service, run.target, { ...checked, assessment }, run.request);
      return {
        code: plan.refusals.length === 0 ? 0 : 3,
        events,
        text: JSON.stringify(planDocument([plan]), undefined, 2),
      };
    }
    if (args[0] === "recover" && run.service.survey === undefined) {
      // The real command makes this check before it calls the engine.
      return { code: 1, events, text: "the plugin cannot recover a service" };
    }
    process.history.rebuilds = toRebuild(run.request);
    process.history.gone = valuesOf(args, "--gone");
    const emit = (happening: Happening): void => {
      events.push(happening);
      process.follow(happening);
      onEvent?.(happening, process);
    };
    const work = args[0] === "recover"
      ? runCommand(run, args, emit)
      : applyService(run, emit, new AbortController().signal);
    const end = await this.#await(Promise.race([work, process.death]));
    const text = events.filter((e) => !e.event.startsWith("step") || e.event === "stepFailed")
      .map((e) => JSON.stringify(e, withBigints)).join("\n");
    return { code: end === undefined ? 137 : exitCodeOf[end.outcome], events, text };
  }

  /** The request that this command line passes to the engine. */
  #requestOf(args: readonly string[]): Request | undefined {
    const [command, node = "", second = ""] = args;
    const sinceMs = this.#manager.clockMs + this.#world.time.now;
    switch (command) {
      case "rebuild":
        return { do: command, node: second };
      case "failback":
        return { do: command };
      case "restart":
        return { do: command, sinceMs };
      case "move-leader":
        return { do: "moveLeader", sinceMs, to: second };
      case "maintain": {
        const hold = { token: `${sinceMs}`, by: "operator", why: valuesOf(args, "--reason").join() };
        return args.includes("--done")
          ? { do: "resume", node }
          : { do: command, node, forMs: HOUR_MS, ...hold };
      }
      default:
        assert.match(`${command}`, /^(apply|plan|recover|status)$/);
    }
  }

  async killAfter(step: string): Promise<void> {
    const { code, text } = await this.run(["apply"], (happening, process) => {
      if (happening.event === "stepDone" && happening.step.id === step) process.kill();
    });
    assert.equal(code, 137, text);
  }

  readonly watchChanges = async (most: number): Promise<readonly WatchedChange[]> => {
    await this.#rest();
    await this.#adopt();
    return await this.#await(watchChanges(most, () => {
      const started = this.#start();
      assert.ok(typeof started !== "string", `${started}`);
      return { ...started.run, follow: (happening) => started.process.follow(happening) };
    }));
  };

  async mustBeSteady(): Promise<void> {
    const before = this.#commands;
    const { events, text } = await this.run(["apply"]);
    assert.ok(events.some((e) => e.event === "runEnded" && e.outcome === "steady"), text);
    assert.equal(this.#commands, before, "nothing was changed");
  }

  // ---- verification ----

  async mustBe(members: readonly string[]): Promise<void> {
    await this.#rest();
    const world = this.#world;
    const recorded = world.record()?.map((m) => `${world.nodeOf(m)?.name} ${m.role}`).sort();
    assert.deepEqual(recorded, members.map((host) => `${host} voter`).sort(), this.#story());
    for (const host of members) assert.ok(await this.write(host), `${host} serves\n${this.#story()}`);
  }
  async leader(among: readonly string[]): Promise<string> {
    await this.#rest();
    return this.#world.leaders().find((peer) => among.includes(peer.host))?.host ??
      assert.fail(this.#story());
  }
  write(host: string): Promise<boolean> {
    const world = this.#world;
    const { cluster } = world;
    const before = world.writes;
    const peer = cluster.on(world.host(host));
    if (peer?.ready && cluster.leaderOf(peer) !== undefined) world.write([peer]);
    return Promise.resolve(world.writes > before);
  }
  async mustHaveWrites(members: readonly string[]): Promise<void> {
    assert.ok(this.#world.isCopy(this.#world.host(await this.leader(members))), this.#story());
  }
  memberId(host: string): Promise<string> {
    return Promise.resolve(this.#world.host(host).own.disk?.memberId ?? assert.fail(`${host} has no data`));
  }
  version(host: string): string | undefined {
    return this.#world.cluster.view(this.#world.host(host)).version;
  }
  process(host: string): Promise<string | undefined> {
    const { process, turn } = this.#world.host(host);
    return Promise.resolve(process ? `${turn}` : undefined);
  }
  fingerprint(): Promise<string> {
    return Promise.resolve(`${this.#commands} commands`);
  }
  setAside(host: string): Promise<readonly string[]> {
    return Promise.resolve(this.#world.host(host).own.aside.map(({ path }) => path));
  }
  mustBeFenced(host: string): Promise<void> {
    const h = this.#world.host(host);
    assert.deepEqual([h.process, h.unit.enabled, h.own.disk, this.#world.start(h)], [
      false,
      false,
      undefined,
      false,
    ]);
    return Promise.resolve();
  }
}

const withBigints = (_: string, value: unknown): unknown => typeof value === "bigint" ? `${value}` : value;
