/**
 * The status page: one HTML document without scripts, forms or anything that it would load.
 *
 * @module
 */
import { labelOf } from "../alerts/headline.ts";
import type { JournalRun } from "../state/journal_reader.ts";
import { byUrgency, type Glance, summary } from "./status_many_services.ts";
import { journalRows } from "./journal_text.ts";
import { type Line, plainText, type Span } from "./lines.ts";
import { isWarning } from "./status_warnings.ts";
import { head, statusParts, type Table } from "./status_text.ts";

/** What the page shows. */
export interface StatusPage {
  readonly services: readonly Glance[];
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

/** All text reaches the page through this function. `plainText` also makes control characters visible. */
const escaped = (text: string): string =>
  plainText([text]).replaceAll(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);

const spanHtml = (span: Span): string =>
  typeof span === "string" ? escaped(span) : `<span class="${span[0]}">${escaped(span[1])}</span>`;
const lineHtml = (line: Line): string => line.map(spanHtml).join("");

function tableHtml([heading = [], ...rows]: Table): string {
  const row = (tag: string, cells: readonly Span[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${spanHtml(cell)}</${tag}>`).join("")}</tr>\n`;
  return `<div class="table"><table>\n${row("th", heading)}${
    rows.map((cells) => row("td", cells)).join("")
  }</table></div>\n`;
}

const factsHtml = (facts: readonly (readonly [string, Span])[]): string =>
  `<dl>${
    facts.map(([label, value]) => `<dt>${escaped(label)}</dt><dd>${spanHtml(value)}</dd>`).join("")
  }</dl>\n`;

const problemHtml = (evidence: string, fix?: string, rule?: string): string =>
  `<div class="problem"><p>${escaped(evidence)}${rule === undefined ? "" : ` (${escaped(rule)})`}</p>${
    fix === undefined ? "" : `<p><b>Fix:</b> ${fix.split("\n").map(escaped).join("<br>")}</p>`
  }</div>\n`;

function serviceHtml(glance: Glance): string {
  if ("failed" in glance) {
    return `<section><h2>${escaped(glance.service)}</h2>\n${
      problemHtml(`could not be checked: ${glance.failed}`)
    }</section>\n`;
  }
  const { quorum, refusals, facts, members, nodes, notices, operation } = statusParts(glance, false);
  return [
    `<section><h2>${escaped(glance.seen.service)} ${spanHtml(["dim", glance.plugin])}</h2>\n`,
    `<p class="quorum">${lineHtml(quorum)}</p>\n`,
    factsHtml([...facts, ...operation]),
    ...refusals.map((r) => problemHtml(r.evidence, r.unblock, labelOf(r))),
    ...notices.filter(isWarning).map((n) =>
      problemHtml(n.node === undefined ? n.text : `${n.node}: ${n.text}`)
    ),
    ...notices.filter((n) => !isWarning(n)).map((n) => `<p>${escaped(n.text)}</p>\n`),
    tableHtml(members),
    tableHtml(nodes),
    "</section>\n",
  ].join("");
}

const STYLE = `
:root { color-scheme: light dark; --line: #8884; }
body { font: 15px/1.45 system-ui, sans-serif; max-width: 62rem; margin: 1.5rem auto; padding: 0 1rem; }
h1 { font-size: 1.5rem; margin: 0; }
h2 { font-size: 1.2rem; margin: 0; }
h2 span { font-weight: normal; }
p { margin: .3rem 0; overflow-wrap: anywhere; }
section { border: 1px solid var(--line); border-radius: 6px; margin: 1rem 0; padding: 1rem; }
dl { display: grid; grid-template-columns: 4.5rem 1fr; margin: .3rem 0; }
dt, .dim { color: light-dark(#666, #aaa); }
dd { margin: 0; overflow-wrap: anywhere; }
.table { overflow-x: auto; margin-top: .8rem; }
table { border-collapse: collapse; font-variant-numeric: tabular-nums; }
th { font-size: .75rem; text-align: left; }
th, td { border-bottom: 1px solid var(--line); padding: .25rem 1.2rem .25rem 0; vertical-align: top; }
td:not(:last-child) { white-space: nowrap; }
.problem { border-left: 4px solid #d98e04; background: #d98e041a; margin: .6rem 0; padding: .2rem .7rem; }
.quorum, .bold { font-weight: 600; }
.green { color: light-dark(#176f2c, #5dd07a); }
.red { color: light-dark(#c01919, #ff8080); }
.yellow { color: light-dark(#8a5a00, #f0c050); }
.cyan { color: light-dark(#0a6480, #60c8e8); }
`;

/** Renders the page. Services that need an operator come first, and the newest run. */
export function statusPage({ services, runs, host, time, facts = [], refreshSeconds }: StatusPage): string {
  const heading = head("TIME", "RUN", "SERVICE", "RESULT", "DURATION", "CHANGES AND CAUSE");
  const timeline = runs.length === 0
    ? "<p>The journal has no run that changed anything or found a problem.</p>\n"
    : tableHtml([heading, ...journalRows(runs).toReversed()]);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:">
<meta name="viewport" content="width=device-width, initial-scale=1">
${
    refreshSeconds === undefined
      ? ""
      : `<meta http-equiv="refresh" content="${Math.ceil(refreshSeconds)}">\n`
  }<link rel="icon" href="data:,">
<title>Quorate on ${escaped(host)}</title>
<style>${STYLE}</style>
<h1>${lineHtml(summary(services))}</h1>
${
    factsHtml([
      ["checked", `${time.replace("T", " ").replace(/\.\d+Z$/, "Z")} by Quorate on ${host}`],
      ...facts,
    ])
  }${byUrgency(services).map(serviceHtml).join("")}<section><h2>Timeline</h2>
${timeline}</section>
</html>
`;
}
