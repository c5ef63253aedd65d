/**
 * `audit` as text. One service fits a terminal of 80 columns and 24 lines, unless it has many traps.
 *
 * @module
 */
import {
  type Audit,
  type AuditEvent,
  type AuditFinding,
  type AuditOutcome,
  auditOutcomes,
  type AuditRow,
} from "../../model/audit.ts";
import { quorumLine } from "../../report/format.ts";
import { blank, type Line, type Span, type Style } from "../../report/lines.ts";
import { COLUMNS, wrap } from "../../report/wrap.ts";
import { outageLines } from "./outage_text.ts";

export const EVENTS: Readonly<Record<AuditEvent, string>> = {
  processCrash: "A process crashes",
  diskLoss: "A disk is lost",
  hostLoss: "A host is lost",
  zoneLoss: "A zone is lost",
  powerLoss: "All hosts lose power",
  databaseFull: "The database fills",
  certificateExpiry: "A certificate expires",
  patchDay: "Patch day",
  totalLoss: "All data is lost",
  managerLoss: "The management node dies",
};

export const OUTCOMES: Readonly<Record<AuditOutcome, readonly [Style, string]>> = {
  dangerous: ["red", "dangerous"],
  unprotected: ["yellow", "unprotected"],
  unknown: ["dim", "unknown"],
  alertOnly: ["cyan", "alert only"],
  handled: ["green", "automatic"],
  notApplicable: ["dim", "n/a"],
};

/** "2 dangerous, 1 unknown, 7 handled automatically". */
export const tally = (audits: readonly Audit[]): Line =>
  auditOutcomes.filter((outcome) => outcome !== "notApplicable").flatMap((outcome): readonly Span[] => {
    const { length } = audits.flatMap(({ rows }) => rows).filter((row) => row.outcome === outcome);
    const [style, word] = OUTCOMES[outcome];
    return length === 0
      ? []
      : [", ", [style, `${length} ${outcome === "handled" ? "handled automatically" : word}`]];
  }).slice(1);

export const evidenceOf = ({ evidence, nodes }: AuditFinding): string =>
  nodes === undefined ? evidence : `${evidence} (${nodes.join(", ")})`;

/** The first finding, and the first of each further trap that no earlier row shows. */
export function headlines({ rows }: Audit, row: AuditRow): readonly AuditFinding[] {
  const earlier = rows.slice(0, rows.indexOf(row)).flatMap(({ findings }) => findings);
  return row.findings.filter((one, at) =>
    at === 0 ||
    (one.trap !== undefined &&
      [...earlier, ...row.findings.slice(0, at)].every(({ trap }) => trap !== one.trap))
  );
}

const SCREEN_LINES = 24;
const INDENT = " ".repeat(13);
const WIDTH = COLUMNS - INDENT.length;

/** `label` stands before the first line. */
const paragraph = (label: string, text: string, style?: Style): readonly Line[] =>
  wrap(text, WIDTH - label.length).map((line, at) => [
    INDENT,
    ["dim", at === 0 ? label : " ".repeat(label.length)],
    style === undefined ? line : [style, line],
  ]);

const fixLines = ({ unblock }: AuditFinding): readonly Line[] =>
  unblock === undefined ? [] : paragraph("fix: ", unblock);

function rowLines({ event, outcome }: AuditRow, [first, ...more]: readonly AuditFinding[]): readonly Line[] {
  if (first === undefined) return [];
  const title = `${EVENTS[event]}:`, [style, word] = OUTCOMES[outcome];
  const [line = "", ...rest] = wrap(`${title} ${evidenceOf(first)}`, WIDTH);
  return [
    [[style, word], INDENT.slice(word.length), ["bold", title], line.slice(title.length)],
    ...rest.map((text) => [INDENT, text]),
    ...fixLines(first),
    ...more.flatMap((one) => [...paragraph("- ", evidenceOf(one)), ...fixLines(one)]),
  ];
}

function serviceLines(audit: Audit, verbose: boolean): readonly Line[] {
  const { name, plugin, state, quorum, management, otherOwner = [], rows, next, outage } = audit;
  const title: Line = [
    ["bold", `${name === plugin ? name : `${name} (${plugin})`}: `],
    quorumLine(state, quorum),
  ];
  const down = outage === undefined ? [] : outageLines(outage, verbose);
  // Without a quorum nothing can be predicted.
  if (outage !== undefined && state !== "held") return [title, ...down];
  const lines: readonly Line[] = [
    title,
    ...wrap(management).map((line) => [line]),
    ...otherOwner.flatMap((
      one,
    ) => [...wrap(`Note: ${one.evidence}.`).map((line) => [line]), ...fixLines(one)]),
    blank,
    ...rows.flatMap((row) => rowLines(row, verbose ? row.findings : headlines(audit, row))),
    blank,
    [...tally([audit]), ["dim", verbose ? "" : " (details: -v)"]],
    ...next === undefined ? [] : [["Next: ", ["bold", next]] as const],
  ];
  return [
    ...verbose || lines.length < SCREEN_LINES ? lines : lines.filter((line) => line !== blank),
    ...down,
  ];
}

/** `verbose` adds every finding. */
export const auditText = (audits: readonly Audit[], verbose: boolean): readonly Line[] =>
  audits.flatMap((audit) => [blank, ...serviceLines(audit, verbose)]).slice(1);
