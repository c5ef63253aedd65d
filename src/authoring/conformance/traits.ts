/**
 * How the result of a scenario depends on the plugin.
 *
 * @module
 */

/** What a plugin may lack. */
export type OptionalFeature =
  /** A member joins while Quorate cannot reach the host of another. */
  | "addWhileUnmanaged"
  | "backup"
  | "certs"
  | "defrag"
  | "downgrade"
  | "fewerThanThree"
  /** A member joins while another one does not answer its peers. */
  | "joinWhileSilent"
  | "moveLeader"
  | "recover"
  | "restore"
  | "upgrade";

export interface Traits<Step> {
  /** The exit code and the message with which Quorate refuses each feature that the plugin lacks. */
  readonly lacks: { readonly [F in OptionalFeature]?: readonly [code: number, message: string] };
  /** Patterns of the differences between a step and its declared effect that are known, each with its reason. */
  readonly deviations?: readonly RegExp[];
  /** The options without which a dead host is not replaced. */
  readonly toReplaceDeadHost?: object;
  /** A member that has lost its data returns with its former id. If omitted, either is accepted. */
  readonly keepsIds?: boolean;
  /**
   * For a member whose process does other work too. It checks a former member, which is neither fenced nor has its data set
   * aside.
   */
  readonly mustBeReleased?: (role: string) => Step;

  /** Needed unless `lacks` has `certs`: the options that name a signer, and a port on which a member presents its certificate. */
  readonly tls?: { readonly options: object; readonly port: number; readonly isAlwaysIssued?: true };

  /** The bootstrap forms a cluster of one, which the other members join with `add`. */
  readonly growsFromOne?: boolean;
  /** The playbook has tasks, which may become due in any scenario. */
  readonly hasTasks?: boolean;
  /** `versions` are in ascending order. An upgrade goes from each to the next. */
  readonly simulator?: { readonly versions: readonly string[] };
}
