/**
 * `audit` as HTML: a report of its own, and a part of the status page.
 *
 * @module
 */
import type { Audit, AuditFinding, AuditRow } from "../../model/audit.ts";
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
import { assessedIn, EVENTS, evidenceOf, headlines, OUTCOMES, tally } from "./report.ts";

const findingHtml = (one: AuditFinding): string =>
  `<p>${withCode(evidenceOf(one))}</p>${
    one.unblock === undefined ? "" : `<p><b>Fix:</b> ${withCode(one.unblock)}</p>`
  }`;

function rowHtml({ event, outcome, findings }: AuditRow, shown: readonly AuditFinding[]): string {
  const [style, word] = OUTCOMES[outcome];
  const details = findings.filter((one) => !shown.includes(one) && one.outcome !== "handled");
  return `<div class="event"><b>${EVENTS[event]}</b>${
    spanHtml([style, outcome === "handled" ? "handled automatically" : word])
  }<div>${shown.map(findingHtml).join("")}${
    details.length === 0 ? "" : `<div class="dim">${details.map(findingHtml).join("")}</div>`
  }</div></div>\n`;
}

const rowsHtml = (audit: Audit, isBrief: boolean): string =>
  `<p>${withCode(audit.management)}</p>\n${(audit.otherOwner ?? []).map(findingHtml).join("")}${
    audit.rows.map((row) => {
      const shown = headlines(audit, row);
      return rowHtml(isBrief ? { ...row, findings: shown } : row, shown);
    }).join("")
  }${
    audit.next === undefined || audit.assessment.problems.length > 0
      ? ""
      : `<p><b>Next:</b> ${withCode(audit.next)}</p>\n`
  }`;

const DEGRADED = "While a member is down, `quorate audit -v` shows what a further failure would do.";

/** For the section of a service on the status page. It is always open, because a page that reloads would close it. */
export const auditSection = (audit: Audit): string =>
  // Most rows would repeat the incident that the page already shows.
  audit.quorum.healthy < audit.quorum.voters
    ? `<h3>At the next failure</h3>\n<p>${withCode(DEGRADED)}</p>\n`
    : `<h3>At the next failure: ${lineHtml(tally([audit]))}</h3>\n${rowsHtml(audit, true)}`;

/** `time` is ISO 8601 in UTC. */
export const auditPage = (
  audits: readonly Audit[],
  host: string,
  time: string,
  invocation?: Invocation,
): string =>
  htmlPage(
    `Quorate audit of ${audits.map(({ name }) => name).join(", ")}`,
    `<h1>Audit: ${lineHtml(tally(audits))}</h1>\n${factsHtml([checkedFact(time, host)])}${
      audits.map((audit) =>
        `<section><h2>${escaped(audit.name)} ${spanHtml(["dim", audit.plugin])}</h2>\n${
          firstScreenHtml(assessedIn(audit), invocation)
        }${audit.state === "held" ? rowsHtml(audit, false) : ""}</section>\n`
      ).join("")
    }`,
  );
