/**
 * Where a new cluster starts, and what it replaces.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { StoredBackup } from "../../model/history/stored_backups.ts";
import type { Later, Survivor } from "./survivors.ts";

export interface NewClusterSource {
  readonly node: HostNode;
  /** The reachable hosts that have data or a process of the service. They are fenced first. */
  readonly others: readonly HostNode[];
  readonly gone: readonly string[];
  readonly former: readonly string[];
}

/** Starts a new cluster from the data on one disk. */
export interface FromDisk extends NewClusterSource {
  readonly kind: "disk";
  readonly memberId: string;
  /** All disks with data of the cluster, the most advanced first. */
  readonly survivors: readonly Survivor[];
  /** The voters of the lost cluster, from a member's own list or from the latches. */
  readonly voters: readonly string[];
  /** Nodes whose data is damaged. It may have writes that no usable disk has. */
  readonly damaged?: readonly string[];
  /** The damaged nodes whose log is known to be ahead of the log on `node`. */
  readonly damagedAhead?: readonly string[];
  /** The disks hold different histories, so the ends of their logs do not show what is lost (S27). */
  readonly diverged?: true;
  /** A later cluster that has, or may have, replaced the one on this disk. Its writes are lost. */
  readonly later?: Later;
  /** The writes that this disk lacks or may lack, and that a backup has, as noun phrases. */
  readonly onlyInBackups?: readonly string[];
  /** The cluster's newest backup, if it has or may have more than this disk. */
  readonly laterBackup?: StoredBackup & { readonly isProven: boolean };
}
