/**
 * The tested cluster and its bystander, with the commands that an operator runs on them outside the schedule.
 *
 * @module
 */
import { runRecovery } from "../../../src/engine/recovery/recover_and_restore.ts";
import { type RecoveryMethod, restoreChange } from "../../../src/engine/recovery/recovery_proposal.ts";
import type { StoredBackups } from "../../../src/model/history/stored_backups.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { judgeRestore } from "../../../src/rules/recovery/s19_restore.ts";
import { runCommand, valuesOf } from "../../../src/sim/command_line.ts";
import type { Host } from "../../../src/sim/host.ts";
import { Run, SimulatedManager } from "../../../src/sim/manager.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { EngineWork } from "../../../src/sim/surroundings.ts";
import { World } from "../../../src/sim/world.ts";
import { finished } from "../runs.ts";
import type { Subject } from "../subject.ts";
import type { Monitor } from "./monitor.ts";
import { Process } from "./process.ts";
import { type ConfigFile, Site } from "./site.ts";
import type { StateDirs } from "./state_dirs.ts";

const MOST_RUNS = 8;
const PAUSE_MS = 60_000;

/** Ends a part of a scenario as soon as an invariant is violated. */
export class Violated extends Error {}

/** The nodes in the subnet 10.0.`subnet`.0. SSH reaches each at its address. */
export const nodesIn = (subnet: number, nodes: readonly HostNode[]): readonly HostNode[] =>
  nodes.map((node, at) => ({
    ...node,
    host: `10.0.${subnet}.${at + 1}`,
    address: `10.0.${subnet}.${at + 1}`,
  }));

/**
 * The bystander's world. It writes to the trace of the tested world, and a violation in it ends the schedule
 * too.
 */
class BystanderWorld extends World {
  constructor(readonly tested: World, random: Random) {
    super(
      random,
      nodesIn(1, tested.nodes),
      tested.model,
      tested.cluster.programs.first,
      tested.dataDir,
      tested.time,
    );
  }
  override tell(who: string, what: string): void {
    this.tested.tell("beside", `${who} ${what}`);
  }
  override violate(invariant: string, story: string): void {
    this.tested.violate(invariant, `in the bystander: ${story}`);
  }
}

/** How a command differs from a run of the cluster's timer. */
export interface Circumstances {
  readonly file?: ConfigFile;
  readonly manager?: string;
  readonly mayBeKilled?: boolean;
  /** Replaces the engine's work for the command. */
  readonly work?: EngineWork;
}

/** For a scene in which one service moves between the two sites, instead of two clusters that must stay apart. */
export interface Succession {
  published(site: Site): void;
  /** Whether an operator has given up the cluster on this host. */
  mayFence(host: Host): boolean;
  ownBackups(): StoredBackups;
}

export interface Ended {
  readonly outcome: string;
  readonly refusals: readonly Refusal[];
}

export class Scene {
  readonly tested: Site;
  readonly bystander: Site;
  /** The hosts of one cluster can connect to those of the other. */
  isRouted = true;
  /** Watches the original while a copy is made, and then the bystander. */
  monitor: Monitor | undefined;
  succession: Succession | undefined;
  #commands = 0;

  constructor(
    readonly subject: Subject,
    readonly random: Random,
    readonly stateDirs: StateDirs,
    world: World,
    config: Site["config"],
  ) {
    this.tested = new Site("tested", world, config, "manager");
    const beside = new BystanderWorld(world, random.fork());
    const desired = config.desired.map(({ name }) => beside.host(name).node);
    this.bystander = new Site("bystander", beside, { desired }, "theirs");
  }

  otherThan(site: Site): Site {
    return site === this.tested ? this.bystander : this.tested;
  }

  /** Adds a drawn event to the trace, and counts it. */
  note(what: string): void {
    this.tested.world.tell("operator", what);
    this.tested.world.count(what);
  }

  /** Lets time pass. Throws `Violated`. */
  async settle(ms: number): Promise<void> {
    if (!await this.tested.world.settle(ms)) throw new Violated();
  }

  /** Runs `quorate` for a cluster, and confirms whatever it asks. Throws `Violated`. */
  async quorate(site: Site, args: readonly string[], circumstances: Circumstances = {}): Promise<Ended> {
    const { file = site.file(), manager = site.manager, mayBeKilled } = circumstances;
    const { world } = site;
    const desired = file.members.map((name) => world.host(name).node);
    const target = { ...this.subject.target, nodes: world.nodes, desired };
    const run = new Run(
      world,
      new SimulatedManager(manager),
      this.random.fork(),
      `c${++this.#commands}`,
      target,
      () => true,
    );
    run.history.gone = valuesOf(args, "--gone");
    if (args[0] === "rebuild") run.history.rebuilds = args[2];
    if (mayBeKilled && this.random.percent(40)) run.diesAt = this.random.int(1, 400);
    world.tell(manager, `quorate ${args.join(" ")} -c ${file.path}: ${file.members.join(" ")}`);

    let refusals: readonly Refusal[] = [];
    const emit = (happening: Happening): void => {
      if (happening.event === "refused") refusals = happening.refusals;
      if (happening.event === "quorumLost") refusals = [happening.refusal];
      run.follow(happening);
    };
    const work: EngineWork = args[0] === "restore"
      ? restoring(emit)
      : (bound, succession) => runCommand(bound, args, emit, succession);
    const managed = new Process(this, site, file, run).manage(args, circumstances.work ?? work);
    const end = await finished(
      this.tested.world,
      Promise.race([managed, run.death.then(() => ({ outcome: "killed" }))]),
    );
    if (end === undefined) world.violate("a run comes to its end", "it has not after an hour");
    this.monitor?.judge();
    if (end === undefined || this.tested.world.violation !== undefined) throw new Violated();
    return { outcome: end.outcome, refusals };
  }

  /** Runs the timer until a run is steady, or has given up. The first runs may be killed. */
  async runTimer(site: Site, file = site.file()): Promise<Ended> {
    for (let runs = 1;; runs++) {
      await this.settle(runs === 1 ? 20_000 : PAUSE_MS);
      site.world.write();
      const end = await this.quorate(site, ["apply"], { file, mayBeKilled: runs < 3 });
      if (end.outcome === "steady" || runs === MOST_RUNS) return end;
    }
  }

  /** Like `runTimer`, but the cluster must converge without an operator. */
  async converge(site: Site, file = site.file()): Promise<void> {
    this.expectSteady(site, await this.runTimer(site, file), "without faults every run reaches the config");
  }

  expectSteady(site: Site, { outcome, refusals }: Ended, invariant: string): void {
    if (outcome === "steady") return;
    site.world.violate(
      invariant,
      [outcome, ...refusals.map(({ rule, evidence }) => `${rule} ${evidence}`)].join(": "),
    );
    throw new Violated();
  }
}

/** The engine's work for a `restore`. The content of the snapshot is `World.restored`. */
const restoring = (emit: (happening: Happening) => void): EngineWork => async (run, succession) => {
  const known = await run.outside.store.readMemory();
  const method: RecoveryMethod = {
    judge: (seen, surveyed, gone = []) => judgeRestore(run.target, seen, surveyed, { gone, known }),
    change: (begins, token) => {
      if (begins.kind !== "snapshot") throw new TypeError("Cannot restore without a snapshot");
      return restoreChange(begins, token, { path: "snapshot", sha256: "0".repeat(64) });
    },
    succession,
    watching: () => {},
    confirm: () => Promise.resolve(true),
  };
  return await runRecovery(run, method, emit, new AbortController().signal);
};
