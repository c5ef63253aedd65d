/**
 * One service on the status page: its present state first, then its history, its details and its timeline.
 *
 * @module
 */
import type { Audit } from "../../../model/problems/audit.ts";
import { firstScreenHtml } from "../../../report/first_screen_html.ts";
import { escaped, factsHtml, spanHtml, withCode } from "../../../report/html.ts";
import { isGoodNews, warningText } from "../../../report/warning_text.ts";
import { auditSection } from "../../audit/report_html.ts";
import type { History } from "../../history/types.ts";
import { serviceNameOf, type StatusResult } from "../many_services.ts";
import { statusParts } from "../text.ts";
import { diagnosisHtml, pathFaultsHtml, pathsHtml } from "./evidence.ts";
import { tableHtml } from "./table.ts";
import { historyHtml, timelineHtml } from "./timeline.ts";

const problemHtml = (text: string): string => `<div class="problem"><p>${withCode(text)}</p></div>\n`;

/** The content of the service's section. */
export function serviceHtml(
  result: StatusResult,
  history: History | undefined,
  audits: readonly Audit[],
): string {
  const name = serviceNameOf(result);
  if ("failed" in result) {
    return `<h2>${escaped(name)}</h2>\n${problemHtml(`could not be checked: ${result.failed}`)}${
      historyHtml(history) + timelineHtml(history)
    }`;
  }
  const { facts, members, nodes, warnings, operation } = statusParts(result, false);
  return [
    `<h2>${escaped(name)} ${result.plugin === name ? "" : spanHtml(["dim", result.plugin])}</h2>\n`,
    firstScreenHtml(result),
    factsHtml([...facts, ...operation]),
    ...(result.diagnoses ?? []).map(diagnosisHtml),
    pathFaultsHtml(result),
    ...warnings.filter((warning) => !isGoodNews(warning)).map(warningText).map(problemHtml),
    ...warnings.filter(isGoodNews).map(({ evidence }) => `<p>${escaped(evidence)}</p>\n`),
    historyHtml(history),
    `<h3>Members and nodes</h3>\n<div class="pair">${tableHtml("members", members)}${
      tableHtml("members", nodes)
    }</div>\n`,
    result.paths === undefined ? "" : pathsHtml(result.paths),
    timelineHtml(history),
    // Show the audit only with a quorum, because without one every row would be unknown.
    ...audits.filter((audit) => audit.name === name && audit.state === "held").map(auditSection),
  ].join("");
}
