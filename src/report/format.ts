/**
 * Formats states, counts and sizes for display.
 *
 * @module
 */
import prettyBytes from "pretty-bytes";
import type { Quorum } from "../model/quorum/quorum.ts";

const states: Readonly<Record<string, string>> = {
  held: "quorum held",
  lost: "quorum lost",
  "never-formed": "no cluster yet",
  unknown: "quorum unknown",
};
/** The state of an observation in words. An unknown state, as from the journal of another version, is shown unchanged. */
export const stateText = (state: string): string => states[state] ?? state;

/**
 * Formats the voters, such as "2 of 3 voters healthy, tolerates no failure", or "1 of 3 voters healthy, 2 needed"
 * without a quorum.
 */
export const votersText = ({ healthy, voters, needed, margin, unproven }: Quorum): string =>
  `${healthy} of ${voters} voters healthy, ${
    margin < 0 ? `${needed} needed` : `tolerates ${failures(margin)}`
  }${unproven === undefined ? "" : ` (${unproven} unproven)`}`;

/** Formats a number of failures, such as "no failure" or "1 failure". */
export const failures = (margin: number): string => margin === 0 ? "no failure" : count(margin, "failure");

/**
 * Formats the quorum, such as "quorum held, 3 of 3 voters healthy, tolerates 1 failure", or "no cluster yet" if no
 * member is known.
 */
export const quorumLine = (state: string, quorum: Quorum): string =>
  quorum.voters === 0 || state === "unknown"
    ? stateText(state)
    : `${stateText(state)}, ${votersText(quorum)}`;

/** Formats a count with its noun, such as "1 change" or "3 changes". */
export const count = (amount: number, word: string): string => `${amount} ${word}${amount === 1 ? "" : "s"}`;

/** Bytes as "512 MiB". */
export const bytes = (amount: number): string =>
  Number.isFinite(amount) ? prettyBytes(amount, { binary: true }) : "unknown";

/** Where a step runs, such as " on n1". Empty for a wait, which acts on no node, and for a step whose id names the node. */
export const placeText = (on = "", id = ""): string =>
  on === "" || on === "everywhere" || id.endsWith(`:${on}`) ? "" : ` on ${on}`;

/**
 * The part of a message that stays the same while its problem lasts: counts and times become "#". Digits in names, addresses and
 * ids stay, as in n1, 10.0.0.11:2379 and 8e9e05c52164694d.
 */
export const lasting = (text: string): string =>
  text
    .replaceAll(/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?Z?/g, "#")
    .replaceAll(/\bonce\b/g, "# times")
    .replaceAll(/\btime\b/g, "times")
    .replaceAll(/(?<![\w.:-])\d+(?:\.\d+)?(?:\s?(?:ms|s|min|m|h))?(?![\w:-]|\.\d)/g, "#")
    .replaceAll(/#(?: #)+/g, "#");
