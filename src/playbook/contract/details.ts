/**
 * The typed facts that a plugin reads on a node besides its settings, and the upgrade marks that all plugins have among them.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { OwnerDetails } from "../../model/facts/owner.ts";
import type { Asks } from "./plugin.ts";

/** The marks that a node has while its member is being upgraded. */
export interface UpgradeMarks {
  /** The version before the upgrade, which can still be put back. */
  readonly former: string;
  /**
   * The number of seconds for which the process has run, or 0. It is set until the member has been healthy with its new
   * version.
   */
  readonly age: string;
  /** Set during a rollback: the binary with which the member did not become healthy. */
  readonly back: string;
  /** A binary that did not work on this node, although the former one did, as `programId` writes it. */
  readonly failed: string;
}

/** The `details` of a plugin whose own facts are `T`. A fact is undefined where it does not hold, or could not be read. */
export type PluginDetails<T = unknown> = {
  readonly [K in keyof (T & UpgradeMarks & OwnerDetails)]?: (T & UpgradeMarks & OwnerDetails)[K] | undefined;
};

/** Reads the details of a node: `const detailsOf: DetailsOf<Own> = (facts) => facts?.details ?? {}`. */
export type DetailsOf<T = unknown> = (facts: Pick<NodeFacts, "details"> | undefined) => PluginDetails<T>;

/** Reads the answers `former` and `failed`, which are marks of `quorate_mark`, and `age`. */
export const upgradeMarksIn = ({ former, age, failed }: Asks): PluginDetails => ({
  former: /^version=(.*)$/m.exec(former?.out ?? "")?.[1],
  age: age?.code === 0 ? age.out.trim() : undefined,
  back: /^program=(.*)$/m.exec(former?.out ?? "")?.[1],
  failed: /^program=(.*)$/m.exec(failed?.out ?? "")?.[1],
});
