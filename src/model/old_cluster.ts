/**
 * The cluster that a `recover` or `restore` starts from, and the relation of the new cluster to it.
 *
 * @module
 */

/** A host of the old cluster that is no node of the config. */
export interface OldHost {
  readonly name: string;
  /** Its address, and its name for SSH if that differs. */
  readonly addresses: readonly string[];
  /** `serves`: its own check shows a quorum. `answers`: its member runs, and may serve. `silent`: no sign of either. */
  readonly state: "serves" | "answers" | "silent";
  /** False for a member that was removed earlier. */
  readonly isVoter: boolean;
  /** This manager can reach and identify it, and so can fence it. */
  readonly isRecorded: boolean;
}

/** What is known about the cluster whose data a `recover` or `restore` uses, or whose hosts it takes. */
export interface OldCluster {
  /** Undefined if only a snapshot shows that cluster. */
  readonly clusterId: string | undefined;
  /** The nodes of the config that are its voters' own hosts. */
  readonly ownHosts: readonly string[];
  /** The nodes that have a voter's machine id at another address. Clones may have that too. */
  readonly renumbered: readonly string[];
  /** Some nodes have a voter's data, and are not proven to be its machine. */
  readonly hasClones: boolean;
  readonly outside: readonly OldHost[];
  /** Set if the old cluster is itself a copy. */
  readonly copyName?: string | undefined;
}

export type Lineage =
  & {
    /** The id of the old cluster, if it is known. */
    readonly oldId: string | undefined;
    /** Set for a copy, and for the successor of a copy. */
    readonly copyName: string | undefined;
  }
  & (
    | {
      readonly kind: "successor";
      readonly givenUp: readonly OldHost[];
      readonly unfenced: readonly OldHost[];
    }
    | {
      readonly kind: "copy";
      readonly why: "serves" | "answers" | "silent" | "unknown";
      readonly hosts: readonly OldHost[];
    }
  );

/** "n3 (10.0.0.13)". */
export const oldHostText = ({ name, addresses }: OldHost): string => `${name} (${addresses.join(", ")})`;
