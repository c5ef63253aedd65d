/**
 * One seed of certificate work: a renewal, an expiry, a rotation of the CA, a join or a bootstrap, while managers are killed and
 * hosts fail. Odd seeds play etcd, even ones ZooKeeper. `deno run -A test/sim/certs_schedule.ts FIRST LAST` plays a range.
 */
import { type Cases, extend, node, nothing, run, sh, step } from "../../mod.ts";
import { etcd, etcdPlaybook } from "../../plugins/etcd/mod.ts";
import { ownSettings } from "../../plugins/etcd/settings/desired_settings.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import { firstSettings } from "../../plugins/zookeeper/settings/drift.ts";
import { certificatesIn } from "../../src/features/certs/certificate.ts";
import { hasSigner, withCertificates } from "../../src/features/certs/job.ts";
import { PHASES, rotationLine } from "../../src/features/certs/inventory.ts";
import type { CertificateRun } from "../../src/features/certs/situation.ts";
import { applyWithCertificates } from "../../src/features/certs/upkeep.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { applyService } from "../../src/engine/apply.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import type { CheckResult } from "../../src/model/runs/plan.ts";
import { planService } from "../../src/plan/plan.ts";
import { modelOf } from "../../src/manager/simulator_models.ts";
import { authority, type CaName, caOf, DAY_MS, leafOf, LIFETIME_MS, prepare } from "./certs/authorities.ts";
import { certificateCommands, outsideOf } from "./certs/commands.ts";
import { joins, restarts, unconverged } from "./certs/invariants.ts";
import { TrustWorld, withCommands } from "./certs/world.ts";
import { pairs } from "../../src/sim/commands.ts";
import { later, powerOff, switchOff, wipe } from "../../src/sim/faults/random_faults.ts";
import { type Host, placeOf } from "../../src/sim/host.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { target as targetOf } from "../unit/core_samples.ts";
import { recordStarts } from "./planned_starts.ts";
import { etcdOptions, zookeeperOptions } from "./subject.ts";
import { reportFigures } from "../figures.ts";

const issue = { ca: "pki", lifetime: LIFETIME_MS };
const policy = { stabilizeMs: 0, deadlineMs: 300_000, joinTimeoutMs: 60_000, backup: false } as const;
const HOUR_MS = 3_600_000;

/** Every schedule of etcd also runs a step of an operator's playbook. */
const playbook = extend(etcdPlaybook, {
  certificates: {
    after: {
      install: (
        context,
      ) => [step("notify", run(sh`true`), { on: node(context.node), effect: nothing, idempotent: true })],
    },
  },
});

function subjectOf(isEtcd: boolean, members: string, hosts: string) {
  const t = targetOf(members, hosts, { ...policy, replaceAfterMs: 600_000 });
  const target = { ...t, spares: t.nodes.slice(t.desired.length) };
  const binding = { name: t.service, nodes: t.nodes };
  if (isEtcd) {
    const files = { ca: "/pki/ca.crt", cert: "/pki/own.crt", key: "/pki/own.key" };
    const options = {
      ...etcdOptions,
      tls: { ...files, clientCertAuth: true, peerClientCertAuth: true, issue },
    };
    const service = etcd.bind({ ...binding, options }, playbook as Cases<unknown>);
    const model = modelOf({ plugin: etcd, options })!;
    return { target, service, model, settings: (node: HostNode) => ownSettings(options, node) };
  }
  const stores = {
    "ssl.quorum.keyStore.location": "/pki/own.pem",
    "ssl.quorum.trustStore.location": "/pki/ca.pem",
  };
  const settings = { ...zookeeperOptions.settings, sslQuorum: "true", portUnification: "false", ...stores };
  const options = { ...zookeeperOptions, settings, tls: { issue } };
  const service = zookeeper.bind({ ...binding, options });
  const model = modelOf({ plugin: zookeeper, options })!;
  return { target, service, model, settings: () => firstSettings(options) };
}
const subjects = [false, true].map((isEtcd) => ({
  three: subjectOf(isEtcd, "n1 n2 n3", "n1 n2 n3 n4"),
  five: subjectOf(isEtcd, "n1 n2 n3 n4 n5", "n1 n2 n3 n4 n5 n6"),
}));

type Story = "renewal" | "expiry" | "expired CA" | "rotation" | "join" | "bootstrap";

/** Sees each event of each run, so that a test can cause a fault at an exact moment. */
type Watch = (happening: Happening, world: TrustWorld) => void;

class Schedule {
  readonly random: Random;
  readonly subject: ReturnType<typeof subjectOf>;
  readonly world: TrustWorld;
  readonly story: Story;
  readonly managers = [new SimulatedManager("manager"), new SimulatedManager("another")] as const;
  readonly clients = { trustNewCa: false, haveNewCertificates: false };
  readonly first: CaName;
  /** Unrelated CAs in the members' CA file, which no rotation may touch. */
  readonly others: readonly CaName[];
  signer: CaName;
  target: CertificateRun["target"];
  /** The refusals of the latest run. */
  refusals: readonly Refusal[] = [];
  inMaintenance: string | undefined;
  signerFails = false;
  day = 0;
  /**
   * The index of the rotation phase that the operator is working on. `last` is the index of this seed's last
   * phase.
   */
  phase = 0;
  last: number = PHASES.length - 1;
  #runs = 0;
  /** The number of phases that are complete. */
  #done = 0;
  #isOver = false;

  constructor(seed: number, readonly watch?: Watch) {
    const random = this.random = new Random(seed);
    const { target, service, model } = this.subject =
      subjects[seed % 2]![random.percent(10) ? "five" : "three"];
    this.story = random.weighted<Story>(
      [[4, "renewal"], [5, "expiry"], [2, "expired CA"], [5, "rotation"], [3, "join"], [1, "bootstrap"]],
    )!;
    const isExpiring = this.story === "expired CA" || (this.story === "rotation" && random.percent(25));
    this.signer = this.first = isExpiring ? "expiring" : "old";
    this.others = this.story !== "bootstrap" && random.percent(25) ? ["clients"] : [];
    this.target = target;
    // Most rotations play only one phase, starting from the state that the previous phase would have left.
    if (this.story === "rotation" && random.percent(92)) {
      this.#done = this.phase = this.last = random.int(0, 2);
    }
    const extended = withCommands(model, (h, by) => certificateCommands(this.world, h, by, this.clients));
    const world = this.world = new TrustWorld(
      random.fork(),
      target.nodes,
      extended,
      service.dataDir,
      service.certificates!,
    );
    world.begins = (host, effect) => {
      if (host.name === this.inMaintenance && effect.does !== "configures" && effect.does !== "nothing") {
        world.violate("a node in maintenance is left alone", `${effect.does} on ${host.name}`);
      }
      if (effect.does === "restarts") restarts(world, host);
      if (effect.does === "registersLearner") joins(world, world.host(effect.node));
    };
  }

  async play(): Promise<void> {
    const { world, random, story } = this;
    world.tell("story", `${story}, with the CA ${this.first}`);
    world.count(story);
    await prepare(world.nodes, 0);
    if (story !== "bootstrap") await this.#build();
    const isCalm = random.percent(15);
    if (!isCalm && random.percent(8) && story !== "bootstrap") await this.#maintain();
    await this.#begin();
    if (isCalm && (story === "expiry" || story === "expired CA")) {
      await this.#run();
      const wrong = this.#unconverged();
      // A leader with an expired certificate is not restarted if it rejects a member, and the cluster can
      // spare no other. The cluster still serves then, so that refusal is allowed.
      const isForbidden = world.record() !== undefined &&
        this.refusals.some(({ rule, reason }) =>
          reason?.kind === "runsExpired" && (rule === "S6" || rule === "S7")
        );
      if (wrong !== undefined && !isForbidden) world.violate("one apply ends an expiry", wrong);
    }
    for (
      let left = isCalm ? 0 : random.int(1, story === "rotation" ? 3 : 2);
      left > 0;
      left--
    ) {
      await this.#withFaults();
    }
    await this.#converge();
  }

  /** Plans and applies without faults. A rotation is first requested by a run that may be killed. */
  async planAndApply() {
    const { world, story } = this;
    await prepare(world.nodes, 0);
    if (story !== "bootstrap") await this.#build();
    await this.#begin();
    if (story === "rotation") {
      await this.#run({ request: { do: "certs", phase: PHASES[this.phase]! }, unlucky: true });
      await world.settle(120_000);
    }
    const outside = outsideOf(
      world,
      new Run(world, this.managers[0], this.random.fork(), "plan", this.target, () => true),
    );
    const service = { ...this.subject.service, drift: () => ({ settings: {} }) };
    const { target } = this;
    const run = {
      service,
      target,
      outside,
      configPath: "quorate.yaml",
      authority: authority(this.signer, () => false),
    };
    let looked: CheckResult | undefined;
    checkReadOnly(run).then((found) => looked = found);
    await world.pass(HOUR_MS, () => looked !== undefined);
    const plan = await withCertificates(run, looked!, (one) => planService(service, target, one));
    const started = recordStarts(world);
    await this.#run();
    return { plan, started: started.toSorted(), trace: world.trace };
  }

  /** Builds a cluster without Quorate, with certificates of different ages. */
  async #build(): Promise<void> {
    const { world, random, target } = this;
    const { cert, key, ca } = world.leaf;
    const isStaggered = random.percent(50);
    for (const node of random.percent(50) ? target.nodes : target.desired) {
      const day = isStaggered ? random.pick([0, -20, -40])! : 0;
      const host = world.host(node.name);
      await prepare(world.nodes, day);
      const own = leafOf(this.#done > 1 ? "new" : this.first, node.name, day);
      world.changeFiles(host, ({ files }) => {
        files.set(ca, {
          certificates: [...this.others, this.first, ...this.#done > 0 ? ["new" as const] : []].map(caOf),
        });
        files.set(key, { certificates: [], key: 1 });
        files.set(cert, { ...files.get(cert), certificates: [own], certifies: 1 });
      });
      const phase = PHASES[this.#done - 1];
      const idOf = (name: CaName) => certificatesIn(caOf(name).pem)[0]!.id;
      if (phase === undefined) continue;
      host.marks.set(
        "certificates-rotation",
        pairs([rotationLine({ phase, to: idOf("new"), from: [idOf(this.first)] })]),
      );
    }
    world.cluster.form(target.desired);
    await world.settle(6_000);
    this.clients.trustNewCa = this.#done > 1;
    // Set up the state after a first run: the settings of the config, and latches.
    for (const node of target.desired) {
      const host = world.host(node.name);
      for (const [name, value] of Object.entries(this.subject.settings(node))) host.env.set(name, value);
      host.told = new Map(host.env);
      world.cluster.catchUp();
      const disk = host.own.disk!;
      const voters = target.desired.map(({ name }) => name).join();
      disk.clusterId = disk.realm;
      host.own.files.set("quorate-ensemble", disk.realm);
      const latch = { ...placeOf(host.own), clusterId: disk.realm, memberId: disk.memberId, voters };
      host.marks.set("latch", new Map(Object.entries(latch).map(([name, value]) => [name, String(value)])));
    }
  }

  async #maintain(): Promise<void> {
    const node = this.#member().name;
    const request = {
      do: "maintain",
      node,
      token: "token",
      by: "operator",
      why: "",
      forMs: 400 * DAY_MS,
    } as const;
    if (await this.#run({ plain: true, request }) === "converged") this.inMaintenance = node;
  }

  async #begin(): Promise<void> {
    const { world, random, story } = this;
    if (story === "renewal") await this.#age(random.pick([20, 40, 60])!);
    if (story === "expiry" || story === "expired CA") {
      await this.#age(random.pick(story === "expiry" ? [60, 80, 100, 100] : [80, 100])!);
      for (const host of world.voters()) if (random.percent(30)) this.#restartByHand(host);
    }
    if (story === "expired CA" || story === "rotation") this.signer = "new";
    if (story === "join") this.#replaceHost();
    await world.settle(16_000);
  }

  /** Lets days pass in which no manager runs. */
  async #age(days: number): Promise<void> {
    const { world } = this;
    await prepare(world.nodes, this.day += days);
    world.skip(this.day * DAY_MS - world.skippedMs);
    world.fault("calendar", `it is day ${this.day}`, "days pass");
  }

  #member(): Host {
    return this.random.pick(this.world.voters()) ?? this.world.host("n1");
  }

  #restartByHand(host: Host): void {
    if (!host.process) return;
    this.world.fault(host.name, "is restarted by an operator", "a member is restarted");
    this.world.end(host, "signal");
  }

  /** A host is reinstalled, or it dies and the config names the spare in its place. */
  #replaceHost(): void {
    const { world, target } = this;
    const host = this.#member();
    const [spare] = target.spares ?? [];
    const areAllWell = world.voters().every((h) => h.peer !== undefined && world.cluster.leaderOf(h.peer));
    if (spare === undefined || !areAllWell || this.inMaintenance !== undefined || !world.record()) return;
    if (this.random.percent(50)) {
      world.fault(host.name, "dies for good", "a host dies");
      switchOff(world, host);
      this.target = {
        ...target,
        desired: target.desired.map((n) => n.name === host.name ? spare : n),
        spares: [],
      };
    } else if (wipe(world, host)) {
      world.fault(host.name, "loses its data and its TLS files", "a host is reinstalled");
      world.changeFiles(host, ({ files }) => files.clear());
      for (const mark of host.marks.keys()) if (mark.startsWith("certificates-")) host.marks.delete(mark);
      this.target = { ...target, spares: [] };
    }
  }

  #fault(): void {
    const { world, random } = this;
    const host = world.host(random.pick(world.nodes)!.name);
    const pki = world.pki(host.name);
    const lasts = (end: () => void) => later(world, 20_000, 600_000, end);
    const cut = (closed: boolean) => this.managers.forEach(({ name }) => world.cut(name, host.name, closed));
    if (!host.up) return;
    const [kind, happen] = random.pick<readonly [string, () => void]>([
      ["a host is off", () => powerOff(world, host, 3_000, 200_000)],
      ["a member crashes", () => host.process && world.end(host, "signal")],
      ["SSH to a host fails", () => (cut(true), lasts(() => cut(false)))],
      ["a disk is full", () => (pki.room = random.int(0, 2), lasts(() => pki.room = Infinity))],
      ["the signer fails", () => (this.signerFails = true, lasts(() => this.signerFails = false))],
    ])!;
    world.fault(host.name, kind, kind);
    happen();
  }

  async #withFaults(): Promise<void> {
    const { world, random, story } = this;
    if (story === "rotation" && random.percent(12) && this.day < 100) {
      await this.#age(random.pick([40, 80, 100])!);
    }
    if (story === "rotation" && random.percent(12)) this.#replaceHost();
    if (story === "renewal" && this.#runs <= 2 && random.percent(30)) {
      const host = this.#member();
      const behind = (ms: number) => world.changeFiles(host, (pki) => pki.clockBehindMs = ms);
      world.fault(host.name, "its clock is two hours behind", "a clock is behind");
      behind(2 * HOUR_MS);
      later(world, 60_000, 600_000, () => behind(0));
      await world.settle(16_000);
    }
    if (random.percent(40)) {
      this.#fault();
      await world.settle(random.pick([0, 16_000])!);
    }
    if (random.percent(35)) {
      later(world, 0, random.pick([1_500, 8_000])!, () => this.#isOver || this.#fault());
    }
    // An operator may also ask for the next phase too early.
    if (story === "rotation" && random.percent(10)) {
      this.phase = Math.min(this.phase + 1, 2);
      this.last = Math.max(this.last, this.phase);
    }
    const isRequested = random.percent(story === "rotation" ? 75 : 25);
    await this.#run({
      ...isRequested &&
        { request: { do: "certs", phase: story === "rotation" ? PHASES[this.phase]! : "renew" } },
      unlucky: true,
    });
    await world.settle(random.pick([1_000, 20_000])!);
  }

  /** All faults end, and the operator does what the refusals ask for. */
  async #converge(): Promise<void> {
    const { world, story } = this;
    this.#isOver = true;
    for (const end of [...world.reversals]) end();
    await world.settle(46_000);
    let wrong: string | undefined = "no run has ended";
    for (let left = 12; left > 0 && wrong !== undefined && !world.violation; left--) {
      if (this.inMaintenance !== undefined) {
        const node = this.inMaintenance;
        this.inMaintenance = undefined;
        await this.#run({ plain: true, request: { do: "resume", node } });
      }
      // Skip the backoff that Quorate applies after a failure.
      world.skip(HOUR_MS);
      for (const manager of this.managers) manager.memory = { ...manager.memory, attempts: {} };
      const outcome = await this.#run();
      await this.#followAdvice();
      wrong = this.#unconverged() ?? (outcome === "steady" || outcome === "converged" ? undefined : outcome);
      if (wrong === undefined) return;
      for (this.phase = Math.min(this.phase, this.#done); story === "rotation" && this.phase <= this.last;) {
        const phase = this.phase;
        await this.#run({ request: { do: "certs", phase: PHASES[phase]! } });
        if (this.phase === phase) break;
      }
      if (this.phase > this.last && this.#unconverged() === undefined) return;
      await world.settle(20_000);
    }
    if (wrong !== undefined) {
      world.violate("the cluster converges", `${wrong}; ${this.refusals[0]?.evidence}`);
    }
  }

  async #followAdvice(): Promise<void> {
    const { world } = this;
    // Match the text, because for a lost quorum the advice has no structured form.
    const says = (text: string): boolean => this.refusals.some(({ evidence }) => evidence.includes(text));
    // No rotation can begin while a member lacks a valid certificate.
    const isStuck = says("does not trust") &&
      this.target.desired.some(({ name }) => !world.isValid(world.onDisk(name)));
    if (isStuck || says("may not have loaded the new CA")) {
      world.count("an operator names the old CA");
      this.signer = this.first;
      await this.#run();
      this.signer = "new";
    }
    for (const { reason } of this.refusals) {
      if (reason?.kind !== "runsExpired") continue;
      world.count("an operator restarts an expired member");
      reason.nodes.forEach((name) => this.#restartByHand(world.host(name)));
    }
  }

  #unconverged(): string | undefined {
    const { world, first, signer, others, last } = this;
    const isOldInUse = last < 2 && caOf(first).until > world.wallMs;
    const cas = [...others, signer, ...isOldInUse ? [first] : []];
    return unconverged(world, this.target.desired.length, cas, last === 0 ? undefined : signer);
  }

  /** Starts a run. With `plain`, the run leaves certificates alone. */
  async #run({ request, plain = false, unlucky = false }: {
    readonly request?: CertificateRun["request"];
    readonly plain?: boolean;
    readonly unlucky?: boolean;
  } = {}): Promise<string | undefined> {
    const { world, random, clients } = this;
    // Skip the comparison of settings. No setting differs in these schedules, and comparing them is a tenth
    // of the cost.
    const service = { ...this.subject.service, drift: () => ({ settings: {} }) };
    if (world.violation) return undefined;
    const manager = unlucky ? random.pick(this.managers)! : this.managers[0];
    const target = {
      ...this.target,
      policy: { ...this.target.policy, paused: unlucky && random.percent(5) },
    };
    const run = new Run(world, manager, random.fork(), `${++this.#runs}`, target, () => true);
    if (unlucky && random.percent(55)) run.diesAt = random.int(1, random.pick([60, 160])!);
    if (unlucky && random.percent(15)) run.lossPerMille = 20;
    const phase = request?.do === "certs" ? request.phase : undefined;
    clients.trustNewCa ||= phase === "reissue" || phase === "drop";
    clients.haveNewCertificates ||= phase === "drop";
    world.tell(
      manager.name,
      `${phase ?? request?.do ?? "apply"} with the CA ${this.signer}`,
    );
    this.refusals = [];
    const emit = (happening: Happening): void => {
      run.follow(happening);
      this.watch?.(happening, world);
      if (happening.event === "refused") this.refusals = happening.refusals;
      if (happening.event === "quorumLost") this.refusals = [happening.refusal];
    };
    const whole: CertificateRun = {
      request,
      service,
      target,
      outside: outsideOf(world, run),
      configPath: "quorate.yaml",
      authority: authority(this.signer, () => this.signerFails),
    };
    const { signal } = new AbortController();
    let isOver = false;
    const end = Promise.race([
      plain || !hasSigner(whole)
        ? applyService(whole, emit, signal)
        : applyWithCertificates(whole, emit, signal),
      run.death,
    ]).finally(() => isOver = true);
    await world.pass(HOUR_MS, () => isOver);
    world.write();
    if (!isOver && !world.violation) world.violate("every run ends", "not within an hour");
    const outcome = isOver ? (await end)?.outcome : undefined;
    const isDone = outcome === "steady" || outcome === "converged";
    if (isDone && phase !== undefined && phase === PHASES[this.phase]) {
      this.#done = this.phase + 1;
      this.phase = this.#isOver ? this.#done : Math.min(this.#done, this.last);
    }
    return outcome;
  }
}

export async function playCertificates(seed: number, watch?: Watch): Promise<TrustWorld> {
  const schedule = new Schedule(seed, watch);
  await schedule.play();
  return schedule.world;
}

export const planAndRenew = (seed: number) => new Schedule(seed).planAndApply();

if (import.meta.main) {
  const [first = "1", last = first, until] = Deno.args;
  const counts = new Map<string, number>();
  let violations = 0;
  for (let seed = Number(first); seed <= Number(last); seed++) {
    const { violation, trace, faults } = await playCertificates(seed);
    for (const [kind, count] of faults) counts.set(kind, (counts.get(kind) ?? 0) + count);
    if (first === last) console.log(trace.join("\n"));
    if (violation === undefined) continue;
    console.log(`seed ${seed}: ${violation.invariant}: ${violation.story}`);
    violations++;
    if (violation.invariant === until) break;
  }
  console.log([...counts].map(([kind, count]) => `${count} ${kind}`).join("; "));
  console.log(`${violations} violations`);
  reportFigures({ seeds: Number(last) - Number(first) + 1 });
  Deno.exit(violations === 0 ? 0 : 1);
}
