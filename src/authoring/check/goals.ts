/**
 * Checks that the declared effects of each case add up to its goal. The safety rules only forbid steps, so they do not
 * notice a missing step.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { sampleCase } from "../../plan/sample.ts";
import { latesOf } from "../../playbook/dsl/command.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership } from "../../playbook/dsl/effect_traits.ts";
import type { Probe } from "../../playbook/dsl/probe.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { assumeHealthy, project } from "../../playbook/projection.ts";
import { contextOf } from "../load/samples.ts";
import type { AuthoringFinding, ServiceUnderCheck, Variant } from "./finding.ts";

export const isRefused = ({ steps }: Variant): boolean => steps.some(({ action }) => action.do === "refuse");

/** At most one finding for each case. */
export function goalFindings(subject: ServiceUnderCheck): readonly AuthoringFinding[] {
  const findings = new Map<string, AuthoringFinding>();
  for (const variant of subject.variants.filter((one) => !isRefused(one))) {
    const row = variant.change.case === "task" ? variant.about : variant.change.case;
    const missed = missedGoal(variant, subject);
    if (missed === undefined || findings.has(row)) continue;
    findings.set(row, {
      severity: "error",
      message: `the case ${variant.about} is incomplete: ${missed}`,
      hint: "add the missing phase or operation, or declare the effect of the step that does this",
      row,
    });
  }
  return [...findings.values(), ...anonymousRemoval(subject)];
}

/** A plugin without backups refuses a change that needs a snapshot, so its steps are checked without one. */
export function sampleSteps(
  { service, target }: Pick<ServiceUnderCheck, "service" | "target">,
  change: Change,
  seen: Observation,
): readonly Step[] {
  const steps = service.steps(change, { seen, ...contextOf(target, target.policy.backup !== false) });
  const needsSnapshot = steps.some(({ action }) => action.do === "refuse" && action.rule === "S18");
  return needsSnapshot ? service.steps(change, { seen, ...contextOf(target, false) }) : steps;
}

function stepsOf(subject: ServiceUnderCheck, change: Change, seen: Observation): readonly Step[] {
  try {
    return sampleSteps(subject, change, seen);
  } catch {
    return []; // The loader reports the exceptions of a case.
  }
}

const afterSteps = (seen: Observation, steps: readonly Step[]): Observation =>
  steps.reduce((state, { effect }) => project(state, effect), seen);

function missedGoal(variant: Variant, subject: ServiceUnderCheck): string | undefined {
  const { change, steps } = variant;
  const has = (node: string, ...kinds: readonly Effect["does"][]): boolean =>
    steps.some(({ effect }) => kinds.includes(effect.does) && "node" in effect && effect.node === node);
  const needs = (what: string, { name }: { readonly name: string }, ...kinds: readonly Effect["does"][]) =>
    has(name, ...kinds) ? undefined : `no step ${what} ${name}`;
  const start = (node: { readonly name: string }) => needs("starts", node, "starts", "restarts", "reboots");
  switch (change.case) {
    case "bootstrap": {
      // A founder may form a cluster of one, which the others join with `add`.
      const latched = change.nodes.filter(({ name }) => has(name, "latches"));
      const founders = latched.length === 1 ? latched : change.nodes;
      return founders.map(start).find((missed) => missed !== undefined);
    }
    case "restart":
      return change.nodes.map(start).find((missed) => missed !== undefined);
    case "add":
      return start(change.node) ?? missedVote(variant, change.node.name, subject);
    case "remove":
      return missedRemoval(variant, change.member.id);
    case "replace":
      // The successor of a dead member may join in the next change.
      if (change.dead && !has(change.node.name, "registersLearner", "starts", "promotes")) {
        return missedRemoval(variant, change.member.id);
      }
      return start(change.node) ?? missedVote(variant, change.node.name, subject) ??
        // A healthy member may leave in the next change.
        (change.dead ? missedRemoval(variant, change.member.id) : undefined);
    case "repairWiped":
      return start(change.node) ?? missedVote(variant, change.node.name, subject) ??
        missedEmptyCheck(steps, change.node.name);
    case "repairCrashed":
      return start(change.node);
    case "upgrade":
    case "downgrade":
      return needs("restarts", change.node, "starts", "restarts", "reboots");
    case "retire":
    case "rebuild":
      return needs("sets aside the data of", change.node, "setsAside");
    case "prune":
      return needs("deletes old data on", change.node, "prunes");
    case "recover":
    case "restore":
      return needs("puts the new data in place on", change.node, "succeeds") ?? start(change.node);
    case "repairConfig":
      return change.latchOnly ? needs("writes the identity record of", change.node, "latches") : undefined;
    case "task":
    case "quorumLost":
      return undefined;
  }
}

/**
 * Says what is missing if the node does not become a voter. While the node is a learner, the case `add` is due again, so a
 * playbook may also promote it in a second change.
 */
function missedVote(
  { change, seen, steps }: Variant,
  node: string,
  subject: ServiceUnderCheck,
): string | undefined {
  const after = assumeHealthy(afterSteps(seen, steps), [node]);
  const role = memberOn(after, node)?.role;
  if (role === undefined) return `no step adds ${node} to the member list`;
  if (role === "voter") return undefined;
  const isPromotedLater = stepsOf(subject, change, after).some(({ effect }) => effect.does === "promotes");
  return isPromotedLater ? undefined : `no step promotes ${node}, so it stays a learner`;
}

function missedRemoval({ steps }: Variant, id: string): string | undefined {
  const leaves = steps.some(({ effect }) =>
    (effect.does === "removes" && effect.member === id) ||
    (effect.does === "starts" && effect.inherits === id)
  );
  return leaves ? undefined : "no step removes the old member";
}

/**
 * A disk may have been mounted again since the node check. A step must test for that, because its member must then not be
 * removed.
 */
function missedEmptyCheck(steps: readonly Step[], node: string): string | undefined {
  const firstChange = steps.findIndex(({ effect }) => changesMembership(effect) || effect.does === "starts");
  const isChecked = steps.slice(0, firstChange + 1).some(({ action, onlyIf }) =>
    (action.do === "must" && asksForEmptyData(action.hold)) ||
    (onlyIf !== undefined && asksForEmptyData(onlyIf))
  );
  return isChecked
    ? undefined
    : `no step checks that the data of ${node} is still gone (the phase checkEmpty)`;
}

function asksForEmptyData(probe: Probe): boolean {
  if ("probes" in probe) return probe.probes.some(asksForEmptyData);
  return probe.ask === "fact" && (probe.fact === "dataEmpty" || probe.fact === "dataBlank");
}

/** Finds a removal command that does not name its member. If it runs on another node, it removes the wrong member or none. */
function anonymousRemoval(subject: ServiceUnderCheck): readonly AuthoringFinding[] {
  const [one, other] = subject.target.desired.slice(-2).map((node) => {
    const { seen } = sampleCase(subject.target, "remove");
    const member = memberOn(seen, node.name);
    const steps = member === undefined ? [] : stepsOf(subject, { case: "remove", member, node }, seen);
    return steps.find(({ effect, on }) =>
      effect.does === "removes" && !("node" in on && on.node === node.name)
    );
  });
  if (one?.action.do !== "run" || latesOf(one.action.command).length > 0) return [];
  if (JSON.stringify(one.action) !== JSON.stringify(other?.action)) return [];
  return [{
    severity: "error",
    message: "the command that removes a member is the same for every member",
    hint: "it does not run on the node that leaves, so pass it the id or the address of that member",
    near: ["remove:", "remove("],
  }];
}
