/**
 * The demo on hosts that exist only in memory: the same engine, rules and playbook, with virtual time, simulated hosts
 * and a simulated service instead of SSH and real ones.
 *
 * @module
 */
import { modelOf } from "../../src/manager/simulator_models.ts";
import { configFormat, loadPlugins } from "../../src/manager/registry.ts";
import { parseConfig } from "../../src/config/read.ts";
import { targetsOf } from "../../src/config/targets.ts";
import { applyService } from "../../src/engine/apply.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { exitCodeOf } from "../../src/model/problems/exit_codes.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import { planService } from "../../src/plan/plan.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import type { Line } from "../../src/report/lines.ts";
import { liveList } from "../../src/report/run_checklist.ts";
import { plain } from "../../src/report/run_log_lines.ts";
import { withImpacts } from "../../src/report/impact.ts";
import { planSummary, planText } from "../../src/report/plan_text.ts";
import { renderStatusPage } from "../../src/cli/status_page.ts";
import { assessVerdict } from "../../src/classify/assessment/assess.ts";
import { statusText } from "../../src/features/status/text.ts";
import { draw, type Screen } from "../../src/report/terminal.ts";
import { withoutInput } from "../../src/sim/input.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { configText } from "./config.ts";
import { type Kind, serviceOf, type Stage, type Wish, wordsOf } from "./stage.ts";

await loadPlugins();

const SEED = 1;
const LONGEST_MS = 3_600_000;
const WRITE_EVERY_MS = 20;
/**
 * On a terminal, each pause advances the virtual time by this much, so that the viewer can follow the steps.
 */
const SLICE_MS = 100;
const PAUSE_MS = 15;

/** Hosts n1, n2, …; `screen` is the terminal to draw on, if there is one. */
export function simulatedStage(
  hosts: number,
  kind: Kind,
  print: (lines: readonly Line[]) => void,
  screen: Omit<Screen, "now"> | undefined,
): Stage {
  return new Simulated(Array.from({ length: hosts }, (_, i) => `n${i + 1}`), kind, print, screen);
}

class Simulated implements Stage {
  readonly words: Stage["words"];
  readonly #world: World;
  readonly #manager = new SimulatedManager("manager");
  readonly #random = new Random(SEED);
  #bound: { readonly service: Service; readonly target: Target };
  #runs = 0;
  #writing = false;
  #failed = 0;
  #writtenAt = 0;
  #stallMs = 0;

  constructor(
    readonly hosts: readonly string[],
    readonly kind: Kind,
    readonly print: (lines: readonly Line[]) => void,
    readonly screen: Omit<Screen, "now"> | undefined,
  ) {
    this.words = wordsOf(kind);
    const all = { nodes: hosts, members: hosts };
    this.#bound = this.#bind(all);
    const { service, target } = this.#bound;
    const model = modelOf(this.#read(all).service);
    if (model === undefined) throw new TypeError(`Cannot simulate ${kind}`);
    const version = model.versions.at(-1) ?? "";
    this.#world = new World(this.#random.fork(), target.nodes, model, version, service.dataDir);
    for (const host of this.#world.hosts.values()) host.install(host.name);
  }

  #read(wish: Wish) {
    const text = configText(wish, {}, (name) => `10.0.0.1${name.slice(1)}`, serviceOf(this.kind));
    const { config, problems } = parseConfig(text, "quorate.yaml", configFormat);
    const [service] = config?.services ?? [];
    if (config === undefined || service === undefined) throw new Error(problems[0]?.message);
    return { config, service };
  }
  #bind(wish: Wish) {
    const { config, service: { name, options, plugin } } = this.#read(wish);
    const [target] = targetsOf(config);
    if (target === undefined) throw new Error("the config has no service");
    return { service: plugin.bind({ name, options, nodes: config.nodes }), target };
  }
  desire(wish: Wish): void {
    this.#bound = this.#bind(wish);
  }

  #begin(): Run {
    return new Run(
      this.#world,
      this.#manager,
      this.#random.fork(),
      `${++this.#runs}`,
      this.#bound.target,
      () => true,
    );
  }

  #run(run = this.#begin()): ServiceRun {
    const { target } = this.#bound;
    return { service: withoutInput(this.#bound.service), target, outside: run.outside() };
  }

  /**
   * Advances the virtual time until the promise settles. With `paced`, it advances slowly enough for a viewer
   * to follow.
   */
  async #passing<T>(promise: Promise<T>, paced = false): Promise<T> {
    const { time } = this.#world;
    const end = { over: false };
    const settled = promise.finally(() => {
      end.over = true;
    });
    const until = time.now + LONGEST_MS;
    while (!end.over && time.now < until) {
      const slice = paced && this.screen !== undefined ? time.now + SLICE_MS : until;
      await time.pass(() => end.over, slice);
      if (slice !== until) await new Promise((r) => setTimeout(r, PAUSE_MS));
    }
    if (this.#world.violation !== undefined) throw new Error(this.#world.violation.story);
    if (!end.over) throw new Error("a run has not ended after an hour of virtual time");
    return await settled;
  }

  async plan(): Promise<void> {
    const { service, target } = this.#bound;
    const checked = await this.#checked();
    const plan = withImpacts(planService(service, target, checked), service, target);
    this.print([...planText(plan), [], planSummary([plan], false)]);
  }

  async apply(): Promise<void> {
    const { time } = this.#world;
    const lines = plain({ quiet: false, verbose: false });
    const drawing = this.screen &&
      draw(liveList({ verbose: false, unicode: true }), { ...this.screen, now: () => time.now });
    const run = this.#begin();
    const emit = (happening: Happening): void => {
      run.follow(happening);
      const at = new Date(this.#manager.clockMs + time.now).toISOString();
      const event = { time: at, run: `${this.#runs}`, service: this.#bound.service.name, ...happening };
      if (drawing === undefined) this.print(lines(event));
      else drawing.onEvent(event);
    };
    const stop = new AbortController();
    const { outcome } = await this.#passing(applyService(this.#run(run), emit, stop.signal), true)
      .finally(() => drawing?.close());
    if (exitCodeOf[outcome] !== 0) throw new Error(`apply ended ${outcome}`);
  }

  async rest(): Promise<void> {
    const stop = new AbortController();
    const { outcome } = await this.#passing(applyService(this.#run(), () => {}, stop.signal));
    if (outcome !== "steady") throw new Error(`apply ended ${outcome}`);
  }

  async #checked() {
    const { service: { plugin }, target } = this.#bound;
    const run = this.#run();
    const checked = await this.#passing(checkReadOnly(run));
    return { plugin, target, ...checked, assessment: assessVerdict(checked.input, checked.verdict) };
  }

  async status(): Promise<void> {
    this.print(statusText(await this.#checked()));
  }

  /** Simulated runs write no journal, so the page shows only the final state. */
  async page(): Promise<string> {
    const state = await Deno.makeTempDir({ prefix: "quorate-demo-" });
    try {
      return await renderStatusPage([await this.#checked()], state, []);
    } finally {
      await Deno.remove(state, { recursive: true });
    }
  }

  /** Starts the simulated client, which writes through any running member. */
  async write(): Promise<string> {
    const world = this.#world;
    this.#writing = true;
    this.#writtenAt = world.time.now;
    const again = (): void => {
      if (!this.#writing) return;
      const before = world.writes;
      world.write();
      if (world.writes === before) this.#failed++;
      else {
        this.#stallMs = Math.max(this.#stallMs, world.time.now - this.#writtenAt);
        this.#writtenAt = world.time.now;
      }
      world.time.after(WRITE_EVERY_MS, again);
    };
    world.time.after(0, again);
    await this.goesOn();
    return "From now on, a client writes to the members in turn.";
  }
  async goesOn(): Promise<void> {
    const { time, writes } = this.#world;
    if (!this.#writing) return;
    if (!await time.pass(() => this.#world.writes > writes, time.now + LONGEST_MS)) {
      throw new Error("no write is acknowledged any more");
    }
  }

  kill(host: string): Promise<string> {
    const h = this.#world.host(host);
    h.unit.restart = "no";
    this.#world.end(h, "signal");
    return Promise.resolve(`systemd does not restart it: the unit is ${h.unit.active}, and stays down.`);
  }
  reinstall(host: string): Promise<void> {
    const h = this.#world.host(host);
    this.#world.end(h, "exit-code");
    h.install("reinstalled");
    return Promise.resolve();
  }
  powerOff(host: string): Promise<void> {
    const h = this.#world.host(host);
    this.#world.end(h, "success");
    this.#world.cluster.change(() => {
      h.up = false;
    });
    h.lock = undefined;
    return Promise.resolve();
  }

  witness(): Promise<string> {
    const members = this.#world.record() ?? [];
    return Promise.resolve(
      [
        "The member list of the simulated leader:",
        ...members.map((m) => `${m.id}, ${m.name}, ${m.peerUrls.join(" ")}, ${m.role}`),
      ].join("\n"),
    );
  }

  judge(): ReturnType<Stage["judge"]> {
    this.#writing = false;
    const world = this.#world;
    const [leader] = world.leaders();
    const safe = leader !== undefined && world.isCopy(world.host(leader.host));
    return Promise.resolve({
      acknowledged: world.writes,
      failed: this.#failed,
      // Only the newest acknowledged entry is checked, because a log that has it also has all earlier
      // entries.
      lost: safe ? [] : [`index ${world.acknowledged?.index ?? 0}`],
      stallMs: this.#stallMs,
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }
}
