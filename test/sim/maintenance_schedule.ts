/**
 * One seed of planned maintenance on a cluster with spares. Two operators send requests through two managers, which are killed
 * at random, and reboot the hosts that they were granted. Other members crash meanwhile.
 * `deno run -A test/sim/maintenance_schedule.ts SERVICE FIRST LAST` plays a range.
 */
import { runHostWork } from "../../src/engine/steps/host_work.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { playRange } from "./seeds.ts";

export async function playMaintenance(subject: SimulatedService, seed: number) {
  const random = new Random(seed);
  const { nodes, desired } = subject.target;
  const policy = { ...subject.target.policy, replaceAfterMs: 120_000 };
  const target = { ...subject.target, spares: nodes.slice(desired.length), policy };
  const version = random.pick(subject.model.versions) ?? "";
  const world = new World(random.fork(), nodes, subject.model, version, subject.service.dataDir);
  const managers = [new SimulatedManager("manager"), new SimulatedManager("another")] as const;
  /** The nodes for which Quorate has granted maintenance. */
  const granted = new Set<string>();
  let grants = 0;
  let reboots = 0;

  world.begins = (host, effect) => {
    const isAllowed = ["configures", "nothing", "maintains"].includes(effect.does);
    if (granted.has(host.name) && !isAllowed) {
      world.violate("a node in maintenance is left alone", `${effect.does} on ${host.name}`);
    }
  };
  const start = (manager: SimulatedManager) =>
    newRun(world, manager, random.fork(), { ...target, desired: nodes });
  const runOnce = async (manager: SimulatedManager, mayDie: boolean, request?: Request) => {
    const run = start(manager);
    if (mayDie && random.percent(30)) run.diesAt = random.int(1, 80);
    const outcome = await applyIn(run, { service: subject.service, target, request }, (happening) => {
      if (
        happening.event === "changeStarted" && happening.case === "replace" &&
        granted.has(happening.subject.split("→")[0]!)
      ) {
        world.violate("no spare replaces a node in maintenance", happening.subject);
      }
    });
    const succeeded = outcome === "converged" || outcome === "steady";
    if (succeeded && request?.do === "maintain") {
      granted.add(request.node);
      grants++;
      if (granted.size > 1) world.violate("one of three is in maintenance", [...granted].join());
    }
    return outcome;
  };
  const rebootHost = (name: string) => {
    const run = start(managers[0]);
    const node = nodes.find((n) => n.name === name)!;
    const work = { do: "rebootHost", boot: "1" } as const;
    const whole = { service: subject.service, target, outside: run.outside() };
    return runHostWork(
      whole,
      { node, work, isLast: true },
      (h) => run.follow(h),
      new AbortController().signal,
    );
  };
  const together = async <T>(...work: Promise<T>[]) => {
    const all = await finished(world, Promise.all(work));
    world.write();
    if (all === undefined) world.violate("every run ends", "not within an hour");
    return all ?? [];
  };
  const members = () => (world.record() ?? []).flatMap((m) => world.nodeOf(m)?.name ?? []);

  world.cluster.form(desired);
  await world.settle(3_000);
  await together(runOnce(managers[0], false));
  for (let round = 0; round < 2 && !world.violation; round++) {
    const before = members();
    const asked = managers.map(() => random.pick(before) ?? "n1");
    const crash = () => {
      const host = world.host(random.pick(before.filter((name) => !granted.has(name))) ?? "n1");
      world.fault(host.name, "crashes", "a member crashes");
      world.end(host, "signal");
    };
    if (random.percent(25)) world.time.after(random.int(0, 1_500), crash);
    await together(...managers.map((manager, at) => {
      const request = { token: random.hex(8), by: manager.name, why: "", forMs: 7_200_000 };
      return runOnce(manager, true, { do: "maintain", node: asked[at]!, ...request });
    }));
    await world.settle(2_000);
    // The rules refuse to reboot a member that is not in maintenance. Otherwise this would cost the quorum.
    for (const name of before.filter((one) => !asked.includes(one))) await together(rebootHost(name));
    for (const name of granted) {
      const { outcome } = (await together(rebootHost(name)))[0] ?? {};
      if (outcome === "converged") reboots++;
    }
    for (let ticks = 0; ticks < 4 && !world.violation; ticks++) {
      if (random.percent(10)) crash();
      const restart = random.percent(20)
        ? { do: "restart", sinceMs: managers[1].clockMs + world.time.now } as const
        : undefined;
      await together(runOnce(managers[0], true), ...restart ? [runOnce(managers[1], true, restart)] : []);
      await world.settle(55_000);
    }
    granted.clear();
    for (const node of new Set(asked)) {
      await together(runOnce(random.pick(managers)!, false, { do: "resume", node }));
    }
    let outcome: string | undefined;
    for (let left = 10; left > 0 && outcome !== "steady" && !world.violation; left--) {
      [outcome] = await together(runOnce(managers[0], false));
      await world.settle(30_000);
    }
    const serving = members().filter((name) => world.host(name).process);
    if (outcome !== "steady" || serving.length !== 3) {
      world.violate("all members serve after the maintenance", `${outcome}, with ${serving}`);
    }
  }
  return { violation: world.violation, trace: world.trace, grants, reboots };
}

if (import.meta.main) await playRange(playMaintenance, "grants", "reboots");
