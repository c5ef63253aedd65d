/**
 * A service loses its site or its data several times. In between, lost sites return, and the config is reverted. There
 * is one manager and one config file.
 *
 * @module
 */
import { switchOff, switchOn } from "../../../src/sim/faults/random_faults.ts";
import { erase, type Host } from "../../../src/sim/host.ts";
import { Random } from "../../../src/sim/random.ts";
import type { PlayedSchedule } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import { nodesIn, Scene, Violated } from "../bystander/scene.ts";
import type { Site } from "../bystander/site.ts";
import { StateDirs } from "../bystander/state_dirs.ts";
import { reinstall } from "../machine_life.ts";
import type { Subject } from "../subject.ts";
import { Operator } from "./operator.ts";
import { Truth, WAY_OUT } from "./truth.ts";

const DISASTERS = 3;

export async function playFailovers(
  given: Subject,
  seed: number,
): Promise<Pick<PlayedSchedule, "violation" | "trace" | "faults">> {
  const nodes = nodesIn(0, given.target.nodes);
  const desired = nodes.slice(0, given.target.desired.length);
  const { model, service } = given;
  const random = new Random(seed);
  const world = new World(random.fork(), nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  using stateDirs = new StateDirs();
  // The newest data may be on a former member's host, from which the cluster then has to move (S10).
  const policy = { ...given.target.policy, moveAll: true };
  const subject = { ...given, target: { ...given.target, nodes, desired, policy } };
  await new Story(new Scene(subject, random, stateDirs, world, { desired })).play().catch((error) => {
    if (!(error instanceof Violated)) throw error;
  });
  return { violation: world.violation, trace: world.trace, faults: Object.fromEntries(world.faults) };
}

const hostsOf = ({ world }: Site): readonly Host[] => [...world.hosts.values()];

class Story {
  readonly truth: Truth;
  readonly operator: Operator;

  constructor(readonly scene: Scene) {
    const { tested, bystander } = scene;
    bystander.manager = tested.manager;
    bystander.path = tested.path;
    scene.succession = this.truth = new Truth(tested);
    this.operator = new Operator(scene, this.truth);
  }

  async play(): Promise<void> {
    const { scene, truth, scene: { random, tested } } = this;
    tested.world.cluster.form(tested.config.desired);
    await scene.converge(tested);
    truth.backUp(tested);
    for (let left = DISASTERS; left > 0; left--) {
      await this.#serve(left < DISASTERS);
      await (random.percent(75) ? this.#loseSite() : this.#loseData());
    }
    await this.#serve(true);
  }

  /** Ordinary days, in a random order. */
  async #serve(mayHaveOldSite: boolean): Promise<void> {
    const { scene, truth, scene: { random } } = this;
    const events: readonly (readonly [number, () => Promise<void> | void])[] = [
      [3, () => truth.backUp(truth.clients)],
      [1, () => this.#replaceMember()],
      [mayHaveOldSite ? 3 : 0, () => this.#bootOldSite()],
      [mayHaveOldSite ? 3 : 0, () => this.#revertConfig()],
      [2, () => scene.converge(truth.clients)],
    ];
    for (let left = random.int(2, 6); left > 0; left--) {
      await scene.settle(60_000);
      truth.write();
      await scene.settle(10_000);
      await random.weighted(events)?.();
    }
    await scene.settle(10_000);
    truth.write();
    await scene.settle(10_000);
  }

  /** Leaves data of the present cluster that is set aside. */
  async #replaceMember(): Promise<void> {
    const { scene, truth: { clients: site } } = this;
    const [leaving, joining] = [scene.random.pick(site.members), scene.random.pick(site.freeHosts)];
    if (leaving === undefined || joining === undefined) return;
    site.replaceMember(leaving, joining);
    await scene.converge(site);
  }

  async #bootOldSite(): Promise<void> {
    const { scene, truth } = this;
    const site = scene.otherThan(truth.clients);
    await this.#boot(site);
    if (site.world.record() === undefined) return;
    scene.note("a replaced cluster serves again");
    if (scene.random.percent(50)) {
      scene.note("another manager backs the replaced cluster up");
      truth.backUp(site);
    }
    if (scene.random.percent(50)) await this.#revertConfig();
    if (scene.random.percent(60)) await scene.converge(truth.clients);
  }

  async #boot(site: Site): Promise<void> {
    for (const host of hostsOf(site).filter(({ up }) => !up)) switchOn(site.world, host);
    await this.scene.settle(30_000);
  }

  /** The timer runs with the other site's config. The screen must lead back to the present cluster. */
  async #revertConfig(): Promise<void> {
    const { scene, operator, truth: { clients } } = this;
    const site = scene.otherThan(clients);
    scene.note("the config is reverted");
    await scene.quorate(site, ["apply"]);
    const { ways } = await operator.read(site);
    const namesAll = clients.members.every(({ node }) => ways[0]?.text.includes(node.address));
    if (!namesAll || ways.some(({ source }) => source !== undefined)) {
      operator.fail(site, WAY_OUT, "the screen does not lead to the cluster that serves");
    }
  }

  async #loseSite(): Promise<void> {
    const { scene, truth: { clients: lost } } = this;
    const site = scene.otherThan(lost);
    scene.note(site === scene.tested ? "the service fails back" : "the service fails over");
    for (const host of hostsOf(lost)) switchOff(lost.world, host);
    this.#giveUp(lost);
    for (const host of hostsOf(site)) {
      if (scene.random.percent(20)) reinstall(site.world, host);
    }
    await this.#boot(site);
    if (scene.random.percent(50)) await scene.quorate(site, ["apply"]);
    await this.operator.bringServiceBack(site);
  }

  async #loseData(): Promise<void> {
    const { scene, truth: { clients: site } } = this;
    scene.note("all members lose their data");
    this.#giveUp(site);
    for (const host of site.members) {
      site.world.end(host, "exit-code");
      erase(host.volume);
      site.world.fault(host.name, "loses its data", "a host loses its data");
    }
    await scene.settle(30_000);
    await this.operator.bringServiceBack(site);
  }

  /** From now on, the invariants of the site's world do not protect this cluster's writes. `Truth` judges their loss. */
  #giveUp({ world }: Site): void {
    if (world.acknowledgedIn !== undefined) world.givenUp.add(world.acknowledgedIn);
    world.acknowledged = world.acknowledgedIn = undefined;
  }
}
