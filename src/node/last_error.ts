/**
 * The line of a service's log that says why it exited.
 *
 * @module
 */
import type { FatalLine, Service } from "../playbook/contract/plugin.ts";

const LONGEST = 240;

/** One line of at most 240 characters, without control characters. The end stays, because it usually names the cause. */
export function shortened(text: string): string {
  const line = text.replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  return line.length <= LONGEST
    ? line
    : `${line.slice(0, LONGEST / 2 - 2)} … ${line.slice(-(LONGEST / 2 - 1))}`;
}

/** The plugin's choice from the end of a log, or else the last line; undefined for an empty log. */
export function fatalLineOf(service: Pick<Service, "fatalLine">, log: string): FatalLine | undefined {
  const last = log.split("\n").findLast((line) => line.trim() !== "");
  if (last === undefined) return undefined;
  const { line, damaged } = service.fatalLine?.(log) ?? { line: last, damaged: false };
  return { line: shortened(line), damaged };
}
