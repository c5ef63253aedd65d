/** Builds a fault-free fleet from a seed, and records what its plan says and what a run then does. */
import { applyService } from "../../src/engine/apply.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import { subjectOf } from "../../src/model/runs/change.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { ServicePlan } from "../../src/model/runs/plan.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { planService } from "../../src/plan/plan.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";

/** One change as it was planned or as it ran: the ids of its steps, and the steps that had nothing to do. */
export interface Did {
  readonly change: string;
  readonly steps: readonly string[];
  readonly skipped: ReadonlySet<string>;
  /** The node and the command of each step. */
  readonly commands: ReadonlyMap<string, string>;
}
export interface Ahead {
  /** A description of the fleet, for failure messages. */
  readonly story: readonly string[];
  readonly plan: ServicePlan;
  readonly planned: readonly Did[];
  readonly ran: readonly Did[];
  readonly outcome: string;
  readonly refusals: readonly Refusal[];
}

/** A simulated service, and a copy of it with one more setting. */
export interface Fleet extends SimulatedService {
  readonly withSetting: Service;
  /** Gives a host of an adopted cluster its own settings. */
  readonly prepare?: (node: HostNode, env: Map<string, string>) => void;
}

const HOUR_MS = 3_600_000;

/** Changes the cluster so that it needs work, and returns a description of the change. */
async function find(world: World, random: Random, members: readonly HostNode[]): Promise<string> {
  const [first] = members;
  if (first === undefined) return "";
  const host = world.host(first.name);
  switch (random.int(0, 8)) {
    case 0:
    case 1:
      world.end(host, "success");
      host.volume.disk = undefined;
      host.volume.files.clear();
      return `${host.name} was wiped`;
    case 2:
    case 6:
    case 7:
      world.end(host, "success");
      return `${host.name} is stopped`;
    case 3:
      for (const n of members) world.end(world.host(n.name), "success");
      return "all are stopped";
    case 4:
      if (!world.cluster.edit(host)) return "";
      world.end(host, "success");
      world.start(host);
      return `the settings of ${host.name} were edited`;
    case 5: {
      const other = random.pick(world.nodes) ?? first;
      let over = false;
      world.cluster.changeByHand(world.host(other.name), () => false).then(() => {
        over = true;
      });
      await world.time.pass(() => over, world.time.now + HOUR_MS);
      return `another hand was at work on ${other.name}`;
    }
    default:
      return "";
  }
}

/** Builds the fleet of a seed, plans, applies. */
export async function lookAhead(fleet: Fleet, seed: number): Promise<Ahead> {
  const random = new Random(seed);
  const { nodes } = fleet.target;
  const story: string[] = [];
  const world = new World(
    random.fork(),
    nodes,
    fleet.model,
    random.pick(fleet.model.versions) ?? "",
    fleet.service.dataDir,
  );
  const manager = new SimulatedManager("manager");
  const some = (count: number): readonly HostNode[] => {
    const left = [...nodes];
    return Array.from({ length: count }, () => left.splice(random.int(0, left.length - 1), 1)).flat();
  };
  const names = (list: readonly HostNode[]): string => list.map((n) => n.name).join(" ") || "nobody";
  const pass = (ms: number): Promise<boolean> => world.time.pass(() => false, world.time.now + ms);
  const targetOf = (desired: readonly HostNode[]): Target => ({
    ...fleet.target,
    desired,
    policy: { ...fleet.target.policy, minMembers: 1 },
  });

  const members = some(random.pick([0, 1, 3, 3, 3, 4, 5]) ?? 3);
  story.push(`built by hand: ${names(members)}`);
  if (members.length > 0) {
    if (fleet.prepare !== undefined && random.percent(60)) {
      story.push("with settings of their own");
      for (const n of members) fleet.prepare(n, world.host(n.name).env);
    }
    world.cluster.form(members);
  }
  await pass(60_000);
  let id = 0;
  const runOf = (service: Service, target: Target) => {
    const run = new Run(world, manager, random.fork(), `${++id}`, target, () => true);
    return { service, target, outside: run.outside() };
  };
  const apply = async (
    service: Service,
    target: Target,
    emit: (happening: Happening) => void,
  ): Promise<string> => {
    let outcome = "";
    applyService(runOf(service, target), emit, new AbortController().signal).then((end) => {
      outcome = end.outcome;
    });
    await world.time.pass(() => outcome !== "", world.time.now + HOUR_MS);
    return outcome || "it does not end";
  };
  if (members.length > 0 && random.percent(50)) {
    story.push(`kept before: ${await apply(fleet.service, targetOf(members), () => {})}`);
    await pass(10_000);
    story.push(await find(world, random, members));
    await pass(10_000);
  }
  const desired = random.percent(40) && members.length > 0
    ? members
    : some(random.pick([1, 3, 3, 4, 5]) ?? 3);
  const other = random.percent(50);
  story.push(`desired: ${names(desired)}${other ? ", with one setting more" : ""}`);
  const service = other ? fleet.withSetting : fleet.service;
  const target = targetOf(desired);

  const looked = { plan: undefined as ServicePlan | undefined };
  const run = runOf(service, target);
  checkReadOnly(run).then((seen) => {
    looked.plan = planService(service, target, seen);
  });
  await world.time.pass(() => looked.plan !== undefined, world.time.now + HOUR_MS);
  const { plan } = looked;
  if (plan === undefined) throw new Error(`seed ${seed}: the look does not end`);

  const ran: (Did & { readonly skipped: Set<string>; readonly commands: Map<string, string> })[] = [];
  let refusals: readonly Refusal[] = [];
  const outcome = await apply(service, target, (happening) => {
    if (happening.event === "changeStarted") {
      ran.push({
        change: `${happening.case} ${happening.subject}`,
        steps: happening.steps.map((s) => s.id),
        skipped: new Set(),
        commands: new Map(),
      });
    }
    if (happening.event === "stepStarted" && happening.command !== undefined) {
      ran.at(-1)?.commands.set(happening.step.id, `${happening.on}: ${happening.command}`);
    }
    if (happening.event === "stepSkipped") ran.at(-1)?.skipped.add(happening.step.id);
    if (happening.event === "refused") refusals = happening.refusals;
    if (happening.event === "quorumLost") refusals = [happening.refusal];
    if (happening.event === "stepFailed") {
      story.push(`failed: ${happening.step.id} ${happening.failure.what} ${happening.failure.output ?? ""}`);
    }
  });
  return {
    story,
    plan,
    planned: plan.changes.map(({ change, steps }) => ({
      change: `${change.case} ${subjectOf(change)}`,
      steps: steps.map((s) => s.id),
      skipped: new Set(steps.filter((s) => s.skip).map((s) => s.id)),
      commands: new Map(
        steps.flatMap((s) => s.command === undefined ? [] : [[s.id, `${s.on}: ${s.command}`] as const]),
      ),
    })),
    ran,
    outcome,
    refusals,
  };
}
