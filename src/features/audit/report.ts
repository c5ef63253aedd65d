/**
 * `audit` as text. One service fits a terminal of 80 columns and 24 lines, unless it has many dangerous findings.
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
  type DataCopy,
} from "../../model/problems/audit.ts";
import { waitingText } from "../../model/policy/deferral.ts";
import { firstScreen, type ScreenInput } from "../../report/first_screen.ts";
import { blank, columns, cut, type Line, type Span, type Style } from "../../report/lines.ts";
import { COLUMNS, wrap } from "../../report/wrap.ts";
import type { Invocation } from "../../report/next_action.ts";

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

/** Counts the rows by outcome, for example "2 dangerous, 1 unknown, 7 handled automatically". */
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

/**
 * The findings that a row shows by default: its first one, and one for each further danger (`trap`) that no earlier row
 * shows.
 */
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

/** Wraps a text, with `label` in front of its first line. */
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
  const title = `${EVENTS[event]}:`;
  const [style, word] = OUTCOMES[outcome];
  const [line = "", ...rest] = wrap(`${title} ${evidenceOf(first)}`, WIDTH);
  return [
    [[style, word], INDENT.slice(word.length), ["bold", title], line.slice(title.length)],
    ...rest.map((text) => [INDENT, text]),
    ...fixLines(first),
    ...more.flatMap((one) => [...paragraph("- ", evidenceOf(one)), ...fixLines(one)]),
  ];
}

/** Whether the service has a problem now. Only `--verbose` then shows the predictions. */
const isBroken = ({ assessment, quorum }: Audit): boolean =>
  assessment.problems.length > 0 || assessment.availability !== "serving" || quorum.healthy < quorum.voters;

/**
 * The input for the audit's first screen. It omits routine work that is due, because the audit recommends its own next
 * command.
 */
export const assessedIn = ({ name, state, quorum, assessment, diagnoses }: Audit): ScreenInput => ({
  seen: { service: name, state, quorum },
  assessment: assessment.problems.length === 0 ? { ...assessment, ways: [] } : assessment,
  diagnoses,
});

const COPY_STYLES: Readonly<Record<DataCopy["state"], Style>> = {
  newest: "green",
  older: "yellow",
  damaged: "red",
  none: "red",
  unknown: "dim",
};

function copyLines({ outage }: Audit, verbose: boolean): readonly Line[] {
  if (outage === undefined) return [];
  // Do not list the copies if they are all equal, because they then do not affect the next action.
  if (
    !verbose &&
    outage.copies.every(({ state, text }, _, [first]) => state === "newest" && text === first?.text)
  ) return [];
  const table = columns([
    [["dim", "NODE"], ["dim", "DATA"], ""],
    ...outage.copies.map(({ node, state, text }): Line => [node, [COPY_STYLES[state], state], text]),
  ], "  ");
  return [blank, ...verbose ? table : table.map((line) => cut(line, COLUMNS))];
}

/**
 * What the predictions do not cover: ids that contradict each other, settings, another tool that manages the members,
 * and work that waits for its time.
 */
export const notesOf = ({ assessment, otherOwner = [] }: Audit): readonly AuditFinding[] => [
  ...assessment.warnings.filter(({ code, certainty }) =>
    code === "setting" || code === "notInEffect" || (code === "identity" && certainty === "proven")
  )
    .map(({ evidence, nodes, unblock }) => ({
      evidence: nodes.length === 0 ? evidence : `on ${nodes.join(", ")}, ${evidence}`,
      ...unblock !== undefined && { unblock },
    })),
  ...otherOwner,
  ...[waitingText(assessment.verdict) ?? []].flat().map((evidence) => ({ evidence })),
];

const noteLines = (audit: Audit): readonly Line[] =>
  notesOf(audit).flatMap((
    note,
  ) => [...wrap(`Note: ${note.evidence}.`).map((line) => [line]), ...fixLines(note)]);

function predictionLines(audit: Audit, verbose: boolean): readonly Line[] {
  const { management, rows } = audit;
  return [
    ...wrap(management).map((line) => [line]),
    ...noteLines(audit),
    blank,
    ...rows.flatMap((row) => rowLines(row, verbose ? row.findings : headlines(audit, row))),
    blank,
    [...tally([audit]), ["dim", verbose ? "" : " (details: -v)"]],
  ];
}

function serviceLines(audit: Audit, verbose: boolean, invocation: Invocation): readonly Line[] {
  const screen = [
    ...firstScreen(assessedIn(audit), { ...invocation, verbose, columns: COLUMNS }),
    ...copyLines(audit, verbose),
  ];
  // Without a quorum nothing can be predicted.
  if (audit.state !== "held") return screen;
  if (isBroken(audit) && !verbose) return [...screen, ...noteLines(audit)];
  const predictions = predictionLines(audit, verbose);
  if (audit.assessment.problems.length > 0) return [...screen, blank, ...predictions];
  const next: readonly Line[] = audit.next === undefined ? [] : [["Next: ", ["bold", audit.next]]];
  const lines = [...screen, ...predictions, ...next];
  return verbose || lines.length < SCREEN_LINES ? lines : lines.filter((line) => line !== blank);
}

/** Formats the audits as text. `verbose` adds every finding and every repair option. */
export const auditText = (
  audits: readonly Audit[],
  verbose: boolean,
  invocation: Invocation = {},
): readonly Line[] =>
  audits.flatMap((audit) => [blank, ...serviceLines(audit, verbose, invocation)]).slice(1);
