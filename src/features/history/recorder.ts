/**
 * Records the history of a service from the checks and the events of one run. It only writes what is new.
 *
 * @module
 */
import type { Config } from "../../config/config.ts";
import { changeTitle } from "../../model/runs/change.ts";
import type { Event } from "../../model/runs/event.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import type { Disturbance } from "../../model/facts/stability.ts";
import { scrubbed } from "../../model/text/scrub.ts";
import { type SettingChange, settingChangeText } from "../../model/settings/settings.ts";
import { shortened } from "../../node/last_error.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";
import { lasting } from "../../report/format.ts";
import { labelOf } from "../../report/headline.ts";
import { runningWatch } from "../../state/watch_presence.ts";
import { clusterState, gistOfState } from "./cluster_state.ts";
import { configChanges, configValues } from "./config_changes.ts";
import { readLastCheck, type Update, updateHistory } from "./files.ts";
import type { Origin } from "./origin.ts";
import { afterCheck, wasUnchecked } from "./pauses.ts";
import type { ClusterState, HistoryRecord, LastCheck } from "./record.ts";

type EventOf<K> = Extract<Event, { readonly event: K }>;

interface RecordedRun {
  readonly target: Target;
  readonly config: Config | undefined;
  /** The state directory. */
  readonly dir: string;
  readonly id: string;
  readonly origin: Origin;
  wall(): number;
  /** Called with the error if a record cannot be written. */
  onError(error: unknown): void;
}

/** How many refusals and diagnoses are remembered, so that they are not recorded twice. */
const REMEMBERED = 20;

/**
 * Records the history of one run. No method throws, because neither a full disk nor a missing permission may interrupt
 * a change.
 */
export class HistoryRecorder {
  #hasChecked = false;
  /** The changes that have not ended. There can be several, because a member may be started during another change. */
  readonly #open = new Map<string, EventOf<"changeStarted">>();
  readonly #undone: string[] = [];
  #failed: EventOf<"stepFailed"> | undefined;

  constructor(readonly run: RecordedRun) {}

  /** Records the start of the run, and returns how the config differs from that of the previous run. */
  started(): readonly SettingChange[] {
    const { config, target: { service, desired, spares = [] } } = this.run;
    let changes: readonly SettingChange[] = [];
    if (config === undefined) return changes;
    this.#update((last) => {
      const values = configValues(config, service, [...desired, ...spares].map(({ name }) => name));
      if (last.config === undefined) return { last: { config: values } };
      changes = configChanges(last.config, values);
      if (changes.length === 0) return {};
      const texts = changes.map((one) => shortened(settingChangeText(one)));
      return {
        records: [{ kind: "config", ...this.#ofRun(), saved: savedAt(config.path), changes: texts }],
        last: { config: values },
      };
    });
    return changes;
  }

  checked(seen: Observation, outage: Refusal | undefined): void {
    const { dir, target: { service, desired }, origin } = this.run;
    const isFirst = !this.#hasChecked;
    let unchanged: ClusterState | undefined;
    this.#hasChecked = true;
    this.#update((last, isCurrent) => {
      const nowMs = this.run.wall();
      const watch = runningWatch(dir, service);
      const times = afterCheck(last, nowMs, isFirst, watch);
      const isResumed = wasUnchecked(last, nowMs, watch);
      const cluster = clusterState(seen, outage, desired, last.cluster);
      const isSame = last.cluster !== undefined && gistOfState(last.cluster) === gistOfState(cluster);
      unchanged = isSame ? last.cluster : undefined;
      if (isSame && isCurrent && !isResumed) return { last: times };
      const record: HistoryRecord = {
        kind: "check",
        time: iso(nowMs),
        ...last.checkedMs !== undefined && { previous: iso(last.checkedMs) },
        ...isResumed && { resumed: origin },
        ...cluster,
      };
      return { records: [record], last: { ...times, cluster, ...!isSame && { reported: [] } } };
    });
    if (unchanged !== undefined) this.#noteErrors(seen, unchanged);
    this.disturbed(seen.stability?.added ?? []);
  }

  disturbed(added: readonly Disturbance[]): void {
    for (const { kind: what, count, sinceMs, atMs, node: member, how } of added) {
      const times = { time: iso(this.run.wall()), since: iso(sinceMs), until: iso(atMs) };
      this.#append({ kind: "disturbance", ...times, what, count, member, how });
    }
  }

  onEvent(event: Event): void {
    switch (event.event) {
      case "changeStarted":
        if (event.latchOnly) return;
        this.#open.set(changeTitle(event), event);
        if (!isRoutine(event)) this.#append({ kind: "changeStarted", ...this.#about(event) });
        return;
      case "stepFailed":
        this.#failed = event;
        return;
      case "undone":
        this.#undone.push(`${event.ok ? "Quorate undid" : "Quorate could not undo"} the step ${event.step}`);
        return;
      case "changeDone":
        return this.#end(changeTitle(event), {});
      case "refused":
        return event.refusals.forEach((one) => this.#refusal(one));
      case "quorumLost":
        return this.#refusal(event.refusal);
      case "runEnded":
        return this.#ended(event);
    }
  }

  #ended({ time, outcome, why, diagnoses = [] }: EventOf<"runEnded">): void {
    const { step, failure } = this.#failed ?? {};
    // Omit the output of a failed start if the node has a diagnosis. The output only points to the log, which the
    // diagnosis has read.
    const output = diagnoses.some(({ node }) => node === failure?.on) ? undefined : failure?.output;
    const failedStep = [step?.title, failure?.what, output?.trim().split("\n").at(-1)].filter(Boolean).join(
      ": ",
    );
    const problem = [shortened(failedStep || (why ?? `the run ended as ${outcome}`)), ...this.#undone].join(
      "; ",
    );
    for (const title of [...this.#open.keys()]) {
      this.#end(title, { problem, ...(failure || outcome === "failed") && { failed: true } });
    }
    for (const { node, findings: [first] } of diagnoses) {
      if (first) this.#appendOnce({ kind: "diagnosis", time, member: node, text: shortened(first.text) });
    }
  }

  /** Records new errors of the members. A failed start does not change a member's state, but only its last error. */
  #noteErrors({ nodes }: Observation, { members }: ClusterState): void {
    for (const { name, health, evidence } of members) {
      const text = nodes[name]?.lastError;
      if (health !== "unhealthy" || text === undefined) continue;
      const isRecorded = lasting(evidence ?? "").endsWith(lasting(text).slice(-60));
      if (isRecorded) continue;
      this.#appendOnce({ kind: "error", time: iso(this.run.wall()), member: name, text: shortened(text) });
    }
  }

  #end(title: string, result: { readonly problem?: string; readonly failed?: true }): void {
    const begun = this.#open.get(title);
    this.#open.delete(title);
    if (begun === undefined || (isCopy(begun) && result.problem === undefined)) return;
    this.#append({
      kind: "changeEnded",
      ...this.#about(begun),
      ms: Math.max(0, this.run.wall() - Date.parse(begun.time)),
      ...isRoutine(begun) && { backup: true },
      ...result,
    });
  }

  #about(change: EventOf<"changeStarted">) {
    const words = change.subject.split(/[ ,→]/);
    const named = this.run.target.nodes.filter(({ name }) => words.includes(name));
    const title = scrubbed(changeTitle(change)).replace("→", " with ");
    return { ...this.#ofRun(), title, ...named.length === 1 && { member: named[0]?.name } };
  }

  #refusal(refusal: Refusal): void {
    const { evidence, unblock } = refusal;
    const waits = !needsOperator(refusal);
    const isRepeated =
      readLastCheck(this.run.dir, this.run.target.service).cluster?.evidence === shortened(evidence);
    const whyRefused = isRepeated ? "an operator has to restore the quorum" : evidence;
    const why = waits ? `${evidence}; ${unblock}` : whyRefused;
    this.#appendOnce({
      kind: "refusal",
      ...this.#ofRun(),
      text: `${scrubbed(why)} (${labelOf(refusal)})`,
      ...waits && { waits },
    });
  }

  /**
   * Appends a record unless a similar one exists. Scheduled runs repeat the same text with other counts and times. The
   * number of errors that differ each time is limited.
   */
  #appendOnce(record: Extract<HistoryRecord, { text: string }>): void {
    const gist = shortened(lasting(`${"member" in record ? record.member : ""} ${record.text}`));
    this.#update(({ reported = [] }) =>
      reported.includes(gist) || (record.kind === "error" && reported.length >= REMEMBERED / 2)
        ? {}
        : { records: [record], last: { reported: [...reported, gist].slice(-REMEMBERED) } }
    );
  }

  #ofRun(): Origin & { readonly time: string; readonly run: string } {
    return { time: iso(this.run.wall()), run: this.run.id.slice(0, 8), ...this.run.origin };
  }

  #append(record: HistoryRecord): void {
    this.#update(() => ({ records: [record] }));
  }

  #update(decide: (last: LastCheck, isCurrent: boolean) => Update): void {
    try {
      updateHistory(this.run.dir, this.run.target.service, decide);
    } catch (error) {
      this.run.onError(error);
    }
  }
}

const iso = (ms: number): string => new Date(ms).toISOString();

const isCopy = (change: EventOf<"changeStarted">): boolean =>
  change.case === "task" && change.subject.startsWith("copy to ");
const isRoutine = (change: EventOf<"changeStarted">): boolean =>
  isCopy(change) || (change.case === "task" && change.subject.startsWith(`${BACKUP} on `));

function savedAt(path: string): string | undefined {
  try {
    return Deno.statSync(path).mtime?.toISOString();
  } catch {
    return undefined;
  }
}
