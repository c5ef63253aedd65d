/**
 * What a person has to read: why a step failed, why a change is refused, and what to do now.
 *
 * @module
 */
import { labelOf } from "./headline.ts";
import type { Failure } from "../model/event.ts";
import { needsOperator, type Refusal } from "../model/refusal.ts";
import { hang, type Line } from "./lines.ts";

/** What was run where, what it said, what to do now. */
export const failureBlock = (failure: Failure): readonly Line[] => [
  ...hang("  where  ", failure.on),
  ...(failure.command === undefined ? [] : hang("  ran    ", failure.command)),
  ...hang("  error  ", failure.what, "red"),
  ...(failure.output?.trim() ? hang("  output ", failure.output) : []),
  ...hang("  fix    ", failure.next, "bold"),
];

/** The rule, what was seen, what unblocks it. A repeated refusal is printed once, and so is a shared fix. */
export const refusalBlock = (refusals: readonly Refusal[]): readonly Line[] =>
  [...new Map(refusals.map((r) => [`${r.rule} ${r.evidence}`, r])).values()].flatMap((r, at, all) => [
    ...hang(`  ${labelOf(r).padEnd(6)} `, r.evidence, "yellow"),
    ...r.risk === undefined && all[at + 1]?.unblock === r.unblock ? [] : hang("  fix    ", r.unblock, "bold"),
    ...r.risk === undefined || !needsOperator(r) ? [] : hang(
      "  or     ",
      `accept the risk: add \`--accept ${r.rule}\` to the command that makes this change`,
    ),
  ]);
