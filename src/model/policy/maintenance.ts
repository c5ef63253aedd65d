/**
 * The mark of a node that is in maintenance: an operator has taken it out of service for a while.
 *
 * @module
 */

/** One maintenance of a node: who started it, why, and when it expires. */
export interface Hold {
  /**
   * Identifies the request that set the mark. The request uses it to resume after a crash, and no other request
   * mistakes the mark for its own.
   */
  readonly token: string;
  readonly by: string;
  readonly why: string;
  /** The id of the cluster. The maintenance ends when `recover` or `restore` replaces that cluster. */
  readonly cluster: string;
  /** When the maintenance expires, in milliseconds since 1970 on the nodes' clocks. */
  readonly untilMs: number;
  /**
   * The operator has set no end, and may still be working on the host. So at `untilMs` the maintenance only becomes overdue,
   * which sends an alert, and the member stays stopped.
   */
  readonly isOpenEnded?: true;
  /** Set by an observation if an open-ended maintenance has lasted beyond `untilMs`. It is not stored. */
  readonly isOverdue?: true;
}

/** The state of one node in the mark `maintenance`. Of several copies, the one with the highest `seq` counts. */
export interface MaintenanceEntry {
  readonly seq: number;
  /** The active maintenance. Omitted if it has ended. */
  readonly hold?: Hold;
  readonly expired?: true;
}

/** By node: the newest maintenance entry, and the number of members' nodes that have a copy of that entry. */
export type Maintenance = Readonly<Record<string, MaintenanceEntry & { readonly copies: number }>>;

/** Formats a maintenance, for example "n2 is in maintenance until 2026-01-31T04:00Z (set by ops@mgmt: new disk)". */
export function holdText(node: string, { untilMs, by, why, isOpenEnded, isOverdue }: Hold): string {
  const time = `${new Date(untilMs).toISOString().slice(0, 16)}Z`;
  const origin = `(set by ${by}${why && `: ${why}`})`;
  if (isOverdue) return `${node} is still in maintenance, overdue since ${time} ${origin}`;
  return `${node} is in maintenance until ${
    isOpenEnded ? `--done, with an alert at ${time}` : time
  } ${origin}`;
}

/** The task that ends a maintenance whose time is over. Unlike other tasks, it always sends an alert. */
export const EXPIRY_TASK = "maintenance-expired";
