/**
 * `audit` as HTML: a report of its own, and a part of the status page.
 *
 * @module
 */
import type { Audit, AuditFinding, AuditRow } from "../../model/problems/audit.ts";
import { firstScreenHtml } from "../../report/first_screen_html.ts";
import {
  checkedFact,
  escaped,
  factsHtml,
  htmlPage,
  lineHtml,
  spanHtml,
  withCode,
} from "../../report/html.ts";
import type { Invocation } from "../../report/next_action.ts";
import { assessedIn, EVENTS, evidenceOf, headlines, notesOf, OUTCOMES, tally } from "./report.ts";

function findingHtml(finding: AuditFinding): string {
  const fix = finding.unblock === undefined ? "" : `<p><b>Fix:</b> ${withCode(finding.unblock)}</p>`;
  return `<p>${withCode(evidenceOf(finding))}</p>${fix}`;
}

const findingsHtml = (findings: readonly AuditFinding[] = []): string => findings.map(findingHtml).join("");

function rowHtml({ event, outcome, findings }: AuditRow, shown: readonly AuditFinding[]): string {
  const [style, word] = OUTCOMES[outcome];
  const label = spanHtml([style, outcome === "handled" ? "handled automatically" : word]);
  const others = findings.filter((finding) => !shown.includes(finding) && finding.outcome !== "handled");
  const details = others.length === 0 ? "" : `<div class="dim">${findingsHtml(others)}</div>`;
  return `<div class="event"><b>${EVENTS[event]}</b>${label}<div>${
    findingsHtml(shown)
  }${details}</div></div>\n`;
}

function rowsHtml(audit: Audit, isBrief: boolean): string {
  const { management, next, assessment } = audit;
  const rows = audit.rows.map((row) => {
    const shown = headlines(audit, row);
    return rowHtml(isBrief ? { ...row, findings: shown } : row, shown);
  });
  // Show the audit's next step only if there is no problem. Otherwise the first screen already has the next action.
  const showsNext = next !== undefined && assessment.problems.length === 0;
  return [
    `<p>${withCode(management)}</p>\n`,
    findingsHtml(notesOf(audit)),
    ...rows,
    showsNext ? `<p><b>Next:</b> ${withCode(next)}</p>\n` : "",
  ].join("");
}

const DEGRADED = "While a member is down, `quorate audit -v` shows what a further failure would do.";

/**
 * The audit within a service's section of the status page. It is never collapsed, because reloading the page would
 * close it again.
 */
export const auditSection = (audit: Audit): string =>
  // While a voter is unhealthy, show only a short note, because most rows would repeat the incident that the page
  // already shows.
  audit.quorum.healthy < audit.quorum.voters
    ? `<h3>At the next failure</h3>\n<p>${withCode(DEGRADED)}</p>\n`
    : `<h3>At the next failure: ${lineHtml(tally([audit]))}</h3>\n${rowsHtml(audit, true)}`;

/** Renders the audits as a whole page. `time` is ISO 8601 in UTC. */
export function auditPage(
  audits: readonly Audit[],
  host: string,
  time: string,
  invocation?: Invocation,
): string {
  const body = [
    `<h1>Audit: ${lineHtml(tally(audits))}</h1>\n`,
    factsHtml([checkedFact(time, host)]),
    ...audits.map((audit) => serviceHtml(audit, invocation)),
  ];
  return htmlPage(`Quorate audit of ${audits.map(({ name }) => name).join(", ")}`, body.join(""));
}

const serviceHtml = (audit: Audit, invocation: Invocation | undefined): string =>
  [
    `<section><h2>${escaped(audit.name)} ${spanHtml(["dim", audit.plugin])}</h2>\n`,
    firstScreenHtml(assessedIn(audit), invocation),
    audit.state === "held" ? rowsHtml(audit, false) : "",
    "</section>\n",
  ].join("");
