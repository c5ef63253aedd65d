/**
 * Turns the records of a service into lanes, quorum spans, marks and incidents. Pure.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum/quorum.ts";
import { differences, entryOf, isFaulty, lengthText, quorumText, timeText, UNCHECKED } from "./entries.ts";
import { IncidentLog } from "./incidents.ts";
import { originText } from "./origin.ts";
import type { CheckRecord, HistoryRecord, LastCheck, MemberState } from "./record.ts";
import type { History, MemberSpan, Period, QuorumSpan, TimelineEntry, TimelineMark } from "./types.ts";

type Unended<T extends Period> = T & { toMs: number };

export function replay(
  service: string,
  records: readonly HistoryRecord[],
  last: Pick<LastCheck, "checkedMs" | "dueMs">,
  { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
): History {
  const replayed = new Replay(service);
  for (const record of records) replayed.add(record);
  const toMs = replayed.end(last, nowMs);
  const fromMs = Math.min(Math.max(sinceMs, replayed.quorum[0]?.fromMs ?? toMs), toMs);
  const cut = <T extends Period>(spans: readonly T[]): readonly T[] =>
    spans.filter((one) => one.toMs > fromMs && one.toMs > one.fromMs)
      .map((one) => one.fromMs < fromMs ? { ...one, fromMs } : one);
  const entries = replayed.entries.filter(({ atMs }) => atMs >= sinceMs);
  return {
    service,
    fromMs,
    toMs,
    lanes: [...replayed.lanes].map(([member, spans]) => ({ member, spans: cut(spans) }))
      .filter(({ spans }) => spans.length > 0),
    quorum: cut(replayed.quorum),
    marks: entries.filter((one): one is TimelineMark =>
      !NO_MARKS.includes(one.kind) && !replayed.completions.has(one)
    ),
    incidents: replayed.incidents.all(toMs).filter((one) => one.toMs >= fromMs),
    entries,
    ...replayed.check && {
      lastCheck: {
        atMs: Math.max(last.checkedMs ?? 0, Date.parse(replayed.check.time)),
        text: quorumText(replayed.check),
      },
    },
  };
}
const NO_MARKS: readonly TimelineEntry["kind"][] = ["member", "quorum", "unchecked"];

class Replay {
  readonly lanes = new Map<string, Unended<MemberSpan>[]>();
  readonly quorum: Unended<QuorumSpan>[] = [];
  readonly entries: TimelineEntry[] = [];
  /**
   * The entries that report a completed change. They get no mark in the chart, because such a change is marked only at
   * its start.
   */
  readonly completions = new Set<TimelineEntry>();
  readonly incidents: IncidentLog;
  check: CheckRecord | undefined;
  /** The time of the last record. A clock that was set back does not reorder the history. */
  #atMs = -Infinity;
  /** The time up to which the open spans have been extended. */
  #checkedMs = -Infinity;
  #leader: string | undefined;
  /** The margin when all voters were last healthy. */
  #fullMargin: number | undefined;
  /** The changes in progress: maps each change's title, which names its nodes, to the run that makes it. */
  readonly #changes = new Map<string, string>();
  /** The members that have failed, and that no change has named since. */
  readonly #untouched = new Set<string>();

  constructor(service: string) {
    this.incidents = new IncidentLog(service);
  }

  add(record: HistoryRecord): void {
    const atMs = Math.max(this.#atMs, Date.parse(record.time));
    this.#atMs = atMs;
    if (record.kind === "check") return this.#checked(record, atMs);
    const happenedMs = record.kind === "disturbance" ? Math.min(atMs, Date.parse(record.until)) : atMs;
    const entry = { ...entryOf(record), atMs: happenedMs };
    if (record.kind === "changeStarted") {
      // Drop the changes of other runs, because a run that was killed never records the end of its change.
      for (const [title, run] of this.#changes) if (run !== record.run) this.#changes.delete(title);
      this.#changes.set(record.title, record.run);
      for (const word of wordsOf(record.title)) this.#untouched.delete(word);
    } else if (record.kind === "changeEnded") {
      if (this.#changes.delete(record.title) && record.problem === undefined) this.completions.add(entry);
    } else if (record.kind === "diagnosis") this.incidents.diagnosed(record.member, record.text);
    this.#note(entry);
    if (record.kind === "changeStarted" || record.kind === "changeEnded") {
      this.incidents.onChange(entry, record.kind === "changeStarted");
    }
  }

  /** Returns the end of the history. */
  end(
    { checkedMs = -Infinity, dueMs = -Infinity }: Pick<LastCheck, "checkedMs" | "dueMs">,
    nowMs: number,
  ): number {
    const toMs = Math.max(nowMs, this.#atMs);
    if (this.check === undefined) return toMs;
    if (toMs <= dueMs) this.#extend(toMs);
    else this.#unchecked(checkedMs, toMs, "Quorate has not checked the cluster since then");
    return toMs;
  }

  #checked(check: CheckRecord, atMs: number): void {
    const before = this.check;
    const previousMs = check.previous === undefined ? undefined : Date.parse(check.previous);
    if (before !== undefined && check.resumed !== undefined) {
      this.#unchecked(
        previousMs ?? -Infinity,
        atMs,
        `Quorate did not check the cluster until ${timeText(atMs)}`,
      );
      this.#changes.clear();
      this.#note({ atMs, kind: "command", text: `${originText(check.resumed)} checks the cluster again` });
    } else this.#extend(atMs);

    const state = this.#stateOf(check);
    const changed = [...this.#changes.keys()].flatMap(wordsOf);
    this.incidents.begin(check, state, atMs, previousMs, changed);
    for (const entry of differences(before, check, this.#leader, (name) => this.#untouched.has(name))) {
      this.#note({ ...entry, atMs });
    }
    this.incidents.checked(check, state, atMs, changed);

    for (const member of check.members) {
      const previous = before?.members.find(({ name }) => name === member.name);
      this.#trackMember(member, previous, changed);
      this.#openMemberSpan(member, previous, atMs);
    }
    this.#openQuorumSpan(check, state, atMs);
    this.check = check;
    this.#checkedMs = atMs;
  }

  #trackMember(member: MemberState, previous: MemberState | undefined, changed: readonly string[]): void {
    const { name, health, role } = member;
    const wasFaulty = previous !== undefined && isFaulty(previous);
    if (!isFaulty(member)) this.#untouched.delete(name);
    else if (!wasFaulty && !changed.includes(name)) this.#untouched.add(name);
    if (role === "leader" && health === "healthy") this.#leader = name;
  }

  #openMemberSpan(member: MemberState, previous: MemberState | undefined, atMs: number): void {
    const { name, health, role, version, evidence, boot } = member;
    const span = { health, ...role && { role }, ...version && { version }, ...evidence && { evidence } };
    const isSame = (last: MemberSpan): boolean =>
      last.health === health && last.role === role && last.version === version && previous?.boot === boot;
    open(this.lanes.getOrInsert(name, []), { ...span, fromMs: atMs, toMs: atMs }, isSame);
  }

  #openQuorumSpan(check: CheckRecord, state: QuorumSpan["state"], atMs: number): void {
    const { quorum } = check;
    const evidence = check.state === "never-formed" ? "no host has a cluster" : check.evidence;
    const span = { state, ...quorum && { quorum }, ...evidence && { evidence }, fromMs: atMs, toMs: atMs };
    open(this.quorum, span, (last) => {
      const hasSameCounts = last.quorum?.healthy === quorum?.healthy &&
        last.quorum?.voters === quorum?.voters;
      return last.state === state && hasSameCounts && last.evidence !== UNCHECKED;
    });
  }

  /**
   * The state of the quorum at a check. After a member was removed, it counts as reduced while a member of the config has
   * no vote, and the cluster tolerates fewer failures than before.
   */
  #stateOf({ state, quorum, desired, lacksVoter }: CheckRecord): QuorumSpan["state"] {
    if (state !== "held" || quorum === undefined) return state === "lost" ? "lost" : "unknown";
    const { voters, margin, healthy, leaders = voters } = quorum;
    const bestMargin = Math.min(quorumOf(voters, voters).margin, leaders - 1);
    this.#fullMargin ??= bestMargin;
    const isShort = (voters < desired || lacksVoter) && margin < this.#fullMargin;
    if (healthy < voters || margin < bestMargin || isShort) return "reduced";
    this.#fullMargin = margin;
    return "full";
  }

  /** Extends the open spans until `toMs`, up to which the state of the last check has lasted. */
  #extend(toMs: number): void {
    const lanes = this.check?.members.map(({ name }) => this.lanes.get(name) ?? []) ?? [];
    for (const span of [this.quorum, ...lanes].map((spans) => spans.at(-1))) if (span) span.toMs = toMs;
    this.incidents.passed(this.quorum.at(-1)?.state ?? "unknown", toMs);
  }

  #unchecked(lastMs: number, toMs: number, text: string): void {
    const fromMs = Math.min(Math.max(lastMs, this.#checkedMs), toMs);
    this.#extend(fromMs);
    const span = { fromMs, toMs, evidence: UNCHECKED };
    this.quorum.push({ ...span, state: "unknown" });
    for (const { name } of this.check?.members ?? []) {
      this.lanes.get(name)?.push({ ...span, health: "unknown" });
    }
    this.incidents.passed("unknown", toMs);
    this.#note({
      atMs: fromMs,
      kind: "unchecked",
      text: `${text} (${lengthText(toMs - fromMs)}); its state is unknown`,
    });
  }

  #note(entry: TimelineEntry): void {
    insert(this.entries, entry);
    this.incidents.note(entry);
  }
}

const wordsOf = (title: string): readonly string[] => title.split(/[ ,]/);

/** Begins a new span, unless the last one continues. */
function open<T extends Period>(spans: T[], span: T, isSame: (last: T) => boolean): void {
  const last = spans.at(-1);
  if (last === undefined || last.toMs !== span.fromMs || !isSame(last)) spans.push(span);
}

/**
 * Inserts an entry in order of time. An unchecked period is known only at its end, when later entries may already
 * exist.
 */
const insert = (entries: TimelineEntry[], entry: TimelineEntry): void =>
  void entries.splice(entries.findLastIndex(({ atMs }) => atMs <= entry.atMs) + 1, 0, entry);
