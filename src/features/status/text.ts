/**
 * `status` as text: the problems of a service, its members, its nodes, and warnings. The status page shows the same rows.
 *
 * @module
 */
import { firstScreen, type ScreenOptions } from "../../report/first_screen.ts";
import { expiriesIn } from "../../model/certificate_expiry.ts";
import { changeTitle, namedChange } from "../../model/change.ts";
import type { BackupStatus } from "../../model/backup_policy.ts";
import { memberOn } from "../../model/observation.ts";
import { failuresIn, problemsIn } from "../../model/readiness.ts";
import { emergencyNames } from "../readiness/problems.ts";
import type { Warning } from "../../model/assessment.ts";
import { votersOf } from "../../model/voters.ts";
import { checkedSurvivors } from "../../playbook/survey/survivors.ts";
import { logText, unreceivedWrites } from "../../report/recovery_prompt.ts";
import { bytes, stateText } from "../../report/format.ts";
import { blank, columns, type Line, type Span, type Style } from "../../report/lines.ts";
import { pathFindings, pathMatrixText } from "../../report/path_matrix.ts";
import { PAUSED, warningLines } from "../../report/warning_text.ts";
import { type CheckedService, membersOf, type MemberStatus, unitText } from "./json_and_exit_code.ts";
import { brokenIn, protectionFacts, withProtectionNotices } from "./protections.ts";
import { clientLines } from "./clients.ts";

/** The first row is the heading. */
export type Table = readonly (readonly Span[])[];

/** The parts of one service's status. */
interface StatusParts {
  /** Labels and values. */
  readonly facts: readonly (readonly [string, Span])[];
  readonly members: Table;
  readonly nodes: Table;
  readonly warnings: readonly Warning[];
  /** What keeps Quorate from acting or from alerting. */
  readonly operation: readonly (readonly [string, Span])[];
}

/** `verbose` adds member ids, minor notices, and the readiness checks that have passed. */
export function statusParts(checked: CheckedService, verbose: boolean): StatusParts {
  const { target, seen, assessment, uptimes, unsent = [] } = checked;
  const known = seen.members.length > 0 || seen.state === "never-formed";
  const members = membersOf(target, seen, uptimes).toSorted((a, b) => inOrder(nameOf(a), nameOf(b)));
  return {
    facts: [
      ["state", stateFact(checked)],
      ...(seen.clusterId === undefined ? [] : [["cluster", seen.clusterId] as const]),
      ...networkFacts(checked),
      ...survivorFacts(checked),
      ...backupFacts(seen.backups, checked.wallMs ?? Date.now()),
      ...certificateFacts(seen, checked.wallMs ?? Date.now()),
      ...readinessFacts(checked, verbose),
      ...protectionFacts(checked),
    ],
    members: [
      head("MEMBER", ...(verbose ? ["ID"] : []), "ADDRESS", "ROLE", "HEALTH", "VERSION", ...MEASURES, ""),
      ...members.map((m) => memberRow(m, known, verbose)),
    ],
    nodes: [
      head("NODE", "SSH", "UNIT", "DATA", "DISK FREE"),
      ...target.nodes.map(({ name }): readonly Span[] => {
        const facts = seen.nodes[name];
        return [
          name,
          facts?.reached ? "ok" : ["red", facts?.trouble?.code ?? "unreachable"],
          unitText(facts),
          facts?.data.suspected ? "damaged?" : facts?.data.state ?? "unknown",
          facts?.disk === undefined ? dash : bytes(facts.disk.freeBytes),
        ];
      }),
    ],
    warnings: withProtectionNotices(checked, assessment.warnings.filter(({ minor }) => verbose || !minor)),
    operation: [
      ...(target.policy.paused ? [["paused", ["yellow", PAUSED]] as const] : []),
      ...(target.policy.allow ? [["allowed", target.policy.allow.join(", ") || "nothing"] as const] : []),
      ...(target.policy.readOnly === undefined
        ? []
        : [["read-only", ["yellow", target.policy.readOnly]] as const]),
      ...unsent.map(({ since, why }) => ["alerts", ["red", `not sent since ${since}: ${why}`]] as const),
    ],
  };
}

/** "  label    value". */
export const labelled = (
  [label, value]: readonly [string, Span],
): Line => [["dim", `  ${label.padEnd(8)} `], value];

/** One service: its first screen, and then its tables. */
export function statusText(checked: CheckedService, options: ScreenOptions = {}): readonly Line[] {
  const { verbose = false } = options;
  const { facts, members, nodes, warnings, operation } = statusParts(checked, verbose);
  return [
    ...firstScreen(checked, options),
    blank,
    ...columns(members, "  "),
    blank,
    ...columns(nodes, "  "),
    ...(verbose && checked.paths ? [blank, ...pathMatrixText(checked.paths)] : []),
    ...(verbose ? clientLines(checked.memory?.clients, checked.seen) : []),
    blank,
    ...[...facts, ...operation].map(labelled),
    ...warningLines(warnings),
  ];
}

const MEASURES = ["DB/QUOTA", "LAG", "UP"];
const dash: Span = ["dim", "-"];
export const head = (...names: readonly string[]): readonly Span[] => names.map((name) => ["dim", name]);
const healthStyle: Readonly<Record<MemberStatus["health"], Style>> = {
  healthy: "green",
  unhealthy: "red",
  unknown: "yellow",
};

/** The state of the quorum, and what `apply` would do. */
function stateFact(checked: CheckedService): Span {
  const { seen, assessment: { verdict, problems, lastFailure } } = checked;
  const state = stateText(seen.state);
  switch (verdict.kind) {
    case "steady": {
      const broken = brokenIn(checked).map(({ evidence }) => evidence);
      if (broken.length > 0) return ["yellow", `${state}; nothing to change, but ${broken.join("; ")}`];
      return `${state}; ${problems.length === 0 ? "in sync" : "nothing to change"}`;
    }
    case "change": {
      const pending = `${state}; pending: ${changeTitle(namedChange(verdict.change))}`;
      return lastFailure === undefined
        ? ["cyan", pending]
        : ["yellow", `${pending}, which has failed before`];
    }
    case "wait":
      return ["yellow", `${state}; waiting: ${verdict.why}`];
    case "refused":
      if (checked.assessment.severity === "waiting") {
        return ["cyan", `${state}; waiting; no operator is needed`];
      }
      return ["yellow", `${state}; an operator is needed`];
    case "quorumLost":
      return ["red", state];
  }
}

/** Faults between healthy members. Blocked ports have their warning (S28), and an unhealthy member has its diagnosis. */
function networkFacts({ paths, seen }: CheckedService): StatusParts["facts"] {
  if (paths === undefined) return [];
  const isHealthy = (node: string): boolean => memberOn(seen, node)?.health === "healthy";
  const cells = paths.cells.filter(({ from, to }) => isHealthy(from) && isHealthy(to));
  return pathFindings({ ...paths, cells }).filter(({ fault }) => fault !== "blocked")
    .map(({ text }) => ["network", ["yellow", text]]);
}

/** After a lost quorum: the surviving logs, and what a recovery from the newest one may lose. */
function survivorFacts({ target, seen, memory }: CheckedService): StatusParts["facts"] {
  const survivors = checkedSurvivors(target, seen, memory);
  const [newest] = survivors;
  if (newest === undefined) return [];
  const voters = votersOf(seen).toSorted(inOrder);
  const ends = survivors.map((s) => `${s.node.name} ends at ${logText(s)}`);
  const ranking = ["logs", `newest first: ${ends.join("; ")}`] as const;
  return voters.length > 0 && voters.every((v) => survivors.some((s) => s.node.name === v)) ? [ranking] : [
    ranking,
    ["at risk", ["yellow", unreceivedWrites({ node: newest.node, survivors, voters })]],
  ];
}

function backupFacts(backups: BackupStatus | undefined, nowMs: number): StatusParts["facts"] {
  if (backups === undefined) return [];
  const age = (ms: number | undefined): string =>
    ms === undefined ? "none yet" : `${shortAge(Math.max(0, nowMs - ms) / 1000)} old`;
  const { newestMs, verifiedMs, copies } = backups;
  const verified = verifiedMs === undefined
    ? "not verified"
    : verifiedMs === newestMs
    ? "verified"
    : `the newest verified backup is ${age(verifiedMs)}`;
  return [
    ["backup", newestMs === undefined ? age(newestMs) : `${age(newestMs)}, ${verified}`],
    ...copies.map(({ url, takenMs }) => ["copy", `${age(takenMs)}, ${url}`] as const),
  ];
}

function certificateFacts(seen: CheckedService["seen"], nowMs: number): StatusParts["facts"] {
  const [first] = expiriesIn(seen);
  if (first === undefined) return [];
  const { node, path, untilMs, state } = first;
  const age = shortAge(Math.abs(untilMs - nowMs) / 1000);
  const text = `${
    untilMs < nowMs ? `expired ${age} ago` : `the first expires in ${age}`
  }: ${path} on ${node}`;
  return [["certs", state === "valid" ? text : [state === "expired" ? "red" : "yellow", text]]];
}

function readinessFacts({ readiness }: CheckedService, verbose: boolean): StatusParts["facts"] {
  if (readiness === undefined) return [];
  const failures = failuresIn(readiness);
  const doubtful = new Set(problemsIn(readiness).flatMap((p) => p.neededFor));
  if (failures.length > 0) return [["ready", ["red", `no: ${emergencyNames(failures)} would fail`]]];
  const proven = readiness.results.flatMap((r) => r.neededFor).filter((one) => !doubtful.has(one));
  return !verbose || proven.length === 0 ? [] : [["ready", `for ${emergencyNames([{ neededFor: proven }])}`]];
}

const nameOf = ({ node, name, id }: MemberStatus): string => node ?? (name || (id ?? ""));

/** n2 comes before n10. */
function inOrder(a: string, b: string): number {
  const [x = "", y = ""] = [a, b].map((name) =>
    name.replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"))
  );
  return x < y ? -1 : x > y ? 1 : 0;
}

/** "1.2Gi", as Kubernetes writes it. */
const shortBytes = (n: number): string => bytes(n).replace(" ", "").replace("iB", "i");

/** "45s", "17m", "5h", "120d". */
function shortAge(seconds: number): string {
  const units = [["d", 86_400], ["h", 3600], ["m", 60]] as const;
  const [unit, size] = units.find(([, one]) => seconds >= 2 * one) ?? ["s", 1];
  return `${Math.floor(seconds / size)}${unit}`;
}

/** `known`: the member list was read, or there is no cluster yet. */
function memberRow(member: MemberStatus, known: boolean, verbose: boolean): readonly Span[] {
  const remarks = [
    ...(member.recorded && member.name === "" ? ["never started"] : []),
    ...(member.recorded ? [] : [known ? "not a member yet" : "unknown: no member list"]),
    ...(member.node === undefined ? ["not in the config"] : []),
    ...(member.diverged ? ["data has diverged"] : []),
    ...(member.cannotWrite === undefined ? [] : ["cannot write"]),
    ...(member.unproven === undefined ? [] : [`unproven: ${member.unproven}`]),
    ...(member.desired || member.role === "observer" ? [] : ["to be removed"]),
  ];
  const sizes = [member.databaseBytes, member.quotaBytes].filter((n) => n !== undefined).map(shortBytes);
  return [
    nameOf(member),
    ...(verbose
      ? [
        member.id === null
          ? dash
          : [member.id, member.name === "" || member.name === nameOf(member) ? "" : ` (${member.name})`].join(
            "",
          ),
      ]
      : []),
    member.address ?? dash,
    member.leader ? ["bold", "leader"] : member.role ?? dash,
    member.maintenance
      ? ["yellow", "maintenance"]
      : member.recorded
      ? [healthStyle[member.health], member.health]
      : dash,
    member.version ?? dash,
    sizes.length === 0 ? dash : sizes.join("/"),
    member.lag === undefined ? dash : String(member.lag),
    member.uptimeSeconds === undefined ? dash : shortAge(member.uptimeSeconds),
    ["yellow", remarks.join(", ")],
  ];
}
