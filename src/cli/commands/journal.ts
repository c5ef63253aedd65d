/**
 * `quorate journal` shows incidents and past runs.
 *
 * @module
 */
import type { Damaged } from "../../state/journal_files.ts";
import { followJournal } from "../../state/journal_follower.ts";
import { type JournalRun, readJournal, runsSince } from "../../state/journal_reader.ts";
import { durationHint, millis } from "../../model/text/duration.ts";
import type { Event } from "../../model/runs/event.ts";
import { ndjson } from "../../report/json.ts";
import { gistOfRun, journalList, journalText, runHeading } from "../../report/journal_text.ts";
import { blank, type Line } from "../../report/lines.ts";
import { plain } from "../../report/run_log_lines.ts";
import { count } from "../../report/format.ts";
import { readHistory, recordedServices } from "../../features/history/read.ts";
import { historyText, incidentMarkdown, incidentText } from "../../features/history/report.ts";
import type { History } from "../../features/history/types.ts";
import { StateError } from "../../state/state_error.ts";
import {
  type Cli,
  EXIT,
  Exit,
  type GlobalFlags,
  isVerbose,
  print,
  say,
  stateDir,
  UsageError,
  warningLine,
} from "../cli.ts";
import { atLeastOne, oneArgument, oneService, output, toggle } from "../flags.ts";
import { command } from "../command.ts";

type JournalFlags = GlobalFlags & {
  readonly output: "text" | "json" | "markdown";
  readonly number?: number;
  /** The value of `--since`, in milliseconds since 1970. */
  readonly since?: number;
  readonly follow: boolean;
};

export default command<JournalFlags, [string | undefined]>("journal", journal, {
  flags: {
    output: output(["text", "json", "markdown"]),
    number: {
      kind: "parsed",
      parse: atLeastOne,
      optional: true,
      placeholder: "N",
      brief: "Show the newest N incidents and N runs [default: 10; with --since, all]",
    },
    since: {
      kind: "parsed",
      parse: (text: string) => timeOf(text, Date.now()),
      optional: true,
      placeholder: "TIME",
      brief: "Show a period such as 7d, or since a date such as 2026-01-31 or '2026-01-31 14:00' (UTC)",
    },
    follow: toggle("Keep printing new events as they happen"),
  },
  aliases: { n: "number", f: "follow" },
  positional: oneArgument({
    ...oneService,
    placeholder: "INCIDENT|RUN|SERVICE",
    brief: "An incident id, a run id or its first characters, or the name of a service",
  }),
});

async function journal(cli: Cli, flags: JournalFlags, subject?: string): Promise<number> {
  const dir = stateDir(cli, flags);
  if (flags.output === "markdown" || INCIDENT.test(subject ?? "")) {
    return await printIncident(cli, flags, dir, subject);
  }
  const filter = subject === undefined ? {} : await filterFor(dir, subject);
  const isRun = filter.run !== undefined;
  const isOverview = flags.output === "text" && !isRun && !isVerbose(flags);
  const most = flags.number ?? (flags.since === undefined ? 10 : ALL);
  if (flags.follow && flags.since === undefined) return await follow(cli, flags, dir, filter);
  // The list aligns its columns, so it needs all its runs at once.
  const parts = flags.since !== undefined && most === ALL && !isOverview
    ? runsSince(dir, filter, flags.since)
    : [
      await readJournal(dir, {
        ...filter,
        runs: isRun ? ALL : most,
        ...flags.since !== undefined && { sinceMs: flags.since },
        ...isOverview && { gist: gistOfRun },
      }),
    ];
  const width = widthOf(cli);
  const incidentLines = isOverview
    ? historyText(await readableHistories(cli, flags, dir, filter.service), most, width)
    : [];
  const printRuns = (runs: readonly JournalRun[]): void => {
    if (flags.output === "json") {
      return cli.out.write(runs.flatMap(({ events }) => events.map(ndjson)).join(""));
    }
    if (!isOverview) {
      return print(cli, flags, runs.flatMap(({ events }) => journalText(events, isRun || isVerbose(flags))));
    }
    const heading = incidentLines.length > 0 && runs.length > 0 ? RUNS_HEADING : [];
    print(cli, flags, [...incidentLines, ...heading, ...journalList(runs, width)]);
  };
  let hasRuns = false;
  let damaged: readonly Damaged[] = [];
  for await (const part of parts) {
    printRuns(part.runs);
    hasRuns ||= part.runs.length > 0;
    damaged = damaged.concat(part.damaged);
  }
  if (flags.follow) return await follow(cli, flags, dir, filter);
  if (flags.quiet) return EXIT.ok;
  if (!hasRuns && incidentLines.length === 0) {
    say(cli, flags, [[`quorate: the journal in ${dir} ${nothingFoundText(subject, flags.since)}`]]);
  }
  damaged.slice(0, MOST_DAMAGED_SHOWN).forEach((line) => say(cli, flags, [damageWarning(line)]));
  if (damaged.length > MOST_DAMAGED_SHOWN) {
    say(cli, flags, [
      warningLine(`${count(damaged.length - MOST_DAMAGED_SHOWN, "more damaged line")} left out`),
    ]);
  }
  return EXIT.ok;
}

const RUNS_HEADING: readonly Line[] = [blank, [["bold", "Runs"], " (`quorate journal RUN` shows the steps)"]];

function nothingFoundText(subject: string | undefined, sinceMs: number | undefined): string {
  if (sinceMs === undefined) {
    return subject === undefined ? "is empty" : `has no run and no service ${subject}`;
  }
  const since = `${new Date(sinceMs).toISOString().slice(0, 19)}Z`;
  return subject === undefined ? `has no run since ${since}` : `has no run of ${subject} since ${since}`;
}

const widthOf = ({ out }: Cli): number => out.terminal ? out.size().columns : Infinity;

const INCIDENT = /^\d{8}-\d{6}$/;

/** The histories of one service, or of all. */
async function histories(dir: string, service?: string, sinceMs?: number): Promise<readonly History[]> {
  const nowMs = Date.now();
  const all: History[] = [];
  for (const name of await recordedServices(dir)) {
    if (name === (service ?? name)) {
      all.push(await readHistory(dir, name, { sinceMs, nowMs, withoutBackups: true }));
    }
  }
  return all;
}

/** The histories that can be read. An unreadable history must not keep the runs from being shown. */
const readableHistories = (
  cli: Cli,
  flags: JournalFlags,
  dir: string,
  service?: string,
): Promise<readonly History[]> =>
  histories(dir, service, flags.since).catch((error) => {
    if (!(error instanceof StateError)) throw error;
    say(cli, flags, [warningLine(error.message)]);
    return [];
  });

/**
 * Prints the incident with this id, or else the newest one of this service or of all. Incidents of services on one host
 * may have the same id.
 */
async function printIncident(cli: Cli, flags: JournalFlags, dir: string, subject?: string): Promise<number> {
  if (flags.follow) throw new UsageError("--follow prints runs; leave out the incident and `-o markdown`");
  const isId = INCIDENT.test(subject ?? "");
  const all = (await histories(dir, isId ? undefined : subject, flags.since)).flatMap((one) => one.incidents)
    .toSorted((a, b) => a.fromMs - b.fromMs);
  const found = isId
    ? all.filter(({ id }) => id === subject)
    : all.filter(({ planned }) => !planned).slice(-1);
  if (found.length === 0) {
    const named = isId ? ` ${subject}` : ` of a service ${subject}`;
    const which = subject === undefined ? "" : named;
    throw new Exit(
      EXIT.failed,
      `the history in ${dir} has no incident${which}; \`quorate journal\` lists the incidents`,
    );
  }
  if (flags.output === "text") {
    print(cli, flags, found.flatMap((one) => [...incidentText(one, widthOf(cli)), blank]));
  } else if (flags.output === "markdown") cli.out.write(found.map(incidentMarkdown).join("\n"));
  else found.forEach((one) => cli.out.write(`${JSON.stringify(one)}\n`));
  return EXIT.ok;
}

/** Reads a duration before now, or an ISO 8601 date. Without an offset it is in UTC, like the times that the journal shows. */
export function timeOf(text: string, nowMs: number): number {
  const ago = millis(text);
  if (ago !== undefined) return Math.max(0, nowMs - ago);
  const [, date, time = "00:00", offset = "Z"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?)?$/.exec(text) ?? [];
  try {
    return Temporal.Instant.from(`${date}T${time}${offset}`).epochMilliseconds;
  } catch {
    const hint = durationHint(text);
    throw new RangeError(
      `it must be a duration such as 12h or 7d, or a date such as 2026-01-31 or '2026-01-31 14:00'${
        hint === undefined ? "" : `; ${hint}`
      }`,
    );
  }
}

type Filter = { readonly run?: string; readonly service?: string };

const ALL = Number.MAX_SAFE_INTEGER;
/** Matches a prefix of a run's id. The list of runs shows eight digits. */
const RUN = /^(?:[0-9a-f]{1,8}|[0-9a-f]{8}-[0-9a-f-]*)$/;

/**
 * The filter for an argument that is a run's id or a service. A word like `cafe` may be either. With fewer than eight
 * digits it is taken as a service, if one has that name.
 */
async function filterFor(dir: string, subject: string): Promise<Filter> {
  const service = { service: subject };
  if (!RUN.test(subject)) return service;
  if (subject.length < 8 && (await readJournal(dir, { ...service, runs: 1 })).runs.length > 0) return service;
  const { runs } = await readJournal(dir, { run: subject, runs: ALL });
  const newest = runs.at(-1);
  return newest === undefined ? service : { run: newest.run };
}
const MOST_DAMAGED_SHOWN = 3;
const POLL_MS = 300;

const damageWarning = ({ path, line }: Damaged): Line =>
  warningLine(`${path}:${line} is damaged and was left out`);

/** Prints new events, until it is interrupted or its output is closed. */
async function follow(
  cli: Cli,
  flags: JournalFlags,
  dir: string,
  filter: Filter,
): Promise<number> {
  const stop = new AbortController();
  const runs = new Map<string, (event: Event) => readonly Line[]>();
  const shown = (event: Event): readonly Line[] => {
    const key = `${event.run} ${event.service}`;
    const begun = runs.get(key);
    const lines = begun ?? plain({ quiet: false, verbose: true });
    if (event.event === "runEnded") runs.delete(key);
    else runs.set(key, lines);
    return [...begun === undefined ? [blank, runHeading(event)] : [], ...lines(event)];
  };
  const tick = async (): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    if (cli.out.closed?.()) stop.abort();
  };
  for await (const one of followJournal(dir, filter, stop.signal, tick)) {
    if (!("event" in one)) {
      if (!flags.quiet) say(cli, flags, [damageWarning(one)]);
    } else if (flags.output === "json") cli.out.write(ndjson(one));
    else print(cli, flags, shown(one));
  }
  return EXIT.ok;
}
