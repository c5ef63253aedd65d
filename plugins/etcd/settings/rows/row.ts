/**
 * What a row of etcd's table has besides the decision: how the plugin treats the setting, and which versions know it.
 *
 * @module
 */
import type { SettingRow } from "quorate";

export type EtcdTrait =
  /** It follows from other options, or from the state of the cluster. So `options.env` must not set it. */
  | "computed"
  /** Adoption does not write it into `options.env`. */
  | "notAdopted"
  /** A member that has lost its settings does not get it from its peers. */
  | "notCopied"
  /** It belongs to one member, but some rule reads it. So the node check reports it from every source, as all other kinds. */
  | "judged"
  /** A change of its value is not reported: each repair writes it again, or S3 has compared it. */
  | "notCompared"
  /** It matters only for a start on an empty disk. */
  | "firstStart"
  /** It may give a first start a member list that Quorate cannot read. */
  | "mayListMembers"
  /** It has URLs on which the member listens. */
  | "listener"
  /** It has URLs at which others reach the member. */
  | "advertised"
  /** etcd reads the variable itself, and has no flag for it. */
  | "withoutFlag"
  /** Its variable began with `ETCD_EXPERIMENTAL_` before 3.6. etcd 3.6 has both names, and 3.7 only this one. */
  | "renamed";

export type EtcdRow = SettingRow<EtcdTrait> & {
  /** The first version that knows the setting. Omitted up to 3.5, because no cluster is downgraded to 3.4. */
  readonly since?: string;
  /** The first version that no longer knows it. */
  readonly removedIn?: string;
  /** What to use in a version that does not know it. */
  readonly instead?: string;
  /** For a feature gate: the variable that had its effect up to 3.6. */
  readonly formerly?: string;
};

export const FEATURE_GATES = "ETCD_FEATURE_GATES";

/** Each feature gate is a setting of its own. */
export const gate = (name: string): string => `${FEATURE_GATES}.${name}`;

export const OF_FIRST_START: readonly EtcdTrait[] = ["computed", "judged", "notCompared", "firstStart"];
