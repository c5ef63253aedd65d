/**
 * The journal as text: one run in full, or a list of runs.
 *
 * @module
 */
import { changeTitle } from "../model/runs/change.ts";
import type { JournalRun } from "../state/journal_reader.ts";
import { type Event, isRoutineDeletion } from "../model/runs/event.ts";
import { lasting } from "./format.ts";
import { labelOf } from "./headline.ts";
import { needsOperator } from "../model/problems/refusal.ts";
import { settingChangeText } from "../model/settings/settings.ts";
import { BACKUP } from "../playbook/standard/backup.ts";
import { blank, columns, type Line, type Span, widthOf } from "./lines.ts";
import { plain } from "./run_log_lines.ts";
import { duration } from "../model/text/duration.ts";
import { wrap } from "./wrap.ts";

const clock = (time: string): string => time.replace("T", " ").replace(/\.\d+Z$/, "Z");
const timeOf = (event: Event): string => clock(event.time);

/** The time and the id of a run. */
export const runHeading = (first: Event): Line => [["bold", timeOf(first)], ["dim", `  run ${first.run}`]];

/** The user and the command of the run, and what had changed in the config. */
function originLines(first: Event): readonly Line[] {
  if (first.event !== "runStarted" || first.user === undefined) return [];
  return [
    [`${first.service}: started by ${first.user}: ${first.command}`],
    ...(first.configChanges ?? []).map((one) => [`${first.service}: config: ${settingChangeText(one)}`]),
  ];
}

const UNENDED = "the run is still active, or it was killed";

const isTimed = ({ event }: Event): boolean => event.startsWith("step") || event.startsWith("change");
const timeSpan = ({ time }: Event): Span => ["dim", `  [${time.slice(11, 19)}]`];

/** The heading and the events of one run. */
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
 * The key by which repeated runs are merged in the list: routine backups, and runs that changed nothing. Otherwise a
 * refusal that the timer repeats each minute would bury the run that caused it. Undefined if the run is never merged.
 */
export function gistOfRun(events: readonly Event[]): string | undefined {
  const end = events.at(-1);
  if (end?.event !== "runEnded") return undefined;
  if (isRoutineBackup(events)) return BACKUP;
  return events.some((event) =>
      event.event === "changeStarted" || (event.event === "runStarted" && event.configChanges)
    )
    ? undefined
    : lasting(`${end.outcome} ${summaryOf(events)}`);
}

/** Whether the run only took and copied a backup, without a warning or an early deletion. */
function isRoutineBackup(events: readonly Event[]): boolean {
  const tasks = events.flatMap((event) =>
    event.event === "changeStarted" ? `${event.case} ${event.subject}` : []
  );
  const isBackup = (task: string): boolean => task.startsWith(`task ${BACKUP} on `);
  return tasks.some(isBackup) && tasks.every((task) => isBackup(task) || task.startsWith("task copy to ")) &&
    events.every((event) =>
      event.event !== "warned" && (event.event !== "deleting" || isRoutineDeletion(event)) &&
      (event.event !== "runEnded" || event.outcome === "converged")
    );
}

type Listed = Pick<JournalRun, "events" | "since" | "count">;

function repeats({ events, since, count }: Listed): string {
  if (since === undefined) return "";
  if (isRoutineBackup(events)) return `${count} backups since ${clock(since)}, the last: `;
  return `since ${clock(since)} or longer: `;
}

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

/** The cells of the journal's list, with one row for each run. */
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
      repeats(run) + summaryOf(events),
    ]];
  });
const colours: Readonly<Record<string, "green" | "red">> = {
  steady: "green",
  converged: "green",
  failed: "red",
  quorumLost: "red",
};

/** Whether the run was refused, but a later run will continue without an operator. */
function isWaiting(events: readonly Event[]): boolean {
  const end = events.at(-1);
  const refusals = events.flatMap((event) => event.event === "refused" ? event.refusals : []);
  return end?.event === "runEnded" && end.outcome === "refused" && refusals.length > 0 &&
    !refusals.some(needsOperator);
}

/**
 * Why a run has ended. For a failed step it adds the diagnosis, because an exit code alone does not explain the
 * failure.
 */
function whyOf({ why, outcome, diagnoses = [] }: Extract<Event, { event: "runEnded" }>): string {
  const causes = diagnoses.flatMap(({ node, findings: [first] }) => first ? `${node}: ${first.text}` : []);
  return [why ?? [], outcome === "failed" ? causes : []].flat().join("; ");
}

function summaryOf(events: readonly Event[]): string {
  const edited = events.flatMap((event) => event.event === "runStarted" ? event.configChanges ?? [] : []);
  const changes = events.flatMap((event) => event.event === "changeStarted" ? [changeTitle(event)] : []);
  const end = events.at(-1);
  const why = end?.event === "runEnded" ? whyOf(end) : undefined;
  const rules = events.flatMap(rulesIn);
  const problem = [[...new Set(rules)].join(", "), why ?? ""].filter((part) => part !== "").join(": ");
  if (changes.length === 0 && problem === "" && edited.length > 0) {
    return `the config was edited: ${edited.map(({ key }) => key).join(", ")}`;
  }
  // If the last change was completed, a later problem must not read as that change's failure.
  const isCompleted =
    events.findLast((event) => event.event === "changeStarted" || event.event === "changeDone")?.event ===
      "changeDone";
  return isCompleted && problem !== ""
    ? `${changes.join(", ")}: done; then ${problem}`
    : [changes.join(", "), problem].filter((part) => part !== "").join(": ");
}

function rulesIn(event: Event): readonly string[] {
  if (event.event === "refused") return event.refusals.map(labelOf);
  return event.event === "quorumLost" ? [event.refusal.rule] : [];
}
