/**
 * One seed of a cluster with spares, under two managers that are killed at random. Hosts reboot, die for long, or are cut off
 * from the managers only. `deno run -A test/sim/spares_schedule.ts SERVICE FIRST LAST` plays a range.
 */
import { powerOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { playRange } from "./seeds.ts";

const AFTER_MS = 120_000;

export async function playSpares(subject: SimulatedService, seed: number) {
  const random = new Random(seed);
  const { nodes, desired } = subject.target;
  const policy = { ...subject.target.policy, replaceAfterMs: AFTER_MS, replaceLimit: 9 };
  const target = { ...subject.target, spares: nodes.slice(desired.length), policy };
  const version = random.pick(subject.model.versions) ?? "";
  const world = new World(random.fork(), nodes, subject.model, version, subject.service.dataDir);
  const managers = [new SimulatedManager("manager"), new SimulatedManager("another")];
  const recorded = () =>
    nodes.filter((n) => world.record()?.some((m) => m.peerUrls.includes(world.model.peerUrl(n))));
  /** For each host, the time at which its long outage began. */
  const died = new Map<string, number>();
  let replaced = 0;
  let reused = 0;
  let provisioned = 0;
  let outcome = "";

  const judge = (kind: string, text: string) => {
    const [old = "", joining = old] = text.split("→");
    const isForDead = kind === "replace"
      ? world.time.now - (died.get(old) ?? Infinity) >= AFTER_MS
      : kind !== "add" || desired.some((n) => n.name === joining) || replaced > 0;
    if (kind === "replace") replaced++;
    if (!isForDead) world.violate("a spare only replaces a member that was dead for long", `${kind} ${text}`);
  };
  const runOnce = async (manager: SimulatedManager, mayDie: boolean) => {
    const run = newRun(world, manager, random.fork(), { ...target, desired: nodes });
    if (mayDie && random.percent(40)) run.diesAt = random.int(1, 150);
    outcome = await applyIn(run, { service: subject.service, target }, (happening) => {
      if (happening.event === "changeStarted") judge(happening.case, happening.subject);
      if (happening.event === "stepDone" && happening.step.id.startsWith("provision:")) provisioned++;
      if (happening.event === "stepSkipped" && happening.step.id === "snapshot") {
        reused++;
        if (run.history.storedAt < Math.max(...died.values())) {
          world.violate("a reused snapshot is newer than the death of the member", happening.why);
        }
      }
    });
  };
  const tick = async (faulty: boolean) => {
    const active = managers.filter((_, at) => at === 0 || (faulty && random.percent(60)));
    await finished(world, Promise.all(active.map((manager) => runOnce(manager, faulty))));
    world.write();
    await world.settle(random.int(30_000, 60_000));
  };

  world.cluster.form(desired);
  if (subject.service.provision) {
    for (const { name } of target.spares) {
      world.host(name).unit.loaded = false;
    }
  }
  await world.settle(3_000);
  await tick(false);
  for (let round = 0; round < 2 && world.violation === undefined; round++) {
    const host = world.host(random.pick(recorded())?.name ?? "n1");
    const fault = random.pick(["reboots", "is cut off from the managers", "dies", "dies"]);
    const ms = random.int(300_000, 500_000);
    world.tell(host.name, fault ?? "");
    if (fault === "is cut off from the managers") {
      const cut = (closed: boolean) => managers.forEach((m) => world.cut(m.name, host.name, closed));
      cut(true);
      world.lastCut = world.time.now;
      world.time.after(ms, () => cut(false));
    } else {
      const downMs = fault === "dies" ? ms : random.int(10_000, AFTER_MS - 30_000);
      if (fault === "dies") died.set(host.name, world.time.now);
      powerOff(world, host, downMs, downMs);
      world.lastFault = world.time.now;
    }
    for (const until = world.time.now + ms; world.time.now < until && !world.violation;) await tick(true);
    for (let left = 12; left > 0 && !world.violation && (left === 12 || outcome !== "steady"); left--) {
      await tick(false);
    }
    const voters = world.record()?.filter((m) => m.role === "voter").length;
    if (outcome !== "steady" || voters !== 3 || recorded().length !== 3) {
      world.violate("the cluster gets its size back", `${outcome}, with ${recorded().map((n) => n.name)}`);
    }
    died.clear();
  }
  return { violation: world.violation, trace: world.trace, replaced, reused, provisioned };
}

if (import.meta.main) await playRange(playSpares, "replaced", "reused");
