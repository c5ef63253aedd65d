/**
 * The one type for "something is wrong, and this is what helps". Refusals, warnings, adoption remarks, readiness gaps and
 * audit findings are all problems. `evidence` and `unblock` are for people: code branches only on the other fields.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import type { ManualEffect } from "../advice/manual_work.ts";
import type { Precondition } from "../advice/precondition.ts";
import type { Reason } from "./reason.ts";
import type { Remedy } from "../advice/remedy.ts";

/** `proven`: Quorate has observed it. `probable`: the evidence points to it. `unknown`: Quorate could not check it. */
export type Certainty = "proven" | "probable" | "unknown";

/** Something that is wrong, or that would go wrong, with its remedies. */
export interface Problem {
  /** The nodes that have the problem; empty for the whole service. Defaults to the nodes that `reason` names. */
  readonly nodes?: readonly string[];
  /** What was seen, in one or two sentences that name nodes, ids and values. */
  readonly evidence: string;
  /** The machine-readable form of `evidence`. Custom playbooks and plugins may omit it. */
  readonly reason?: Reason;
  /** Defaults to the certainty of `reason`, or to `unknown` if there is no reason. */
  readonly certainty?: Certainty;
  /** What an operator can do about it. */
  readonly unblock?: string;
  /** How the manual work in `unblock` affects members. By default it is derived from `remedies` and `preconditions`. */
  readonly effect?: ManualEffect | undefined;
  /** The recommended part of `unblock`. Only set if `unblock` also names alternatives. */
  readonly firstStep?: AdviceText;
  /** The commands and config edits that `unblock` names, as data. Each one is an alternative; the first is recommended. */
  readonly remedies?: readonly Remedy[];
  /** The conditions that an operator has to meet before using a remedy. By default they are derived from `reason`. */
  readonly preconditions?: readonly Precondition[];
  /**
   * The acknowledged writes that the recommended remedy may lose. Null only with proof that it loses none. Omitted if
   * that is unknown.
   */
  readonly loses?: string | null;
  /** False if an operator has nothing to do: a later run continues, or everything stays as it is. @default true */
  readonly actionable?: false;
}

/** A problem whose advice may appear under `Next`. */
export type AdvisedProblem = Problem & { readonly unblock?: AdviceText };

/** Replaces a problem's advice. A spread of a generic problem would accept any string. */
export const withUnblock = <Advised extends Problem>(
  problem: Advised,
  unblock: AdviceText,
  firstStep = problem.firstStep,
): Advised => ({ ...problem, unblock, ...firstStep && { firstStep } });

/**
 * A test that has failed, with its cure. One finding has both, so the cause and the advice cannot disagree. `nodes` has
 * only the nodes on which the test has failed.
 */
export type Cause = Problem & {
  readonly certainty: "proven";
  readonly nodes: readonly string[];
  readonly unblock: AdviceText;
};

/** A cause whose cure is also given as data. */
export type FailedTest = Cause & Required<Pick<Problem, "preconditions">>;

/** Whether a host's SSH key is changed, unknown or revoked. Only an operator can end that, so its alert does not wait. */
export const hasUntrustedHostKey = ({ reason }: Problem): boolean =>
  reason?.kind === "unreachable" && reason.trouble?.startsWith("hostKey") === true;

/** Whether two clusters serve at once. */
export const isSplit = ({ reason }: Problem): boolean =>
  reason?.kind === "twoLeaders" || (reason?.kind === "twoClusters" && reason.clusters.length > 1);

/** The nodes that have the problem. */
export function nodesOf({ nodes, reason }: Problem): readonly string[] {
  if (nodes !== undefined) return nodes;
  if (reason === undefined) return [];
  if (reason.kind === "quorumLost") return reason.missing;
  if ("node" in reason && reason.node !== undefined) return [reason.node];
  return "nodes" in reason ? reason.nodes ?? [] : [];
}
