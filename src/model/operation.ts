/**
 * Planned work that an operator requests, and the mark of a node that is in maintenance.
 *
 * @module
 */

/** The operator, the reason and the end of a maintenance. */
export interface Hold {
  /** Identifies the request, so that it can continue after a crash and no other request takes the mark for its own. */
  readonly token: string;
  readonly by: string;
  readonly why: string;
  /** The cluster whose quorum it protects. It ends when `recover` or `restore` replaces that cluster. */
  readonly cluster: string;
  /** By the nodes' clocks, in milliseconds since 1970. */
  readonly untilMs: number;
}

/** The state of one node in the mark `maintenance`. Of several copies, the one with the highest `seq` counts. */
export interface MaintenanceEntry {
  readonly seq: number;
  /** Left out: the maintenance has ended. */
  readonly hold?: Hold;
  readonly expired?: true;
}

/** The newest entry of each node, and how many members' nodes have it. */
export type Maintenance = Readonly<Record<string, MaintenanceEntry & { readonly copies: number }>>;

export type Operation =
  | {
    readonly do: "maintain";
    readonly node: string;
    readonly forMs: number;
    /** Take over the mark of an earlier request. */
    readonly extend?: boolean;
  } & Omit<Hold, "untilMs" | "cluster">
  /** `token`: end only the maintenance of this request. */
  | { readonly do: "resume"; readonly node: string; readonly token?: string | undefined }
  /** `sinceMs`: the wall clock of the request. What was completed since then is not repeated. */
  | { readonly do: "restart"; readonly sinceMs: number }
  | { readonly do: "moveLeader"; readonly sinceMs: number; readonly to?: string | undefined };

/** The work of one change of an operation. */
export type Chore =
  | { readonly do: "restart" | "handOver" }
  | {
    /** `stop`: stop the member first. `await`: wait until it is healthy afterwards. */
    readonly do: "stop" | "mark" | "await";
    readonly entries: Readonly<Record<string, MaintenanceEntry>>;
    /** The nodes that get a copy. */
    readonly on: readonly string[];
  };

/** "n2 is in maintenance until 2026-01-31T04:00Z (set by ops@mgmt: new disk)" */
export const holdText = (node: string, { untilMs, by, why }: Hold): string =>
  `${node} is in maintenance until ${new Date(untilMs).toISOString().slice(0, 16)}Z (set by ${by}${
    why && `: ${why}`
  })`;

/** The task that ends a maintenance whose time is over. Unlike other tasks, it always sends an alert. */
export const EXPIRY_TASK = "maintenance-expired";
