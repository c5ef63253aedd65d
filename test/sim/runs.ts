/**
 * Runs of Quorate in a simulated world.
 *
 * @module
 */
import { applyService } from "../../src/engine/apply.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import type { Happening, Outcome } from "../../src/model/runs/event.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import { toRebuild } from "../../src/model/runs/request.ts";
import { Run, type SimulatedManager } from "../../src/sim/manager.ts";
import type { Random } from "../../src/sim/random.ts";
import type { World } from "../../src/sim/world.ts";

let runs = 0;

/** A new process that may touch every host. The invariants judge it by `target`. */
export const newRun = (world: World, manager: SimulatedManager, random: Random, target: Target): Run =>
  new Run(world, manager, random, `${++runs}`, target, () => true);

/** Applies in this process. The caller must let time pass. */
export async function applyIn(
  run: Run,
  { service, target, request }: Omit<ServiceRun, "outside">,
  onEvent?: (happening: Happening) => void,
): Promise<Outcome | "killed"> {
  run.history.rebuilds = toRebuild(request);
  const emit = (happening: Happening): void => {
    run.follow(happening);
    onEvent?.(happening);
  };
  const { signal } = new AbortController();
  const applied = applyService({ service, target, request, outside: run.outside() }, emit, signal);
  return (await Promise.race([applied, run.death]))?.outcome ?? "killed";
}

/** Lets time pass until the work is done. Undefined if an invariant is violated first, or an hour passes. */
export async function finished<T>(world: World, work: Promise<T>): Promise<T | undefined> {
  let isDone = false;
  work.then(() => isDone = true, () => isDone = true);
  await world.pass(3_600_000, () => isDone);
  return isDone ? await work : undefined;
}

export function switchOn(world: World, name: string): void {
  const host = world.host(name);
  world.cluster.change(() => void (host.up = true));
  host.boots++;
  if (host.unit.enabled) world.start(host);
}
