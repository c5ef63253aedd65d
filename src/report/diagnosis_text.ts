/**
 * A diagnosis as text: its first lines for `status` and for runs, and all of it for `explain`.
 *
 * @module
 */
import {
  bottleneckOf,
  type Diagnosis,
  type DiagnosisFinding,
  SUMMARY_LINES,
} from "../model/problems/diagnosis.ts";
import { blank, type Line } from "./lines.ts";

const findingLine = (indent: string) => ({ kind, text, time }: DiagnosisFinding): Line => [
  ["dim", `${indent}${kind.padEnd(8)} `],
  text,
  ["dim", time === undefined ? "" : ` [${kind === "differs" ? "changed " : ""}${time}]`],
];

const gapLine = (indent: string) => (gap: string): Line => [["dim", `${indent}unknown  `], ["yellow", gap]];

/** The first findings of a diagnosis. If there are none, it says what could not be read, if anything. */
export const diagnosisSummary = ({ node, findings, gaps }: Diagnosis): readonly Line[] =>
  findings.length + gaps.length === 0 ? [] : [
    [["yellow", `  evidence on ${node}`], [
      "dim",
      ` (the order is a guess; all of it: quorate explain ${node})`,
    ]],
    ...findings.slice(0, SUMMARY_LINES).map(findingLine("    ")),
    ...findings.length === 0 ? gaps.slice(0, SUMMARY_LINES).map(gapLine("    ")) : [],
  ];

/** What may be wrong with a member: its leading difference, and its first bottleneck. Only `explain NODE` shows this. */
export function guessesOf(diagnosis: Diagnosis): readonly string[] {
  const { lead, rates } = diagnosis;
  const slow = bottleneckOf(diagnosis);
  return [
    ...slow === undefined ? [] : [`Probably ${slow.subject}: over ${rates?.seconds} s, ${slow.evidence}.`],
    ...lead?.suspect === undefined ? [] : [`Probably: ${lead.suspect}.`],
  ];
}

export function diagnosisText({ findings, peers, healthyAt, gaps }: Diagnosis): readonly Line[] {
  const compared = [
    ...peers.length === 0 ? [] : [`the healthy ${peers.length === 1 ? "peer" : "peers"} ${peers.join(", ")}`],
    ...healthyAt === undefined ? [] : [`its own healthy state of ${healthyAt}`],
  ];
  if (findings.length + compared.length === 0 && gaps.length > 0) return gaps.map(gapLine("  "));
  const basis = compared.length === 0
    ? "There is no healthy peer and no recorded healthy state, so only unhealthy members could be compared."
    : `Compared with ${compared.join(", and with ")}.`;
  return [
    ...findings.map(findingLine("  ")),
    ...findings.length === 0 && gaps.length === 0 ? [["  no difference and no error was found"]] : [],
    ...gaps.map(gapLine("  ")),
    blank,
    [["dim", `  ${basis}${findings.length > 1 ? " Each line is a fact; their order is a guess." : ""}`]],
  ];
}
