/**
 * Runs the passes of `watch` for one version of the config. Each service has its own pace, so a long change of one service
 * does not delay the repair of another.
 *
 * @module
 */
import { clock } from "../compose.ts";
import type { Manager } from "../manager.ts";
import type { Work } from "../../features/job.ts";
import { ASSESSED } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { beginProof } from "./early_proof.ts";
import { ExitTrigger } from "./exit_trigger.ts";
import { Pace } from "./pace.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { nextDue } from "../../classify/spares/downtime.ts";
import { StateError } from "../../state/state_error.ts";
import { WatchPresence } from "../../state/watch_presence.ts";

const TICK_MS = 1_000;

interface Watched {
  readonly intervalMs: number;
  readonly stop: AbortSignal;
  /**
   * Called about once a second, even while passes run. Returning false ends the passes after their current step.
   * `isIdle` is true if no pass is running.
   */
  goesOn(isIdle: boolean): boolean;
  /** Called when a pass has run to its end. */
  onCompleted?(): void;
  /** Work on all services, which runs once in each interval, in parallel with the passes. */
  readonly regularly?: ((manager: Manager, stop: AbortSignal) => Promise<unknown>) | undefined;
}

/** Returns when `stop` aborts or `goesOn` is false, and all passes have ended. Throws the first defect of a pass. */
export async function runPasses(
  manager: Manager,
  work: (stop: AbortSignal) => Work,
  { intervalMs, stop: stopRequested, goesOn, onCompleted, regularly }: Watched,
): Promise<void> {
  const end = new AbortController();
  const stop = AbortSignal.any([stopRequested, end.signal]);
  const runs = manager.composed.runs();
  const paces = new Map(runs.map(({ service }) => [service.name, new Pace(intervalMs)]));
  const busy = new Set<string>();
  const passes = new Set<Promise<void>>();
  const defects: unknown[] = [];
  using presence = new WatchPresence(intervalMs);
  let wakeUp = new AbortController();
  /** By service: how its last pass has ended, until the next one begins. A pass asks the peers itself. */
  const lastPasses = new Map<string, { readonly run: ServiceRun; readonly seen: Observation }>();
  const wake = (name: string, source: string): void => {
    paces.get(name)?.triggered(clock.now(), source);
    wakeUp.abort();
  };
  const onLate = (name: string, node: string): void => {
    const last = lastPasses.get(name);
    if (last !== undefined) beginProof(last.run, last.seen, node);
  };
  const trigger = new ExitTrigger(runs, wake, onLate, stop);
  const pacedWork: Work = async (run, emit) => {
    const { name } = run.service;
    presence.announce(run.stateDir ?? manager.settings.dir, name);
    const beganMs = clock.wall();
    let code = 1;
    lastPasses.delete(name);
    try {
      return code = await work(stop)(run, (happening) => {
        const seen = happening.event === "runEnded" ? happening[ASSESSED]?.seen : undefined;
        if (seen !== undefined) lastPasses.set(name, { run, seen });
        emit(happening);
      });
    } finally {
      const latestMs = code === 0 ? Infinity : await untilReplacement(run, beganMs);
      paces.get(name)?.ended(clock.now(), code === 0, latestMs);
      if (!stop.aborted) trigger.arm(name);
    }
  };
  const onDefect = (error: unknown): void => {
    defects.push(error);
    end.abort("another service had an internal error");
  };
  const periodicWork = (async () => {
    while (regularly !== undefined && !stop.aborted) {
      await clock.sleep(intervalMs, stop);
      if (stop.aborted) return;
      await regularly(manager, stop).catch((error) => {
        if (!(error instanceof StateError)) throw error;
        manager.settings.warn(error.message);
      });
    }
  })().catch(onDefect);
  while (!stop.aborted) {
    if (!goesOn(passes.size === 0)) end.abort("the config has changed");
    const due = new Set(
      [...paces].filter(([name, pace]) => !busy.has(name) && pace.dueIn(clock.now()) <= 0).map(([name]) =>
        name
      ),
    );
    if (due.size > 0 && !stop.aborted) {
      const urgent = new Set([...due].filter((name) => paces.get(name)?.isUrgent));
      for (const name of due) {
        busy.add(name);
        paces.get(name)?.began();
      }
      const onEnded = (name: string): void => {
        busy.delete(name);
        wakeUp.abort();
      };
      const pass = manager.pass(pacedWork, { stop, only: due, apart: urgent, onEnded }).then(
        () => stop.aborted ? undefined : onCompleted?.(),
        onDefect,
      ).finally(
        () => passes.delete(pass),
      );
      passes.add(pass);
    }
    const pauses = [...paces].flatMap(([name, pace]) => busy.has(name) ? [] : pace.dueIn(clock.now()));
    await clock.sleep(Math.min(TICK_MS, ...pauses), (wakeUp = new AbortController()).signal);
  }
  await Promise.all([...passes, periodicWork]);
  if (defects.length > 0) throw defects[0];
}

/**
 * The time until a spare is due to replace a member. Infinity if it was due before the pass began: the ordinary retries
 * handle that case.
 */
async function untilReplacement({ target, outside }: ServiceRun, beganMs: number): Promise<number> {
  if (target.spares === undefined) return Infinity;
  // Ignore an unreadable memory, which the pass itself reports.
  const memory = await outside.store.readMemory().catch(() => undefined);
  const dueMs = memory === undefined ? Infinity : nextDue(memory, target.policy);
  return dueMs > beganMs ? dueMs - clock.wall() : Infinity;
}
