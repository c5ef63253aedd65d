/**
 * Draws a live list on a real terminal. `log-update` 7.2 does not fit: it drops the first lines of a message that is taller
 * than the terminal, and leaves parts of the list behind when the terminal becomes narrower.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import { cut, ink, type Line, widthOf } from "./lines.ts";
import type { Live, Size } from "./run_checklist.ts";

export interface Screen {
  write(text: string): void;
  size(): Size;
  readonly colour: boolean;
  /** The monotonic clock, in milliseconds. */
  now(): number;
}

interface Drawing {
  onEvent(event: Event): void;
  /** Prints lines above the list. */
  say(lines: readonly Line[]): void;
  /** Erases the list until the next frame, so that a prompt does not appear below it. */
  hide(): void;
  /** Erases the list, and stops its timer. */
  close(): void;
}

const TICK_MS = 100;

/** Starts drawing. Each frame is a single write, so that nothing flickers. The timer does not keep the process alive. */
export function draw(live: Live, screen: Screen): Drawing {
  let drawn: readonly Line[] = [];
  let last = "";
  /**
   * Count the rows at the current width, because a terminal that became narrower has wrapped the drawn lines into more
   * rows.
   */
  const erase = (columns: number): string => {
    const rows = drawn.reduce((sum, line) => sum + Math.max(1, Math.ceil(widthOf(line) / columns)), 0);
    return rows === 0 ? "" : `\x1b[${rows}A\r\x1b[J`;
  };
  const paint = (above: readonly Line[], closing = false): void => {
    const size = screen.size();
    // One column stays free: a terminal may break a line that fills the last one.
    const lines = closing ? [] : live.render(screen.now(), size).map((line) => cut(line, size.columns - 1));
    const frame = ink(lines, screen.colour);
    if (above.length === 0 && frame === last) return;
    screen.write(erase(size.columns) + ink(above, screen.colour) + frame);
    drawn = lines;
    last = frame;
  };
  const timer = setInterval(() => paint([]), TICK_MS);
  return {
    onEvent: (event) => paint(live.onEvent(event, screen.now())),
    say: (lines) => paint(lines),
    hide: () => paint([], true),
    close() {
      clearInterval(timer);
      paint([], true);
    },
  };
}
