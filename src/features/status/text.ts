/**
 * `status` as text: the problems of a service, its members, its nodes, and warnings. The status page shows the same rows.
 *
 * @module
 */
import { headlineOf } from "../../report/headline.ts";
import { outageOf } from "../../classify/outage.ts";
import { fixOwnErrors, startedBy } from "../../classify/way_out/own_errors.ts";
import { expiriesIn } from "../../rules/reports/certificate_expiry.ts";
import { changeTitle, namedChange } from "../../model/change.ts";
import type { BackupStatus } from "../../model/backup_policy.ts";
import { memberOn } from "../../model/observation.ts";
import { failuresIn, problemsIn } from "../../model/readiness.ts";
import { emergencyNames } from "../readiness/problems.ts";
import type { Refusal } from "../../model/refusal.ts";
import { votersOf } from "../../rules/recovery/s19_split_brain.ts";
import { checkedSurvivors } from "../../rules/recovery/s19_survivors.ts";
import { logText, unreceivedWrites } from "../../report/recovery_prompt.ts";
import { noticeBlock, refusalBlock } from "../../report/refusal_text.ts";
import { diagnosisSummary } from "../../report/diagnosis_text.ts";
import { bytes, stateText, votersText } from "../../report/format.ts";
import { blank, columns, type Line, type Span, type Style } from "../../report/lines.ts";
import { pathFindings, pathMatrixText } from "../../report/path_matrix.ts";
import { type NodeNotice, noticesOf, PAUSED } from "../../report/warnings.ts";
import {
  type CheckedService,
  lastFailureOf,
  membersOf,
  type MemberStatus,
  refusalsOf,
  resolvesAutomatically,
  unitText,
} from "./json_and_exit_code.ts";
import { brokenIn, protectionFacts, withProtectionNotices } from "./protections.ts";
import { firstOf, isSaid, problemText, repeatsSpare } from "../../report/top_problems.ts";

/** The first row is the heading. */
export type Table = readonly (readonly Span[])[];

/** The parts of one service's status. */
interface StatusParts {
  readonly quorum: Line;
  readonly refusals: readonly Refusal[];
  /** Labels and values. */
  readonly facts: readonly (readonly [string, Span])[];
  readonly members: Table;
  readonly nodes: Table;
  readonly notices: readonly NodeNotice[];
  /** What keeps Quorate from acting or from alerting. */
  readonly operation: readonly (readonly [string, Span])[];
}

/** `verbose` adds member ids, minor notices, and the readiness checks that have passed. */
export function statusParts(checked: CheckedService, verbose: boolean): StatusParts {
  const { target, seen, verdict, uptimes, unsent = [] } = checked;
  const { first, rest } = firstOf(seen, refusalsOf(verdict));
  const refusals = [...first, ...rest, ...[lastFailureOf(checked) ?? pendingStart(checked) ?? []].flat()];
  const { state } = seen;
  const known = seen.members.length > 0 || seen.state === "never-formed";
  const members = membersOf(target, seen, uptimes).toSorted((a, b) => inOrder(nameOf(a), nameOf(b)));
  return {
    quorum: [
      [quorumStyle[state], stateText(state)],
      seen.quorum.voters === 0 || state === "unknown" ? "" : `, ${votersText(seen.quorum)}`,
    ],
    refusals,
    facts: [
      ["state", verdictText(checked, first)],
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
    notices: withProtectionNotices(
      checked,
      noticesOf(seen, target.policy, verbose).filter((n) =>
        !isSaid(n, refusals) && !repeatsSpare(n, refusals)
      ),
    ),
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

/** A lost quorum whose members `apply` would start. No rule objects, so no refusal says what to do. */
function pendingStart({ seen, verdict }: CheckedService): Refusal | undefined {
  if (verdict.kind !== "change" || verdict.change.case !== "restart") return undefined;
  const outage = outageOf(seen, verdict), first = fixOwnErrors(seen, startedBy(verdict.change));
  return outage && first ? { ...outage, unblock: `${first.text}. Then ${outage.unblock}` } : outage;
}

/** "  label    value". */
export const labelled = (
  [label, value]: readonly [string, Span],
): Line => [["dim", `  ${label.padEnd(8)} `], value];

/** One service, its problems first. */
export function statusText(checked: CheckedService, verbose = false): readonly Line[] {
  const { quorum, refusals, facts, members, nodes, notices, operation } = statusParts(checked, verbose);
  const last = [...noticeBlock(notices), ...operation.map(labelled)];
  return [
    [["bold", `${checked.seen.service} (${checked.plugin}): `], ...quorum],
    ...facts.map(labelled),
    ...(refusals.length === 0 ? [] : [blank, ...refusalBlock(refusals)]),
    ...(checked.diagnoses ?? []).map(diagnosisSummary).flatMap((lines) =>
      lines.length === 0 ? [] : [blank, ...lines]
    ),
    blank,
    ...columns(members, "  "),
    blank,
    ...columns(nodes, "  "),
    ...(verbose && checked.paths ? [blank, ...pathMatrixText(checked.paths)] : []),
    ...(last.length === 0 ? [] : [blank, ...last]),
  ];
}

const MEASURES = ["DB/QUOTA", "LAG", "UP"];
const dash: Span = ["dim", "-"];
export const head = (...names: readonly string[]): readonly Span[] => names.map((name) => ["dim", name]);
const quorumStyle = { held: "green", lost: "red", "never-formed": "cyan", unknown: "yellow" } as const;
const healthStyle: Readonly<Record<MemberStatus["health"], Style>> = {
  healthy: "green",
  unhealthy: "red",
  unknown: "yellow",
};

function verdictText(checked: CheckedService, standing: readonly Refusal[]): Span {
  const { verdict } = checked, isLost = outageOf(checked.seen, verdict) !== undefined;
  switch (verdict.kind) {
    case "steady": {
      const problems = [
        ...standing.length === 0 ? [] : [problemText(standing)],
        ...brokenIn(checked).map(({ evidence }) => evidence),
      ];
      return problems.length === 0 ? "in sync" : ["yellow", `nothing to change, but ${problems.join("; ")}`];
    }
    case "change": {
      const pending = `pending: ${changeTitle(namedChange(verdict.change))}`;
      if (isLost) return ["red", `the quorum is lost; ${pending}`];
      return lastFailureOf(checked) === undefined
        ? ["cyan", pending]
        : ["yellow", `${pending}, which has failed before`];
    }
    case "wait":
      return ["yellow", `waiting: ${verdict.why}`];
    case "refused":
      if (isLost) return ["red", `the quorum is lost; ${problemText(verdict.refusals)}`];
      return resolvesAutomatically(checked)
        ? [
          "cyan",
          `waiting: ${headlineOf(verdict.refusals) ?? "a later run continues"}; no operator is needed`,
        ]
        : ["yellow", problemText(verdict.refusals)];
    case "quorumLost":
      return ["red", "the quorum is lost"];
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
  const survivors = checkedSurvivors(target, seen, memory), [newest] = survivors;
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
  const { node, path, untilMs, state } = first, age = shortAge(Math.abs(untilMs - nowMs) / 1000);
  const text = `${
    untilMs < nowMs ? `expired ${age} ago` : `the first expires in ${age}`
  }: ${path} on ${node}`;
  return [["certs", state === "valid" ? text : [state === "expired" ? "red" : "yellow", text]]];
}

function readinessFacts({ readiness }: CheckedService, verbose: boolean): StatusParts["facts"] {
  if (readiness === undefined) return [];
  const failures = failuresIn(readiness),
    doubtful = new Set(problemsIn(readiness).flatMap((p) => p.neededFor));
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
function memberRow(m: MemberStatus, known: boolean, verbose: boolean): readonly Span[] {
  const remarks = [
    ...(m.recorded && m.name === "" ? ["never started"] : []),
    ...(m.recorded ? [] : [known ? "not a member yet" : "unknown: no member list"]),
    ...(m.node === undefined ? ["not in the config"] : []),
    ...(m.diverged ? ["data has diverged"] : []),
    ...(m.cannotWrite === undefined ? [] : ["cannot write"]),
    ...(m.unproven === undefined ? [] : [`unproven: ${m.unproven}`]),
    ...(m.desired || m.role === "observer" ? [] : ["to be removed"]),
  ];
  const sizes = [m.databaseBytes, m.quotaBytes].filter((n) => n !== undefined).map(shortBytes);
  return [
    nameOf(m),
    ...(verbose
      ? [m.id === null ? dash : [m.id, m.name === "" || m.name === nameOf(m) ? "" : ` (${m.name})`].join("")]
      : []),
    m.address ?? dash,
    m.leader ? ["bold", "leader"] : m.role ?? dash,
    m.maintenance ? ["yellow", "maintenance"] : m.recorded ? [healthStyle[m.health], m.health] : dash,
    m.version ?? dash,
    sizes.length === 0 ? dash : sizes.join("/"),
    m.lag === undefined ? dash : String(m.lag),
    m.uptimeSeconds === undefined ? dash : shortAge(m.uptimeSeconds),
    ["yellow", remarks.join(", ")],
  ];
}
