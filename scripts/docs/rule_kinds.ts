/**
 * The tables of docs/refusals.md that say what `--accept` passes, and what each rule protects.
 *
 * @module
 */
import { type RuleName, ruleNames } from "../../src/model/problems/refusal.ts";
import { riskTexts, ruleKinds } from "../../src/model/problems/risk.ts";
import { row } from "./markdown.ts";

/** The page with both tables up to date. */
export function withRuleKinds(page: string): string {
  const risksOf = (rule: RuleName): readonly string[] =>
    (ruleKinds[rule].risks ?? []).map((name) => riskTexts[name].applies);
  return withTable(withTable(page, "risk", risksOf), "kind", (rule) => ruleKinds[rule].protects);
}

/** Rewrites the table whose first column is `heading`. Each label gets a row with the rules that have it. */
function withTable(page: string, heading: string, labelsOf: (rule: RuleName) => readonly string[]): string {
  const rows = [...new Set(ruleNames.flatMap(labelsOf))].map((label) =>
    row(label, ruleNames.filter((rule) => labelsOf(rule).includes(label)).join(", "))
  );
  const table = [row(heading, "rules"), row("-", "-"), ...rows].join("\n");
  return page.replace(new RegExp(`^\\| ${heading} +\\| rules .*\n(?:\\|.*\n)*`, "m"), () => `${table}\n`);
}
