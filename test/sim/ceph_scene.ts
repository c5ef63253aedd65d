/** A small fleet of simulated Ceph monitors, for tests of faults at an exact moment. */
import assert from "node:assert/strict";
import { names, storeOf } from "../../src/sim/ceph/store.ts";
import type { Host } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { monitorsOnFive } from "./subject.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { applyIn, finished, newRun, switchOn } from "./runs.ts";

/** Monitors on five hosts; at first n1 serves alone, or there is no cluster. */
export class Scene {
  readonly #subject = monitorsOnFive();
  readonly #manager = new SimulatedManager("manager");
  readonly world: World;
  readonly warnings: string[] = [];
  /** The evidence and the advice of the latest refusals. */
  refusals: readonly string[] = [];
  #runs = 0;

  constructor(seed = 5) {
    const { target, model, service } = this.#subject;
    this.world = new World(new Random(seed), target.nodes, model, "16.2.15", service.dataDir);
  }
  static async begin(seed = 5): Promise<Scene> {
    const scene = new Scene(seed);
    scene.world.cluster.form(scene.world.nodes.slice(0, 1));
    await scene.rest(5_000);
    assert.equal((await scene.apply("n1")).at(-1), "converged");
    return scene;
  }
  async rest(ms: number): Promise<void> {
    await this.world.time.pass(() => false, this.world.time.now + ms);
  }
  /**
   * Runs `apply` with these hosts as members. Returns the cases that it began, its refusals, and its outcome.
   */
  apply(...hosts: readonly string[]): Promise<readonly string[]> {
    return this.rebuild(undefined, ...hosts);
  }
  /** Like `apply`, but runs `quorate rebuild` for the monitor on this node. */
  async rebuild(node: string | undefined, ...hosts: readonly string[]): Promise<readonly string[]> {
    const { target, service } = this.#subject;
    const said: string[] = [];
    const aim = {
      ...target,
      desired: target.nodes.filter((n) => hosts.includes(n.name)),
      policy: { ...target.policy, minMembers: 1 },
    };
    const run = newRun(this.world, this.#manager, new Random(++this.#runs), aim);
    const request = node === undefined ? undefined : { do: "rebuild", node } as const;
    const applied = applyIn(run, { service, target: aim, request }, (event) => {
      if (event.event === "changeStarted") said.push(`${event.case} ${event.subject}`);
      if (event.event === "refused") {
        this.refusals = event.refusals.map((one) => `${one.evidence}: ${one.unblock}`);
      }
      if (event.event === "warned") this.warnings.push(event.text);
      if (event.event === "quorumLost") said.push(`${event.refusal.evidence}: ${event.refusal.unblock}`);
    });
    const outcome = await finished(this.world, applied);
    assert.equal(this.world.violation, undefined);
    return [...said, outcome ?? assert.fail("the run does not end")];
  }
  /** Calls `then` once n1 has added n2 to its map, while n2 has never been in a quorum. */
  whenRecorded(then: (n2: Host) => void): void {
    const { time, cluster } = this.world;
    const look = (): void => {
      cluster.catchUp();
      const [first, second] = ["n1", "n2"].map((name) => this.world.host(name));
      const [a, b] = [first?.volume.disk, second?.volume.disk];
      const isNow = a !== undefined && b !== undefined && names(storeOf(a).map, "n2") && !storeOf(b).joined;
      if (isNow && second !== undefined) then(second);
      else time.after(20, look);
    };
    look();
  }
  /** Cuts the power of n2 just after n1 has added it to its map. n2 is back before the next run. */
  async breakJoin(): Promise<void> {
    this.whenRecorded((n2) => switchOff(this.world, n2));
    await this.apply("n1", "n2");
    switchOn(this.world, "n2");
    await this.rest(60_000);
  }
}
