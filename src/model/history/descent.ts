/**
 * Decides which data is newer. Between two clusters, only descent counts: a replaced cluster may have the most recent
 * files. The argument is in docs/design/rollbacks.md.
 *
 * A replaced cluster need not be an ancestor: it may be a rehearsal whose hosts the real restore has taken. The loss of
 * its data counts from its replacement. The manager stores that time only for the last cluster that it has replaced, so
 * for any other the loss is unknown.
 *
 * @module
 */
import { formerClusters, type Memory, type Observation, replacedClusters } from "../facts/observation.ts";

/** A backup, or the data on a disk. */
interface DatedData {
  /** Undefined for a snapshot that was taken before a change, which has no manifest. */
  readonly clusterId?: string | undefined;
  /** When the backup was taken, or the data was last written. */
  readonly takenMs: number;
}

/** What the manager's memory and the latches say about which cluster has replaced which. */
export class Descent {
  constructor(
    readonly memory: Pick<Memory, "clusterId" | "former" | "committed" | "replacement">,
    readonly nodes: Observation["nodes"] = {},
  ) {}

  isReplaced(clusterId: string): boolean {
    return this.memory.former?.includes(clusterId) === true || formerClusters(this.nodes).has(clusterId);
  }

  /** Whether `later` is known to have replaced `earlier`, directly or through other clusters. */
  hasReplaced(later: string | undefined, earlier: string | undefined): boolean {
    if (later === undefined || earlier === undefined || !this.isReplaced(earlier)) return false;
    if (later === this.memory.clusterId && this.memory.former?.includes(earlier)) return true;
    const served = this.memory.committed?.earlierIds ?? [];
    if (served.includes(earlier) && served.indexOf(earlier) < served.indexOf(later)) return true;
    return Object.values(this.nodes).some(({ latch }) =>
      typeof latch === "object" && latch.clusterId === later &&
      replacedClusters(latch.former ?? []).includes(earlier)
    );
  }

  /** Whether the data on a disk is proven to be newer than this backup. */
  isNewer(data: DatedData & { readonly clusterId: string }, backup: DatedData): boolean {
    // A snapshot without an id may be of the successor.
    const isSameCluster = backup.clusterId === undefined
      ? !this.isReplaced(data.clusterId)
      : backup.clusterId === data.clusterId;
    return isSameCluster ? data.takenMs > backup.takenMs : this.hasReplaced(data.clusterId, backup.clusterId);
  }

  /** Whether this backup may have been taken after its cluster was replaced. Its age then understates the loss. */
  mayBeAfterReplacement({ clusterId = "", takenMs }: DatedData): boolean {
    const { former = [], replacement } = this.memory;
    if (!replacedClusters([...former, ...formerClusters(this.nodes)]).includes(clusterId)) return false;
    return replacement?.oldId !== clusterId || takenMs > replacement.atMs;
  }

  /** Orders backups by their history. Within one cluster, that is the order in which the manager has taken them. */
  newestFirst<Backup extends DatedData>(backups: readonly Backup[]): readonly Backup[] {
    const isSuperseded = (backup: Backup): number => Number(this.isSuperseded(backup, backups));
    return backups.toSorted((one, other) =>
      isSuperseded(one) - isSuperseded(other) || other.takenMs - one.takenMs
    );
  }

  /** Whether this backup only looks new: it was taken after a backup of the cluster that has replaced its own. */
  isSuperseded(backup: DatedData, all: readonly DatedData[]): boolean {
    return all.some((other) =>
      other.takenMs < backup.takenMs && this.hasReplaced(other.clusterId, backup.clusterId)
    );
  }
}
