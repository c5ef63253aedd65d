/**
 * Plays a schedule beside a bystander: a second cluster with the same service name, which must not be
 * changed. Everything about the bystander is drawn from a separate random generator.
 *
 * @module
 */
import type { ApplyResult } from "../../../src/engine/locks/run_lock.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Run } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import { type PlayedSchedule, playSchedule } from "../../../src/sim/scenario.ts";
import type { EngineWork, SimulatedSurroundings, Surround } from "../../../src/sim/surroundings.ts";
import { type Loss, playLoss, type Way } from "../loss_schedule.ts";
import type { Subject } from "../subject.ts";
import { calmMistakes, mistakesUnderFaults, STATE_BACKUP } from "./mistakes.ts";
import { Monitor, STAYS_STEADY } from "./monitor.ts";
import { addBystander, createBoth, usualBeginning } from "./origins.ts";
import { Process } from "./process.ts";
import { nodesIn, Scene, Violated } from "./scene.ts";
import type { ConfigFile } from "./site.ts";
import { StateDirs } from "./state_dirs.ts";

/** A schedule of faults. The same seed gives the same trace, byte for byte. */
export const playBeside = (subject: Subject, seed: number): Promise<PlayedSchedule> =>
  withBystander(subject, seed, Beside, (placed, surround) => playSchedule(placed, seed, surround));

/** A schedule in which the tested cluster loses its majority. */
export const playLossBeside = (subject: Subject, seed: number, way: Way): Promise<Loss> =>
  withBystander(subject, seed, BesideExisting, (placed, surround) => playLoss(placed, seed, way, surround));

async function withBystander<T extends Pick<PlayedSchedule, "violation">>(
  given: Subject,
  seed: number,
  Kind: typeof Beside,
  play: (subject: Subject, surround: Surround) => Promise<T>,
): Promise<T> {
  const nodes = nodesIn(0, given.target.nodes);
  const desired = nodes.filter((node) => given.target.desired.some(({ name }) => name === node.name));
  const subject = { ...given, target: { ...given.target, nodes, desired } };
  using stateDirs = new StateDirs();
  let beside: Beside | undefined;
  const played = await play(subject, (world, config) => {
    beside = new Kind(new Scene(subject, new Random(seed ^ 0x2545f491), stateDirs, world, config));
    return beside;
  });
  if (played.violation === undefined) await beside?.end();
  return { ...played, violation: beside?.scene.tested.world.violation };
}

/** Swallows a `Violated`, because the schedule notices the violation itself. */
function ignoreViolation(error: unknown): undefined {
  if (!(error instanceof Violated)) throw error;
}

class Beside implements SimulatedSurroundings {
  /** The earlier values of `members:`. */
  readonly #versions = new Set<readonly HostNode[]>();
  /** The config for this round, if it differs from the current config. */
  #mistakenFile: ConfigFile | undefined;

  constructor(readonly scene: Scene) {}

  async begin(usual: () => void): Promise<void> {
    await this.makeHistory(usual).catch(ignoreViolation);
    this.scene.stateDirs.copy(this.scene.tested.manager, STATE_BACKUP);
  }

  protected async makeHistory(usual: () => void): Promise<void> {
    const { scene, scene: { random, tested, bystander } } = this;
    this.#versions.add(tested.config.desired);
    const isUsual = random.percent(15);
    await (isUsual ? usualBeginning(scene, usual) : createBoth(scene));
    if (scene.monitor?.site !== bystander) scene.monitor = new Monitor(bystander);
    for (let left = isUsual ? 0 : random.int(0, 2); left > 0; left--) {
      this.#versions.add(tested.config.desired);
      const mistake = random.pick(calmMistakes.filter(({ fits }) => fits?.(scene) !== false));
      if (mistake === undefined) return;
      scene.note(mistake.name);
      await mistake.happen(scene, [...this.#versions]);
      await this.#runBystandersTimer();
    }
  }

  async round(runs: () => Promise<boolean>): Promise<boolean> {
    const { scene, scene: { random, tested: { config } } } = this;
    this.#versions.add(config.desired);
    const mistake = random.percent(35)
      ? random.pick(mistakesUnderFaults.filter(({ fits }) => fits?.(scene) !== false))
      : undefined;
    try {
      if (mistake !== undefined) scene.note(mistake.name);
      this.#mistakenFile = await mistake?.happen(scene, [...this.#versions]) ?? undefined;
      if (!await runs()) return false;
      scene.monitor?.judge();
      if (random.percent(30)) await this.#runBystandersTimer();
      return true;
    } catch (error) {
      return ignoreViolation(error) ?? false;
    } finally {
      this.#mistakenFile = undefined;
    }
  }

  manage(process: Run, args: readonly string[], work: EngineWork): Promise<ApplyResult> {
    const { scene, scene: { tested } } = this;
    const { target } = process.history;
    const file = this.#mistakenFile ?? { ...tested.file(), members: target.desired.map(({ name }) => name) };
    // The invariants judge a run by the members that its own config asks for.
    if (file === this.#mistakenFile) {
      Object.assign(target, { desired: file.members.map((name) => tested.world.host(name).node) });
    }
    return new Process(scene, tested, file, process).manage(args, work);
  }

  async end(): Promise<void> {
    this.scene.monitor?.judge();
    await this.#runBystandersTimer().catch(ignoreViolation);
  }

  async #runBystandersTimer(): Promise<void> {
    const { scene, scene: { bystander } } = this;
    if (bystander.members.length === 0) return;
    const end = await scene.quorate(bystander, ["apply"], { file: bystander.shortFile() });
    scene.expectSteady(bystander, end, STAYS_STEADY);
  }
}

/** The variant for a schedule that has created the tested cluster itself. */
class BesideExisting extends Beside {
  protected override async makeHistory(): Promise<void> {
    await addBystander(this.scene);
    this.scene.monitor = new Monitor(this.scene.bystander);
  }
}
