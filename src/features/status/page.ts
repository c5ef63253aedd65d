/**
 * The status page. Import it only to render a page, because it loads a library for the time axis.
 *
 * @module
 */
import type { Audit } from "../../model/problems/audit.ts";
import { checkedFact, escaped, factsHtml, htmlPage, lineHtml } from "../../report/html.ts";
import { journalRows } from "../../report/journal_text.ts";
import type { Span } from "../../report/lines.ts";
import type { JournalRun } from "../../state/journal_reader.ts";
import type { History } from "../history/types.ts";
import { pageHeadline } from "./headline.ts";
import { anchorOf, isQuiet, type Listed, overviewHtml } from "./html/overview.ts";
import { serviceHtml } from "./html/service.ts";
import { STYLE } from "./html/style.ts";
import { tableHtml } from "./html/table.ts";
import { byUrgency, serviceNameOf, type StatusResult, summary } from "./many_services.ts";
import { head } from "./tables.ts";

/** What the page shows. */
export interface StatusPage {
  readonly services: readonly StatusResult[];
  readonly audits?: readonly Audit[];
  readonly histories?: readonly History[];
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

/**
 * With more services than this, a healthy service is collapsed, and opens by its link. Unlike an open `details`
 * element, the link survives a reload.
 */
const ALWAYS_OPEN = 3;

/** Renders the page. It lists the services that need an operator first, and the newest run first. */
export function statusPage(
  { services, audits = [], histories = [], runs, host, time, facts = [], refreshSeconds }: StatusPage,
): string {
  const nowMs = Date.parse(time);
  const sorted = byUrgency(services).map((result) => ({
    result,
    history: histories.find(({ service }) => service === serviceNameOf(result)),
  }));
  const quiet = sorted.length > ALWAYS_OPEN ? sorted.filter((one) => isQuiet(one, nowMs)) : [];
  const open = sorted.filter((one) => !quiet.includes(one));
  const sectionHtml = (one: Listed): string =>
    `<section id="${escaped(anchorOf(one.result))}"${quiet.includes(one) ? ' class="quiet"' : ""}>${
      serviceHtml(one.result, one.history, audits)
    }</section>\n`;
  const heading = head("TIME", "RUN", "SERVICE", "RESULT", "DURATION", "CHANGES AND CAUSE");
  const body = [
    `<h1>${lineHtml(pageHeadline(services))}</h1>\n`,
    `<p class="summary">${lineHtml(summary(services))}</p>\n`,
    factsHtml([checkedFact(time, host), ...facts]),
    sorted.length > 1 && open.length > 0 ? `<section>${overviewHtml(open, nowMs)}</section>\n` : "",
    ...open.map(sectionHtml),
    quiet.length === 0
      ? ""
      : `<section class="others"><h2>In sync <small>choose a service for its details</small></h2>\n${
        overviewHtml(quiet, nowMs)
      }</section>\n`,
    ...quiet.map(sectionHtml),
    `<section><h2>Timeline of runs <small>newest first</small></h2>\n${
      runs.length === 0
        ? "<p>The journal has no run that changed anything or found a problem.</p>\n"
        : tableHtml("runs", [heading, ...journalRows(runs).toReversed()])
    }</section>\n`,
  ];
  return htmlPage(`Quorate on ${host}`, body.join(""), refreshSeconds, STYLE);
}
