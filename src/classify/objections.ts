/**
 * Evaluates the list of rules (`src/rules/rules.ts`). No other module reads that list.
 *
 * @module
 */
import { type Change, subjectOf } from "../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import type { Member } from "../model/facts/observation.ts";
import {
  allObjections,
  distinct,
  eachOf,
  needsOperator,
  type Objection,
  type Refusal,
} from "../model/problems/refusal.ts";
import { unlessAccepted } from "../rules/policy/accepted_risks.ts";
import type { ChangePath, ChangeRule, Leaving, RuleInput, RuleScope } from "../rules/rule.ts";
import { rules } from "../rules/rules.ts";

/** Why the cluster that the nodes show may not be this service. */
export const clusterObjections = (input: RuleInput): readonly Objection[] =>
  askAboutService("cluster", input);

/** The objections if the operator has paused all changes. */
export const pauseObjections = (input: RuleInput): readonly Objection[] => askAboutService("pause", input);

/** Why Quorate cannot run commands on a node. With `start`, also why no member can be started there. */
export function nodeObjection(
  node: Pick<HostNode, "name">,
  facts: NodeFacts | undefined,
  purpose?: "start",
): Refusal | undefined {
  return allObjections(rules.map((rule) => {
    const isAsked = rule.about === "node" || (rule.about === "start" && purpose === "start");
    return isAsked ? rule.check(node, facts) : undefined;
  }));
}

/** Why a member may not leave the cluster. `successor` is the new node that takes its place. */
export function leavingObjection(
  input: RuleInput & Pick<Leaving, "removals">,
  member: Member,
  successor?: HostNode,
): Refusal | undefined {
  const leaving = { member, successor, removals: input.removals };
  return rules.flatMap((rule) => rule.about === "leaving" ? rule.check(input, leaving) ?? [] : [])[0];
}

/** Like `leavingObjection`, for advice and predictions. They ignore an objection that ends without an operator. */
export function lastingLeavingObjections(...asked: Parameters<typeof leavingObjection>): readonly Refusal[] {
  return eachOf(leavingObjection(...asked)).filter(needsOperator);
}

/** Every objection to the safety of a change, the most important one first. */
export function objectionsTo(input: RuleInput, change: Change): readonly Objection[] {
  const objections = askAboutChange("change", input, change);
  // The node of any other change was tested when the change was chosen. A committed recovery has no choice left.
  if (!isRecovery(change) || change.decided) return objections;
  return distinct([...objections, nodeObjection(change.node, input.seen.nodes[change.node.name])]);
}

/** Why a safe change may not be made now. The id of a plan covers the change anyway, because that may differ by manager. */
export const policyObjections = (input: RuleInput, change: Change): readonly Objection[] =>
  input.target.policy.previewsPlan ? [] : askAboutChange("policy", input, change);

/**
 * Evaluates all rules for a change that is made outside the loop of `apply`. Returns the objections of the first kind
 * of rule that has any.
 */
export function objectionsToRunning(input: RuleInput, change: Change): readonly Objection[] {
  const onPath = { ...input, path: pathOf(input, change) };
  const answers = [
    clusterObjections(onPath),
    pauseObjections(onPath),
    objectionsTo(onPath, change),
    policyObjections(onPath, change),
  ];
  return answers.find((objections) => objections.length > 0) ?? [];
}

function askAboutService(about: "cluster" | "pause", input: RuleInput): readonly Objection[] {
  return rules.flatMap((rule) =>
    rule.about === about && appliesOn(input.path ?? "loop", rule) ? eachOf(rule.check(input)) : []
  );
}

function askAboutChange(about: ChangeRule["about"], input: RuleInput, change: Change): readonly Objection[] {
  const path = pathOf(input, change);
  const objections: Objection[] = [];
  for (const rule of rules) {
    if (rule.about !== about || !appliesOn(path, rule)) continue;
    const raised = unacceptedObjections(rule, input, change);
    objections.push(...raised);
    if (rule.isFinal && raised.length > 0) break;
  }
  return distinct(objections);
}

function unacceptedObjections(
  { check, risk }: ChangeRule,
  input: RuleInput,
  change: Change,
): readonly Objection[] {
  const objections = eachOf(check(input, change));
  if (risk === undefined) return objections;
  // Record the risk as a stop of the node, so that its acceptance is used up when that node stops.
  const isStop = change.case === "task" || change.case === "repairConfig";
  const about = isStop
    ? { name: risk, step: "stop", of: change.node.name }
    : { name: risk, step: change.case, of: subjectOf(change) };
  return objections.flatMap((objection) => unlessAccepted(input.seen, objection, about) ?? []);
}

const isRecovery = (change: Change): change is Change & { readonly case: "recover" | "restore" } =>
  change.case === "recover" || change.case === "restore";

const pathOf = ({ path }: RuleInput, change: Change): ChangePath =>
  path ?? (isRecovery(change) ? "recovery" : "loop");

const appliesOn = (path: ChangePath, { only, except = [] }: RuleScope): boolean =>
  (only === undefined || only.includes(path)) && !except.includes(path);
