/**
 * One seed of a config that is accepted, edited, and then cut at each of its lines in turn. Members fail meanwhile.
 * `deno run -A test/sim/truncation_schedule.ts SERVICE FIRST LAST` plays a range.
 *
 * Each run reads the text as `apply` does. The checks compare the simulated hosts with the generated config.
 */
import assert from "node:assert/strict";
import { parseConfig } from "../../src/config/read.ts";
import { targetIn } from "../../src/config/targets.ts";
import { acceptConfig, comparedWithAccepted } from "../../src/manager/accepted_config.ts";
import { configFormat, loadPlugins } from "../../src/manager/registry.ts";
import type { WorkKind } from "../../src/model/policy/allowed_work.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import { wipe } from "../../src/sim/faults/random_faults.ts";
import type { Host } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { playRange } from "./seeds.ts";
import type { Subject } from "./subject.ts";
import { editOf, generatedLimits, textOf, type WrittenService } from "./truncated_configs.ts";

await loadPlugins();

const PATH = "/etc/quorate/quorate.yaml";
const MOST_RUNS = 6;

export const VOTERS_STAY = "no healthy voter leaves for a truncated config";
export const LIMITS_HOLD = "no limit that a truncated config has lost is passed";
export const REPAIRS_GO_ON = "a truncated config holds back no repair that the accepted one allowed";

class Schedule {
  readonly world: World;
  readonly counts = { cuts: 0, repairs: 0, heldRepairs: 0 };
  readonly #random: Random;
  readonly #manager = new SimulatedManager("manager");
  readonly #accepted: WrittenService;

  /** `dir` is the state directory. */
  constructor(readonly subject: Subject, seed: number, readonly dir: string) {
    const random = this.#random = new Random(seed);
    const { model, service, target } = subject;
    this.world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
    const members = target.nodes.slice(0, random.pick([3, 4, 5, 5])).map(({ name }) => name);
    this.#accepted = { members, limits: generatedLimits(random) };
  }

  async play(): Promise<void> {
    const { world, subject } = this;
    const accepted = this.#accepted;
    world.cluster.form(subject.target.nodes.filter(({ name }) => accepted.members.includes(name)));
    await world.settle(3_000);
    const unlimited = await this.#readWhole({ ...accepted, limits: {} });
    await this.#runUntilSteady(unlimited);
    await this.#readWhole(accepted);

    const edit = editOf(accepted, subject, this.#random);
    const edited = textOf(edit, subject, this.#random);
    const lines = edited.split(/(?<=\n)/);
    world.tell("config", `had ${JSON.stringify(accepted)}, and is edited:\n${edited}`);
    for (let left = lines.length - 1; left > 0 && world.violation === undefined; left--) {
      const target = await this.#read(lines.slice(0, left).join(""));
      if (target === undefined) continue;
      world.tell("config", `is cut after line ${left}`);
      this.counts.cuts++;
      await this.#runWithCut(target, edit, unlimited);
    }
    if (world.violation !== undefined) return;
    assert.equal((await this.#read(edited))?.policy.cutOff, undefined, "the whole file is accepted");
  }

  async #runWithCut(target: Target, edit: WrittenService, unlimited: Target): Promise<void> {
    const { world } = this;
    const { members, limits } = this.#accepted;
    const victim = world.host(this.#random.pick(members) ?? "");
    const repair = this.#random.percent(50) ? this.#fail(victim) : undefined;
    const healthy = members.filter((name) => repair === undefined || name !== victim.name);

    for (let runs = 0; runs < 2; runs++) {
      const changes = await this.#run(target);
      const voters = this.#voters();
      if (healthy.some((name) => !voters.includes(name))) world.violate(VOTERS_STAY, `voters: ${voters}`);
      if (voters.some((name) => !members.includes(name)) || changes.includes("upgrade")) {
        world.violate(LIMITS_HOLD, `voters: ${voters}, changes: ${changes}`);
      }
    }
    if (repair === undefined || world.violation !== undefined) return;

    const isRepaired = (): boolean => victim.peer?.ready === true && this.#voters().includes(victim.name);
    const isAllowedBy = ({ limits: { paused, readOnly, allow } }: WrittenService, kind: WorkKind): boolean =>
      !paused && readOnly === undefined && allow?.includes(kind) !== false;
    if (isRepaired()) {
      this.counts.repairs++;
      if (isAllowedBy(this.#accepted, repair)) return;
      return world.violate(LIMITS_HOLD, `a ${repair} of ${victim.name} despite ${JSON.stringify(limits)}`);
    }
    this.counts.heldRepairs++;
    await this.#runUntilSteady(unlimited);
    // A limit that the edit has added holds too, if it is left.
    if (isRepaired() && isAllowedBy(this.#accepted, repair) && isAllowedBy(edit, repair)) {
      world.violate(REPAIRS_GO_ON, `${victim.name} gets no ${repair}`);
    }
  }

  /** Returns the kind of work that repairs the member. */
  #fail(victim: Host): WorkKind {
    const { world } = this;
    const isWiped = this.#random.percent(50) && wipe(world, victim);
    if (!isWiped) world.end(victim, "success");
    world.lastFault = world.time.now;
    world.tell(victim.name, isWiped ? "is wiped" : "stops");
    return isWiped ? "rejoin" : "restart";
  }

  async #readWhole(written: WrittenService): Promise<Target> {
    const text = textOf(written, this.subject, this.#random);
    return await this.#read(text) ?? assert.fail(text);
  }

  /** Undefined if the text has an error, so that no run begins. */
  async #read(text: string): Promise<Target | undefined> {
    const parsed = parseConfig(text, PATH, configFormat).config;
    if (parsed === undefined) return undefined;
    const config = comparedWithAccepted({ path: PATH, text, config: parsed }, this.dir, false);
    await acceptConfig({ path: PATH, text, config }, { dir: this.dir, cwd: "/" }, []);
    return targetIn(config)(config.services[0] ?? assert.fail());
  }

  async #runUntilSteady(target: Target): Promise<void> {
    for (let runs = 0; runs < MOST_RUNS; runs++) if ((await this.#run(target)).length === 0) return;
  }

  /** Returns the cases of the changes that the run has begun. */
  async #run(target: Target): Promise<readonly string[]> {
    const { world } = this;
    const changes: string[] = [];
    const run = newRun(world, this.#manager, this.#random.fork(), target);
    const applied = applyIn(run, { service: this.subject.service, target }, (happening) => {
      if (happening.event === "changeStarted") changes.push(happening.case);
    });
    await finished(world, applied);
    world.write();
    await world.settle(10_000);
    // During an election, no member list counts.
    await world.pass(60_000, () => world.record() !== undefined);
    return changes;
  }

  #voters(): readonly string[] {
    const { world } = this;
    const voters = world.record()?.filter(({ role }) => role === "voter") ?? [];
    return voters.flatMap((member) => world.nodeOf(member)?.name ?? []).sort();
  }
}

export async function playTruncation(subject: Subject, seed: number) {
  const dir = await Deno.makeTempDir({ prefix: "quorate-truncation-" });
  try {
    const schedule = new Schedule(subject, seed, dir);
    await schedule.play();
    return { violation: schedule.world.violation, trace: schedule.world.trace, ...schedule.counts };
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

if (import.meta.main) await playRange(playTruncation, "cuts", "repairs", "heldRepairs");
