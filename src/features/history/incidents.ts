/**
 * Collects incidents while the history is replayed.
 *
 * An incident ends when all voters are healthy, the fault tolerance is back, and the service is stable. A stop by
 * Quorate becomes an incident only if the change fails, another member fails, or the quorum is lost.
 *
 * @module
 */
import { healthText, isFaulty, timeText } from "./entries.ts";
import type { CheckRecord } from "./record.ts";
import type { Incident, QuorumSpan, TimelineEntry } from "./types.ts";

type State = QuorumSpan["state"];

interface Draft {
  readonly fromMs: number;
  readonly lastHealthyMs: number | undefined;
  toMs: number;
  ongoing: boolean;
  planned: boolean;
  /** The first evidence that the service was unstable. */
  instability?: string;
  /** By member: the first evidence of its fault. */
  readonly causes: Map<string, string>;
  readonly diagnoses: Map<string, string>;
  readonly evidence: string | undefined;
  readonly spent: Record<State, number>;
  readonly entries: TimelineEntry[];
}

const isFullyHealthy = ({ unstable }: CheckRecord, state: State): boolean =>
  state === "full" && unstable === undefined;

export class IncidentLog {
  readonly #drafts: Draft[] = [];
  #open: Draft | undefined;
  /** The phase of the cluster. No incident is opened before the cluster exists, or during its bootstrap. */
  #phase: "unseen" | "forming" | "formed" = "unseen";
  /** The start of the change that is in progress, and the incident that has ended during that change. */
  #change: TimelineEntry | undefined;
  #endedInChange: Draft | undefined;

  constructor(readonly service: string) {}

  /** Opens an incident if this check calls for one. `changed`: the nodes that a change in progress names. */
  begin(
    check: CheckRecord,
    state: State,
    atMs: number,
    previousMs: number | undefined,
    changed: readonly string[],
  ): void {
    if (this.#phase === "unseen" && check.state === "never-formed") this.#phase = "forming";
    if (state === "full" || (this.#phase === "unseen" && state !== "unknown")) this.#phase = "formed";
    if (isFullyHealthy(check, state) || this.#phase !== "formed" || this.#open !== undefined) return;
    const planned = changed.length > 0;
    this.#open = {
      fromMs: atMs,
      lastHealthyMs: previousMs,
      toMs: atMs,
      ongoing: true,
      planned,
      causes: new Map(),
      diagnoses: new Map(),
      evidence: check.state === "never-formed" ? "no host has the data of the cluster" : check.evidence,
      spent: { full: 0, reduced: 0, lost: 0, unknown: 0 },
      entries: planned && this.#change ? [this.#change] : [],
    };
    this.#drafts.push(this.#open);
    this.#endedInChange = undefined;
  }

  /** Adds the causes that this check shows to the open incident, or ends the incident. */
  checked(check: CheckRecord, state: State, atMs: number, changed: readonly string[]): void {
    const open = this.#open;
    if (open === undefined) return;
    for (const member of check.members.filter((m) => isFaulty(m) && m.role !== "learner")) {
      const isBeingChanged = changed.includes(member.name);
      if (open.causes.has(member.name) || (isBeingChanged && !open.planned)) continue;
      open.causes.set(
        member.name,
        `${isBeingChanged ? "during a change by Quorate, " : ""}${healthText(member)}`,
      );
      open.planned &&= isBeingChanged;
    }
    if (state === "lost") open.planned = false;
    if (check.unstable !== undefined) {
      open.instability ??= check.unstable;
      open.planned = false;
    }
    if (!isFullyHealthy(check, state)) return;
    Object.assign(open, { toMs: atMs, ongoing: false });
    this.#endedInChange = this.#change && open;
    this.#open = undefined;
  }

  /** Adds the time until `toMs`, which the cluster has spent in `state`, to the open incident. */
  passed(state: State, toMs: number): void {
    if (this.#open === undefined) return;
    this.#open.spent[state] += toMs - this.#open.toMs;
    this.#open.toMs = toMs;
  }

  note(entry: TimelineEntry): void {
    if (entry.kind !== "backup" || entry.failed) this.#open?.entries.push(entry);
  }

  /**
   * Records the start or the end of a change. The end of a repair belongs to its incident, even if the members were
   * already healthy before it.
   */
  onChange(entry: TimelineEntry, isStart: boolean): void {
    if (entry.kind === "backup") return;
    if (!isStart) this.#endedInChange?.entries.push(entry);
    if (entry.failed && this.#open) this.#open.planned = false;
    this.#change = isStart ? entry : undefined;
    this.#endedInChange = undefined;
  }

  diagnosed(member: string, text: string): void {
    this.#open?.diagnoses.getOrInsert(member, text);
  }

  all(toMs: number): readonly Incident[] {
    return this.#drafts.map(({ fromMs, lastHealthyMs, ongoing, planned, spent, entries, ...draft }) => {
      const causes = [...draft.causes].map(([member, text]) => {
        const diagnosis = draft.diagnoses.get(member);
        return diagnosis === undefined || text.includes(diagnosis)
          ? text
          : `${text} (diagnosis: ${diagnosis})`;
      });
      if (draft.instability !== undefined) causes.push(draft.instability);
      const start = entries.find(({ kind }) => kind === "change");
      return {
        id: timeText(fromMs).replaceAll(/[-:]/g, "").replace(" ", "-"),
        service: this.service,
        fromMs,
        toMs: ongoing ? toMs : draft.toMs,
        ongoing,
        ...lastHealthyMs !== undefined && { lastHealthyMs },
        cause: planned && start
          ? start.text
          : causes.join("; ") || (draft.evidence ?? "the cluster had fewer working voters than before"),
        members: [...draft.causes.keys()],
        planned,
        ...draft.instability !== undefined && { unstable: true },
        reducedMs: spent.reduced,
        lostMs: spent.lost,
        unknownMs: spent.unknown,
        entries: entries.toSorted((a, b) => a.atMs - b.atMs),
      };
    });
  }
}
