/**
 * Runs the long work of a job, and keeps repairing the services meanwhile.
 *
 * @module
 */
import type { ConfiguredRun, Work } from "../features/job.ts";
import { worstExit } from "../model/problems/exit_codes.ts";
import { whileRepairing } from "./while_repairing.ts";

export interface Rounds {
  readonly stop: AbortSignal;
  /** Whether the config has changed since this process read it. */
  isOutdated(): boolean;
  /** Does the work for one service, without alerts. */
  quietly(run: ConfiguredRun, work: Work): Promise<number>;
  /** Applies all services of the pass again, with alerts. */
  repair(): Promise<unknown>;
}

/** See `EndedPass.besideRepairs`. */
export async function besideRepairs(
  due: readonly ConfiguredRun[],
  work: (stop: AbortSignal) => Work,
  problems: () => string,
  rounds: Rounds,
): Promise<number> {
  if (due.length === 0 || rounds.stop.aborted) return 0;
  const before = problems();
  const outdated = new AbortController();
  const stop = AbortSignal.any([rounds.stop, outdated.signal]);
  const repair = async (): Promise<void> => {
    // Stop if the config has changed. The next run applies the new config, and does this work.
    if (rounds.isOutdated()) return outdated.abort("the config has changed");
    await rounds.repair();
  };
  const workOnAll = async (): Promise<number> => {
    const codes: number[] = [];
    for (const run of due) if (!stop.aborted) codes.push(await rounds.quietly(run, work(stop)));
    return worstExit(codes);
  };
  const code = await whileRepairing(workOnAll(), repair, stop);
  // If the work has changed the problems, check the services again, because only a check opens or closes an incident.
  if (!stop.aborted && problems() !== before) await repair();
  return code;
}
