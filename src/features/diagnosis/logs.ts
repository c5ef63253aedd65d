/**
 * Chooses the lines to quote from the logs of a member, its supervisor and the kernel.
 *
 * @module
 */
import { LEVELS, withoutPrefix } from "../../node/activity.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Ranked } from "./ranking.ts";
import { isoTime } from "./fact.ts";
import { type Gathered, linesOf, propertiesOf, sectionsOf } from "./gather.ts";
import { ownNamesOf } from "./host_state.ts";
import { condensed, type Entry, thrownText, withExceptions } from "./log_entries.ts";
import type { Secrets } from "./secrets.ts";

/** Lines that are older than this, counted from the end of their log, are about another incident. */
const WINDOW_MS = 600_000;
/** The score of an error. A lesser line that a healthy peer logs too is not quoted. */
const ERROR = 70;
/** The score of the line that the plugin takes for the reason of an exit. */
const EXIT_LINE = 79;
const MOST = { log: 4, supervisor: 2, kernel: 2 } as const;
const ROUTINE = /"level":"(info|debug)"|\b(INFO|DEBUG|TRACE)\b| [IDN] \| |\[(INF|DBG)\]/;
const STACK_FRAME = /^\s+(at |\.\.\. \d|\/|\d+: )|^goroutine \d|^\S+\(.*\)$/;
const TROUBLE =
  /\b(error|fail(ed|ure|s)?|fatal|panic|cannot|can't|could not|unable|denied|refused|invalid|no such|not found|no space|too (many|large|small)|killed|timed out|exceeded|corrupt\w*|unrecognized|skipped|must)\b/i;
/** The checks of Quorate connect over loopback, from an ephemeral port. A member that is out complains about each of them. */
const OWN_REQUEST = /(127\.0\.0\.1|\[::1\]|0:0:0:0:0:0:0:1\]?):[3-6]\d{4}\b/;

/** Java prints the exception of an entry on the next line. */
const withoutOwnRequests = (entries: readonly Entry[]): readonly Entry[] =>
  entries.filter(({ text }, at) =>
    !OWN_REQUEST.test(text) &&
    !(/^[\w.$]+Exception\b/.test(text) && OWN_REQUEST.test(entries[at - 1]?.text ?? ""))
  );

/** `isWhole`: also the lines of earlier starts and incidents. */
function entriesOf({ asks }: Gathered, isWhole = false): readonly Entry[] {
  const windowMs = isWhole ? Infinity : WINDOW_MS;
  const sections = sectionsOf(asks, "logs");
  const urgent = new Set(sections.get("urgent"));
  return [...sections].filter(([source]) => source !== "urgent" && source !== "paths").flatMap(
    ([source, lines]) => {
      if (source !== "journal" && source !== "kernel") {
        const times = lines.map((line) =>
          Date.parse(/^\[?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)/.exec(line)?.[1] ?? "")
        );
        const end = times.findLast((ms) => ms > 0) ?? 0;
        return lines.slice(Math.max(0, times.findIndex((ms) => ms > end - windowMs)))
          .map((text): Entry => ({ from: "log", text }));
      }
      const all = lines.flatMap((line) => {
        const [, seconds, writer = "", text = ""] = /^(\d+\.\d+) \S+ (\S+): (.*)/.exec(line) ?? [];
        const from = source === "kernel" ? source : /^(systemd\[|\()/.test(writer) ? "supervisor" : "log";
        return seconds === undefined
          ? []
          : [{ from, text, timeMs: Number(seconds) * 1000, isUrgent: urgent.has(seconds) } as const];
      });
      const recent = all.filter(({ timeMs }) => timeMs > (all.at(-1)?.timeMs ?? 0) - windowMs);
      if (source === "kernel" || isWhole) return recent;
      // In a crash loop, the last start may not have failed yet, so the one before it counts too.
      const isLooping = /^NRestarts=[1-9]/m.test(asks.state?.out ?? "");
      const [starting = [], started = []] = ["Starting ", "Started "].map((word) =>
        recent.flatMap(({ from, text }, at) => from === "supervisor" && text.startsWith(word) ? at : [])
      );
      return recent.slice((starting.length > 0 ? starting : started).at(isLooping ? -2 : -1) ?? 0);
    },
  );
}

const FATAL = /\b(fatal|panic)\b/i;

function scoreOf({ from, text, thrown, isUrgent }: Entry, process: string): number {
  if (from === "kernel") return text.includes(process) ? 80 : TROUBLE.test(text) ? 45 : 0;
  if (from === "supervisor") {
    // The state of the unit says the same.
    if (/Failed with result|Failed to start|Main process exited|repeated too quickly/.test(text)) return 0;
    return TROUBLE.test(text) ? 75 : text.includes("status=") ? 55 : 0;
  }
  if (ROUTINE.test(text) || STACK_FRAME.test(text)) return 0;
  const [error, warning] = LEVELS;
  return isUrgent
    ? 80
    : thrown !== undefined || error?.test(text)
    ? ERROR
    : warning?.test(text)
    ? 50
    : TROUBLE.test(text)
    ? 60
    : 0;
}

/** Among errors, the one that ends the process comes first: the later ones are those of its shutdown. An exception names a cause. */
function emphasisOf({ from, text, thrown }: Entry): number {
  if (from !== "log") return 0;
  if (LEVELS[1]?.test(text)) return thrown !== undefined ? -5 : TROUBLE.test(text) ? 0 : -10;
  if (thrown !== undefined) return FATAL.test(text) ? 15 : 3;
  return text.startsWith("Caused by") ? 3 : FATAL.test(text) ? 4 : 0;
}

const LABELS = { log: "it logs", supervisor: "systemd logs", kernel: "the kernel logs" } as const;

/** The thread and the class that have logged a line would take the room of its message. */
const withoutWriter = (line: string): string =>
  line.replace(/^\[\S+\] ([A-Z]{4,5}) +[\w.$]+ - /, "$1 ").replace(/^[\da-f]{12} +-?\d+ /, "");

function lineOf({ text, thrown }: Entry): string {
  const heading = condensed(withoutWriter(withoutPrefix(text).replaceAll('\\"', '"')));
  return thrown === undefined ? heading : `${condensed(thrownText(thrown))} (${heading})`;
}

/** What the variants of one error have in common: its innermost exception, or else its words before the first printed object. */
function gistOf({ text, thrown }: Entry): string {
  if (thrown !== undefined) return thrownText(thrown.slice(-1));
  const line = withoutWriter(withoutPrefix(text));
  const at = line.search(/ [A-Z]\w+\(\w+=/);
  return at < 0 ? line : line.slice(0, at).replaceAll(/(?<= )[A-Z]{4,}\b/g, "");
}

/**
 * Errors before warnings. Lines that a healthy peer logs, or that this member logged while it was `healthy`, come last and are marked;
 * beside another error they are left out. A routine line is never quoted.
 */
export function quotesOf(
  own: Gathered,
  peers: readonly Gathered[],
  service: Pick<Service, "process" | "fatalLine">,
  secrets: Secrets,
  healthy?: { readonly startedMs: number; readonly atMs: number },
): readonly Ranked[] {
  const names = [own, ...peers].flatMap(ownNamesOf).sort((a, b) => b.length - a.length).map((name) =>
    RegExp.escape(name)
  );
  const anyHost = new RegExp(`\\b(${names.join("|")})\\b`, "g");
  // Lines that differ only in hosts and numbers are the same.
  const shapeOf = (text: string): string =>
    withoutPrefix(text).replaceAll(anyHost, "0").replaceAll(/[0-9a-f]*\d[0-9a-f]*/g, "0").slice(0, 160);
  const survived = entriesOf(own, true).filter(({ from, timeMs = NaN }) =>
    from === "log" && healthy !== undefined && timeMs >= healthy.startedMs - 1000 && timeMs <= healthy.atMs
  );
  const usual = new Set(
    [...survived, ...peers.flatMap((peer) => entriesOf(peer, true))].map(({ text }) =>
      shapeOf(secrets.scrub(text))
    ),
  );
  const isUsual = ({ text, thrown = [] }: Entry): boolean =>
    [text, ...thrown.map((one, at) => at === 0 ? one : `Caused by: ${one}`)].every((one) =>
      usual.has(shapeOf(one))
    );
  const lines = withoutOwnRequests(entriesOf(own)).map((entry) => ({
    ...entry,
    text: secrets.scrub(entry.text),
  }));
  const entries = withExceptions(lines.filter(({ from, text }) => from !== "log" || !STACK_FRAME.test(text)));
  const log = lines.filter(({ from }) => from === "log");
  const exit = own.pid === undefined || own.facts.activity?.crashLoop !== undefined
    ? service.fatalLine?.(log.map(({ text }) => text).join("\n"))
    : undefined;
  const fatal = exit?.line;
  const quote = (
    { from, timeMs }: Omit<Entry, "text">,
    line: string,
    score: number,
    isMarked = false,
  ): Ranked => ({
    kind: "says",
    topic: from,
    text: `${LABELS[from]}${isMarked ? ", as healthy members have" : ""}: ${line}`,
    brief: line,
    ...timeMs !== undefined && { time: isoTime(timeMs) },
    score,
  });
  const hasOwnError = entries.some((one) =>
    one.from === "log" && scoreOf(one, service.process) >= ERROR && !isUsual(one)
  );
  const groups = [...Map.groupBy(entries, (one) => shapeOf(gistOf(one))).values()];
  const quoteOf = (same: readonly Entry[]): readonly Ranked[] => {
    const last = same.toSorted((a, b) =>
      Number(isUsual(b)) - Number(isUsual(a)) || emphasisOf(a) - emphasisOf(b)
    ).at(-1);
    const score = last === undefined ? 0 : scoreOf(last, service.process);
    if (
      last === undefined || score === 0 ||
      (isUsual(last) && (score < ERROR || (hasOwnError && last.from === "log")))
    ) return [];
    const recency = entries.lastIndexOf(last) / entries.length;
    return [
      quote(
        last,
        lineOf(last),
        score + emphasisOf(last) + recency + Math.min(same.length, 4) - (isUsual(last) ? 35 : 0),
        isUsual(last),
      ),
    ];
  };
  const quotes = groups.flatMap(quoteOf);
  // The journal's priority does not put a complaint above the line with which the process has exited.
  const belowExitLine = (same: readonly Entry[]): readonly Ranked[] =>
    same.every(followsExit) ||
      same.some(({ from, isUrgent, text }) => from === "log" && isUrgent && !FATAL.test(text))
      ? quoteOf(same).map((one) => ({ ...one, score: Math.min(one.score, EXIT_LINE - 1) }))
      : quoteOf(same);
  const fatalText = condensed(withoutWriter(fatal ?? ""));
  const exitAt = entries.findIndex((entry) => lineOf(entry).includes(fatalText.slice(-60)));
  const followsExit = (entry: Entry): boolean =>
    entry.from === "log" && exitAt >= 0 && entries.indexOf(entry) > exitAt;
  // A plugin falls back on the last line, which may be routine.
  const isFatal = fatal !== undefined && !usual.has(shapeOf(fatal)) &&
    quotes.some(({ topic }) => topic === "log") &&
    !log.some(({ text }) => ROUTINE.test(text) && text.includes(fatal.slice(0, 40)));
  // A member that was stopped complains about its lost connections.
  const { ActiveState, Result } = propertiesOf(linesOf(own.asks.state?.out));
  const all = ActiveState === "inactive" && Result === "success"
    ? quotes.map((one) => one.topic === "log" ? { ...one, score: one.score - 30 } : one)
    : isFatal
    ? [
      { ...quote(log.at(-1) ?? { from: "log" }, fatalText, EXIT_LINE), showsDamage: exit?.damaged === true },
      ...groups.filter((same) => !same.some((one) => lineOf(one).includes(fatalText.slice(-60)))).flatMap(
        belowExitLine,
      ),
    ]
    : quotes;
  const sorted = all.toSorted((a, b) => b.score - a.score);
  return Object.entries(MOST).flatMap(([from, most]) =>
    sorted.filter(({ topic }) => topic === from).slice(0, most)
  );
}
