/**
 * One schedule in which a majority of the hosts is lost. An operator runs `recover` with a remaining disk, or
 * `restore` if there is none, and the command is killed at any moment. The lost hosts come back with their
 * disks at any time, but never a majority before it can be fenced, because the operator vouches for that. In
 * the end all hosts are back, and the members match the config in one cluster. In some schedules the new
 * cluster's disk is lost before others have joined (second_loss.ts).
 *
 * @module
 */
import { applyService } from "../../src/engine/apply.ts";
import { runRecovery } from "../../src/engine/recovery/recover_and_restore.ts";
import {
  recoveryChange,
  type RecoveryMethod,
  restoreChange,
  type SuccessionJudge,
} from "../../src/engine/recovery/recovery_proposal.ts";
import type { ApplyResult } from "../../src/engine/locks/run_lock.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import { quorumOf } from "../../src/model/quorum/quorum.ts";
import { judgeRecovery } from "../../src/rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore } from "../../src/rules/recovery/s19_restore.ts";
import { erase, type Host } from "../../src/sim/host.ts";
import { losesItsOnlyDisk, withOlderData } from "./second_loss.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { holds } from "../../src/sim/peer.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import type { EngineWork, SimulatedSurroundings, Surround } from "../../src/sim/surroundings.ts";
import { World } from "../../src/sim/world.ts";
import { isolate, switchOff } from "../../src/sim/faults/random_faults.ts";
import { finished, newRun, switchOn } from "./runs.ts";

export interface Loss {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly story: string } | undefined;
  /** A new cluster was started. If false, the old cluster came back first. */
  readonly begun: boolean;
  /** The new cluster was lost, too. */
  readonly lostAgain: boolean;
  readonly writes: number;
  readonly trace: readonly string[];
}

const MOST_RUNS = 40;
const SNAPSHOT = { path: "snapshot", sha256: "0".repeat(64) };

/** The command with which the operator starts the new cluster. */
export type Way = "recover" | "restore";

/** Plays one seed to its end. The same seed gives the same trace, byte for byte. */
export async function playLoss(
  subject: SimulatedService,
  seed: number,
  way: Way = "recover",
  surround?: Surround,
): Promise<Loss> {
  const played = new Played(subject, seed, way, surround);
  await played.play();
  const { world } = played;
  return {
    seed,
    violation: world.violation,
    begun: [...world.hosts.values()].some((h) => h.marks.get("latch")?.has("former") === true),
    lostAgain: played.lostAgain,
    writes: world.writes,
    trace: world.trace,
  };
}

class Played {
  readonly world: World;
  readonly #random: Random;
  readonly #manager = new SimulatedManager("manager");
  readonly #surroundings: SimulatedSurroundings | undefined;
  #target: Target;
  #deciding = false;
  /** The nodes on which the last refused recovery could not query the service. */
  #unqueried: readonly string[] = [];
  lostAgain = false;

  constructor(readonly subject: SimulatedService, seed: number, readonly way: Way, surround?: Surround) {
    this.#random = new Random(seed);
    const { target, model, service } = subject;
    // In a restore, the last host joins late.
    const first = way === "restore" ? 1 : 0;
    const size = this.#random.pick([3, 3, 5].filter((n) => n - first >= (model.fewest ?? 1))) ?? 3;
    this.#target = {
      ...target,
      desired: target.nodes.slice(0, size),
      policy: { ...target.policy, deadAfterMs: 10_000 },
    };
    const version = this.#random.pick(model.versions) ?? "";
    this.world = new World(this.#random.fork(), target.nodes, model, version, service.dataDir);
    this.#surroundings = surround?.(this.world, { desired: this.#target.desired });
  }

  async play(): Promise<void> {
    const { world } = this;
    const random = this.#random;
    const write = (): void => {
      world.write();
      world.time.after(random.int(200, 1_500), write);
    };
    world.time.after(500, write);
    if (world.cluster.isFormedByOperator) {
      world.cluster.form(this.#target.desired.slice(0, this.way === "restore" ? -1 : undefined));
      if (!await world.settle(5_000)) return;
    }
    if (this.way === "restore" && !await this.#snapshotIsKept()) return;
    if (!await this.#until(this.#apply(), "steady") || !await world.settle(5_000)) return;
    await this.#surroundings?.begin(() => {});
    const members = this.#target.desired.map((n) => world.host(n.name));
    const { needed } = quorumOf(members.length, 0);
    const most = this.way === "restore" ? members.length : members.length - 1;
    let lost = members.slice(members.length - random.int(needed, most));
    const left = members.filter((h) => !lost.includes(h));
    const spare = world.nodes[members.length];
    const [first] = members;
    const spared = members.length > (this.subject.model.fewest ?? 1);
    if (
      random.percent(20) && this.way === "recover" && spared && spare !== undefined && first !== undefined
    ) {
      if (!await this.#outlived(first, spare)) return;
      lost = [...members.slice(1), world.host(spare.name)];
    } else await this.#lose(left, lost);
    if (this.way === "restore") this.#renew(members, lost);
    let end: string | undefined;
    for (let runs = 0; runs < MOST_RUNS && world.violation === undefined; runs++) {
      // After eight runs, stop killing runs and losing hosts.
      const calm = runs > 8;
      if (calm) lost.filter((h) => this.#mayReturn(h)).slice(0, 1).forEach((h) => this.#comesBack(h));
      else this.#returns(lost);
      const begins = calm ? this.#isStuck(end) : random.percent(70);
      if (calm && begins && this.lostAgain) this.#stopUnqueried();
      const asked = begins ? this.#runRecovery() : this.#apply(calm);
      end = await this.#until(asked);
      if (!await world.settle(calm ? 60_000 : random.int(500, 30_000))) return;
      if (calm && end === "steady" && lost.every((h) => h.up)) return this.#judgeEnd();
      // Lose the disk again only if all lost hosts are members, because otherwise the operator would have to
      // change the config first.
      const allWanted = lost.every((h) => members.includes(h));
      if (this.way === "recover" && !calm && !this.lostAgain && allWanted && random.percent(15)) {
        this.lostAgain = losesItsOnlyDisk(world);
      }
    }
    world.violate("in the end the config is reached", "it is not");
  }

  /** Takes a snapshot, and lets the last member join only afterwards. */
  async #snapshotIsKept(): Promise<boolean> {
    const { desired } = this.#target;
    this.#target = {
      ...this.#target,
      desired: desired.slice(0, -1),
      policy: { ...this.#target.policy, minMembers: 1 },
    };
    const formed = await this.#until(this.#apply(), "steady");
    this.#target = { ...this.#target, desired };
    return formed !== undefined && await this.world.settle(5_000);
  }

  /** Some lost hosts come back soon with an empty disk. If all hosts are lost, at least one does. */
  #renew(members: readonly Host[], lost: readonly Host[]): void {
    const few = this.#random.int(
      lost.length === members.length ? 1 : 0,
      quorumOf(members.length, 0).needed - 1,
    );
    for (const h of lost.slice(0, few)) {
      this.world.tell(h.name, "gets a new disk");
      erase(h.volume);
      h.volume.aside = [];
      this.#comesBack(h);
    }
  }

  /**
   * Whether an operator must act: after an interrupted restore that has left no member able to serve, or
   * after a second loss.
   */
  #isStuck(end: string | undefined): boolean {
    if (this.lostAgain) return end === "quorumLost";
    this.world.cluster.catchUp();
    return this.way === "restore" && this.world.leaders().length === 0;
  }

  /** The operator follows the refusal's advice, and stops these members if clients get no service. */
  #stopUnqueried(): void {
    const { world } = this;
    if (world.leaders().length > 0) return;
    for (const host of this.#unqueried.map((node) => world.host(node))) {
      world.tell(host.name, "is stopped by the operator");
      world.end(host, "success");
      host.unit.enabled = false;
    }
  }

  /**
   * A member is off while another node replaces it. In the end it is the only survivor, and has never heard
   * of its replacement.
   */
  async #outlived(first: Host, spare: HostNode): Promise<boolean> {
    const { desired } = this.#target;
    this.#off(first);
    this.#target = { ...this.#target, desired: [...desired.slice(1), spare] };
    if (await this.#until(this.#apply(), "steady") === undefined || !await this.world.settle(5_000)) {
      return false;
    }
    await this.#lose([], this.#target.desired.map((n) => this.world.host(n.name)));
    this.#target = { ...this.#target, desired };
    this.#comesBack(first);
    return await this.world.settle(1_000);
  }

  /**
   * A majority loses power at almost the same time. Some other members may have been cut off earlier, and
   * lack the latest writes.
   */
  async #lose(left: readonly Host[], lost: readonly Host[]): Promise<void> {
    const { world } = this;
    const random = this.#random;
    const behind = left.filter(() => random.percent(40));
    behind.forEach((h) => isolate(world, h, true));
    await world.settle(random.int(1_000, 10_000));
    for (const h of lost) {
      this.#off(h);
      await world.settle(random.int(0, 800));
    }
    behind.forEach((h) => isolate(world, h, false));
    world.lastFault = world.lastRepair = world.time.now;
  }

  #off(host: Host): void {
    this.world.tell(host.name, "loses power for a long time");
    switchOff(this.world, host);
  }
  #comesBack(host: Host): void {
    if (host.up) return;
    this.world.tell(host.name, "comes back with its disk");
    this.world.lastRepair = this.world.time.now;
    switchOn(this.world, host.name);
  }

  /**
   * May bring a lost host back at a random time during the next run. While that run may still commit, fewer
   * than a majority come back.
   */
  #returns(lost: readonly Host[]): void {
    const h = this.#random.pick(lost.filter((x) => !x.up));
    if (h === undefined || !this.#random.percent(50)) return;
    this.world.time.after(this.#random.int(0, 60_000), () => {
      if (this.#mayReturn(h)) this.#comesBack(h);
    });
  }
  #mayReturn(host: Host): boolean {
    if (host.up) return false;
    const hosts = [...this.world.hosts.values()];
    const free = hosts.filter((x) => x.up && !x.fence && x.own.disk?.realm === host.own.disk?.realm);
    const begun = hosts.some((x) => x.marks.get("latch")?.has("former") === true);
    const { needed } = quorumOf(this.#target.desired.length, 0);
    const majority = free.length + 1 >= needed;
    // A host outside the config can be fenced only when enough hosts of the config are up, so it comes back
    // after them.
    const awaited = this.#target.desired.filter((n) => this.world.host(n.name).up).length < needed;
    if (awaited && this.#target.desired.every((n) => n.name !== host.name)) return false;
    return !majority || !(begun || this.#deciding);
  }

  #judgeEnd(): void {
    const { world } = this;
    const wanted = this.#target.desired.map((n) => n.name).sort().join(" ");
    const are = world.record()?.map((m) => world.nodeOf(m)?.name ?? "?").sort().join(" ");
    if (are !== wanted) world.violate("steady means as desired", `recorded: ${are}; desired: ${wanted}`);
    const [leader] = world.leaders();
    const realm = leader?.disk.realm;
    const begun = [...world.hosts.values()].some((h) => h.marks.get("latch")?.has("former") === true);
    if (
      begun && leader !== undefined && world.restored !== undefined && !holds(leader.disk.log, world.restored)
    ) {
      world.violate("all that a snapshot held is there", `${leader.host} leads without it`);
    }
    const other = [...world.hosts.values()].find((h) =>
      h.own.disk !== undefined && h.own.disk.realm !== realm
    );
    if (other !== undefined) {
      world.violate(
        "what was given up is put away",
        `${other.name} holds data of ${other.own.disk?.clusterId}`,
      );
    }
  }

  // ---- runs --------------------------------------------------------------------------------------------------------

  #apply(calm = true): Promise<string> {
    return this.#run(calm, ["apply"], (run, emit, stop) => applyService(run, emit, stop));
  }

  /**
   * Runs `recover` or `restore` with the operator's confirmation, and declares every host that is down as
   * gone.
   */
  #runRecovery(): Promise<string> {
    const { world, way } = this;
    const gone = [...world.hosts.values()].filter((h) => !h.up).map((h) => h.name);
    const snapshot = world.snapshots.at(-1);
    if (way === "restore") world.restored = snapshot;
    this.#deciding = true;
    const args = [way, this.#target.service, ...gone.flatMap((name) => ["--gone", name])];
    this.#unqueried = [];
    return this.#run(false, args, (run, emit, stop, succession) => {
      const how: RecoveryMethod = {
        judge: (seen, surveyed) =>
          way === "recover"
            ? (this.lostAgain ? withOlderData : judgeRecovery)(run.target, seen, surveyed, { gone })
            : judgeRestore(run.target, seen, surveyed, { gone }),
        change: (begins, token) =>
          begins.kind === "snapshot" ? restoreChange(begins, token, SNAPSHOT) : recoveryChange(begins, token),
        succession,
        watching: () => {},
        confirm: () => Promise.resolve(true),
      };
      const follow = (happening: Happening): void => {
        for (const { reason } of happening.event === "refused" ? happening.refusals : []) {
          if (reason?.kind === "unqueried") this.#unqueried = reason.nodes;
        }
        emit(happening);
      };
      return runRecovery(run, how, follow, stop);
    }).finally(() => {
      this.#deciding = false;
    });
  }

  async #run(
    calm: boolean,
    args: readonly string[],
    work: (
      run: ServiceRun,
      emit: (happening: Happening) => void,
      stop: AbortSignal,
      succession?: SuccessionJudge,
    ) => Promise<ApplyResult>,
  ): Promise<string> {
    const { world } = this;
    const random = this.#random.fork();
    const run = newRun(world, this.#manager, random, this.#target);
    if (!calm) {
      run.lossPerMille = random.pick([0, 0, 20]) ?? 0;
      if (random.percent(50)) run.diesAt = random.int(1, 150);
    }
    const inEngine: EngineWork = (bound, succession) =>
      work(bound, (h) => run.follow(h), new AbortController().signal, succession);
    const managed = this.#surroundings?.manage(run, args, inEngine) ??
      inEngine({ service: this.subject.service, target: this.#target, outside: run.outside() });
    const end = await Promise.race([managed, run.death]);
    return end?.outcome ?? "killed";
  }

  /**
   * Lets time pass until the run has ended, and returns its outcome. An outcome other than `wanted` or
   * "converged" is a violation.
   */
  async #until(asked: Promise<string>, wanted?: string): Promise<string | undefined> {
    const { world } = this;
    const end = await finished(world, asked);
    if (end === undefined) world.violate("a run comes to its end", "it has not");
    if (wanted !== undefined && end !== wanted && end !== "converged") {
      world.violate("without faults every run reaches the config", `${end}`);
    }
    return world.violation === undefined ? end : undefined;
  }
}
