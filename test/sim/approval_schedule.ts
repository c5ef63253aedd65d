/**
 * One seed of a cluster whose planned changes wait for a generated window, or for the id of a plan. Members fail meanwhile,
 * and runs are killed. A plan may also be left to the scheduler, while a second scheduler keeps the older config.
 * `deno run -A test/sim/approval_schedule.ts SERVICE FIRST LAST` plays a range.
 *
 * The checks read only the simulated hosts, so they do not depend on what Quorate counts as planned work.
 */
import { approvalOf } from "../../src/engine/decision/plan_approval.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Policy, Target } from "../../src/model/facts/observation.ts";
import { needsOperator } from "../../src/model/problems/refusal.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { nextOpeningMs } from "../../src/model/policy/time_window.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { switchOff, wipe } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";

import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun, switchOn } from "./runs.ts";
import { playRange } from "./seeds.ts";
import type { Subject } from "./subject.ts";

const OPEN_MS = 120_000;
const OUTDATED_ID = "0123456789ab";
const MOST_RUNS = 12;
/** By plugin: the option that has the settings, and a setting that an edit adds. */
const SETTINGS: Readonly<Record<string, readonly [option: string, name: string]>> = {
  etcd: ["env", "ETCD_SNAPSHOT_COUNT"],
  zookeeper: ["settings", "snapCount"],
};

export const NO_REPAIR_WAITS = "neither a window nor an approval holds back a repair";
export const PLANNED_WORK_WAITS = "planned work begins only in the window, or with its id";
const NO_ALERT = "an approved plan sends no alert before its time";

interface RunEnd {
  readonly outcome: string;
  readonly isWaiting: boolean;
  /** The reasons of the refusals that need an operator. */
  readonly alerts: readonly string[];
}

class Schedule {
  readonly world: World;
  readonly counts = {
    repairs: 0,
    pauses: 0,
    approvals: 0,
    continued: 0,
    replays: 0,
    scheduled: 0,
    withdrawn: 0,
    overdue: 0,
  };
  readonly #random: Random;
  readonly #timer = new SimulatedManager("manager");
  readonly #window: string;
  #desired: readonly HostNode[];
  #version: string | undefined;
  #upgrades = 0;
  /** The service of the edited config, if that has another setting. */
  #reconfigured: Service | undefined;

  constructor(readonly subject: Subject, seed: number, readonly isScheduled: boolean) {
    const random = this.#random = new Random(seed);
    const { model, service, target } = subject;
    this.world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
    this.#desired = target.nodes.slice(0, random.pick([3, 3, 5]));
    const hour = String(random.int(0, 23)).padStart(2, "0");
    const days = random.pick(["", "Sat,Sun ", "Mon-Fri ", "Wed "]);
    this.#window = `${days}${hour}:30-${hour}:32${random.pick(["", " Europe/Berlin", " Asia/Kolkata"])}`;
  }

  async play(): Promise<void> {
    const { world } = this;
    world.cluster.form(this.#desired);
    await world.settle(3_000);
    if (!await this.#converge({})) return;
    const original = this.#desired;
    if (this.isScheduled) return await this.#schedule();
    this.#edit();
    const wasReplaced = await this.#failWhileHeldBack();
    if (world.violation !== undefined) return;
    if (this.#random.percent(50)) return await this.#useWindows();
    const id = await this.#approve();
    if (id !== undefined && !wasReplaced && this.#version === undefined) await this.#replay(id, original);
  }

  #edit(): void {
    const { target: { nodes }, model: { wanted = [], versions: [running = ""] } } = this.subject;
    const kind = this.#random.pick(["size", "member", "version"]);
    const next = wanted.find((version) => !running.startsWith(version));
    const [free] = this.#freeNodes();
    if (kind === "version" && next !== undefined) this.#version = next;
    else if (kind === "member" && free !== undefined) this.#desired = [...this.#desired.slice(1), free];
    else this.#desired = nodes.slice(0, this.#desired.length === 3 ? 5 : 3);
    this.world.tell("config", `members: ${this.#desired.map(({ name }) => name)}, version: ${this.#version}`);
  }

  #editSetting(): void {
    const { plugin, options, target: { service, nodes } } = this.subject;
    const [option, name] = SETTINGS[plugin.name] ?? [];
    if (option === undefined || name === undefined) return;
    const settings = { ...Object(options[option]), [name]: "5000" };
    this.#reconfigured = plugin.bind({ name: service, nodes, options: { ...options, [option]: settings } });
    this.world.tell("config", `${name}: 5000`);
  }

  #serviceOf({ configDigest }: Target): Service {
    return (configDigest?.endsWith("edited") ? this.#reconfigured : undefined) ?? this.subject.service;
  }

  /** Lets a member fail while the edit is held back. Returns whether another host has replaced that member. */
  async #failWhileHeldBack(): Promise<boolean> {
    const { world } = this;
    const random = this.#random;
    const before = this.#servingVoters();
    const victim = random.pick(this.#desired.filter(({ name }) => before.includes(name)));
    const host = world.host(victim?.name ?? "");
    const [free] = this.#freeNodes();
    const isReplaced = free !== undefined && random.percent(50);
    if (isReplaced) {
      switchOff(world, host);
      this.#desired = [...this.#desired.filter((node) => node !== victim), free];
    } else if (random.percent(30) || !wipe(world, host)) world.end(host, "success");
    world.lastFault = world.time.now;
    world.tell(host.name, isReplaced ? `dies, and the config lists ${free.name} instead` : "fails");

    this.#setClock(OPEN_MS);
    const gates = [{ window: this.#window }, { planId: OUTDATED_ID }, {
      window: this.#window,
      planId: OUTDATED_ID,
    }];
    const gate = random.pick(gates) ?? {};
    const isRepaired = (): boolean => this.#servingVoters().length >= before.length;
    for (let runs = 0; runs < MOST_RUNS && (runs < 5 || !isRepaired()); runs++) {
      await this.#run(this.#timer, gate, runs < 3);
    }

    const lost = before.filter((name) => name !== host.name && !this.#voters().includes(name));
    if (lost.length > 0 || this.#voters().length > before.length || this.#upgrades > 0) {
      world.violate(PLANNED_WORK_WAITS, `voters: ${this.#voters()}, upgrades: ${this.#upgrades}`);
    }
    if (isRepaired()) this.counts.repairs++;
    else {
      // A safety rule may forbid the repair. Then it must also be impossible without the window and the id.
      await this.#converge({});
      if (isRepaired()) {
        world.violate(NO_REPAIR_WAITS, `${host.name} is repaired only without ${JSON.stringify(gate)}`);
      }
    }
    if (isReplaced) switchOn(world, host.name);
    return isReplaced;
  }

  /** Starts each run shortly before the window closes, so that a rolling change needs several windows. */
  async #useWindows(): Promise<void> {
    const gate = { window: this.#window };
    for (let windows = 0; windows < 2 * MOST_RUNS && this.world.violation === undefined; windows++) {
      this.#setClock(windows < 3 ? OPEN_MS - this.#random.int(3_000, 20_000) : 0);
      await this.#run(this.#timer, gate, windows < 3);
      this.#setClock(OPEN_MS);
      await this.#converge(gate);
      const { isWaiting } = await this.#run(this.#timer, gate);
      if (!isWaiting) return;
      this.counts.pauses++;
      const voters = this.#voters();
      if (voters.length % 2 === 0 || this.#servingVoters().length < voters.length) {
        this.world.violate(
          "a change pauses only on a healthy cluster of its usual size",
          `voters: ${voters}`,
        );
      }
    }
    this.world.violate("the work runs in its window", this.#window);
  }

  /** Plans in one state directory, and applies in others. Returns the id if its plan has finished. */
  async #approve(): Promise<string | undefined> {
    const { world } = this;
    await this.#converge({ window: this.#window });
    const planId = await this.#idOfPlan();
    if (planId === undefined) return undefined;
    const gate = { window: this.#window, allow: ["restart", "rejoin"], planId } as const;
    for (let runs = 0; runs < MOST_RUNS && world.violation === undefined; runs++) {
      const { outcome, isWaiting } = await this.#run(this.#newManager(), gate, runs < 3);
      if (outcome === "killed") this.counts.continued++;
      if (outcome !== "steady" || isWaiting) continue;
      this.counts.approvals++;
      return planId;
    }
    if (await this.#converge({})) world.violate("an id approves its whole plan", planId);
    return undefined;
  }

  /** Approves an edit for the scheduler, lets a member fail before the window opens, and then withdraws or awaits the work. */
  async #schedule(): Promise<void> {
    const { world } = this;
    const gate = { window: this.#window, allow: ["restart", "rejoin"], alertAfterMs: 60_000 } as const;
    this.#setClock(OPEN_MS);
    const lagging = this.#newManager();
    const older = this.#target(gate);
    await this.#apply(lagging, older);
    if (this.#random.percent(50)) this.#editSetting();
    if (this.#reconfigured === undefined || this.#random.percent(50)) this.#edit();
    const planId = await this.#idOfPlan();
    if (planId === undefined) return;
    const before = this.#voters().join();
    const request = (name: "schedulePlan" | "withdrawPlan") =>
      this.#apply(this.#newManager(), this.#target({ ...gate, planId }), false, { do: name });

    const isRecordedFirst = this.#random.percent(50);
    if (isRecordedFirst) await request("schedulePlan");
    const victim = this.#random.pick(older.desired.filter((node) => this.#desired.includes(node)));
    const host = world.host(victim?.name ?? "");
    if (this.#random.percent(40) || !wipe(world, host)) world.end(host, "success");
    world.lastFault = world.time.now;
    await world.settle(30_000);
    await this.#mustKeepId(planId);
    const { outcome } = await request("schedulePlan");
    if (outcome !== "steady" && outcome !== "converged") world.violate("a plan can be recorded", outcome);
    await this.#run(this.#timer, gate, true);
    await this.#mustKeepId(planId);
    // A safety rule may forbid the repair, or the policy may lack its kind.
    if (!await this.#converge(gate)) return;
    await this.#mustKeepId(planId);
    await this.#mustBeSilent(lagging, older);
    if (this.#voters().join() !== before || this.#upgrades > 0) world.violate(PLANNED_WORK_WAITS, before);

    if (this.#random.percent(25)) {
      await request("withdrawPlan");
      this.#setClock(0);
      await this.#run(this.#timer, gate);
      this.counts.withdrawn++;
      if (this.#voters().join() !== before || this.#upgrades > 0 || await this.#idOfPlan() === planId) {
        world.violate("a withdrawn plan approves nothing", `voters: ${this.#voters()}`);
      }
    } else if (await this.#runsInWindows(gate, lagging, older)) {
      this.counts.scheduled++;
      const left = await this.#idOfPlan();
      if (left !== undefined) world.violate("the scheduler applies the whole plan", `${left} is left`);
      await this.#mustBeSilent(lagging, older);
      lagging.clockMs += 30 * 86_400_000;
      const { alerts } = await this.#apply(lagging, older);
      if (alerts.includes("planOverdue")) this.counts.overdue++;
      else world.violate("an older config is reported", alerts.join());
    }
  }

  /** Lets the scheduler work, with a run of the older config after each try. Returns whether the plan has finished. */
  async #runsInWindows(gate: Partial<Policy>, lagging: SimulatedManager, older: Target): Promise<boolean> {
    for (let runs = 0; runs < MOST_RUNS && this.world.violation === undefined; runs++) {
      this.#setClock(0);
      const { outcome, isWaiting, alerts } = await this.#run(this.#timer, gate, runs < 2);
      if (alerts.includes("notAllowed")) this.world.violate(NO_ALERT, alerts.join());
      this.#setClock(OPEN_MS);
      lagging.clockMs = this.#timer.clockMs;
      if (outcome === "steady" && !isWaiting) return true;
      const members = this.#members();
      const upgrades = this.#upgrades;
      const isHealthy = this.#servingVoters().length === this.#voters().length;
      await this.#apply(lagging, older);
      if (isHealthy && (this.#members() !== members || this.#upgrades > upgrades)) {
        this.world.violate("an older config undoes no plan", `${members} became ${this.#members()}`);
      }
    }
    if (await this.#converge({})) this.world.violate("the scheduler applies the whole plan", this.#window);
    return false;
  }

  async #mustKeepId(planId: string): Promise<void> {
    const id = await this.#idOfPlan();
    if (id !== planId) this.world.violate("a fault or its repair changes no id", `${planId} became ${id}`);
  }

  /** The run changes no member, and reports nothing but an overdue plan. */
  async #mustBeSilent(manager: SimulatedManager, target: Target): Promise<void> {
    const members = this.#members();
    const alerts = (await this.#apply(manager, target)).alerts.filter((kind) => kind !== "planOverdue");
    if (alerts.length > 0 || this.#members() !== members) {
      this.world.violate(NO_ALERT, `${alerts}; ${members} became ${this.#members()}`);
    }
  }

  /** Reverts the edit, and makes it again. */
  async #replay(planId: string, original: readonly HostNode[]): Promise<void> {
    const edited = this.#desired;
    this.#desired = original;
    if (!await this.#converge({})) return;
    this.#desired = edited;
    const before = this.#voters().join();
    const { outcome } = await this.#run(this.#newManager(), { planId });
    this.counts.replays++;
    if (outcome !== "refused" || this.#voters().join() !== before || await this.#idOfPlan() === planId) {
      this.world.violate("a finished id approves nothing", `${outcome}, voters: ${this.#voters()}`);
    }
  }

  async #idOfPlan(): Promise<string | undefined> {
    const target = this.#target({ window: this.#window });
    const service = this.#serviceOf(target);
    const outside = newRun(this.world, this.#newManager(), this.#random.fork(), target).outside();
    const checked = await finished(this.world, checkReadOnly({ service, target, outside }));
    return checked && approvalOf(service, { ...checked, target })?.id;
  }

  async #converge(policy: Partial<Policy>): Promise<boolean> {
    for (let runs = 0; runs < MOST_RUNS && this.world.violation === undefined; runs++) {
      if ((await this.#run(this.#timer, policy)).outcome === "steady") return true;
    }
    return false;
  }

  #run(manager: SimulatedManager, policy: Partial<Policy>, mayDie = false): Promise<RunEnd> {
    return this.#apply(manager, this.#target(policy), mayDie);
  }

  async #apply(
    manager: SimulatedManager,
    target: Target,
    mayDie = false,
    request?: Request,
  ): Promise<RunEnd> {
    const { world } = this;
    const run = newRun(world, manager, this.#random.fork(), target);
    if (mayDie && this.#random.percent(70)) run.diesAt = this.#random.int(1, 200);
    let isWaiting = false;
    let alerts: readonly string[] = [];
    const applied = applyIn(run, { service: this.#serviceOf(target), target, request }, (happening) => {
      if (happening.event === "refused") {
        alerts = happening.refusals.filter(needsOperator).map(({ reason, rule }) => reason?.kind ?? rule);
      }
      if (happening.event === "changeStarted" && happening.case === "upgrade") this.#upgrades++;
      if (happening.event === "runEnded") isWaiting = happening.waiting !== undefined;
    });
    const outcome = await finished(world, applied) ?? "failed";
    world.write();
    await world.settle(this.#random.int(30_000, 60_000));
    return { outcome, isWaiting, alerts };
  }

  #target(policy: Partial<Policy>): Target {
    const { target } = this.subject;
    const version = this.#version;
    return {
      ...target,
      desired: this.#desired,
      ...version !== undefined && { version },
      policy: { ...target.policy, ...policy },
      configDigest: [...this.#desired.map(({ name }) => name), version, this.#reconfigured && "edited"].join(
        "_",
      ).replaceAll(".", "_"),
    };
  }

  /** Sets the timer's clock to this long after the next opening of the window. */
  #setClock(afterMs: number): void {
    const { now } = this.world.time;
    const openingMs = nextOpeningMs(this.#window, this.#timer.clockMs + now + OPEN_MS);
    this.#timer.clockMs = openingMs + afterMs - now;
  }

  #newManager(): SimulatedManager {
    return Object.assign(new SimulatedManager("another"), { clockMs: this.#timer.clockMs });
  }

  #freeNodes(): readonly HostNode[] {
    return this.subject.target.nodes.filter((node) =>
      !this.#desired.includes(node) && !this.#voters().includes(node.name)
    );
  }

  /** The member list, with the learners. */
  #members(): string {
    return (this.world.record() ?? []).map((member) => this.world.nodeOf(member)?.name).sort().join();
  }

  #voters(): readonly string[] {
    const { world } = this;
    const voters = world.record()?.filter(({ role }) => role === "voter") ?? [];
    return voters.flatMap((member) => world.nodeOf(member)?.name ?? []).sort();
  }

  #servingVoters(): readonly string[] {
    return this.#voters().filter((name) => this.world.host(name).peer?.ready === true);
  }
}

export async function playApprovals(subject: Subject, seed: number) {
  const schedule = new Schedule(subject, seed, seed % 3 === 0);
  await schedule.play();
  return { violation: schedule.world.violation, trace: schedule.world.trace, ...schedule.counts };
}

if (import.meta.main) {
  await playRange(
    playApprovals,
    "repairs",
    "pauses",
    "approvals",
    "continued",
    "replays",
    "scheduled",
    "withdrawn",
    "overdue",
  );
}
