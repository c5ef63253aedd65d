/**
 * The rates of the members as text.
 *
 * @module
 */
import type { MeasuredRate, Rates, Resource } from "../model/diagnosis.ts";
import { duration } from "../model/duration.ts";
import { columns, type Line, type Span } from "./lines.ts";

/** The resources that every member uses, so a missing measurement of them is worth mentioning. */
const COMMON: readonly Resource[] = ["disk", "CPU", "memory", "network"];

export function rateText(value: number, unit: MeasuredRate["unit"]): string {
  if (unit === "share") return `${Math.round(100 * value)}%`;
  return value < 1000 ? `${value.toFixed(value < 10 ? 1 : 0)} ms` : duration(value);
}

/** The text for a measurement in which no member stands out. It claims nothing about what could not be compared. */
export function nothingStandsOut({ seconds, nodes, values }: Rates): string {
  const read = nodes.filter((node) =>
    values.some(({ resource, byNode }) => resource !== "network" && Object.hasOwn(byNode, node))
  );
  const compared = COMMON.filter((wanted) =>
    read.length > 1 &&
    values.some(({ resource, byNode }) =>
      resource === wanted && read.every((node) => Object.hasOwn(byNode, node))
    )
  );
  const missing = [
    ...COMMON.filter((resource) => !compared.includes(resource)),
    ...nodes.filter((node) => !read.includes(node)),
  ];
  const list = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(compared);
  const sentences = compared.length === 0 ? ["The speed of the members could not be compared."] : [
    `In ${seconds} s, no member's ${list} stood out.`,
    ...missing.length === 0 ? [] : [`Not compared: ${missing.join(", ")}.`],
  ];
  return [...sentences, ...values.filter(({ high }) => high.length > 0).slice(0, 1).map(highText)].join(" ");
}

/**
 * Describes a rate that is high on several members. Members that share a slow disk or a hypervisor are all slow, and
 * none stands out.
 */
function highText({ label, unit, byNode, high }: MeasuredRate): string {
  const most = Math.max(...Object.values(byNode));
  return `High on ${high.join(", ")}: ${label}, up to ${rateText(most, unit)}.`;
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
