/**
 * A way out (one option for repairing a cluster) as data. `wording.ts` turns it into sentences.
 *
 * @module
 */
import type { Change } from "../../model/change.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Precondition } from "../../model/precondition.ts";
import type { Problem } from "../../model/problem.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Remedy } from "../../model/remedy.ts";
import type { ClosedWay, Way } from "../../model/way.ts";

/** What the operator does, by kind. */
export interface Actions {
  /** Run `apply`. First fix the members that have `failed`, are `frozen`, or whose hosts have `moved` to another address. */
  readonly apply: {
    readonly change: Change;
    readonly failed: readonly string[];
    readonly frozen: readonly string[];
    readonly moved: readonly NodeFacts[];
  };
  readonly wait: { readonly why: string };
  /** Follow the advice that a rule or a plugin has written. */
  readonly follow: { readonly advice: string };
  /** Find and fix the cause on this node. `advice` also says what Quorate will do if the operator does not. */
  readonly fixCause: { readonly advice: string; readonly node: string };
  readonly liftObjections: { readonly objections: readonly Refusal[] };
  readonly removeObstacles: { readonly obstacles: readonly Obstacle[] };
  readonly fixErrors: { readonly failed: readonly string[] };
  /** Fix the members of a cluster of which no host has any data. `advice` says how to continue. */
  readonly fixBeforeFirstStart: { readonly failed: readonly string[]; readonly advice: string };
  /** State in the config that the data is this service's, with these `members` or else with `existing: true`. */
  readonly claimData: { readonly members: readonly string[] | undefined };
  readonly startByHand: { readonly nodes: readonly string[] };
  /** Bring `count` of these nodes back. `objection`: why `apply` would still not start their members. */
  readonly bringBack: {
    readonly count: number;
    readonly nodes: readonly string[];
    readonly obstacles: readonly Obstacle[];
    readonly unlistedUrls: readonly string[];
    readonly objection: Refusal | undefined;
  };
  /**
   * Enough members run, but they have no leader. `isExplained`: the obstacles, or a cause that the plugin knows,
   * explain why.
   */
  readonly enableElection: {
    readonly nodes: readonly string[];
    readonly obstacles: readonly Obstacle[];
    readonly isExplained: boolean;
  };
  readonly rebuild: {
    readonly node: string;
    readonly isEmpty: boolean;
    readonly toConfirm: Refusal | undefined;
    readonly toLift: readonly Refusal[];
  };
  readonly rejoin: { readonly node: string };
  readonly replace: { readonly node: string };
  /** Run `recover` or `restore` with these arguments. */
  readonly newCluster: { readonly args: readonly string[]; readonly toLift: readonly Refusal[] };
  readonly finishRecovery: Actions["newCluster"] & { readonly isSurveyed: boolean };
  readonly awaitDisk: { readonly args: readonly string[]; readonly obstacles: readonly Obstacle[] };
  readonly testDisks: { readonly args: readonly string[]; readonly suspects: readonly NodeFacts[] };
  /** Find out whether `recover` can use the damaged data on these nodes. `args` is its dry run. */
  readonly surveyDisks: { readonly args: readonly string[]; readonly nodes: readonly string[] };
  readonly findSnapshot: Readonly<Record<never, never>>;
  /** Bring back data that Quorate has set aside. */
  readonly copyBack: { readonly advice: string };
  /** Fix these members, none of which has ever been in a quorum. */
  readonly fixFirstStart: { readonly failed: readonly string[] };
  /** Cure what these tests have found. */
  readonly cure: { readonly tests: readonly Problem[] };
  readonly speedUp: { readonly node: string };
  readonly searchWider: Readonly<Record<never, never>>;
}

type Action = {
  readonly [Kind in keyof Actions]: { readonly kind: Kind } & Actions[Kind];
}[keyof Actions];

/** One thing that keeps a member from voting. */
export type Obstacle =
  & {
    readonly node: string;
    readonly preconditions?: readonly Precondition[];
    readonly remedies?: readonly Remedy[] | undefined;
  }
  & (
    | {
      readonly kind:
        | "hostDown"
        | "notInConfig"
        | "maintenance"
        | "unreadable"
        | "unmounted"
        | "frozen"
        | "mute"
        | "failed";
    }
    | { readonly kind: "unit"; readonly verb: Extract<Remedy, { do: "unit" }>["verb"] }
    | { readonly kind: "wrongData"; readonly member: string }
    | { readonly kind: "moved"; readonly address: string }
    | { readonly kind: "expired"; readonly paths: readonly string[] }
    | { readonly kind: "other"; readonly advice: string }
  );

export interface CandidateWay extends Omit<Way, "text" | "instruction" | "effect"> {
  readonly action: Action;
  /** True if this option only repeats the advice of its refusal. */
  readonly isOwnAdvice?: boolean;
  /** The running members that the operator has to stop first. */
  readonly toStop?: readonly NodeFacts[];
  /** The failed tests whose cures are all the manual work that this option needs. */
  readonly toCure?: readonly Problem[];
  /** Other hosts may serve the cluster, and this option would then be harmful. */
  readonly unlessOthersServe?: true;
}

export const actionKey = ({ action }: CandidateWay): string =>
  JSON.stringify(action, (_key, value) => typeof value === "bigint" ? String(value) : value);

/** Keeps the first of several options with the same action. */
export function withoutRepeats(ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const keys = ways.map(actionKey);
  return ways.filter((way, at) => keys.indexOf(actionKey(way)) === at);
}

/** The result of checking one kind of repair (a rung) against the rules. */
export type Attempt = CandidateWay | ClosedWay;

export const isOpen = (attempt: Attempt): attempt is CandidateWay => "action" in attempt;
export const isClosed = (attempt: Attempt): attempt is ClosedWay => "objections" in attempt;
