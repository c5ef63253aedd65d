/**
 * What the HTML reports share. Each is one document without scripts, forms or external resources.
 *
 * @module
 */
import { type Line, plainText, type Span } from "./lines.ts";

/**
 * Escapes text for HTML. All text must reach the page through this function. `plainText` also makes control characters
 * visible.
 */
export const escaped = (text: string): string =>
  plainText([text]).replaceAll(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);

export const spanHtml = (span: Span): string =>
  typeof span === "string" ? escaped(span) : `<span class="${span[0]}">${escaped(span[1])}</span>`;
export const lineHtml = (line: Line): string => line.map(spanHtml).join("");

/** Escapes text for HTML, and renders the commands between backticks as code. */
export const withCode = (text: string): string => commandsIn(escaped(text));
const commandsIn = (html: string): string => html.replaceAll(/`([^`]+)`/g, "<code>$1</code>");

export function factsHtml(facts: readonly (readonly [string, Span])[]): string {
  const items = facts.map(([label, value]) =>
    `<dt>${escaped(label)}</dt><dd>${commandsIn(spanHtml(value))}</dd>`
  );
  return `<dl>${items.join("")}</dl>\n`;
}

/** The line that says when and where the check ran. `time` is ISO 8601 in UTC. */
export const checkedFact = (time: string, host: string): readonly [string, Span] => [
  "checked",
  `${time.replace("T", " ").replace(/\.\d+Z$/, "Z")} by Quorate on ${host}`,
];

const STYLE = `
:root { color-scheme: light dark; --line: #8884; }
body { font: 15px/1.45 system-ui, sans-serif; max-width: 62rem; margin: 1.5rem auto; padding: 0 1rem; }
h1 { font-size: 1.5rem; margin: 0; }
h1 span, h3 span { white-space: nowrap; }
h2 { font-size: 1.2rem; margin: 0; }
h2 span { font-weight: normal; }
p { margin: .3rem 0; overflow-wrap: anywhere; }
section { border: 1px solid var(--line); border-radius: 6px; margin: 1rem 0; padding: 1rem; }
dl { display: grid; grid-template-columns: minmax(4rem, max-content) 1fr; column-gap: .6rem; margin: .3rem 0; }
dt, .dim { color: light-dark(#666, #aaa); }
dd { margin: 0; overflow-wrap: anywhere; }
.problem { border-left: 4px solid #d98e04; background: #d98e041a; margin: .6rem 0; padding: .2rem .7rem; }
.progress { border-left-color: #3a9dc0; background: #3a9dc01a; }
h3 { font-size: 1rem; margin: 1.4rem 0 0; }
code { font: .9em ui-monospace, monospace; }
.event { border-top: 1px solid var(--line); display: grid; gap: 0 1rem; grid-template-columns: 15rem 10.5rem 1fr; padding: .4rem 0; }
.event p { margin: 0; }
.event .dim p { font-size: .9em; margin-top: .2rem; }
@media (max-width: 46rem) {
  body { padding: 0 .5rem; }
  section { padding: .7rem; }
  .event { grid-template-columns: 1fr auto; }
  .event > div { grid-column: 1 / -1; }
}
.quorum, .bold { font-weight: 600; }
.green { color: light-dark(#176f2c, #5dd07a); }
.red { color: light-dark(#c01919, #ff8080); }
.yellow { color: light-dark(#8a5a00, #f0c050); }
.cyan { color: light-dark(#0a6480, #60c8e8); }
`;

/**
 * Renders a whole page. `body` is HTML, and `style` is extra CSS. With `refreshSeconds`, the browser reloads the page
 * after that time.
 */
export const htmlPage = (title: string, body: string, refreshSeconds?: number, style = ""): string =>
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:">
<meta name="viewport" content="width=device-width, initial-scale=1">
${refreshTag(refreshSeconds)}<link rel="icon" href="data:,">
<title>${escaped(title)}</title>
<style>${STYLE}${style}</style>
${body}</html>
`;

const refreshTag = (seconds: number | undefined): string =>
  seconds === undefined ? "" : `<meta http-equiv="refresh" content="${Math.ceil(seconds)}">\n`;
