/**
 * One seed of nights on call: faults or a hold, scheduled runs, and at last an operator's fixes. The checks compare the
 * pagers and `status --check` with the true state of the simulated cluster.
 * `deno run -A test/sim/paging/schedule.ts SERVICE FIRST LAST` plays a range.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Signals } from "../../../src/alerts/notifier.ts";
import { assessVerdict } from "../../../src/classify/assessment/assess.ts";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { checkCode } from "../../../src/features/status/json_and_exit_code.ts";
import { withInterimSignals } from "../../../src/manager/interim_signals.ts";
import type { Policy, Target } from "../../../src/model/facts/observation.ts";
import { changeTitle, nameIn } from "../../../src/model/runs/change.ts";
import { type Happening, withAllPreconditions } from "../../../src/model/runs/event.ts";
import type { Request } from "../../../src/model/runs/request.ts";
import type { Host } from "../../../src/sim/host.ts";
import { SimulatedManager } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import { World } from "../../../src/sim/world.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { playRange } from "../seeds.ts";
import type { Subject } from "../subject.ts";
import { type Fix, injectFaults, LAST_FAULT_MS, MANAGER } from "./faults.ts";
import { generatedPagers, notifiers, type Pager } from "./receivers.ts";

export const SILENCE_PAGES = "if no host answers, a critical alert is sent";
export const PERSON_IS_TOLD = "a problem that runs do not end calls for a person";
export const REPAIR_IS_QUIET = "a problem that runs end in time, or a hold, rings no pager";
export const ENDS_ONCE = "an alert ends once, with one duration and no false credit";

const NIGHTS = 2;
const CONFIRM_MS = 20_000;
/** After `policy.alertAfter` and this time, the runs have tried all that they can. */
const PATIENCE_MS = 150_000;
const MOST_RUNS_AFTER_FIX = 30;
/** Settings that keep the runs from making some repairs, until the operator comes. */
const LIMITS: readonly Partial<Policy>[] = [{}, {}, {}, {}, { paused: true }, { allow: ["restart"] }];

class Schedule {
  readonly world: World;
  readonly counts = { silences: 0, lastingProblems: 0, quietRepairs: 0, holds: 0, outages: 0, ends: 0 };
  readonly #random: Random;
  readonly #manager = new SimulatedManager(MANAGER);
  #target: Target;
  readonly #limits: Partial<Policy>;
  readonly #pagers: readonly [Pager, ...Pager[]];
  readonly #notifier: () => Signals;
  readonly #intervalMs: number;
  /** The titles of the completed changes that have started a stopped member. */
  readonly #cures = new Set<string>();
  #failedSteps = 0;
  /** When the checks that reached no host have ended, since the last one that reached any. */
  #silentChecks: number[] = [];

  constructor(readonly subject: Subject, seed: number) {
    const random = this.#random = new Random(seed);
    const { model, service, target } = subject;
    const desired = target.nodes.slice(0, random.pick([3, 3, 5]));
    const spares = random.percent(30) ? target.nodes.slice(desired.length, desired.length + 1) : [];
    const alertAfterMs = random.pick([5_000, 120_000, 120_000, 300_000]) ?? 0;
    const policy = { ...target.policy, alertAfterMs, replaceAfterMs: 90_000 };
    this.#target = { ...target, nodes: [...desired, ...spares], desired, spares, policy };
    this.#limits = random.pick(LIMITS) ?? {};
    this.world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
    this.#pagers = generatedPagers(random);
    this.#notifier = notifiers(this.world, random.fork(), this.#pagers, alertAfterMs);
    this.#intervalMs = random.pick([25_000, 60_000]) ?? 0;
  }

  async play(): Promise<void> {
    const { world } = this;
    world.cluster.form(this.#target.desired);
    await world.settle(10_000);
    assert.ok(await this.#runUntilSteady(), "the cluster is adopted");
    for (let night = 0; night < NIGHTS && world.violation === undefined; night++) {
      const unlimited = this.#target;
      if (this.#random.percent(15)) await this.#hold();
      else {
        this.#target = { ...unlimited, policy: { ...unlimited.policy, ...this.#limits } };
        await this.#faults();
        this.#target = unlimited;
      }
      if (!await this.#runUntilSteady()) return world.violate(ENDS_ONCE, "the fixes lead to no steady run");
      await this.#checkEnds();
    }
    if (world.violation === undefined) await this.#blip();
  }

  /** The hosts of the voters, which may include the spare. Without a quorum, there are none. */
  get #members(): readonly Host[] {
    const { world } = this;
    const voters = world.record()?.filter(({ role }) => role === "voter") ?? [];
    return voters.map((voter) => world.host(world.nodeOf(voter)?.name ?? ""));
  }

  get #isHealthy(): boolean {
    const { world } = this;
    return this.#members.length === this.#target.desired.length &&
      this.#members.every(({ name, peer, suspended }) =>
        peer?.ready && !suspended && world.cluster.leaderOf(peer) !== undefined && world.linked(MANAGER, name)
      );
  }

  get #pageCount(): number {
    return this.#pagers.reduce((sum, { pages }) => sum + pages.length, 0);
  }

  async #faults(): Promise<void> {
    const { world, counts } = this;
    const { alertAfterMs } = this.#target.policy;
    const [began, pagesBefore, failedBefore] = [world.time.now, this.#pageCount, this.#failedSteps];
    const fixes = injectFaults(world, this.#random, this.#members);
    const keepsQuorum = fixes.length < this.#target.desired.length / 2;
    await world.settle(this.#random.int(1, this.#intervalMs));
    while (fixes.length > 1 && world.time.now - began <= LAST_FAULT_MS && world.violation === undefined) {
      await this.#run();
      await world.settle(this.#intervalMs);
    }

    const codes: number[] = [];
    do {
      await this.#run();
      if (this.#isHealthy) {
        const isQuiet = keepsQuorum && this.#failedSteps === failedBefore &&
          world.time.now - began < alertAfterMs;
        if (!isQuiet) return fixes.forEach((fix) => fix());
        counts.quietRepairs++;
        if (this.#pageCount > pagesBefore) world.violate(REPAIR_IS_QUIET, "the runs have ended it in time");
        return fixes.forEach((fix) => fix());
      }
      const pauseMs = this.#random.int(0, this.#intervalMs);
      await world.settle(pauseMs);
      codes.push(await this.#status());
      await world.settle(this.#intervalMs - pauseMs);
    } while (
      world.violation === undefined &&
      (codes.length < 3 || world.time.now - began < alertAfterMs + PATIENCE_MS)
    );

    await this.#run();
    if (!this.#isHealthy) {
      counts.lastingProblems++;
      this.#expectPerson(codes);
    }
    await this.#fixOneByOne(fixes);
  }

  /** The management node loses its way to all members for one run. A spare still answers. */
  async #blip(): Promise<void> {
    const { world } = this;
    if (this.#target.policy.alertAfterMs < CONFIRM_MS) return;
    const [members, pagesBefore] = [this.#members, this.#pageCount];
    for (const { name } of members) world.cut(MANAGER, name, true);
    await this.#run();
    for (const { name } of members) world.cut(MANAGER, name, false);
    await world.settle(this.#intervalMs);
    await this.#run();
    if (this.#pageCount > pagesBefore) world.violate(REPAIR_IS_QUIET, "one check has reached no member");
  }

  /** The fixes fall into runs as well as between them. */
  async #fixOneByOne(fixes: readonly Fix[]): Promise<void> {
    let left = fixes.length;
    for (const fix of fixes) this.world.time.after(this.#random.int(0, 100_000), () => (left--, fix()));
    while (left > 0 && await this.world.settle(this.#intervalMs)) await this.#run();
  }

  /** A member is taken out of service for a stated time, and the operator returns too late. */
  async #hold(): Promise<void> {
    const { world } = this;
    const node = this.#random.pick(this.#members)?.name ?? "";
    const forMs = this.#target.policy.alertAfterMs + 120_000;
    const [until, pagesBefore] = [world.time.now + forMs, this.#pageCount];
    const hold = { do: "maintain", node, forMs, token: `${until}`, by: "operator", why: "" } as const;
    await this.#run(hold);
    if (world.host(node).process) return;
    this.counts.holds++;
    while (world.time.now + this.#intervalMs < until && world.violation === undefined) {
      await this.#run();
      const code = await this.#status();
      if ((code !== 0 && code !== 5) || this.#pageCount > pagesBefore) {
        world.violate(REPAIR_IS_QUIET, `a hold, exit code ${code}`);
      }
      await world.settle(this.#intervalMs);
    }
    await world.settle(2 * this.#intervalMs);
    await this.#run();
    if (!this.#isHealthy) this.#expectPerson([await this.#status()]);
    await this.#run({ do: "resume", node });
  }

  #expectPerson(codes: readonly number[]): void {
    const { world } = this;
    if (this.#pagers[0].open.size === 0) world.violate(PERSON_IS_TOLD, "no alert is open");
    if (codes.some((code) => code !== 3 && code !== 4)) world.violate(PERSON_IS_TOLD, `exit codes ${codes}`);
  }

  async #runUntilSteady(): Promise<boolean> {
    for (let runs = 0; runs < MOST_RUNS_AFTER_FIX && this.world.violation === undefined; runs++) {
      if (await this.#run() === "steady") return true;
      await this.world.settle(this.#intervalMs * (1 + runs));
    }
    return false;
  }

  /** The exit code of `status --check`. */
  async #status(): Promise<number> {
    const { world, subject: { service } } = this;
    const target = this.#target;
    const outside = newRun(world, this.#manager, this.#random.fork(), target).outside();
    const wasLost = world.record() === undefined;
    const checked = await finished(world, checkReadOnly({ service, target, outside }));
    if (checked === undefined) return 1;
    const assessment = assessVerdict(checked.input, checked.verdict);
    const code = checkCode({ plugin: service.plugin, target, ...checked, assessment });
    world.tell("status", `exits with ${code}: ${assessment.problems[0]?.evidence}`);
    if (wasLost && world.record() === undefined) {
      this.counts.outages++;
      if (code !== 4) world.violate(PERSON_IS_TOLD, `a lost quorum gives the exit code ${code}`);
    }
    return code;
  }

  /** One run of `apply`, with its alerts. */
  async #run(request?: Request): Promise<string | undefined> {
    const { world, subject: { service } } = this;
    const target = this.#target;
    const run = newRun(world, this.#manager, this.#random.fork(), target);
    const wall = (): number => this.#manager.clockMs + world.time.now;
    const clock = { now: () => world.time.now, wall, sleep: (ms: number) => world.time.sleep(ms) };
    const alerts = withInterimSignals(this.#notifier(), clock);
    const isSilent = (): boolean => target.nodes.every(({ name }) => !world.linked(MANAGER, name));
    const wasSilent = isSilent();
    let startsMember = false;
    const onEvent = (happening: Happening): void => {
      if (happening.event === "stepFailed") this.#failedSteps++;
      if (happening.event === "changeStarted") {
        startsMember = [...world.hosts.values()].some(({ name, process }) =>
          happening.subject.includes(name) && !process
        );
      }
      if (happening.event === "changeDone" && startsMember) this.#cures.add(changeTitle(nameIn(happening)));
      const about = { time: new Date(wall()).toISOString(), run: run.id, service: target.service };
      alerts.onEvent({ ...about, ...withAllPreconditions(happening) });
    };
    const outcome = await finished(world, applyIn(run, { service, target, request }, onEvent));
    await alerts.ended(target.service);
    world.write();
    this.#silentChecks = wasSilent && isSilent() ? [...this.#silentChecks, world.time.now] : [];
    this.#checkSilence();
    return outcome;
  }

  #checkSilence(): void {
    const [first = 0, ...later] = this.#silentChecks;
    if ((later.at(-1) ?? -Infinity) - first < Math.min(CONFIRM_MS, this.#target.policy.alertAfterMs)) return;
    this.counts.silences++;
    for (const { name, on, isFlaky, open, pages } of this.#pagers) {
      if (isFlaky || !(on.includes("quorumLost") || on.includes("refusal"))) continue;
      const { severity, text = "" } = pages.at(-1) ?? {};
      const isPaged = severity === "critical" && [...open.values()].includes("critical");
      if (isPaged && text.includes("management node's own network")) continue;
      this.world.violate(SILENCE_PAGES, `the last page of ${name} is ${severity}: ${text}`);
    }
  }

  /** Checks the messages of the night, once every receiver works again. */
  async #checkEnds(): Promise<void> {
    const flaky = this.#pagers.filter(({ isFlaky }) => isFlaky);
    for (const pager of flaky) pager.isFlaky = false;
    await this.#run();
    for (const pager of flaky) pager.isFlaky = true;
    for (const { name, on, open, needless, messages } of this.#pagers) {
      const violate = (story: string): void => this.world.violate(ENDS_ONCE, `${name} ${story}`);
      const night = messages.splice(0);
      if (on.includes("recovery") && open.size > 0) violate(`keeps ${[...open.keys()]} open`);
      if (needless.length > 0) violate(`gets an end without an open alert: ${needless[0]?.text}`);
      const outages = night.flatMap(({ outage }) => outage ?? []);
      const overlaps = outages.some((one, at) =>
        outages.slice(0, at).some(({ since, until = "" }) =>
          one.since < until && (one.since !== since || one.until !== until)
        )
      );
      if (overlaps) violate(`gets several durations of one outage: ${JSON.stringify(outages)}`);
      for (const { text } of night.filter(({ kind }) => kind === "recovery")) {
        this.counts.ends++;
        const credited = /(?:Resolved|serves again) after (.*?)\. /.exec(text)?.[1]?.split(", ") ?? [];
        if (credited.some((title) => !this.#cures.has(title))) violate(`reads a false credit: ${text}`);
      }
    }
    this.#cures.clear();
  }
}

export async function playPaging(subject: Subject, seed: number) {
  const schedule = new Schedule(subject, seed);
  await schedule.play();
  return { violation: schedule.world.violation, trace: schedule.world.trace, ...schedule.counts };
}

export const COUNTS = ["silences", "lastingProblems", "quietRepairs", "holds", "outages", "ends"] as const;

if (import.meta.main) await playRange(playPaging, ...COUNTS);
