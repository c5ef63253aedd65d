/**
 * Events in the life of a machine, while managers are killed at random. Each event states the harm for which it needs an operator,
 * and any other result fails. reinstalled_test.ts has new systems. `deno test -A FILE -- SEEDS` plays more seeds.
 */
import assert from "node:assert/strict";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { switchOff, switchOn } from "../../src/sim/faults/random_faults.ts";
import type { Host } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { type Harm, harmOf } from "../harms.ts";
import { renumber, takeImage } from "./machine_life.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

const SEEDS = Number(Deno.args.find((arg) => /^\d+$/.test(arg)) ?? 2);
const SERVICES = ["etcd", "zookeeper", "ceph-mon"] as const;

class Scene {
  readonly world: World;
  /** The member to which the event happens, and a host that is no member. */
  readonly host: Host;
  readonly free: Host;
  desired: readonly HostNode[];
  outcome: string | undefined;
  refusals: readonly Refusal[] = [];
  readonly #manager = new SimulatedManager("manager");

  constructor(readonly subject: SimulatedService, readonly random: Random, mount: string) {
    const { service, model, target: { nodes } } = subject;
    const world = this.world = new World(
      random.fork(),
      nodes,
      model,
      model.versions.at(-1) ?? "",
      service.dataDir,
    );
    for (const host of world.hosts.values()) host.install(host.name, mount);
    this.desired = nodes.slice(0, 3);
    this.host = world.host(`n${random.int(1, 3)}`);
    this.free = world.host("n4");
    world.cluster.form(this.desired);
    this.#keepWriting();
  }

  #keepWriting(): void {
    this.world.write();
    this.world.time.after(this.random.int(500, 2_000), () => this.#keepWriting());
  }

  /** Plays the timer's runs. The first `killedRuns` of them may be killed. */
  async runTimer(killedRuns = 0): Promise<void> {
    const { world, random, subject } = this;
    const target = { ...subject.target, desired: this.desired };
    this.outcome = undefined;
    for (let runs = 0; runs < killedRuns + 4 && this.outcome !== "steady"; runs++) {
      await world.settle(60_000);
      const run = newRun(world, this.#manager, random.fork(), target);
      if (runs < killedRuns) run.diesAt = random.int(1, 120);
      this.refusals = [];
      const applied = applyIn(run, { service: subject.service, target }, (event) => {
        if (event.event === "refused") this.refusals = event.refusals;
      });
      this.outcome = await finished(world, applied);
    }
  }

  async replace(leaving: Host, joining: Host): Promise<void> {
    this.desired = [...this.desired.filter((node) => node !== leaving.node), joining.node];
    await this.runTimer();
    assert.equal(this.outcome, "steady", this.story);
  }

  get story(): string {
    return [...this.world.trace.slice(-25), ...this.refusals.map(({ evidence }) => evidence)].join("\n");
  }
}

interface Event {
  readonly name: string;
  /** The mount of the data. @default the root file system */
  readonly mount?: string;
  /** The harm for which the event needs an operator. If omitted, it needs no operator. */
  readonly harm?: Harm;
  readonly except?: typeof SERVICES[number];
  happen(scene: Scene): Promise<void> | void;
}

function clone(scene: Scene): void {
  takeImage(scene.world, scene.host)(scene.free);
  scene.desired = [...scene.desired, scene.free.node];
}

const events: readonly Event[] = [
  // The path of a monitor's store contains its name, but the model has only one path. So only `explore`
  // clones a monitor.
  { name: "cloned", except: "ceph-mon", happen: clone },
  {
    name: "cloned with a disk that may be shared",
    mount: "/ /data",
    harm: "foreignData",
    except: "ceph-mon",
    happen: clone,
  },
  { name: "renumbered", happen: ({ world, host }) => renumber(world, host, "10.0.0.99") },
  {
    name: "rolled back",
    async happen({ world, host }) {
      const putImage = takeImage(world, host);
      await world.settle(60_000);
      putImage(host);
    },
  },
  {
    name: "rolled back to an earlier member",
    async happen(scene) {
      const { world, host, free } = scene;
      const putImage = takeImage(world, host);
      await scene.replace(host, free);
      await scene.replace(free, host);
      putImage(host);
    },
  },
  {
    name: "back after its replacement",
    async happen(scene) {
      switchOff(scene.world, scene.host);
      await scene.replace(scene.host, scene.free);
    },
  },
];

async function play(
  subject: SimulatedService,
  { mount = "/ /", harm, happen }: Event,
  seed: number,
): Promise<void> {
  const scene = new Scene(subject, new Random(seed), mount);
  const { world } = scene;
  await scene.runTimer();
  await happen(scene);
  for (const host of world.hosts.values()) if (!host.up) switchOn(world, host);
  await scene.runTimer(3);

  const story = `seed ${seed}\n${scene.story}`;
  assert.equal(world.violation, undefined, story);
  if (harm !== undefined) return assert.deepEqual(scene.refusals.map(harmOf), [harm], story);
  assert.equal(scene.outcome, "steady", story);
  const desired = scene.desired.map(({ name }) => name).sort();
  assert.deepEqual(world.record()?.map((member) => world.nodeOf(member)?.name).sort(), desired, story);
  const holders = [...world.hosts.values()].filter((host) => host.own.disk !== undefined);
  assert.deepEqual(holders.map(({ name }) => name), desired, story);
}

for (const service of SERVICES) {
  for (const event of events.filter(({ except }) => except !== service)) {
    const result = event.harm === undefined ? "needs no operator" : "calls an operator";
    Deno.test(`apply ${result} for a machine of ${service} that is ${event.name}`, async () => {
      for (let seed = 1; seed <= SEEDS; seed++) await play(subjects[service](), event, seed);
    });
  }
}
