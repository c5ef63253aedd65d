/** Plays a story in one world, with its edit or without it, and reads the end state from the simulated hosts. */
import { workKinds } from "../../../src/model/policy/allowed_work.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { switchOff, switchOn, wipe } from "../../../src/sim/faults/random_faults.ts";
import type { Host } from "../../../src/sim/host.ts";
import { SimulatedManager } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import { target as targetOf } from "../../unit/core_samples.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { type Kind, kinds, simulated } from "./services.ts";
import { type Edit, type Fault, type Hold, joining, leaving, nodesOf, type Story } from "./story.ts";

const PAUSE_MS = 90_000;
const MOST_RUNS = 12;
/** A host that is away misses this many runs, so that a spare has time to replace it. */
const RUNS_AWAY = 6;

const POLICY: Partial<Policy> = {
  stabilizeMs: 2_000,
  deadlineMs: 300_000,
  joinTimeoutMs: 60_000,
  restartAfterMs: 20_000,
  replaceAfterMs: 2 * PAUSE_MS,
  replaceLimit: 9,
  backup: { keep: 2 },
};

function policyOf(hold: Hold): Partial<Policy> {
  switch (hold.by) {
    case "allow":
      return { allow: workKinds.filter((kind) => !hold.without.includes(kind)) };
    case "window":
      // The simulated time begins on a Tuesday.
      return { window: "Sun 02:00-05:00" };
    case "approval":
      return { planId: "0123456789ab" };
    case "notNow":
    case "S10":
      return {};
  }
}

/** The config of a story after these edits. */
function configOf(story: Story, edits: readonly Edit[], hold?: Hold): SimulatedService {
  const kind: Kind = kinds[story.kind];
  const members = [...story.members.filter((name) => !leaving(edits).includes(name)), ...joining(edits)];
  const [spare = story.spare] = edits.flatMap((edit) => edit.do === "swap" ? [edit.node] : []);
  const settings = Object.fromEntries(kind.settings.flatMap(({ name, before, edited }) => {
    if (edits.some((edit) => edit.do === "set" && edit.name === name)) return [[name, edited]];
    return story.inConfig.includes(name) ? [[name, before]] : [];
  }));
  const [running, later] = kind.versions ?? [];
  const unedited = story.namesVersion ? running : undefined;
  const version = edits.some((edit) => edit.do === "upgrade") ? later : unedited;
  const { service, nodes, policy } = targetOf(story.members.join(" "), nodesOf(story).join(" "), POLICY);
  const target = {
    service,
    nodes,
    desired: nodes.filter(({ name }) => members.includes(name)),
    ...spare !== undefined && { spares: nodes.filter(({ name }) => name === spare) },
    ...version !== undefined && { version },
    policy: { ...policy, ...hold && policyOf(hold) },
    configDigest: edits.length === 0 ? "before" : "edited",
  };
  return simulated(kind, target, settings, hold?.by === "notNow");
}

/** What the property compares: for each node of a member, its role, its versions and its settings. */
export type EndState = Readonly<Record<string, Settings>>;

export class Play {
  readonly world: World;
  /** The changes since the edit that did more than write a latch. */
  readonly changes: string[] = [];
  /** The members that a run has found stopped or unreachable, before its state directory saw them healthy with the edit. */
  readonly neverSeenHealthy = new Map<string, "stopped" | "unreachable">();
  /** The members that a killed run has left without vote and latch, when the next run began with a new state directory. */
  readonly forgotten = new Set<string>();
  #stepsUntilKill = Infinity;
  #wasKilled = false;
  #seenHealthy = new Set<string>();
  readonly #kind: Kind;
  readonly #random: Random;
  readonly #original: SimulatedService;
  #config: SimulatedService;
  #manager = new SimulatedManager("manager");

  constructor(readonly story: Story, readonly edits: readonly Edit[]) {
    this.#kind = kinds[story.kind];
    this.#random = new Random(story.seed);
    const { model, service, target } = this.#config = this.#original = configOf(story, []);
    const version = this.#kind.versions?.[0] ?? model.versions[0] ?? "";
    this.world = new World(this.#random.fork(), target.nodes, model, version, service.dataDir);
    if (service.newIds !== undefined) this.world.hosts.forEach((host) => host.machineId = host.name);
  }

  async play(): Promise<this> {
    const { story, world } = this;
    await this.#build();
    this.changes.length = 0;
    world.tell("config", this.edits.length === 0 ? "gets the hold" : "gets the hold and the edit");
    this.#config = configOf(story, this.edits, story.hold);
    if (story.state === "new") this.#useNewStateDirectory();
    if (story.isEditSeen) await this.#run();
    for (const fault of story.faults) await this.#suffer(fault);
    await this.#converge();
    return this;
  }

  async #build(): Promise<void> {
    const { story, world } = this;
    const given = story.isBuiltByHand ? [...story.inFiles, ...story.inConfig] : story.inFiles;
    const { peerUrl, clientUrl } = world.model;
    for (const { node, env } of story.members.map((name) => world.host(name))) {
      for (const { name, before } of this.#kind.settings) if (given.includes(name)) env.set(name, before);
      const own = story.isBuiltByHand ? this.#kind.byHand?.(peerUrl(node), clientUrl(node)) : undefined;
      for (const [name, value] of Object.entries(own ?? {})) env.set(name, value);
    }
    if (story.isBuiltByHand) world.cluster.form(this.#config.target.desired);
    await world.settle(5_000);
    await this.#converge();
    const serving = Object.values(this.endState()).filter(({ member }) => member === "voter");
    if (serving.length !== story.members.length) {
      world.violate("the story begins with a cluster", "it does not");
    }
  }

  async #suffer(fault: Fault): Promise<void> {
    const { world } = this;
    const host = world.host(fault.node);
    if (!this.#inject(fault, host)) return;
    world.fault(host.name, `is ${fault.is}`, fault.is);
    await world.settle(20_000);
    this.#stepsUntilKill = fault.killsAfter ?? Infinity;
    await this.#run();
    for (let runs = 1; fault.is === "away" && runs < RUNS_AWAY; runs++) await this.#run();
    if (!host.up) switchOn(world, host);
    await world.settle(20_000);
    if (!fault.isOverlapped) await this.#converge();
  }

  /** False if the fault would destroy the last copies of a write. */
  #inject({ is }: Fault, host: Host): boolean {
    const { world } = this;
    if (is === "wiped") return wipe(world, host);
    if (is === "crashed") world.end(host, "exit-code");
    else if (is === "rebooted" || is === "away") switchOff(world, host);
    else {
      if (!wipe(world, host)) return false;
      switchOff(world, host);
      host.install(`${host.name}-${host.losses}`, host.own.mount);
      host.fence = false;
      const version = this.#kind.versions?.[is === "reinstalled" ? 0 : 1];
      if (version !== undefined) world.cluster.programs.install(host.name, version);
      switchOn(world, host);
    }
    return true;
  }

  /** Runs until a run tries nothing. While a member is missing, a repair may only be waiting, so that takes four such runs. */
  async #converge(): Promise<void> {
    for (let runs = 0, idle = 0; runs < MOST_RUNS && idle < (this.#isWhole() ? 1 : 4); runs++) {
      idle = await this.#run() ? 0 : idle + 1;
    }
  }

  #isWhole(): boolean {
    const states = Object.values(this.endState());
    return states.length === this.story.members.length && states.every(({ member }) => member === "voter");
  }

  /** Returns whether the run has begun a change. */
  async #run(): Promise<boolean> {
    const { world } = this;
    if (world.violation !== undefined) return false;
    const isEdited = this.#config !== this.#original;
    if (this.story.state === "none" && isEdited) this.#useNewStateDirectory();
    if (isEdited) this.#noteHealth();
    // The simulator's invariants judge the run by the config that is in force.
    const run = newRun(world, this.#manager, this.#random.fork(), this.#original.target);
    let hasBegun = false;
    await finished(
      world,
      applyIn(run, this.#config, (happening) => {
        if (happening.event === "stepDone" && --this.#stepsUntilKill === 0) run.kill();
        if (happening.event !== "changeStarted") return;
        hasBegun = true;
        if (!happening.latchOnly) this.changes.push(`${happening.case} ${happening.subject}`);
      }),
    );
    this.#wasKilled = run.dead;
    world.write();
    await world.settle(PAUSE_MS);
    return hasBegun;
  }

  #useNewStateDirectory(): void {
    this.#manager = new SimulatedManager("manager");
    this.#seenHealthy = new Set();
    const members = this.endState();
    for (const name of this.#wasKilled ? this.story.members : []) {
      const hasVote = members[name]?.member?.endsWith("voter");
      if (!hasVote && !this.world.host(name).marks.has("latch")) this.forgotten.add(name);
    }
  }

  #noteHealth(): void {
    const members = this.endState();
    for (const name of this.story.members.filter((name) => !this.#seenHealthy.has(name))) {
      if (members[name]?.member === "voter") this.#seenHealthy.add(name);
      else if (!this.world.host(name).up) this.neverSeenHealthy.set(name, "unreachable");
      else if (!this.neverSeenHealthy.has(name)) this.neverSeenHealthy.set(name, "stopped");
    }
  }

  endState(): EndState {
    const { world } = this;
    const { cluster } = world;
    return Object.fromEntries((world.record() ?? []).map((member) => {
      const host = world.host(world.nodeOf(member)?.name ?? "");
      const peer = host.peer?.id === member.id && host.peer.ready ? host.peer : undefined;
      if (peer === undefined) return [host.name, { member: `stopped ${member.role}` }];
      const [running, next] = [host.told, host.env].map((files) => cluster.settingsFrom(files ?? new Map()));
      const settings = this.#kind.settings.flatMap(({ name, byDefault }) => [
        [name, running?.[name] ?? byDefault],
        [`${name} on disk`, next?.[name] ?? byDefault],
      ]);
      return [host.name, {
        member: member.role,
        version: cluster.programs.of(peer),
        "version on disk": cluster.installed(host),
        ...Object.fromEntries(settings),
      }];
    }));
  }
}
