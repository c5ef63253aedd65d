/**
 * The diagnosis of a member, and the matrix of network paths, as HTML.
 *
 * @module
 */
import type { Diagnosis, DiagnosisFinding } from "../../../model/problems/diagnosis.ts";
import { cellOf, faultOf, isAnswered, type PathMatrix } from "../../../model/network/path_matrix.ts";
import { escaped, spanHtml } from "../../../report/html.ts";
import { pathCellText, pathFindings } from "../../../report/path_matrix.ts";
import type { CheckedService } from "../json_and_exit_code.ts";

const FINDINGS = 6;
const plainTime = (iso: string): string => iso.replace("T", " ").replace(/(\.\d+)?Z$/, "");

const findingHtml = ({ topic, text, time }: DiagnosisFinding): string =>
  `<li><span class="dim">${escaped(topic)}</span><span>${escaped(text)}${
    time === undefined ? "" : ` <time class="dim">${escaped(plainTime(time))}</time>`
  }</span></li>\n`;

export function diagnosisHtml({ node, findings, peers, healthyAt, gaps }: Diagnosis): string {
  const others = [
    ...peers,
    ...healthyAt === undefined ? [] : [`its healthy state of ${plainTime(healthyAt)}`],
  ];
  const notes = [
    findings.length === 0 ? "Quorate found no difference and no error." : "",
    findings.length > 1 ? "The likeliest cause is first; the order is a guess." : "",
    others.length === 0 ? "" : `Compared with ${others.join(", ")}.`,
    ...gaps.map((gap) => `Not read: ${gap}.`),
    findings.length > FINDINGS ? `All ${findings.length} findings:` : "Details:",
  ];
  return `<div class="diagnosis"><h4>Diagnosis of ${escaped(node)}</h4>\n<ol>${
    findings.slice(0, FINDINGS).map(findingHtml).join("")
  }</ol><p class="dim note">${escaped(notes.join(" ").trim())} <code>quorate explain ${
    escaped(node)
  }</code></p></div>\n`;
}

/**
 * The network faults that no diagnosis on the page names, including those of healthy members. A host that does not
 * answer over SSH either is left out, because it is simply down.
 */
export function pathFaultsHtml({ paths, seen, diagnoses = [] }: CheckedService): string {
  if (paths === undefined) return "";
  const cells = paths.cells.filter((cell) => seen.nodes[cell.to]?.reached || faultOf(cell) !== "blocked");
  const named = new Set(
    diagnoses.flatMap(({ findings }) => findings.slice(0, FINDINGS).map(({ text }) => text)),
  );
  const lines = pathFindings({ ...paths, cells }).filter(({ text }) => !named.has(text)).map(({ text }) =>
    `<p>${escaped(text)}</p>\n`
  );
  return lines.length === 0 ? "" : `<div class="diagnosis"><h4>Network</h4>\n${lines.join("")}</div>\n`;
}

export function pathsHtml(matrix: PathMatrix): string {
  // An address that all other nodes agree on is shown once, above its column.
  const common = new Map(matrix.nodes.map((node) => {
    const paths = matrix.cells.filter(({ from, to }) => to === node && from !== node);
    const [only, other] = new Set(paths.flatMap(({ resolved }) => resolved ?? []));
    return [node, other === undefined ? only : undefined];
  }));
  const cellHtml = (from: string, to: string): string => {
    const cell = cellOf(matrix, from, to);
    if (cell === undefined || from === to) return `<td class="dim">–</td>`;
    const { resolved, ...rest } = cell;
    const text = spanHtml(pathCellText(resolved === common.get(to) ? rest : cell));
    if (faultOf(cell) !== undefined) return `<td class="fault">✕ ${text}</td>`;
    return `<td>${isAnswered(cell) ? "✓" : "?"} ${text}</td>`;
  };
  const heading = matrix.nodes.map((to) =>
    `<th>to ${escaped(to)}<small>${escaped(common.get(to) ?? "")}</small></th>`
  );
  const rows = matrix.nodes.map((from) =>
    `<tr><th>from ${escaped(from)}</th>${matrix.nodes.map((to) => cellHtml(from, to)).join("")}</tr>\n`
  );
  return `<h3>Network paths</h3>\n<table class="matrix" style="--nodes:${matrix.nodes.length}"><tr><td></td>${
    heading.join("")
  }</tr>\n${rows.join("")}</table>\n`;
}
