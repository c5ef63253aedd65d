/**
 * How long `apply` waits for another run, and what it reports when it stops waiting.
 *
 * @module
 */
import { whyStopped } from "../engine/steps/step_context.ts";
import { CHECK_MS, type OtherRun, otherRunText } from "../engine/locks/lock_wait.ts";
import { duration } from "../model/text/duration.ts";

export interface ApplyWait {
  /** True with `--wait`: wait until the other run ends. */
  readonly toTheEnd: boolean;
  /**
   * This machine's name, used to recognise the runs of its other users. Undefined if this run was given its own state
   * directory, which makes it a separate manager.
   */
  readonly host: string | undefined;
  readonly stop: AbortSignal;
  /** Whether the config has changed. A run that has waited must not apply an outdated config. */
  readonly configChanged: () => boolean;
  /** Checks the nodes without a lock, and returns whether this run would have had nothing to do. */
  readonly hasNothingToDo: () => Promise<boolean>;
}

const isOnThisMachine = ({ host }: ApplyWait, other: OtherRun): boolean =>
  other.local || (host !== undefined && other.holder.startsWith(`${host}:`));

/** Whether `apply` keeps waiting for the other run. */
export const applyWaits = (wait: ApplyWait, other: OtherRun, waitedMs: number): boolean =>
  (wait.toTheEnd || (isOnThisMachine(wait, other) && other.changing === undefined && waitedMs < CHECK_MS)) &&
  !wait.configChanged();

/**
 * The reason with which `apply` gives up and exits with 5. Undefined if a manager on another machine holds the lease,
 * and the members are already as the config says.
 */
export async function whyBusy(
  wait: ApplyWait,
  other: OtherRun,
  waitedMs: number,
): Promise<string | undefined> {
  const isOnlyLeased = !wait.toTheEnd && !isOnThisMachine(wait, other) && other.changing === undefined;
  if (isOnlyLeased && await wait.hasNothingToDo()) return undefined;
  const run = `another run (${otherRunText(other)})`;
  if (wait.stop.aborted) return `stopped waiting for ${run}: ${whyStopped(wait.stop)}`;
  if (wait.configChanged()) {
    return `the config changed while this command was waiting for ${run}; run the command again`;
  }
  if (isOnlyLeased) return `the work is left to ${run}; to wait for that run: quorate apply --wait`;
  const state = other.changing === undefined
    ? `another run still holds its lock after ${duration(waitedMs)}`
    : "another run is changing the service";
  return `${state} (${otherRunText(other)}); to wait for that run: quorate apply --wait`;
}
