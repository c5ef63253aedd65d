/**
 * Tracks changes whose alert a webhook or command did not accept. The next delivered message lists them all, however long
 * the receiver was down.
 *
 * @module
 */
import type { Account } from "./run_summary.ts";
import type { Channel, Owed } from "./incident.ts";

/** What one receiver has missed. */
interface Missed {
  /** When the first message about them was due; ISO 8601 in UTC. */
  readonly since: string;
  /** The run that made the last of them. */
  readonly run: string;
  /** Those that were completed: what was only begun is begun again. */
  readonly changes: Account["changes"];
}
export type Late = Readonly<Partial<Record<Channel, Missed>>>;

/** Older ones are in the journal alone. */
const MOST = 20;
/** A receiver that is gone for good must not hold up each run until its message times out. */
const GIVEN_UP_MS = 7 * 24 * 3_600_000;

/** The run as a receiver should hear of it: with the changes that it has missed. */
export function withMissed(account: Account, missed: Missed | undefined): Account {
  const former = missed?.changes ?? [];
  return { ...account, changes: [...former, ...account.changes], done: [...former, ...account.done] };
}

/** What is still missed once these messages were sent and `done` have arrived. */
export function missedAfter(
  before: Late,
  account: Account,
  owed: readonly Owed[],
  done: ReadonlySet<Owed>,
): Late {
  return Object.fromEntries(
    owed.filter((one) => !done.has(one)).flatMap(({ channel }) => {
      const former = before[channel];
      const tooLate = Date.parse(account.time) - Date.parse(former?.since ?? account.time) > GIVEN_UP_MS;
      const missed = tooLate ? undefined : former;
      const changes = withMissed(account, missed).done.slice(-MOST);
      const run = account.done.length === 0 ? missed?.run : account.run;
      return changes.length === 0 ? [] : [[channel, { since: missed?.since ?? account.time, run, changes }]];
    }),
  );
}
