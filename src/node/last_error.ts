/**
 * The line of a service's log that says why it exited.
 *
 * @module
 */
import { wholeSentences } from "../model/text/log_text.ts";
import { scrubbed } from "../model/text/scrub.ts";
import type { Asks, FatalLine, Service } from "../playbook/contract/plugin.ts";

/** A word of at least three letters, perhaps with punctuation around it: `panic:`, but not `main.go:12`. */
const PLAIN_WORD = /(?:^|\s)[("']?\p{L}{3,}[)"':,.!]*(?:\s|$)/u;

/**
 * Removes the logs of a failed start from the answers. They say nothing about a start with other settings or another
 * binary.
 */
export function withoutExitLogs(asks: Asks): Asks {
  const { "last-log": _journal, "log-file": _file, logged: _line, ...others } = asks;
  return others;
}

const LONGEST = 320;

/** One short line of whole sentences, without control characters and secrets. */
export const shortened = (text: string): string =>
  wholeSentences(scrubbed(text).replaceAll(/[\s\p{Cc}]+/gu, " ").trim(), LONGEST);

/**
 * The line that says why the service exited: the plugin's choice from the end of the log, or else the last message.
 * Undefined for an empty log.
 */
export function fatalLineOf(service: Pick<Service, "fatalLine">, log: string): FatalLine | undefined {
  const lines = log.split("\n").filter((line) => line.trim() !== "");
  const last = lines.findLast(isMessage) ?? lines.at(-1);
  if (last === undefined) return undefined;
  const { line, damaged, lostWrites }: FatalLine = service.fatalLine?.(log) ?? { line: last, damaged: false };
  return { line: shortened(line), damaged, ...lostWrites && { lostWrites } };
}

/**
 * Whether a line is a message, and not one of the details that a crash prints after its cause. A detail is indented, or
 * has values and symbols but no word.
 */
const isMessage = (line: string): boolean =>
  line.startsWith("{") || (!/^\s/.test(line) && PLAIN_WORD.test(line));

/** Entries below the level of a warning, as zap, capnslog and log4j write them. */
const ROUTINE = /"level":"(info|debug)"|\b(INFO|DEBUG)\b| [IDN] \| /;

/**
 * Combines the last error of a process with how it has exited. The error alone is not enough, because a killed process
 * ends its log with an unrelated entry.
 */
export function withExit(line: string | undefined, exit: string | undefined): string | undefined {
  if (exit === undefined) return line;
  return line === undefined || ROUTINE.test(line) ? exit : `${line} (${exit})`;
}
