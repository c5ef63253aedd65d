/**
 * Converts between settings and the `KEY=VALUE` lines that the shell functions take.
 *
 * @module
 */
import type { Settings } from "quorate";

export const toLines = (settings: Settings): readonly string[] =>
  Object.entries(settings).map(([key, value]) => `${key}=${value}`);

export const fromLines = (lines: readonly string[]): Settings =>
  Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2)));
