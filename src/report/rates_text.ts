/**
 * The rates of the members as text.
 *
 * @module
 */
import type { MeasuredRate, Rates, Resource } from "../model/problems/diagnosis.ts";
import { duration } from "../model/text/duration.ts";
import { columns, type Line, type Span } from "./lines.ts";

/** The resources that every member uses, so a missing measurement of them is worth mentioning. */
const COMMON: readonly Resource[] = ["disk", "CPU", "memory", "network"];

export function rateText(value: number, unit: MeasuredRate["unit"]): string {
  if (unit === "share") return `${Math.round(100 * value)}%`;
  return value < 1000 ? `${value.toFixed(value < 10 ? 1 : 0)} ms` : duration(value);
}

/** The table of rates for `explain`. It does not name the bottlenecks, because the findings already do. */
export const ratesText = (node: string, rates: Rates): readonly Line[] => [
  ...ratesTable(rates),
  ...rates.bottlenecks.length > 0 ? [] : [[
    wasCompared(node, rates)
      ? `  No known rate of ${node} stands out.`
      : `  The rates of ${node} could not be compared.`,
  ]],
];

/** Whether any rate of this node was measured. Its peers measure its links even if its own host has not answered. */
const wasCompared = (node: string, { values }: Rates): boolean =>
  values.some(({ resource, byNode }) =>
    resource !== "network" && Object.hasOwn(byNode, node) && Object.keys(byNode).length > 1
  );

/** One row for each rate, and one column for each member. */
function ratesTable({ seconds, nodes, values }: Rates): readonly Line[] {
  const shown = values.filter(({ resource, byNode }) =>
    COMMON.includes(resource) || Object.keys(byNode).length > 0
  );
  const cell = ({ byNode, unit, high }: MeasuredRate, node: string): Span => {
    const value = byNode[node];
    if (typeof value !== "number") return ["dim", "unknown"];
    return high.includes(node) ? ["yellow", rateText(value, unit)] : rateText(value, unit);
  };
  return columns([
    [`OVER ${seconds} s`, ...nodes].map((name): Span => ["dim", name]),
    ...shown.map((rate) => [rate.label, ...nodes.map((node) => cell(rate, node))]),
  ], "  ");
}
