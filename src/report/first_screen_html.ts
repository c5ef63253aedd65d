/**
 * The first screen on the HTML pages.
 *
 * @module
 */
import { availabilityLine, type ScreenInput, type Section, sectionsOf } from "./first_screen.ts";
import { escaped, lineHtml, withCode } from "./html.ts";
import type { Invocation } from "./next_action.ts";

function sectionHtml({ label, paragraphs, quotations = [], commands = [], effect }: Section): string {
  const lines = [
    ...paragraphs.flatMap((paragraph) => paragraph.split("\n")).map(withCode),
    ...quotations.map(({ heading, text }) => `${escaped(heading)} <q><samp>${escaped(text)}</samp></q>`),
    ...commands.map((command) => `<code>${escaped(command)}</code>`),
    ...effect === undefined ? [] : [withCode(effect)],
  ];
  return `<p><b>${label}:</b> ${lines.join("<br>")}</p>`;
}

/** Renders the first screen as HTML. A page has no `-v`, so the other repair options are shown collapsed. */
export function firstScreenHtml(assessed: ScreenInput, invocation: Invocation = {}): string {
  const title = `<p class="quorum">${lineHtml(availabilityLine(assessed, invocation))}</p>\n`;
  const { problems } = assessed.assessment;
  if (problems.length === 0) return title;
  const sections = sectionsOf(assessed, { ...invocation, verbose: true });
  const firstOther = sections.findIndex(({ label }) => label === "Other");
  const shown = firstOther < 0 ? sections : sections.slice(0, firstOther);
  const others = sections.slice(shown.length).map(sectionHtml).join("");
  const folded = others && `<details><summary>Other ways</summary>${others}</details>`;
  const style = problems.every(({ actionable }) => actionable === false) ? "problem progress" : "problem";
  return `${title}<div class="${style}">${shown.map(sectionHtml).join("")}${folded}</div>\n`;
}
