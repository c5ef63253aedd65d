/**
 * Tracks changes whose alert a webhook or command did not accept. The next delivered message lists them all, however long
 * the receiver was down.
 *
 * @module
 */
import type { RunSummary } from "./run_summary.ts";
import type { Alert, AlertChannel } from "./incident.ts";

/** The changes that one channel has missed. */
interface Missed {
  /** When the first alert about these changes was due, as ISO 8601 in UTC. */
  readonly since: string;
  /** The run that made the last of these changes. */
  readonly run: string;
  /** The missed changes. Only completed changes are kept, because a later run starts the others again. */
  readonly changes: RunSummary["changes"];
}
export type MissedChanges = Readonly<Partial<Record<AlertChannel, Missed>>>;

/** The maximum number of missed changes that are kept. Older changes are only in the journal. */
const MAX_CHANGES = 20;
/**
 * Missed changes are dropped after this time, so that a receiver that is gone for good does not delay every run with a
 * timeout.
 */
const GIVE_UP_AFTER_MS = 7 * 24 * 3_600_000;

/** Adds the changes that a channel has missed to the run's summary. */
export function withMissed(summary: RunSummary, missed: Missed | undefined): RunSummary {
  const former = missed?.changes ?? [];
  return { ...summary, changes: [...former, ...summary.changes], done: [...former, ...summary.done] };
}

/** The changes that are still missed after these alerts were sent. */
export function missedAfter(
  before: MissedChanges,
  summary: RunSummary,
  alerts: readonly Alert[],
  delivered: ReadonlySet<Alert>,
): MissedChanges {
  return Object.fromEntries(
    alerts.filter((one) => !delivered.has(one)).flatMap(({ channel }) => {
      const former = before[channel];
      const tooLate = Date.parse(summary.time) - Date.parse(former?.since ?? summary.time) > GIVE_UP_AFTER_MS;
      const missed = tooLate ? undefined : former;
      const changes = withMissed(summary, missed).done.slice(-MAX_CHANGES);
      const run = summary.done.length === 0 ? missed?.run ?? summary.run : summary.run;
      return changes.length === 0 ? [] : [[channel, { since: missed?.since ?? summary.time, run, changes }]];
    }),
  );
}
