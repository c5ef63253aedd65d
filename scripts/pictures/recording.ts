/**
 * Turns the output of a terminal into an animated SVG. xterm.js interprets the escape sequences.
 *
 * @module
 */
import xterm from "@xterm/headless";
import { escaped, svg } from "./svg.ts";

export const COLUMNS = 90;
export const ROWS = 24;

/** A piece of a program's output, and how long the terminal then stayed unchanged. */
export interface Output {
  readonly text: string;
  readonly ms: number;
}

const CELL_WIDTH = 8.4;
const LINE_HEIGHT = 19;
const PADDING = 14;
/** The palette, indexed by ANSI colour number. */
const COLOURS = ["#8b949e", "#ff7b72", "#56d364", "#e3b341", "#79c0ff", "#d2a8ff", "#56d4dd", "#e6edf3"];

/** One line of the screen. Each run of one style has its own position, so a fallback font cannot shift the columns. */
function lineSvg(line: xterm.IBufferLine | undefined): string {
  const runs: { column: number; style: string; text: string }[] = [];
  for (let column = 0; column < COLUMNS; column++) {
    const cell = line?.getCell(column);
    if (cell === undefined) break;
    const dim = cell.isDim() ? ["c0"] : [];
    const style = [
      ...cell.isFgPalette() ? [`c${cell.getFgColor() % 8}`] : dim,
      ...cell.isBold() ? ["b"] : [],
    ].join(" ");
    const last = runs.at(-1);
    const text = cell.getChars() || " ";
    if (last?.style === style) last.text += text;
    else runs.push({ column, style, text });
  }
  return runs.filter(({ text }) => text.trim() !== "").map(({ column, style, text }) => {
    const x = ((column + text.search(/\S/)) * CELL_WIDTH).toFixed(1);
    return `<tspan x="${x}"${style && ` class="${style}"`}>${escaped(text.trim())}</tspan>`;
  }).join("");
}

/** The loop begins with the last screen, which sums up the run. Without animation, the picture shows only that screen. */
export async function recordingSvg(title: string, outputs: readonly Output[]): Promise<string> {
  const terminal = new xterm.Terminal({ cols: COLUMNS, rows: ROWS, allowProposedApi: true });
  const ids = new Map<string, number>();
  const frames: { lines: string; fromMs: number }[] = [];
  let totalMs = 0;
  for (const { text, ms } of outputs) {
    await new Promise<void>((done) => terminal.write(text, done));
    const screen = terminal.buffer.active;
    // When a live list collapses, the picture scrolls back to the lines that the list had pushed out.
    const top = Math.max(0, screen.baseY + screen.cursorY + 1 - ROWS);
    const lines = Array.from({ length: ROWS }, (_, row) => {
      const line = lineSvg(screen.getLine(top + row));
      if (line === "") return "";
      if (!ids.has(line)) ids.set(line, ids.size);
      return `<use href="#l${ids.get(line)}" y="${row * LINE_HEIGHT}"/>`;
    }).join("");
    if (lines !== frames.at(-1)?.lines) frames.push({ lines, fromMs: totalMs });
    totalMs += ms;
  }
  terminal.dispose();

  // The frames stand side by side on a strip, which jumps from one to the next.
  const width = Math.ceil(COLUMNS * CELL_WIDTH) + 2 * PADDING;
  const shift = (frame: number): string => `transform:translateX(${-frame * width}px)`;
  const jumps = frames.map(({ fromMs }, i) => `${(100 * fromMs / totalMs).toFixed(2)}%{${shift(i)}}`);
  return svg({
    title,
    width,
    height: ROWS * LINE_HEIGHT + 2 * PADDING,
    style: [
      ".back{fill:#161b22}.b{font-weight:bold}",
      `text{font:14px "DejaVu Sans Mono",Menlo,Consolas,monospace;fill:${COLOURS[7]};white-space:pre}`,
      ...COLOURS.map((colour, i) => `.c${i}{fill:${colour}}`),
      `#strip{${shift(frames.length - 1)};animation:play ${Math.round(totalMs)}ms step-end infinite}`,
      `#strip{animation-delay:${-Math.ceil(frames.at(-1)?.fromMs ?? 0) - 10}ms}`,
      `@keyframes play{${jumps.join("")}}`,
      "@media(prefers-reduced-motion){#strip{animation:none}}",
    ].join(""),
    body: [
      "<defs>",
      ...[...ids].map(([line, id]) => `<text id="l${id}" xml:space="preserve">${line}</text>`),
      '</defs><g id="strip">',
      ...frames.map(({ lines }, i) =>
        `<g transform="translate(${i * width + PADDING} ${PADDING + 14})">${lines}</g>`
      ),
      "</g>",
    ],
  });
}
