/**
 * A plan for a person: each change, its steps, where each runs, the exact command, and the quorum afterwards.
 *
 * @module
 */
import { subjectOf } from "../model/change.ts";
import type { PlannedChange, PlannedStep, ServicePlan } from "../model/plan.ts";
import { quorumText } from "../model/quorum.ts";
import { gistOf, type Refusal } from "../model/refusal.ts";
import { noticeBlock, refusalBlock } from "./blocks.ts";
import { firstOf } from "./top_problems.ts";
import { blank, hang, type Line, type Span } from "./lines.ts";
import { serviceNotices } from "./notices.ts";
import { count, quorumLine, stateOf } from "./format.ts";

/** One service's plan, after the trouble that no change ends, and what is known of the versions that run. */
export function planText(plan: ServicePlan): readonly Line[] {
  const { first, rest } = firstOf(plan.seen, plan.refusals);
  return [
    [["bold", `${plan.name} (${plan.plugin}): `], headline(plan, first)],
    [["dim", "  state         "], quorumLine(stateOf(plan.seen.state, plan.refusals), plan.seen.quorum)],
    ...(first.length === 0 ? [] : [blank, ...refusalBlock(first)]),
    ...plan.changes.flatMap((change, i) => [blank, ...changeText(change, i + 1)]),
    ...(rest.length === 0 ? [] : [blank, ...refusalBlock(rest)]),
    ...warningText(plan),
  ];
}

function warningText({ seen }: ServicePlan): readonly Line[] {
  const notices = Object.values(seen.nodes).flatMap(({ node, notices }) =>
    notices.filter((n) => n.code === "version").map((n) => ({ ...n, node }))
  );
  const all = [...notices, ...serviceNotices(seen)];
  return all.length === 0 ? [] : [blank, ...noticeBlock(all)];
}

function headline(plan: ServicePlan, first: readonly Refusal[]): Span {
  switch (plan.case) {
    case "steady":
      return first.length === 0
        ? ["green", "steady, nothing to do"]
        : ["yellow", "nothing to change, but a person is needed"];
    case "refused":
      return ["yellow", gistOf(plan.refusals)];
    case "quorumLost":
      return ["red", "the quorum is lost"];
    case "waiting":
      return ["yellow", "nothing can be said yet"];
    default:
      return ["cyan", `${count(plan.changes.length, "change")} pending`];
  }
}

/** One change; `n` is its place in a plan. */
export const changeText = (
  { change, exact, steps, quorumAfter }: PlannedChange,
  n?: number,
): readonly Line[] => [
  [
    ["bold", `  ${n === undefined ? "" : `${n}. `}${change.case} ${subjectOf(change)}`],
    ["dim", n === undefined ? "" : exact ? "  exact commands" : "  expected after that"],
  ],
  ...steps.flatMap((step, i) => stepText(step, `     ${`${i + 1}.`.padEnd(3)} `)),
  [["dim", "     quorum after  "], quorumText(quorumAfter)],
];

function stepText(step: PlannedStep, first: string): readonly Line[] {
  const indent = " ".repeat(first.length);
  // The effect is for the rules, and in the JSON: the title says the same in words.
  const guard = step.guard === undefined ? "" : `  ${step.guard}`;
  const lines: readonly Line[] = [
    [first, ["bold", step.id], ` on ${step.on}`, ["dim", guard]],
    [indent, step.title],
    ...(step.stops === undefined
      ? []
      : [[indent, ["yellow", `also stops ${step.stops.join(", ")}`]] as const]),
    ...(step.command === undefined ? [] : hang(`${indent}$ `, step.command, "cyan")),
  ];
  if (!step.skip) return lines;
  const [head, ...rest] = lines.map((line): Line => [["dim", line.map(bare).join("")]]);
  return head === undefined ? [] : [[...head, ["dim", "  done already: skipped"]], ...rest];
}

const bare = (span: Span): string => typeof span === "string" ? span : span[1];
