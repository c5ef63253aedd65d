/**
 * One service on the status page: its present state first, then its history, its details and its timeline.
 *
 * @module
 */
import type { Audit } from "../../../model/audit.ts";
import { needsPerson, type Refusal } from "../../../model/refusal.ts";
import { labelOf } from "../../../report/headline.ts";
import { escaped, factsHtml, lineHtml, spanHtml, withCode } from "../../../report/html.ts";
import { isWarning } from "../../../report/warnings.ts";
import { auditSection } from "../../audit/report_html.ts";
import type { History } from "../../history/types.ts";
import { nameOf, type StatusResult } from "../many_services.ts";
import { statusParts } from "../text.ts";
import { diagnosisHtml, pathFaultsHtml, pathsHtml } from "./evidence.ts";
import { tableHtml } from "./table.ts";
import { historyHtml, timelineHtml } from "./timeline.ts";

const problemHtml = (evidence: string, fix?: string, rule?: string): string =>
  `<div class="problem"><p>${withCode(evidence)}${rule === undefined ? "" : ` (${escaped(rule)})`}</p>${
    fix === undefined ? "" : `<p><b>Fix:</b> ${fix.split("\n").map(withCode).join("<br>")}</p>`
  }</div>\n`;

/** A later run continues, so there is nothing to fix. */
const progressHtml = ({ evidence, unblock }: Refusal): string =>
  `<div class="problem progress"><p>${withCode(evidence)}</p><p>${withCode(unblock)}</p></div>\n`;

/** The content of the service's section. */
export function serviceHtml(
  result: StatusResult,
  history: History | undefined,
  audits: readonly Audit[],
): string {
  const name = nameOf(result);
  if ("failed" in result) {
    return `<h2>${escaped(name)}</h2>\n${problemHtml(`could not be checked: ${result.failed}`)}${
      historyHtml(history) + timelineHtml(history)
    }`;
  }
  const { quorum, refusals, facts, members, nodes, notices, operation } = statusParts(result, false);
  return [
    `<h2>${escaped(name)} ${result.plugin === name ? "" : spanHtml(["dim", result.plugin])}</h2>\n`,
    `<p class="quorum">${lineHtml(quorum)}</p>\n`,
    factsHtml([...facts, ...operation]),
    ...refusals.map((r) => needsPerson(r) ? problemHtml(r.evidence, r.unblock, labelOf(r)) : progressHtml(r)),
    ...(result.diagnoses ?? []).map(diagnosisHtml),
    pathFaultsHtml(result),
    ...notices.filter(isWarning).map((n) =>
      problemHtml(n.node === undefined ? n.text : `${n.node}: ${n.text}`)
    ),
    ...notices.filter((n) => !isWarning(n)).map((n) => `<p>${escaped(n.text)}</p>\n`),
    historyHtml(history),
    `<h3>Members and nodes</h3>\n<div class="pair">${tableHtml("members", members)}${
      tableHtml("members", nodes)
    }</div>\n`,
    result.paths === undefined ? "" : pathsHtml(result.paths),
    timelineHtml(history),
    // Without a quorum, every row would be unknown.
    ...audits.filter((audit) => audit.name === name && audit.state === "held").map(auditSection),
  ].join("");
}
