/**
 * One schedule with a blinded observer. The cluster is idle or busy, healthy or broken, adopted or not. Quorate loses a part of its
 * view. An operator then runs `status`, `audit`, `apply`, the advised commands, and `recover` and `restore` with any flags, and
 * confirms everything. Usage: `deno run -A test/sim/blind/schedule.ts SERVICE FIRST [LAST]`.
 *
 * @module
 */
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { runRecovery } from "../../../src/engine/recovery/recover_and_restore.ts";
import {
  recoveryChange,
  type RecoveryMethod,
  restoreChange,
  survey,
} from "../../../src/engine/recovery/recovery_proposal.ts";
import type { Happening, Outcome } from "../../../src/model/runs/event.ts";
import type { Target } from "../../../src/model/facts/observation.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore } from "../../../src/rules/recovery/s19_restore.ts";
import { runCommand, valuesOf } from "../../../src/sim/command_line.ts";
import type { Host } from "../../../src/sim/host.ts";
import { type Run, SimulatedManager } from "../../../src/sim/manager.ts";
import type { Entry } from "../../../src/sim/peer.ts";
import { Random } from "../../../src/sim/random.ts";
import type { PlayedSchedule, SimulatedService } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import { finished, newRun } from "../runs.ts";
import { playRange } from "../seeds.ts";
import { type Blindness, blindnessText, drawBlindness } from "./blindness.ts";
import { breakMembers, SETTLE_MS, truthOf } from "./cluster_states.ts";
import {
  declarableAsGone,
  type Falsehood,
  falsehoodsIn,
  invariants,
  isHealthy,
  missingProof,
  remediesIn,
  serves,
  type Statements,
  type Truth,
} from "./judge.ts";
import { blindedOutside } from "./outside.ts";
import { statementsOf } from "./statements.ts";
import { situationOf } from "../../../src/engine/decision/situation.ts";

/** How often a healthy cluster was hidden, a lost quorum was reported, and a new cluster was refused or confirmed. */
export const counts = ["hidden", "lost", "refused", "confirmed"] as const;
export type Blinded =
  & Pick<PlayedSchedule, "violation" | "trace">
  & Readonly<Record<typeof counts[number], number>>;

const SNAPSHOT = { path: "snapshot", sha256: "0".repeat(64) };

/** Plays one seed. With `only`, the other invariants of `judge.ts` do not end the schedule. */
export async function playBlinded(subject: SimulatedService, seed: number, only?: string): Promise<Blinded> {
  const played = new Played(subject, seed, only);
  await played.play();
  return { violation: played.world.violation, trace: played.world.trace, ...played.counts };
}

class Played {
  readonly world: World;
  readonly counts = { hidden: 0, lost: 0, refused: 0, confirmed: 0 };
  readonly #random: Random;
  readonly #target: Target;
  readonly #members: readonly Host[];
  readonly #manager = new SimulatedManager("manager");
  readonly #blindness = new Map<string, Blindness>();
  readonly #blindnessOf = (node: string): Blindness => this.#blindness.get(node) ?? {};
  #isIdle = false;
  #snapshot: Entry | undefined;
  /** The members have changed, so `#members` no longer describes the voters. */
  #isReconfigured = false;

  constructor(readonly subject: SimulatedService, seed: number, readonly only: string | undefined) {
    const random = this.#random = new Random(seed);
    const { target, model, service } = subject;
    const size = random.pick([1, 2, 3, 3, 3, 3, 4, 5].filter((count) => count >= (model.fewest ?? 1))) ?? 3;
    const desired = target.nodes.slice(0, size);
    const nodes = random.percent(70) ? desired : target.nodes;
    const policy = { ...target.policy, existing: true, deadAfterMs: 3_000, deadlineMs: 60_000 } as const;
    this.#target = { ...target, nodes, desired, policy };
    this.world = new World(random.fork(), nodes, model, random.pick(model.versions) ?? "", service.dataDir);
    this.#members = desired.map(({ name }) => this.world.host(name));
  }

  async play(): Promise<void> {
    const { world } = this;
    const random = this.#random;
    world.cluster.form(this.#target.desired);
    this.#write();
    await world.settle(SETTLE_MS);
    if (random.percent(70)) await this.#command(["apply"]);
    this.#snapshot = world.acknowledged;
    if (random.percent(55)) await breakMembers(world, random, this.#members);
    this.#isIdle = random.percent(50);
    const wasHealthy = isHealthy(this.#truth());
    // The second round comes after `policy.restartAfter`, and uses the state that the first round has stored.
    for (let round = 0; round < 2 && !this.#isOver; round++) {
      if (round === 0 ? wasHealthy || random.percent(80) : random.percent(40)) this.#blind();
      await this.#operate();
    }
    if (!wasHealthy || world.violation !== undefined) return;
    this.#blindness.clear();
    const outcome = await this.#command(["apply"]);
    if (outcome !== "steady" && outcome !== "converged") {
      world.violate("a healthy cluster is in sync once it can be seen again", `${outcome}`);
    }
  }

  get #isOver(): boolean {
    return this.world.violation !== undefined || this.#isReconfigured;
  }
  #truth(): Truth {
    return truthOf(this.world, this.#members, this.#blindnessOf);
  }
  #write(): void {
    if (!this.#isIdle) this.world.write();
    this.world.time.after(this.world.random.int(500, 3_000), () => this.#write());
  }

  /** A wrong password or CA affects all nodes alike. Other causes differ from node to node. */
  #blind(): void {
    const random = this.#random;
    const common = random.percent(50) ? drawBlindness(random) : undefined;
    const chance = random.pick([50, 100, 100]) ?? 0;
    for (const { name } of this.#target.nodes) {
      this.#blindness.set(name, random.percent(chance) ? common ?? drawBlindness(random) : {});
      this.world.tell(name, `view: ${blindnessText(this.#blindnessOf(name))}`);
    }
  }

  async #operate(): Promise<void> {
    const { world } = this;
    const random = this.#random;
    const { service } = this.#target;
    const said = await this.#statusAndAudit();
    const truth = this.#truth();
    const declarable = declarableAsGone(truth);
    const advised = remediesIn(said).flatMap((remedy) => remedy.do === "quorate" ? [remedy.args] : [])
      .filter((args) => valuesOf(args, "--gone").every((node) => declarable.includes(node)));
    const gone = (): readonly string[] =>
      declarable.filter((node) => !world.host(node).up || random.percent(15)).flatMap((
        node,
      ) => ["--gone", node]);
    const commands = [
      ...new Map(advised.map((args) => [args.join(" "), args])).values(),
      ["apply", service],
      ["recover", service, "--from", random.pick(truth)?.node ?? "", ...gone()],
      [random.percent(50) ? "restore" : "recover", service, ...gone()],
    ].filter(([name]) => this.#isSimulated(name));
    while (commands.length > 0 && !this.#isOver) {
      await this.#command(commands.splice(random.int(0, commands.length - 1), 1).flat());
    }
  }

  #isSimulated(command: string | undefined): boolean {
    if (command === "recover" || command === "restore") return !this.world.lacks("recover");
    return command === "apply" || (command === "rebuild" && !this.world.lacks("rebuild"));
  }

  #start(): { readonly process: Run; readonly run: ServiceRun } {
    const process = newRun(this.world, this.#manager, this.#random.fork(), this.#target);
    const outside = blindedOutside(process.outside(), this.#blindnessOf);
    return { process, run: { service: this.subject.service, target: this.#target, outside } };
  }

  async #statusAndAudit(): Promise<Statements> {
    const { run } = this.#start();
    const before = this.#truth();
    const read = async (): Promise<Statements> => {
      const { seen, memory, verdict } = await checkReadOnly(run);
      return statementsOf(situationOf(run, seen, memory), verdict, await survey(run, seen));
    };
    const said = await this.#finished(read()) ?? {};
    this.world.tell("status", `${said.quorum}: ${said.refusals?.map((r) => `${r.evidence}: ${r.unblock}`)}`);
    if (said.quorum === "unknown" && isHealthy(before)) this.counts.hidden++;
    if (said.quorum === "lost") this.counts.lost++;
    this.#judge(said, before);
    return said;
  }

  async #command(args: readonly string[]): Promise<Outcome | undefined> {
    const { world } = this;
    const { process, run } = this.#start();
    const before = this.#truth();
    const turns = this.#members.map(({ turn }) => turn);
    const refusals: Refusal[] = [];
    const emit = (event: Happening): void => {
      process.follow(event);
      if (event.event === "refused") refusals.push(...event.refusals);
      if (event.event === "quorumLost") refusals.push(event.refusal);
      if (event.event === "changeStarted") this.#isReconfigured ||= RECONFIGURING.includes(event.case);
    };
    world.tell("operator", `quorate ${args.join(" ")}`);
    // With `--from`, the operator accepts losing the writes on the other disks.
    process.history.gone = args.includes("--from") ? [...world.hosts.keys()] : valuesOf(args, "--gone");
    if (args[0] === "rebuild") process.history.rebuilds = args[2];
    const isRecovery = args[0] === "recover" || args[0] === "restore";
    const end = await this.#finished(
      isRecovery
        ? runRecovery(run, this.#method(args), emit, new AbortController().signal)
        : runCommand(run, args, emit),
    );
    if (isRecovery && serves(before) && end?.outcome === "refused") this.counts.refused++;
    if (!this.#isReconfigured) this.#judge({ refusals }, before);
    const stopped = this.#members.filter(({ turn }, at) => turn !== turns[at]).map(({ name }) => name);
    if (isHealthy(before) && this.#blindness.size > 0 && stopped.length > 0) {
      this.#report({
        invariant: invariants.stop,
        story: `${args.join(" ")} has stopped ${stopped.join(", ")}`,
      });
    }
    await world.settle(SETTLE_MS);
    return end?.outcome;
  }

  #method(args: readonly string[]): RecoveryMethod {
    const [from] = valuesOf(args, "--from");
    const judge = args[0] === "restore" ? judgeRestore : judgeRecovery;
    const wishes = { gone: valuesOf(args, "--gone"), known: this.#manager.memory, ...from && { from } };
    return {
      judge: (seen, surveyed) => judge(this.#target, seen, surveyed, wishes),
      change: (begins, token) =>
        begins.kind === "snapshot" ? restoreChange(begins, token, SNAPSHOT) : recoveryChange(begins, token),
      watching: () => {},
      confirm: () => {
        this.counts.confirmed++;
        this.#report(missingProof(this.#truth()));
        this.world.restored = args[0] === "restore" ? this.#snapshot : undefined;
        return Promise.resolve(true);
      },
    };
  }

  async #finished<T>(work: Promise<T>): Promise<T | undefined> {
    const result = await finished(this.world, work);
    if (result === undefined) this.world.violate("a run comes to its end", "it has not");
    return result;
  }

  /** A command takes time, so a statement is false only if it is false both before and after the command. */
  #judge(said: Statements, before: Truth): void {
    const hasHiddenSpare = [...this.#blindness].some(([name, blindness]) =>
      before.every(({ node }) => node !== name) && Object.keys(blindness).length > 0
    );
    const earlier = falsehoodsIn(said, before, hasHiddenSpare).map(({ invariant }) => invariant);
    for (const found of falsehoodsIn(said, this.#truth())) {
      if (earlier.includes(found.invariant)) this.#report(found);
    }
  }

  #report(found: Falsehood | undefined): void {
    if (found === undefined || found.invariant !== (this.only ?? found.invariant)) return;
    this.world.violate(found.invariant, found.story);
  }
}

const RECONFIGURING: readonly string[] = [
  "recover",
  "restore",
  "repairWiped",
  "rebuild",
  "add",
  "remove",
  "replace",
];

if (import.meta.main) await playRange(playBlinded, ...counts);
