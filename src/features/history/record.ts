/**
 * The stored format of the history. `history/SERVICE.jsonl` has one `HistoryRecord` in each line, and
 * `history/last/SERVICE.json` has the `LastCheck`. Times are ISO 8601 in UTC. A reader skips damaged lines, and unknown
 * kinds and fields. No safety rule reads these files, so an operator may delete them.
 *
 * @module
 */
import * as v from "valibot";

const text = v.optional(v.string());
const time = v.pipe(v.string(), v.check((one) => !Number.isNaN(Date.parse(one))));

const member = v.object({
  name: v.string(),
  health: v.picklist(["healthy", "unhealthy", "unreachable", "noQuorum", "maintenance", "unknown"]),
  role: v.optional(v.picklist(["leader", "voter", "learner", "observer"])),
  version: text,
  boot: text,
  /** Identifies the member's process, and changes with every start. */
  process: text,
  /** An operator or another tool has masked the member's unit. */
  masked: v.optional(v.literal(true)),
  evidence: text,
});

const cluster = v.object({
  state: v.picklist(["held", "lost", "unknown", "never-formed"]),
  quorum: v.optional(
    v.object({
      voters: v.number(),
      healthy: v.number(),
      needed: v.number(),
      margin: v.number(),
      leaders: v.exactOptional(v.number()),
    }),
  ),
  /** The number of members in the config. */
  desired: v.number(),
  /** A node of the config has no vote. The counts do not show that while another voter is about to leave. */
  lacksVoter: v.exactOptional(v.literal(true)),
  evidence: text,
  /** Why the service is unstable (S30). */
  unstable: text,
  members: v.array(member),
});

/** The user who started the run, and the command. */
const ofRun = { time, run: v.string(), user: v.string(), command: v.string() };
const change = { ...ofRun, title: v.string(), member: text };

export const recordSchema = v.variant("kind", [
  v.object({
    kind: v.literal("check"),
    time,
    /** The time of the previous check, which still found the state of the previous record. */
    previous: v.optional(time),
    /** Set if there was an unusually long gap since the previous check: the user and the command that resumed checking. */
    resumed: v.optional(v.object({ user: v.string(), command: v.string() })),
    ...cluster.entries,
  }),
  v.object({ kind: v.literal("changeStarted"), ...change }),
  v.object({
    kind: v.literal("changeEnded"),
    ...change,
    ms: v.number(),
    backup: v.optional(v.literal(true)),
    /** Why the change was not completed. Omitted if it was. */
    problem: text,
    failed: v.optional(v.literal(true)),
  }),
  v.object({ kind: v.literal("refusal"), ...ofRun, text: v.string(), waits: v.optional(v.literal(true)) }),
  v.object({
    kind: v.literal("disturbance"),
    time,
    what: v.picklist(["election", "exit"]),
    count: v.number(),
    /** The elections or exits happened between `since` and `until`. */
    since: time,
    until: time,
    member: text,
    how: text,
  }),
  v.object({ kind: v.literal("diagnosis"), time, member: v.string(), text: v.string() }),
  v.object({ kind: v.literal("error"), time, member: v.string(), text: v.string() }),
  v.object({ kind: v.literal("config"), ...ofRun, saved: v.optional(time), changes: v.array(v.string()) }),
]);

export const lastCheckSchema = v.object({
  /** The size of the history file when this was written. If the size differs now, `cluster` may not be its newest state. */
  bytes: v.optional(v.number()),
  cluster: v.optional(cluster),
  checkedMs: v.optional(v.number()),
  /** If the next check comes later than this, the time between the two counts as unchecked. */
  dueMs: v.optional(v.number()),
  /** The pauses before the last few runs. */
  pausesMs: v.optional(v.array(v.number())),
  config: v.optional(v.record(v.string(), v.string())),
  /** The refusals and diagnoses that are recorded for this state of the cluster. */
  reported: v.optional(v.array(v.string())),
});

export type MemberState = Readonly<v.InferOutput<typeof member>>;
export type ClusterState = Readonly<v.InferOutput<typeof cluster>>;
export type HistoryRecord = Readonly<v.InferOutput<typeof recordSchema>>;
export type CheckRecord = Extract<HistoryRecord, { kind: "check" }>;
export type LastCheck = Readonly<v.InferOutput<typeof lastCheckSchema>>;
