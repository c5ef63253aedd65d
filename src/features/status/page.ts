/**
 * The status page.
 *
 * @module
 */
import { labelOf } from "../../report/headline.ts";
import type { Audit } from "../../model/audit.ts";
import { needsPerson, type Refusal } from "../../model/refusal.ts";
import type { JournalRun } from "../../state/journal_reader.ts";
import { byUrgency, type StatusResult, summary } from "./many_services.ts";
import { journalRows } from "../../report/journal_text.ts";
import { auditSection } from "../audit/report_html.ts";
import {
  checkedFact,
  escaped,
  factsHtml,
  htmlPage,
  lineHtml,
  spanHtml,
  withCode,
} from "../../report/html.ts";
import type { Span } from "../../report/lines.ts";
import { isWarning } from "../../report/warnings.ts";
import { head, statusParts, type Table } from "./text.ts";

/** What the page shows. */
export interface StatusPage {
  readonly services: readonly StatusResult[];
  readonly audits?: readonly Audit[];
  /** Runs from the journal, the oldest first. */
  readonly runs: readonly JournalRun[];
  /** The management node. */
  readonly host: string;
  /** When the services were checked; ISO 8601 in UTC. */
  readonly time: string;
  /** Labels and values about the management node, such as the timer's last run. */
  readonly facts?: readonly (readonly [string, Span])[];
  /** For a page that is served: the browser loads it again after this time. */
  readonly refreshSeconds?: number;
}

function tableHtml([heading = [], ...rows]: Table): string {
  const row = (tag: string, cells: readonly Span[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${spanHtml(cell)}</${tag}>`).join("")}</tr>\n`;
  return `<div class="table"><table>\n${row("th", heading)}${
    rows.map((cells) => row("td", cells)).join("")
  }</table></div>\n`;
}

const problemHtml = (evidence: string, fix?: string, rule?: string): string =>
  `<div class="problem"><p>${withCode(evidence)}${rule === undefined ? "" : ` (${escaped(rule)})`}</p>${
    fix === undefined ? "" : `<p><b>Fix:</b> ${fix.split("\n").map(withCode).join("<br>")}</p>`
  }</div>\n`;

/** A later run continues, so there is nothing to fix. */
const progressHtml = ({ evidence, unblock }: Refusal): string =>
  `<div class="problem progress"><p>${withCode(evidence)}</p><p>${withCode(unblock)}</p></div>\n`;

function serviceHtml(result: StatusResult, audits: readonly Audit[]): string {
  if ("failed" in result) {
    return `<section><h2>${escaped(result.service)}</h2>\n${
      problemHtml(`could not be checked: ${result.failed}`)
    }</section>\n`;
  }
  const { quorum, refusals, facts, members, nodes, notices, operation } = statusParts(result, false);
  return [
    `<section><h2>${escaped(result.seen.service)} ${spanHtml(["dim", result.plugin])}</h2>\n`,
    `<p class="quorum">${lineHtml(quorum)}</p>\n`,
    factsHtml([...facts, ...operation]),
    ...refusals.map((r) => needsPerson(r) ? problemHtml(r.evidence, r.unblock, labelOf(r)) : progressHtml(r)),
    ...notices.filter(isWarning).map((n) =>
      problemHtml(n.node === undefined ? n.text : `${n.node}: ${n.text}`)
    ),
    ...notices.filter((n) => !isWarning(n)).map((n) => `<p>${escaped(n.text)}</p>\n`),
    tableHtml(members),
    tableHtml(nodes),
    // Without a quorum, every row would be unknown.
    ...audits.filter(({ name, state }) => name === result.seen.service && state === "held").map(auditSection),
    "</section>\n",
  ].join("");
}

/** Renders the page. Services that need an operator come first, and the newest run. */
export function statusPage(
  { services, audits = [], runs, host, time, facts = [], refreshSeconds }: StatusPage,
): string {
  const heading = head("TIME", "RUN", "SERVICE", "RESULT", "DURATION", "CHANGES AND CAUSE");
  const timeline = runs.length === 0
    ? "<p>The journal has no run that changed anything or found a problem.</p>\n"
    : tableHtml([heading, ...journalRows(runs).toReversed()]);
  const body = [
    `<h1>${lineHtml(summary(services))}</h1>\n`,
    factsHtml([checkedFact(time, host), ...facts]),
    ...byUrgency(services).map((one) => serviceHtml(one, audits)),
    `<section class="timeline"><h2>Timeline</h2>\n${timeline}</section>\n`,
  ];
  return htmlPage(`Quorate on ${host}`, body.join(""), refreshSeconds);
}
