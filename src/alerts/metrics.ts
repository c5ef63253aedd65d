/**
 * Renders Prometheus metrics in the text format. The file is the only state: counters continue from its values, and
 * services outside the run keep their lines.
 *
 * @module
 */
import { caseNames } from "../model/runs/change.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import type { Outcome } from "../model/runs/event.ts";
import type { BackupStatus } from "../model/policy/backup_policy.ts";
import { matchesConfig, type RunSummary } from "./run_summary.ts";
import { preconditionsOf } from "../model/problems/refusal.ts";
import { URGENCIES, urgencyOfProblem } from "../model/problems/urgency.ts";
import { urgencyOfRun } from "./problems.ts";

/** The metric families, each with its type and its help text, in the order of the file. */
export const metricFamilies = {
  quorate_build_info: ["gauge", "The version that wrote this file."],
  quorate_config_broken: [
    "gauge",
    "1 while a config file, or its playbook or plugin, does not load. Otherwise it is absent.",
  ],
  quorate_run_timestamp_seconds: ["gauge", "When the latest run for a service ended, in seconds since 1970."],
  quorate_run_success_timestamp_seconds: [
    "gauge",
    "When a run last ended with the service matching the config.",
  ],
  quorate_run_duration_seconds: ["gauge", "How long the latest run took."],
  quorate_run_outcome: [
    "gauge",
    "The outcome of the latest run: 1 for the outcome that occurred, 0 for all others.",
  ],
  quorate_urgency: [
    "gauge",
    "How urgent the state is after the latest run: 1 for the urgency that applies, 0 for all others.",
  ],
  quorate_runs_total: ["counter", "Runs by how they ended."],
  quorate_changes_total: ["counter", "Changes that were completed."],
  quorate_changes_by_kind_total: ["counter", "Changes that were completed, by their case."],
  quorate_member_healthy: [
    "gauge",
    "Whether the member is healthy. The metric is absent while that is unknown.",
  ],
  quorate_quorum_held: ["gauge", "Whether Quorate found that the members have a quorum."],
  quorate_voters: ["gauge", "Voters in the member record."],
  quorate_voters_healthy: ["gauge", "Voters that were seen healthy."],
  quorate_voters_in_maintenance: [
    "gauge",
    "The number of voters in maintenance. They count as unhealthy. The metric is absent if there are none.",
  ],
  quorate_voters_unproven: [
    "gauge",
    "The healthy voters that do not count towards the fault tolerance. The metric is absent if there are none.",
  ],
  quorate_voters_needed: ["gauge", "Voters that make a quorum."],
  quorate_writes_refused: ["gauge", "1 while the service itself refuses every write."],
  quorate_unstable: ["gauge", "1 while the service has had too many elections, or a member too many exits."],
  quorate_node_manageable: ["gauge", "Whether Quorate could manage the node at the last check."],
  quorate_refused: [
    "gauge",
    "1 for each safety rule that refused a change in the latest run, unless no operator is needed.",
  ],
  quorate_certificate_expiry_timestamp_seconds: [
    "gauge",
    "When a member's certificate, or its CA, expires; absent while its node cannot be read.",
  ],
  quorate_backup_timestamp_seconds: ["gauge", "When the newest backup was taken; 0 if there is none."],
  quorate_backup_verified_timestamp_seconds: [
    "gauge",
    "When the newest verified backup was taken; 0 if there is none.",
  ],
  quorate_backup_copy_timestamp_seconds: [
    "gauge",
    "For each copy target, when its newest backup was taken; 0 if there is none.",
  ],
  quorate_backup_problems: ["gauge", "Backups and copies that have failed or are overdue."],
  quorate_protection_broken: ["gauge", "For each configured protection: 1 while it does not work."],
  quorate_spares_ready: ["gauge", "Spares that could replace a member now."],
} as const;
type Family = keyof typeof metricFamilies;

const KINDS = [...caseNames.filter((name) => name !== "quorumLost"), CERTIFICATES];

const outcomes: readonly Outcome[] = [
  "steady",
  "converged",
  "yielded",
  "failed",
  "refused",
  "quorumLost",
  "unfinished",
];

/** "name{labels}" → value, in the order of the file. */
export type Samples = ReadonlyMap<string, number>;

/** Parses a metrics file of Quorate. Other lines are left out. */
export function samplesIn(text: string): Samples {
  const lines = text.split("\n").flatMap((line): readonly (readonly [string, number])[] => {
    const [, key, value] = /^(quorate_\w+\{.*\}) (\S+)$/.exec(line) ?? [];
    return key === undefined || !Number.isFinite(Number(value)) ? [] : [[key, Number(value)]];
  });
  return new Map(lines);
}

/** The samples after these runs. Services that are no longer in the config are removed. `services` is undefined while a file has errors. */
export function updated(
  before: Samples,
  summaries: readonly RunSummary[],
  services: readonly string[] | undefined,
): Samples {
  const known = services && new Set(services);
  const samples = new Map<string, number>();
  const keysOf = new Map<string, string[]>();
  for (const [key, value] of before) {
    const service = /\{service="([^"]*)"/.exec(key)?.[1];
    if (known === undefined && key.startsWith("quorate_config_broken{")) samples.set(key, value);
    if (service === undefined || known?.has(service) === false) continue;
    samples.set(key, value);
    keysOf.getOrInsert(service, []).push(key);
  }
  for (const summary of summaries) addRun(samples, keysOf.get(summary.service) ?? [], summary);
  return samples;
}

/** The samples with the state of one config file. */
export function withBrokenConfig(before: Samples, path: string, isBroken: boolean): Samples {
  const key = keyOf("quorate_config_broken", { config: path });
  const others = [...before].filter(([other]) => other !== key);
  return new Map(isBroken ? [...others, [key, 1]] : others);
}

/** The samples with the current state of these services' backups. */
export function withBackups(
  before: Samples,
  services: ReadonlyMap<string, BackupStatus | undefined>,
): Samples {
  const samples = new Map(
    [...before].filter(([key]) =>
      !services.has(/^quorate_backup_\w+\{service="([^"]*)"/.exec(key)?.[1] ?? "")
    ),
  );
  for (const [service, status] of services) {
    if (status === undefined) continue;
    const set = (family: Family, ms = 0, labels: Labels = {}) =>
      samples.set(keyOf(family, { service, ...labels }), ms / 1000);
    set("quorate_backup_timestamp_seconds", status.newestMs);
    set("quorate_backup_verified_timestamp_seconds", status.verifiedMs);
    for (const { url, takenMs } of status.copies) {
      set("quorate_backup_copy_timestamp_seconds", takenMs, { target: url });
    }
    samples.set(keyOf("quorate_backup_problems", { service }), status.problems.length);
  }
  return samples;
}

/** Adds the samples of one run. `own` has the keys of the service's earlier samples. */
function addRun(samples: Map<string, number>, own: readonly string[], summary: RunSummary): void {
  const { service, end, seen, refusals, time } = summary;
  addCheck(samples, own, summary);
  if (end === undefined) return;
  const set = (family: Family, value: number, labels: Labels = {}): void => {
    samples.set(keyOf(family, { service, ...labels }), value);
  };
  const count = (family: Family, by: number, labels: Labels = {}): void =>
    set(family, (samples.get(keyOf(family, { service, ...labels })) ?? 0) + by, labels);
  const ended = Date.parse(time) / 1000;
  set("quorate_run_timestamp_seconds", ended);
  if (matchesConfig(summary)) set("quorate_run_success_timestamp_seconds", ended);
  set("quorate_run_duration_seconds", Math.round(end.ms) / 1000);
  for (const outcome of outcomes) {
    set("quorate_run_outcome", outcome === end.outcome ? 1 : 0, { outcome });
    count("quorate_runs_total", outcome === end.outcome ? 1 : 0, { outcome });
  }
  count("quorate_changes_total", end.changed);
  // Each kind starts at 0, because `increase` misses the first sample of a series.
  for (const kind of KINDS) {
    count(
      "quorate_changes_by_kind_total",
      summary.done.filter((one) => one.case === kind).length,
      { kind },
    );
  }
  // A protection in an unknown state keeps its last value, just as its incident stays open.
  for (const { name: protection, state, spares } of summary.protections ?? []) {
    if (spares !== undefined) set("quorate_spares_ready", spares.ready.length);
    if (state === "notConfigured") {
      samples.delete(keyOf("quorate_protection_broken", { service, protection }));
      if (protection === "spares") samples.delete(keyOf("quorate_spares_ready", { service }));
    } else if (state !== "unknown") {
      set("quorate_protection_broken", state === "broken" ? 1 : 0, { protection });
    }
  }
  // A run that has yielded before its check does not know whether the old problems still apply.
  if (end.outcome === "yielded" && seen === undefined) return;
  const found = urgencyOfRun(summary);
  for (const urgency of URGENCIES) set("quorate_urgency", urgency === found ? 1 : 0, { urgency });
  clear(samples, own, ["quorate_refused"]);
  // A failed change counts in `quorate_runs_total`.
  for (const refusal of refusals.filter(({ reason }) => reason?.kind !== "triedJustNow")) {
    if (urgencyOfProblem(refusal) !== "automatic") set("quorate_refused", 1, { rule: refusal.rule });
  }
}

/** Adds the samples of a run's newest check, even if the run has not ended. */
function addCheck(samples: Map<string, number>, own: readonly string[], summary: RunSummary): void {
  const { service, seen } = summary;
  if (seen === undefined) return;
  clear(samples, own, [
    "quorate_member_healthy",
    "quorate_node_manageable",
    "quorate_voters_in_maintenance",
    "quorate_voters_unproven",
    "quorate_certificate_expiry_timestamp_seconds",
  ]);
  const set = (family: Family, value: number, labels: Labels = {}): void => {
    samples.set(keyOf(family, { service, ...labels }), value);
  };
  const refusesWrites = seen.troubles.some((refusal) => refusal.reason?.kind === "refusesWrites");
  const held = quorumHeld(seen, summary);
  if (held !== undefined) set("quorate_quorum_held", held ? 1 : 0);
  set("quorate_voters_healthy", seen.quorum.healthy);
  if (seen.maintenance) set("quorate_voters_in_maintenance", seen.maintenance);
  if (seen.quorum.unproven) set("quorate_voters_unproven", seen.quorum.unproven);
  // If no host has answered, the number of voters is unknown, so keep the last values.
  if (seen.state !== "unknown" || seen.quorum.voters > 0) {
    set("quorate_voters", seen.quorum.voters);
    set("quorate_voters_needed", seen.quorum.needed);
  }
  if (seen.state !== "unknown" || refusesWrites) set("quorate_writes_refused", refusesWrites ? 1 : 0);
  if (seen.state === "held") {
    set("quorate_unstable", seen.troubles.some(({ reason }) => reason?.kind === "unstable") ? 1 : 0);
  }
  for (const [member, isHealthy] of Object.entries(seen.health ?? {})) {
    set("quorate_member_healthy", isHealthy ? 1 : 0, { member });
  }
  for (const [node, isManageable] of Object.entries(seen.manageable)) {
    set("quorate_node_manageable", isManageable ? 1 : 0, { node });
  }
  for (const [node, uses] of Object.entries(seen.expiries ?? {})) {
    for (const [use, ms] of Object.entries(uses)) {
      set("quorate_certificate_expiry_timestamp_seconds", ms / 1000, { node, use });
    }
  }
}

/** Deletes the samples of families whose labels change from run to run. */
function clear(samples: Map<string, number>, own: readonly string[], names: readonly Family[]): void {
  for (const key of own) if (names.some((family) => key.startsWith(`${family}{`))) samples.delete(key);
}

/**
 * The value for the quorum metric. Undefined if members run but could not be queried, so that the metric keeps its
 * value. False if no host answers at all, because nothing else would raise an alert after a power failure.
 */
function quorumHeld(
  { state, outage }: NonNullable<RunSummary["seen"]>,
  { refusals, end }: RunSummary,
): boolean | undefined {
  // In the middle of a run, a check may coincide with a planned election, so only a proven outage counts.
  if (end === undefined && state !== "held") return outage === undefined ? undefined : false;
  const kinds = refusals.map((refusal) => refusal.reason?.kind);
  if (state === "held" || kinds.includes("membersUnread")) return true;
  const isUnread = refusals.some((refusal) =>
    refusal.reason?.kind === "quorumUnknown" &&
    preconditionsOf(refusal).some(({ kind }) => kind === "membersConnected")
  );
  // A cluster that Quorate cannot identify may be this service.
  const isUnidentified = state === "unknown" &&
    refusals.some((refusal) => refusal.rule === "S1" && refusal.reason?.kind === "runs");
  return isUnread || isUnidentified ? undefined : false;
}

type Labels = Readonly<Record<string, string>>;
/** The key of a sample. */
const keyOf = (family: Family, labels: Labels): string =>
  `${family}{${Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`).join(",")}}`;

/** Escapes the value of a label. */
const escaped = (text: string): string =>
  text.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");

/**
 * Renders the metrics file at the path `file`. The one metric without a service label gets that path as a label.
 * Otherwise two such files on a machine would define the same series, which fails every scrape.
 */
export function metricsText(samples: Samples, version: string, file: string): string {
  const all = [[keyOf("quorate_build_info", { version, file }), 1] as const, ...samples];
  return Object.entries(metricFamilies).flatMap(([family, [type, help]]) => {
    const own = all.filter(([key]) => key.startsWith(`${family}{`));
    return own.length === 0 ? [] : [
      `# HELP ${family} ${help}`,
      `# TYPE ${family} ${type}`,
      ...own.map(([key, value]) => `${key} ${value}`),
    ];
  }).join("\n") + "\n";
}
