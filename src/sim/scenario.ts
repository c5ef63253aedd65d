/**
 * Plays one seeded scenario: an existing cluster or none, managers on a timer, and random faults. After the faults stop,
 * the runs must converge on the config or on a stable refusal. A simulated operator then follows its advice.
 *
 * @module
 */
import type { Happening, Outcome } from "../model/runs/event.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Target } from "../model/facts/observation.ts";
import { keyOf, type Refusal } from "../model/problems/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { begin } from "./beginning.ts";
import { runCommand, valuesOf } from "./command_line.ts";
import type { AimedFault } from "./faults/aimed_fault.ts";
import { planKillBetweenJoins } from "./faults/between_joins.ts";
import { planDisabledUnit } from "./faults/disabled_unit.ts";
import { EditedConfig } from "./faults/config_edits.ts";
import { ConfigDamage } from "./faults/cut_off_config.ts";
import { judgeEnd } from "./checks/final_state.ts";
import { injectFault } from "./faults/random_faults.ts";
import type { Host } from "./host.ts";
import { planLastingFaults } from "./faults/lasting_faults.ts";
import { planFalseDamage, planLatentFault } from "./faults/latent_faults.ts";
import { hasStandingFault, injectStandingFaults } from "./faults/standing_faults.ts";
import { Run, SimulatedManager } from "./manager.ts";
import { Operator, type Result, type Terminal } from "./operator.ts";
import { hasUnlatchedMember } from "./first_latch.ts";
import { Random } from "./random.ts";
import type { Truth } from "./checks/true_state.ts";
import { RunJudge } from "./checks/single_run.ts";
import { dataIn, leadersIn } from "./rest.ts";
import { RunEvents } from "./run_events.ts";
import type { Model } from "./model.ts";
import { World } from "./world.ts";
import { failDuringStep, killAndEdit } from "./faults/worst_moment.ts";
import { NOTICE_MS } from "./time.ts";
import type { EngineWork, SimulatedSurroundings, Surround } from "./surroundings.ts";

/** The subject of a simulation: a service of a config, with simulated hosts in place of its real ones. */
export interface SimulatedService {
  readonly service: Service;
  readonly target: Target;
  readonly model: Model;
  /** Hosts fail just when a change needs them, not at any time. @default false */
  readonly worst?: boolean;
  /** The faults that aim at a step, in place of those that the seed draws. */
  readonly aimed?: readonly (keyof typeof AIMED_FAULTS)[];
}

export interface PlayedSchedule {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly story: string } | undefined;
  readonly outcome: Outcome;
  readonly refusals: readonly Refusal[];
  /** The refusals that remained after the faults although the cluster had a leader, before the operator acted. */
  readonly calls?: readonly Refusal[];
  readonly runs: number;
  /** How often each kind of thing went wrong. */
  readonly faults: Readonly<Record<string, number>>;
  /** How many runs ended with each outcome. */
  readonly ends: Readonly<Record<string, number>>;
  /** Rules that ended runs, with how many runs each. */
  readonly rules: Readonly<Record<string, number>>;
  readonly changes: number;
  readonly writes: number;
  readonly trace: readonly string[];
}

const FAULTS_MS = 150_000;
/**
 * The pauses between the runs after the faults have ended. LAST_PAUSE_MS follows them repeatedly, and is longer than any
 * back-off.
 */
const PAUSES_MS = [5_000, 15_000, 15_000, 30_000, 60_000, 120_000, 240_000, 480_000];
/** The same after an operator has followed advice. */
const ADVISED_PAUSES_MS = [20_000];
const LAST_PAUSE_MS = 700_000;
/** The limit on runs. It is high, because each of several changes may fail all its tries, one change after the other. */
const MOST_RUNS = 30;
const RUN_MS = 3_600_000;
/** The percentage of schedules with faults that also have permanent faults. */
const LASTING_PERCENT = 40;
/** The percentage of the other schedules with faults that have a fault which a running member hides. */
const LATENT_PERCENT = 20;
/** The percentage of the remaining schedules that have a fault of a host which looks like damaged data. */
const FALSE_DAMAGE_PERCENT = 15;
const AIMED_FAULTS = { disabledUnit: planDisabledUnit, betweenJoins: planKillBetweenJoins } as const;
/** The percentage of schedules with faults that have each of these. */
const AIMED_PERCENT = 8;
const APPLY = ["apply"];

/** Plays one seed to its end. The same seed gives the same trace, byte for byte. */
export async function playSchedule(
  subject: SimulatedService,
  seed: number,
  surround?: Surround,
): Promise<PlayedSchedule> {
  const played = new Played(subject, seed, surround);
  await played.play();
  return played.result();
}

/** Plays a seed in which hosts have faults that only an operator ends. The advice must lead back to the config. */
export async function playStandingFaults(subject: SimulatedService, seed: number): Promise<PlayedSchedule> {
  const played = new Played(subject, seed);
  await played.playStandingFaults();
  return played.result();
}

class Played {
  readonly #random: Random;
  readonly #world: World;
  readonly #managers = [new SimulatedManager("manager"), new SimulatedManager("another")] as const;
  readonly #config: EditedConfig;
  readonly #damage: ConfigDamage;
  readonly #judge: RunJudge;
  readonly #surroundings: SimulatedSurroundings | undefined;
  /** When the schedule's own events begin. */
  #startsAt = 0;
  #calls: readonly Refusal[] = [];
  #last: Result = { outcome: "failed", refusals: [] };
  #runs = 0;
  #changes = 0;
  #aimed: readonly AimedFault[] = [];
  #faulty = false;
  #hasStandingFaults = false;
  /** The desired members and the policy of the last run. */
  #target: Target;
  readonly #ends = new Map<string, number>();
  readonly #rules = new Map<string, number>();

  constructor(readonly subject: SimulatedService, readonly seed: number, surround?: Surround) {
    this.#random = new Random(seed);
    const { model, service, target } = subject;
    const version = this.#random.pick(model.versions) ?? "";
    this.#world = new World(this.#random.fork(), target.nodes, model, version, service.dataDir);
    // As on real hosts, the check reads the machine id only for a service that uses rosters.
    if (service.newIds !== undefined) this.#world.hosts.forEach((host) => host.machineId = host.name);
    this.#target = target;
    this.#judge = new RunJudge(this.#world, this.#managers);
    this.#config = new EditedConfig(this.#world, this.#random, target.desired);
    this.#damage = new ConfigDamage(this.#world);
    this.#surroundings = surround?.(this.#world, this.#config);
  }

  async play(): Promise<void> {
    const random = this.#random;
    const world = this.#world;
    const usual = (): void => begin(world, random, this.#config.desired);
    if (this.#surroundings === undefined) usual();
    else await this.#surroundings.begin(usual);
    this.#startsAt = world.time.now;
    const faulty = this.#faulty = !random.percent(10);
    this.#writeOn();
    if (!await world.settle(1_500)) return;
    const end = world.time.now + FAULTS_MS;
    const luck = new Random(this.seed ^ 0x5bd1e995);
    const lasting = faulty && this.subject.worst !== true && luck.percent(LASTING_PERCENT);
    if (faulty && this.subject.worst === true) world.begins = (...step) => failDuringStep(world, ...step);
    // A manager is not responsible for faults that have just happened. So half of the schedules with permanent faults have
    // no other faults of hosts.
    else if (faulty && !(lasting && luck.percent(50))) this.#misfortune(end);
    if (lasting) planLastingFaults(world, luck, this.#config, FAULTS_MS);
    else if (faulty && this.subject.worst !== true && luck.percent(LATENT_PERCENT)) {
      planLatentFault(world, luck, this.#config, FAULTS_MS);
    } else if (faulty && this.subject.worst !== true && luck.percent(FALSE_DAMAGE_PERCENT)) {
      planFalseDamage(world, luck, FAULTS_MS);
    }
    const edits = random.int(0, 3);
    const edit = (): void =>
      world.begins === undefined ? this.#config.edit() : killAndEdit(world, this.#config);
    for (let i = 0; i < edits; i++) world.time.after(random.int(0, FAULTS_MS), edit);
    this.#wantVersions();
    if (faulty) this.#aim();
    // Surroundings have config files of their own.
    if (faulty && this.#surroundings === undefined) this.#damage.plan(this.seed, FAULTS_MS);
    while (world.time.now < end) {
      // An operator may ask to rebuild any member at any time, also a healthy one.
      const suspect = lasting && luck.percent(15) ? luck.pick(this.#config.desired) : undefined;
      const round = (): Promise<boolean> => this.#round(suspect);
      const holds = await (faulty && this.#surroundings ? this.#surroundings.round(round) : round());
      if (!holds || !await world.settle(random.int(1_000, 20_000))) return;
    }
    world.tell("-", "the faults end");
    world.begins = undefined;
    this.#aimed = [];
    this.#config.paused = false;
    for (const reverse of [...world.reversals]) reverse();
    await this.#finish();
  }

  /** One run of the timer, or a `rebuild` of `suspect`, sometimes beside the run of another manager. */
  #round(suspect: HostNode | undefined): Promise<boolean> {
    const [one, other] = this.#managers;
    const runs = [this.#run(one, this.#faulty, suspect && ["rebuild", this.#target.service, suspect.name])];
    if (this.#random.percent(15)) {
      this.#world.count("two managers at once");
      runs.push(this.#run(other, this.#faulty));
    }
    return this.#until(runs);
  }

  async playStandingFaults(): Promise<void> {
    const world = this.#world;
    const { desired } = this.#config;
    this.#faulty = this.#hasStandingFaults = true;
    world.cluster.form(desired);
    this.#writeOn();
    if (!await world.settle(1_500) || await this.#converge(ADVISED_PAUSES_MS) === undefined) return;
    injectStandingFaults(world, this.#random, desired);
    await this.#finish();
    const { outcome, refusals } = this.#last;
    if (world.violation !== undefined || outcome === "steady") return;
    world.violate(
      "advice leads past every fault of a host",
      `${outcome}: ${refusals.map((r) => r.evidence).join("; ")}`,
    );
  }

  /** Schedules edits of `version:`. It has its own random numbers, so that the rest of a seed's schedule stays the same. */
  #wantVersions(): void {
    const { wanted = [] } = this.subject.model;
    const random = new Random(-1 - this.seed);
    if (wanted.length === 0 || !random.percent(15)) return;
    for (let left = random.int(1, 2); left > 0; left--) {
      // Most of these edits are upgrades.
      const version = random.pick(random.percent(80) ? wanted.slice(-2) : wanted) ?? "";
      this.#world.time.after(random.int(0, FAULTS_MS), () => this.#config.setVersion(version));
    }
  }

  #aim(): void {
    const random = new Random(this.seed ^ 0x2545f491);
    const drawn = Object.values(AIMED_FAULTS).filter(() => random.percent(AIMED_PERCENT));
    const plans = this.subject.aimed?.map((name) => AIMED_FAULTS[name]) ?? drawn;
    const managers = this.#managers.map(({ name }) => name);
    this.#aimed = plans.map((plan) => plan({ world: this.#world, random, config: this.#config, managers }));
  }

  result(): PlayedSchedule {
    const world = this.#world;
    return {
      seed: this.seed,
      violation: world.violation,
      ...this.#last,
      runs: this.#runs,
      faults: Object.fromEntries(world.faults),
      ends: Object.fromEntries(this.#ends),
      rules: Object.fromEntries(this.#rules),
      changes: this.#changes,
      writes: world.writes,
      trace: world.trace,
      calls: this.#calls,
    };
  }

  /** Lets the timer continue after the faults, and lets an operator follow the advice of a refusal that remains. */
  async #finish(): Promise<void> {
    const terminal: Terminal = {
      run: async (args) => await this.#runAlone(args) ? this.#last : undefined,
      wait: () => this.#converge(ADVISED_PAUSES_MS),
    };
    const end = await this.#converge(PAUSES_MS);
    if (end !== undefined && this.#world.leaders().length > 0) this.#calls = end.refusals;
    if (this.#calls.length > 0 && hasUnlatchedMember(this.#world)) {
      this.#world.count("a member fails before its first latch");
    }
    if (end !== undefined) await new Operator(this.#world, this.#config, terminal).followAdvice(end);
  }

  #runAlone(args: readonly string[]): Promise<boolean> {
    return this.#until([this.#run(this.#managers[0], false, args)]);
  }

  /** Runs until nothing is left to do, or until the same refusal has outlasted every backoff; then judges the result. */
  async #converge(pausesMs: readonly number[]): Promise<Result | undefined> {
    const world = this.#world;
    let before = "";
    for (let runs = 0; runs < MOST_RUNS; runs++) {
      const changes = this.#changes;
      const [fault, data, election] = [world.lastFault, dataIn(world), world.lastElection];
      const pause = pausesMs[runs] ?? LAST_PAUSE_MS;
      if (!await this.#runAlone(APPLY)) return undefined;
      const leaders = leadersIn(world);
      if (!await world.settle(pause)) return undefined;
      // The state may still change after a run. A disk may be mounted late, which ends its member's process, and a removed
      // member may get its data only now.
      const isQuiet = changes === this.#changes && fault === world.lastFault && data === dataIn(world);
      // A member that is still being elected reports no version.
      if (this.#last.outcome === "steady" && isQuiet && election === world.lastElection) break;
      const said = this.#last.refusals.map(keyOf).join("\n");
      // A start that hangs may take all of `policy.joinTimeout`.
      const isStarting = this.#last.refusals.some((r) => r.rule === "S3" && r.reason?.kind === "runs");
      // A refusal that is the same after the longest pause is final, unless a hung start has ended meanwhile.
      if (
        pause === LAST_PAUSE_MS && said !== "" && changes === this.#changes && said === before &&
        leaders === leadersIn(world) && !isStarting
      ) break;
      before = said;
    }
    // The check of refusals assumes that the hosts work, so it is skipped while a host has a standing fault.
    const isHindered = this.#hasStandingFaults && [...world.hosts.values()].some(hasStandingFault);
    if (!isHindered) judgeEnd(this.#truth(), this.#last);
    return world.violation === undefined ? this.#last : undefined;
  }

  #truth(manager = this.#managers[0]): Truth {
    return { world: this.#world, target: this.#target, failed: manager.failed };
  }

  // ---- runs and faults ---------------------------------------------------------------------------------------------

  #writeOn(): void {
    const world = this.#world;
    const again = (): void => {
      world.write();
      const isCalm = world.time.now > this.#startsAt + FAULTS_MS;
      world.time.after(isCalm ? 20_000 : world.random.int(300, 1_500), again);
    };
    world.time.after(500, again);
  }

  #misfortune(end: number): void {
    const world = this.#world;
    const pause = world.random.pick([4_000, 12_000, 40_000]) ?? 0;
    const again = (): void => {
      if (world.time.now >= end) return;
      injectFault(world, this.#managers);
      world.time.after(world.random.int(pause / 4, 2 * pause), again);
    };
    world.time.after(world.random.int(0, 2 * pause), again);
  }

  async #run(manager: SimulatedManager, faulty: boolean, args: readonly string[] = APPLY): Promise<void> {
    const world = this.#world;
    const random = this.#random.fork();
    const { desired, version } = this.#config;
    const id = ++this.#runs;
    const policy = this.#config.editedPolicy(this.subject.target.policy);
    const wanted = version === undefined ? {} : { version };
    const { spares: configured = [], ...rest } = this.subject.target;
    const spares = this.#config.stillSpares(configured);
    const whole: Target = { ...rest, desired, ...spares.length > 0 && { spares }, ...wanted, policy };
    const target = this.#damage.read(whole);
    // The surroundings may still give this run another config file, so its desired nodes are read late.
    const mayTouch = (host: Host): boolean => this.#mayTouch(host, [...target.desired, ...spares]);
    const run = new Run(world, manager, random, `${id}`, target, mayTouch);
    const { history } = run;
    history.lostLines = desired.slice(target.desired.length).map(({ name }) => name);
    history.hadSpares = configured.length > 0;
    if (args !== APPLY) world.tell(manager.name, `quorate ${args.join(" ")}`);
    if (args[0] === "rebuild") history.rebuilds = args[2];
    history.gone = valuesOf(args, "--gone");
    if (faulty) {
      run.lossPerMille = random.pick([0, 0, 20, 100]) ?? 0;
      if (random.percent(30)) run.diesAt = random.int(1, random.percent(50) ? 60 : 600);
    }
    const before = new Set(world.registered);
    const events = new RunEvents((change) => more(manager.failed, change));
    const emit = (happening: Happening): void => {
      events.note(happening);
      if (happening.event === "stepDone") this.#judge.sync(happening.step.id);
      run.follow(happening);
      if (!run.dead) this.#aimed = this.#aimed.filter((fault) => !fault(happening, () => run.kill()));
    };
    const deadlineAt = world.time.now + policy.deadlineMs;
    const work: EngineWork = (bound, succession) => runCommand(bound, args, emit, succession);
    const applied = this.#surroundings?.manage(run, args, work) ??
      work({ service: this.subject.service, target, outside: run.outside() });
    const end = await Promise.race([applied, run.death]);
    if (end === undefined) return more(this.#ends, "killed");
    const { refusals, failedOn, loaded, change, undone, stalled, isHalted } = events;
    this.#changes += end.changed;
    this.#last = { outcome: end.outcome, refusals, failedOn, loaded };
    this.#target = target;
    more(this.#ends, end.outcome);
    for (const rule of new Set(refusals.map((r) => r.rule))) more(this.#rules, rule);
    if (end.outcome === "steady") this.#managers.forEach((member) => member.failed.clear());
    // If the repair of another member fails, a join that is still in progress is not undone.
    const isRepair = /^(repairCrashed|rebuild):/.test(change);
    // A member that makes no progress stays in the member list, and each try fails, until `policy.joinTimeout` is over.
    const hasFailed = end.outcome === "failed" && !stalled;
    // After an undeclared effect, S13 forbids any further change of the members, even an undo.
    if (hasFailed && !undone && !isRepair && !isHalted && run.lossPerMille === 0) this.#judge.undo(before);
    if (hasFailed && !faulty && this.subject.model.isIdeal) this.#judge.failure(change);
    // Many changes may need more than one run.
    const isOutOfTime = end.outcome === "unfinished" && end.changed > 0 && world.time.now >= deadlineAt;
    const isSmooth = isOutOfTime || ["steady", "converged", "yielded"].includes(end.outcome);
    if (!this.#faulty && args === APPLY && !isSmooth) {
      this.#judge.smoothness(this.#truth(manager), this.#last);
    }
  }

  /** Whether a run may act on this host: it belongs to the service, or did so when the manager may last have checked. */
  #mayTouch(host: Host, desired: readonly HostNode[]): boolean {
    const { model, recorded, time } = this.#world;
    return desired.some((node) => node.name === host.name) || host.own.disk !== undefined ||
      host.own.aside.length > 0 ||
      host.marks.size > 0 || recorded.has(model.peerUrl(host.node)) || time.now - host.lostAt < NOTICE_MS;
  }

  /** Lets time pass until these runs have ended. */
  async #until(runs: readonly Promise<void>[]): Promise<boolean> {
    const world = this.#world;
    let ended = false;
    Promise.all(runs).then(() => ended = true);
    if (!await world.pass(RUN_MS, () => ended)) {
      world.violate("a run comes to its end", `it has not after ${RUN_MS / 60_000} minutes`);
    }
    return world.violation === undefined;
  }
}

function more(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
