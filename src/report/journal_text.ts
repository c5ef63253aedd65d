/**
 * The journal for a person.
 *
 * @module
 */
import { changeTitle } from "../model/change.ts";
import type { JournalRun } from "../state/journal_reader.ts";
import type { Event } from "../model/event.ts";
import { lasting } from "./format.ts";
import { labelOf } from "./headline.ts";
import { needsOperator } from "../model/refusal.ts";
import { settingChangeText } from "../model/settings.ts";
import { BACKUP } from "../playbook/standard/backup.ts";
import { blank, columns, type Line, type Span, widthOf } from "./lines.ts";
import { plain } from "./run_log_lines.ts";
import { duration } from "../model/duration.ts";
import { wrap } from "./wrap.ts";

const clock = (time: string): string => time.replace("T", " ").replace(/\.\d+Z$/, "Z");
const timeOf = (event: Event): string => clock(event.time);

/** The line above what a run of a service did. */
export const runHeading = (first: Event): Line => [["bold", timeOf(first)], ["dim", `  run ${first.run}`]];

/** The user and the command of the run, and what had changed in the config. */
function originLines(first: Event): readonly Line[] {
  if (first.event !== "runStarted" || first.user === undefined) return [];
  return [
    [`${first.service}: started by ${first.user}: ${first.command}`],
    ...(first.configChanges ?? []).map((one) => [`${first.service}: config: ${settingChangeText(one)}`]),
  ];
}

/** As long as a run that has no end yet may be taken for one at work. */
const UNENDED = "the run is still active, or it was killed";

const isTimed = ({ event }: Event): boolean => event.startsWith("step") || event.startsWith("change");
const timeSpan = ({ time }: Event): Span => ["dim", `  [${time.slice(11, 19)}]`];

/** One run: when it was, then what it said. */
export function journalText(events: readonly Event[], verbose: boolean): readonly Line[] {
  const [first] = events;
  if (first === undefined) return [];
  const lines = plain({ quiet: false, verbose });
  return [
    runHeading(first),
    ...originLines(first),
    ...events.flatMap((event) =>
      lines(event).map((line, at) => at === 0 && isTimed(event) ? [...line, timeSpan(event)] : line)
    ),
    ...(events.at(-1)?.event === "runEnded" ? [] : [[["yellow", `${first.service}: ${UNENDED}`]] as const]),
    blank,
  ];
}

/**
 * What a routine backup came to, or a run that changed nothing and only said so. Such runs would bury the others, for example
 * the run that led to a refusal which the timer repeats each minute.
 */
export function gistOfRun(events: readonly Event[]): string | undefined {
  const end = events.at(-1);
  if (end?.event !== "runEnded") return undefined;
  if (isRoutineBackup(events)) return BACKUP;
  return events.some((e) => e.event === "changeStarted" || (e.event === "runStarted" && e.configChanges))
    ? undefined
    : lasting(`${end.outcome} ${about(events)}`);
}

/** The run took a backup and copied it, without a warning, and did nothing else. */
function isRoutineBackup(events: readonly Event[]): boolean {
  const tasks = events.flatMap((e) => e.event === "changeStarted" ? `${e.case} ${e.subject}` : []);
  const isBackup = (task: string): boolean => task.startsWith(`task ${BACKUP} on `);
  return tasks.some(isBackup) && tasks.every((task) => isBackup(task) || task.startsWith("task copy to ")) &&
    events.every((e) => e.event !== "warned" && (e.event !== "runEnded" || e.outcome === "converged"));
}

type Listed = Pick<JournalRun, "events" | "since" | "count">;

const repeats = ({ events, since, count }: Listed): string =>
  since === undefined
    ? ""
    : isRoutineBackup(events)
    ? `${count} backups since ${clock(since)}, the last: `
    : `since ${clock(since)} or longer: `;

/**
 * A line for each run: its time, the start of its id, the service, the result, the duration, and what it was about. With a `width`,
 * the last cell is wrapped: in its column, or on lines of its own if that column is narrow.
 */
export function journalList(runs: readonly Listed[], width = Infinity): readonly Line[] {
  return columns(journalRows(runs)).flatMap((line) => {
    const head = line.slice(0, -1);
    const last = line.at(-1);
    const left = widthOf(head);
    if (widthOf(line) <= width || typeof last !== "string") return [line];
    if (width - left < NARROWEST) {
      return [head.slice(0, -1), ...wrap(last, width - INDENT.length).map((text) => [INDENT, text])];
    }
    return wrap(last, width - left).map((text, at) => [...at === 0 ? head : [" ".repeat(left)], text]);
  });
}
const NARROWEST = 40;
const INDENT = "    ";

/** The cells of those lines. */
export const journalRows = (
  runs: readonly Listed[],
): readonly (readonly Span[])[] =>
  runs.flatMap((run): readonly (readonly Span[])[] => {
    const { events } = run;
    const [first] = events;
    const end = events.at(-1);
    if (first === undefined || end === undefined) return [];
    const ended = end.event === "runEnded" ? end : undefined;
    return [[
      timeOf(first),
      ["dim", first.run.slice(0, 8)],
      first.service,
      ended === undefined
        ? ["yellow", "no end"]
        : [colours[ended.outcome] ?? "yellow", isWaiting(events) ? "waiting" : ended.outcome],
      ended === undefined ? "" : duration(ended.ms),
      repeats(run) + about(events),
    ]];
  });
const colours: Readonly<Record<string, "green" | "red">> = {
  steady: "green",
  converged: "green",
  failed: "red",
  quorumLost: "red",
};

/** The run was refused, but a later one continues without an operator. */
function isWaiting(events: readonly Event[]): boolean {
  const end = events.at(-1);
  const refusals = events.flatMap((e) => e.event === "refused" ? e.refusals : []);
  return end?.event === "runEnded" && end.outcome === "refused" && refusals.length > 0 &&
    !refusals.some(needsOperator);
}

/** An exit code alone does not say why a step has failed. */
function whyOf({ why, outcome, diagnoses = [] }: Extract<Event, { event: "runEnded" }>): string {
  const causes = diagnoses.flatMap(({ node, findings: [first] }) => first ? `${node}: ${first.text}` : []);
  return [why ?? [], outcome === "failed" ? causes : []].flat().join("; ");
}

function about(events: readonly Event[]): string {
  const edited = events.flatMap((e) => e.event === "runStarted" ? e.configChanges ?? [] : []);
  const changes = events.flatMap((e) => e.event === "changeStarted" ? [changeTitle(e)] : []);
  const end = events.at(-1);
  const why = end?.event === "runEnded" ? whyOf(end) : undefined;
  const rules = events.flatMap((e) =>
    e.event === "refused" ? e.refusals.map(labelOf) : e.event === "quorumLost" ? [e.refusal.rule] : []
  );
  const problem = [[...new Set(rules)].join(", "), why ?? ""].filter((part) => part !== "").join(": ");
  if (changes.length === 0 && problem === "" && edited.length > 0) {
    return `the config was edited: ${edited.map(({ key }) => key).join(", ")}`;
  }
  // A problem that follows completed changes must not read as theirs.
  const isCompleted =
    events.findLast((e) => e.event === "changeStarted" || e.event === "changeDone")?.event === "changeDone";
  return isCompleted && problem !== ""
    ? `${changes.join(", ")}: done; then ${problem}`
    : [changes.join(", "), problem].filter((part) => part !== "").join(": ");
}
