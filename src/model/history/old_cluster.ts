/**
 * The cluster that a `recover` or `restore` starts from, and the relation of the new cluster to it.
 *
 * @module
 */
import type { CopyOrigin } from "./copy_origin.ts";

/** A host of the old cluster that is not a node in the config. */
export interface OldHost {
  readonly name: string;
  /** The host's address, and its name for SSH if that differs. */
  readonly addresses: readonly string[];
  /**
   * `serves`: the check of the host shows a quorum. `answers`: its member runs, and may serve. `silent`: there is no
   * sign of either.
   */
  readonly state: "serves" | "answers" | "silent";
  /** False for a member that was removed earlier. */
  readonly isVoter: boolean;
  /** This manager has a record with which it can reach and identify the host, so it can fence the host. */
  readonly isRecorded: boolean;
}

/** What is known about the cluster whose data a `recover` or `restore` uses, or whose hosts it takes. */
export interface OldCluster {
  /** Undefined if only a snapshot shows that cluster. */
  readonly clusterId: string | undefined;
  /** The nodes of the config that are the original hosts of the old cluster's voters. */
  readonly ownHosts: readonly string[];
  /**
   * The nodes that have a voter's machine id, but another address. Such a node is either the voter's host or a clone of
   * it.
   */
  readonly renumbered: readonly string[];
  /** True if some nodes have a voter's data, but are not proven to be that voter's machine. */
  readonly hasClones: boolean;
  readonly outside: readonly OldHost[];
  /** True if a restore brings another cluster's data, and the config may have been copied from that cluster. */
  readonly getsForeignData?: boolean;
  /** Set if the old cluster is itself a copy. */
  readonly copyName?: string | undefined;
}

export type Lineage =
  & {
    /** The id of the old cluster, if it is known. */
    readonly oldId: string | undefined;
    /** The name of the copy. Set if the new cluster is a copy, even if it also replaces a cluster on its hosts. */
    readonly copyName: string | undefined;
    /** Set if the new cluster is a copy that gets its original's data now. */
    readonly origin?: CopyOrigin;
  }
  & (
    | {
      readonly kind: "successor";
      readonly givenUp: readonly OldHost[];
      readonly unfenced: readonly OldHost[];
      /** Set if the snapshot is of another cluster than the one that is replaced. */
      readonly isCopyOfOther?: true;
    }
    | {
      readonly kind: "copy";
      readonly why: "serves" | "answers" | "silent" | "unknown";
      readonly hosts: readonly OldHost[];
    }
  );

/** A cluster whose hosts the config does not have. */
export interface UnlistedCluster {
  readonly clusterId: string | undefined;
  readonly hosts: readonly OldHost[];
  /** The config file that has last managed these hosts, if that is another file, which may still exist. */
  readonly otherConfig?: string | undefined;
}

/** A `recover` or `restore` that an operator has confirmed. It may not have been completed. */
export interface Replacement {
  readonly oldId: string;
  /** The wall-clock time before the first fence. */
  readonly atMs: number;
  /** For a restore of the cluster's own data: the addresses of the voters that the snapshot lists. */
  readonly snapshotHosts?: readonly string[];
}

/** Formats a host, for example "n3 (10.0.0.13)". */
export const oldHostText = ({ name, addresses }: OldHost): string => `${name} (${addresses.join(", ")})`;

/** The address by which `--gone` gives this host up. */
export const addressOf = ({ name, addresses }: OldHost): string => addresses[0] ?? name;

export const servingHosts = ({ hosts }: UnlistedCluster): readonly OldHost[] =>
  hosts.filter(({ state }) => state === "serves");

/** Says where the cluster is, as a clause without a subject. */
export function whereaboutsOf(cluster: UnlistedCluster): string {
  const serving = servingHosts(cluster).map(oldHostText).join(", ");
  if (serving !== "") return `serves on ${serving}, outside this config`;
  return `last served on ${cluster.hosts.map(oldHostText).join(", ")}, outside this config`;
}
