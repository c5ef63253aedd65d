/**
 * How a plugin reads the metadata of a snapshot file. The plugin does no I/O: it gets a reader for the file.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";

/** The metadata of a snapshot. A field is undefined if the file does not contain it. */
export interface SnapshotSight {
  /** The newest revision of the data. */
  readonly revision: bigint | undefined;
  /** That revision as the service's own tools write it. Default: `revision N`. */
  readonly called?: string | undefined;
  /** The index of its last log entry, as in `Surveyed.log`. Needed if the revision of a disk may lag behind its log. */
  readonly logIndex?: bigint | undefined;
  /** Lower-case hex SHA-256 of the data. */
  readonly hash: string | undefined;
  /** The oldest version of the service that can read it, such as "3.5.0". */
  readonly version?: string | undefined;
  /** The members of the cluster when the snapshot was taken. */
  readonly members?: readonly RecordedMember[] | undefined;
  /**
   * Samples of the history, by name. In a later snapshot of the same cluster, a sample has a higher position `at`, or the same
   * position and digest. Otherwise the cluster was rebuilt. They are stored unencrypted.
   */
  readonly landmarks?: Readonly<Record<string, { readonly at: number; readonly digest: string }>> | undefined;
  /** Its cluster was started by `recover` or `restore`. */
  readonly recovered?: boolean | undefined;
  /** What an operator has to know before restoring it. */
  readonly caveat?: string | undefined;
  /** What else the plugin has read, for its own `cannotRestore` and steps. */
  readonly details?: object | undefined;
  /** Why the file is damaged or incomplete. */
  readonly damage: string | undefined;
}
