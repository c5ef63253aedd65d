/**
 * A second fault during a wait. A run is played once to list its steps. Then it is played again for each step: that step takes
 * long, and meanwhile other voters crash until the quorum is lost. Starting them is all that is needed.
 *
 * @module
 */
import type { Outside } from "../../src/engine/outside.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import { wipe } from "../../src/sim/faults/random_faults.ts";
import { applyService } from "../../src/engine/apply.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { finished, newRun } from "./runs.ts";

/** A repairable loss of the quorum is repaired, and reported, within this time. */
export const LIMIT_MS = 30_000;
const SLOW_MS = 50_000;
const STABILIZE = "stabilize";

const members = (target: Target, names: string): Target => ({
  ...target,
  desired: target.nodes.filter(({ name }) => names.includes(name)),
  policy: { ...target.policy, minMembers: 1 },
});

/** The faults that make a run necessary. Each returns the config for that run. */
export const firstFaults: Readonly<Record<string, (world: World, target: Target) => Target>> = {
  crash: (world, target) => (world.end(world.host("n1"), "exit-code"), target),
  wipe: (world, target) => (wipe(world, world.host("n1")), target),
  drift: (world, target) => (world.cluster.edit(world.host("n1")), target),
  add: (_, target) => members(target, "n1 n2 n3 n4"),
  replace: (_, target) => members(target, "n2 n3 n4"),
  upgrade: (world, target) => ({ ...target, version: world.model.wanted?.at(-1) ?? "" }),
};

/** Durations since the second fault. Infinity means that the event never happened. */
export interface Loss {
  readonly repairedMs: number;
  readonly reportedMs: number;
  /** The time until Quorate started a crashed member. A kubelet may start it sooner. */
  readonly startedMs: number;
  /** The time until the slowed-down command exited, or 0 if none was running. */
  readonly commandMs: number;
}

export interface Played {
  /** The id of each step that began, and `stabilize`. */
  readonly waits: readonly string[];
  /** The measured times, or undefined if the second fault did not fit into this wait. */
  readonly loss?: Loss;
  readonly violation: string | undefined;
  readonly trace: string;
}

/** `during` names the wait in which the second fault happens. */
export async function playSecondFault(
  subject: SimulatedService,
  fault: string,
  seed: number,
  during?: string,
): Promise<Played> {
  const { service, model } = subject;
  const random = new Random(seed);
  const manager = new SimulatedManager("manager");
  const policy = {
    ...subject.target.policy,
    stabilizeMs: 40_000,
    joinTimeoutMs: 600_000,
    deadlineMs: 1_200_000,
  };
  let target = { ...subject.target, policy };
  const world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  const waits = new Set<string>();
  const actedOn = new Set<string>();
  const crashed = new Set<string>();
  let lostAt: number | undefined;
  let repairedMs = Infinity;
  let reportedMs = Infinity;
  let isDue = during !== undefined;
  let startedMs = Infinity;
  let commandEndsAt = 0;
  // A member that is loading its data answers nothing. If it could complete a majority, "unknown" is the right report.
  let majorityRuns = false;

  const crashOthers = (): void => {
    const voters = world.record()?.filter((m) => m.role === "voter") ?? [];
    const serving = [...world.hosts.values()].filter((h) =>
      h.peer?.ready && voters.some((m) => m.id === h.peer?.id)
    );
    const spare = serving.length - (voters.length >> 1) - 1;
    const victims = serving.filter(({ name }) => !actedOn.has(name)).slice(0, spare + 1);
    if (spare < 0 || victims.length <= spare || !writes(world)) return;
    lostAt = world.time.now;
    // The repair may have to restart these members too, and its measured time must not include a slow start.
    for (const host of serving) host.loadsMs = 0;
    for (const host of victims) {
      world.fault(host.name, "crashes", "a second fault");
      crashed.add(host.name);
      world.end(host, "exit-code");
    }
    majorityRuns =
      2 * voters.filter((m) => world.hosts.get(world.nodeOf(m)?.name ?? "")?.process).length > voters.length;
    const tryWrite = (): void => {
      if (writes(world)) repairedMs = world.time.now - (lostAt ?? 0);
      else world.time.after(500, tryWrite);
    };
    world.time.after(500, tryWrite);
  };
  const onEvent = (happening: Happening): void => {
    const isReport = happening.event === "quorumLost" ||
      (happening.event === "observed" &&
        ("outage" in happening || (happening.state === "unknown" && majorityRuns)));
    if (isReport && lostAt !== undefined) reportedMs = Math.min(reportedMs, world.time.now - lostAt);
    if (happening.event === "changeStarted" || happening.event === "stabilizing") actedOn.clear();
    if (happening.event !== "stepStarted" && happening.event !== "stabilizing") return;
    const wait = happening.event === "stepStarted" ? happening.step.id : STABILIZE;
    waits.add(wait);
    if (wait !== during || !isDue) return;
    isDue = false;
    if (happening.event === "stepStarted") actedOn.add(happening.on);
    world.time.after(random.int(1_000, 9_000), crashOthers);
  };
  const isSlow = (id: string): boolean => id === during && lostAt === undefined;
  const apply = (): Promise<unknown> => {
    const run = newRun(world, manager, random.fork(), target);
    const outside = withSlowStep(run.outside(), world, isSlow, (at) => commandEndsAt = at);
    return applyService(
      { service, target, outside },
      (h) => (run.follow(h), onEvent(h)),
      new AbortController().signal,
    );
  };

  world.cluster.form(target.desired);
  await world.settle(60_000);
  isDue = false;
  const slowStep = during;
  during = undefined;
  await finished(world, apply());
  await world.settle(120_000);
  waits.clear();
  during = slowStep;
  isDue = during !== undefined;
  world.begins = (host, effect) => {
    if (!["starts", "restarts", "pauses", "fences", "removes"].includes(effect.does)) return;
    if (lostAt !== undefined && effect.does === "starts" && crashed.has(host.name)) {
      startedMs = Math.min(startedMs, world.time.now - lostAt);
    }
    const leaving = [...world.hosts.values()].find((h) => "member" in effect && h.peer?.id === effect.member);
    actedOn.add((leaving ?? host).name);
    if (lostAt === undefined && "node" in effect) host.loadsMs = SLOW_MS;
  };
  target = { ...firstFaults[fault]?.(world, target) ?? target, policy };
  await world.settle(20_000);
  // As `watch` does, a run follows soon after the one before.
  const watch = async (): Promise<void> => {
    await apply();
    await world.time.sleep(10_000);
    while (lostAt !== undefined && repairedMs === Infinity && world.time.now - lostAt < 10 * LIMIT_MS) {
      await apply();
      await world.time.sleep(5_000);
    }
  };
  await finished(world, watch());
  return {
    waits: [...waits],
    ...lostAt !== undefined &&
      { loss: { repairedMs, reportedMs, startedMs, commandMs: Math.max(0, commandEndsAt - lostAt) } },
    violation: world.violation && `${world.violation.invariant}: ${world.violation.story}`,
    trace: world.trace.join("\n"),
  };
}

function writes(world: World): boolean {
  const before = world.writes;
  for (const peer of [...world.cluster.peers]) if (world.writes === before) world.write([peer]);
  return world.writes > before;
}

/**
 * Makes the command of this step take effect, and then take long to exit. A start is slowed down by other
 * means.
 */
function withSlowStep(
  outside: Outside,
  world: World,
  isSlow: (step: string) => boolean,
  onDelay: (endsAt: number) => void,
): Outside {
  const lock: Outside["fleet"]["lock"] = async (node, path) => {
    const reply = await outside.fleet.lock(node, path);
    if (reply.kind !== "held") return reply;
    const { session } = reply;
    const run = session.run.bind(session);
    session.run = async (script, options) => {
      const isDelayed = isSlow(options.about?.step ?? "");
      const answer = await run(script, options);
      if (isDelayed && answer.kind === "exited" && answer.code === 0) {
        onDelay(world.time.now + SLOW_MS);
        await world.time.sleep(SLOW_MS);
      }
      return answer;
    };
    return reply;
  };
  return { ...outside, fleet: { ...outside.fleet, lock } };
}
