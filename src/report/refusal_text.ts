/**
 * Failed steps and refusals as blocks of text.
 *
 * @module
 */
import { labelOf } from "./headline.ts";
import type { Failure } from "../model/runs/event.ts";
import { needsOperator, type Refusal } from "../model/problems/refusal.ts";
import { hang, type Line } from "./lines.ts";

/** The node, the command, its error and output, and the fix. */
export const failureBlock = (failure: Failure): readonly Line[] => [
  ...hang("  where  ", failure.on),
  ...(failure.command === undefined ? [] : hang("  ran    ", failure.command)),
  ...hang("  error  ", failure.what, "red"),
  ...(failure.output?.trim() ? hang("  output ", failure.output) : []),
  ...hang("  fix    ", failure.next, "bold"),
];

/** The rule, the evidence and the fix. A repeated refusal is printed once, and so is a shared fix. */
export function refusalBlock(refusals: readonly Refusal[]): readonly Line[] {
  const byEvidence = new Map(refusals.map((refusal) => [`${refusal.rule} ${refusal.evidence}`, refusal]));
  const distinct = [...byEvidence.values()];
  return distinct.flatMap((refusal, index) => {
    const { rule, evidence, unblock, risk } = refusal;
    const sharesFixWithNext = risk === undefined && distinct[index + 1]?.unblock === unblock;
    const canBeAccepted = risk !== undefined && needsOperator(refusal);
    const acceptance = `accept the risk: add \`--accept ${rule}\` to the command that makes this change`;
    return [
      ...hang(`  ${labelOf(refusal).padEnd(6)} `, evidence, "yellow"),
      ...sharesFixWithNext ? [] : hang("  fix    ", unblock, "bold"),
      ...canBeAccepted ? hang("  or     ", acceptance) : [],
    ];
  });
}

/** The line that offers `--accept` for the refusals that a first screen shows. */
export function acceptanceLines(refusals: readonly Refusal[], command = ""): readonly Line[] {
  const risks = refusals.filter((refusal) => refusal.risk && needsOperator(refusal));
  const flags = [...new Set(risks.map(({ rule }) => `--accept ${rule}`))].join(" ");
  return flags === ""
    ? []
    : [[`To accept the risk instead, add \`${flags}\`${command && ` to \`${command}\``}.`]];
}
