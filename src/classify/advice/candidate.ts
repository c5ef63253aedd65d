/**
 * A way out (one option for repairing a cluster) as data. `wording.ts` turns it into sentences.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Trouble } from "../../model/io/fleet.ts";
import type { Aside, DataPlace, NodeFacts } from "../../model/facts/node.ts";
import type { UnlistedCluster } from "../../model/history/old_cluster.ts";
import type { Precondition } from "../../model/advice/precondition.ts";
import type { FailedTest } from "../../model/problems/problem.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Remedy } from "../../model/advice/remedy.ts";
import type { ClosedWay, Way } from "../../model/advice/way.ts";
import type { ReplacedMembers } from "../assessment/outdated_config.ts";

/**
 * All that `Next` and `Other` may say: five kinds of advice, or else where the rest of the log is. An action that fits
 * none of them is not advice (docs/design/advice.md). No action takes a sentence of advice: it has facts, or a finding
 * whose type demands its cure.
 */
export type Actions = Commands & Cures & Returns & Processes & Decisions & Fallbacks & OfRefusals;

/** The advice of a refusal. Its steps are of the same five kinds (`src/model/advice/advice_steps.ts`). */
interface OfRefusals {
  readonly follow: { readonly refusal: Refusal };
  readonly waitingEdit: { readonly node: string; readonly hold: Refusal };
  readonly liftObjections: { readonly objections: readonly Refusal[] };
}

/** A command of Quorate, or an edit of its config, that the rules have permitted on the same facts. */
interface Commands {
  /** Run `apply`. First fix the members that have `failed`, are `frozen`, or whose hosts have `moved` to another address. */
  readonly apply: {
    readonly change: Change;
    readonly failed: readonly string[];
    readonly frozen: readonly string[];
    readonly moved: readonly NodeFacts[];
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
  readonly finishRecovery: Commands["newCluster"] & { readonly isSurveyed: boolean };
  /** Find out whether `recover` can use the damaged data on these nodes. `args` is its dry run. */
  readonly surveyDisks: { readonly args: readonly string[]; readonly nodes: readonly string[] };
  /** Add the hosts of the voters with these peer URLs to the config. */
  readonly listVoters: { readonly urls: readonly string[] };
  /** Use the config of the cluster that serves on other hosts. */
  readonly listCluster: { readonly cluster: UnlistedCluster };
  readonly updateConfig: { readonly replacement: ReplacedMembers };
  readonly searchWider: Readonly<Record<never, never>>;
}

/** The cure of a failed test. It comes from the same finding as the cause that the screen shows. */
interface Cures {
  readonly cure: { readonly tests: readonly FailedTest[] };
  /**
   * Enough members run, but they have no leader. `isExplained`: the obstacles, or a cause that the plugin knows,
   * explain why.
   */
  readonly enableElection: {
    readonly nodes: readonly string[];
    readonly obstacles: readonly Obstacle[];
    readonly isExplained: boolean;
  };
}

/** A host or a disk comes back. */
interface Returns {
  /** Bring `count` of these nodes back. `objection`: why `apply` would still not start their members. */
  readonly bringBack: {
    readonly count: number;
    readonly nodes: readonly string[];
    readonly obstacles: readonly Obstacle[];
    readonly unlistedUrls: readonly string[];
    readonly objection: Refusal | undefined;
  };
  /** Bring back a cluster whose hosts the config lacks. `mayForget`: the config's own hosts have no cluster. */
  readonly bringClusterBack: { readonly cluster: UnlistedCluster; readonly mayForget: boolean };
  readonly awaitDisk: { readonly args: readonly string[]; readonly obstacles: readonly Obstacle[] };
  readonly findSnapshot: Readonly<Record<never, never>>;
}

/** A named process is stopped, started or left alone, or Quorate gets its access back. */
interface Processes {
  /** `why` describes the state, and is not advice. */
  readonly wait: { readonly why: string };
  readonly removeObstacles: { readonly obstacles: readonly Obstacle[] };
  readonly startByHand: { readonly nodes: readonly string[] };
  readonly testDisks: { readonly args: readonly string[]; readonly suspects: readonly NodeFacts[] };
}

/** A decision that only the operator can make. The other answers are further options, each with its own loss. */
interface Decisions {
  /** State in the config that the data is this service's, with these `members` or else with `existing: true`. */
  readonly claimData: { readonly members: readonly string[] | undefined };
  /** Bring back data that Quorate has set aside. */
  readonly copyBack: {
    readonly node: string;
    readonly place: DataPlace;
    readonly aside: Aside;
    readonly origin: DataOrigin;
  };
}

/** What is known about the age of data that was set aside. */
export type DataOrigin =
  | { readonly is: "replaced" }
  /** The data of the cluster `rival` may be newer. */
  | { readonly is: "rivalled"; readonly rival: string }
  | { readonly is: "dated"; readonly changedMs: number };

interface Fallbacks {
  /** These members have logged an error that no test explains. `refusal` also says what Quorate does meanwhile. */
  readonly readLog: { readonly nodes: readonly string[]; readonly refusal?: Refusal };
  readonly explain: { readonly node: string };
}

export type Action = {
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
    | { readonly kind: "noAccess"; readonly trouble: Trouble }
    | { readonly kind: "refused"; readonly refusal: Refusal }
  );

export interface CandidateWay extends Omit<Way, "text" | "instruction" | "effect"> {
  readonly action: Action;
  /** The running members that the operator has to stop first. */
  readonly toStop?: readonly NodeFacts[];
  /** The failed tests whose cures are all the manual work that this option needs. */
  readonly toCure?: readonly FailedTest[];
  /** Other hosts may serve the cluster, and this option would then be harmful. */
  readonly unlessOthersServe?: true;
}

/** The part of a refusal's advice that is recommended. */
export const firstStepOf = ({ firstStep, unblock }: Refusal): AdviceText => firstStep ?? unblock;

/** Two refusals with the same advice are one action. */
export const actionKey = ({ action }: CandidateWay): string =>
  JSON.stringify(action, (key, value) => {
    if (key === "refusal" && value !== undefined) return firstStepOf(value);
    return typeof value === "bigint" ? String(value) : value;
  });

/** Keeps the first of several options with the same action. */
export function withoutRepeats(ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const keys = ways.map(actionKey);
  return ways.filter((way, at) => keys.indexOf(actionKey(way)) === at);
}

/** The result of checking one kind of repair (a rung) against the rules. */
export type Attempt = CandidateWay | ClosedWay;

export const isOpen = (attempt: Attempt): attempt is CandidateWay => "action" in attempt;
export const isClosed = (attempt: Attempt): attempt is ClosedWay => "objections" in attempt;
