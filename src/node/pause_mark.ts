/**
 * The format of the mark `pause`, and of its copy in the state directory. A pause is the line
 * `pause.ID=SERIAL SINCE UNTIL BY REASON`, with the last two percent-encoded. Its end is `pause.ID=SERIAL`. The last line,
 * `entries=COUNT`, shows that no line is lost.
 *
 * @module
 */
import type { PauseEntry, PauseRecord } from "../model/policy/pause.ts";

const ENTRY = /^pause\.(\w{1,32})=(\d{1,15})(?: (\d{1,14}) (\d{1,14}) (\S+) (\S+))?$/;

const lineOf = ({ id, serial, pause }: PauseEntry): string => {
  const stated = pause ? [pause.sinceMs, pause.untilMs, encoded(pause.by), encoded(pause.reason)] : [];
  return [`pause.${id}=${serial}`, ...stated].join(" ");
};

/** The lines after `quorate=1`. */
export const pauseLines = (record: PauseRecord): readonly string[] => [
  ...record.map(lineOf),
  `entries=${record.length}`,
];

export const pauseMarkText = (record: PauseRecord): string =>
  ["quorate=1", ...pauseLines(record), ""].join("\n");

/** Parses a copy. No text at all is an empty record. The result is undefined if the text is damaged. */
export function readPauses(text: string | undefined): PauseRecord | undefined {
  if (text === undefined) return [];
  const lines = text.split("\n").filter((line) => line.startsWith("pause."));
  if (!text.startsWith("quorate=1\n") || !text.endsWith(`\nentries=${lines.length}\n`)) return undefined;
  try {
    const entries = lines.flatMap((line) => entryOf(line) ?? []);
    return entries.length === lines.length ? entries : undefined;
  } catch (error) {
    if (error instanceof URIError) return undefined;
    throw error;
  }
}

function entryOf(line: string): PauseEntry | undefined {
  const [, id, serial, since, until, by, reason = ""] = ENTRY.exec(line) ?? [];
  if (id === undefined) return undefined;
  if (by === undefined) return { id, serial: Number(serial) };
  const pause = { sinceMs: Number(since), untilMs: Number(until), by: decoded(by), reason: decoded(reason) };
  return { id, serial: Number(serial), pause };
}

const encoded = (text: string): string => encodeURIComponent(text.toWellFormed());

/** A node's file must not control the operator's terminal. */
const decoded = (text: string): string => decodeURIComponent(text).replaceAll(/\p{Cc}/gu, " ");
