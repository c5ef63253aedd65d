/**
 * How long `apply` waits for another run, and what it reports when it stops waiting.
 *
 * @module
 */
import { whyStopped } from "../engine/steps/step_context.ts";
import { CHECK_MS, type OtherRun, otherRunText } from "../engine/lock_wait.ts";
import { duration } from "../model/duration.ts";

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
}

const isOnThisMachine = ({ host }: ApplyWait, other: OtherRun): boolean =>
  other.local || (host !== undefined && other.holder.startsWith(`${host}:`));

/** Whether `apply` keeps waiting for the other run. */
export const applyWaits = (wait: ApplyWait, other: OtherRun, waitedMs: number): boolean =>
  (wait.toTheEnd || (isOnThisMachine(wait, other) && other.changing === undefined && waitedMs < CHECK_MS)) &&
  !wait.configChanged();

/**
 * The reason with which `apply` gives up and exits with 5. Undefined if it leaves the service to a manager on another
 * machine, and exits with 0.
 */
export function whyBusy(wait: ApplyWait, other: OtherRun, waitedMs: number): string | undefined {
  if (!wait.toTheEnd && !isOnThisMachine(wait, other)) return undefined;
  const run = `another run (${otherRunText(other)})`;
  if (wait.stop.aborted) return `stopped waiting for ${run}: ${whyStopped(wait.stop)}`;
  if (wait.configChanged()) {
    return `the config changed while this command was waiting for ${run}; run the command again`;
  }
  const state = other.changing === undefined
    ? `another run still holds its lock after ${duration(waitedMs)}`
    : "another run is changing the service";
  return `${state} (${otherRunText(other)}); to wait for that run: quorate apply --wait`;
}
