/**
 * `status` as text: the problems of a service, its members, its nodes, and warnings. The status page shows the same rows.
 *
 * @module
 */
import { outOfSync } from "../../model/problems/assessment.ts";
import { firstScreen, type ScreenOptions } from "../../report/first_screen.ts";
import { expiriesIn } from "../../model/facts/certificate_expiry.ts";
import { changeTitle, namedChange } from "../../model/runs/change.ts";
import type { BackupStatus } from "../../model/policy/backup_policy.ts";
import { waitingText } from "../../model/policy/deferral.ts";
import { windowText } from "../../model/policy/time_window.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { meetsEveryMajority } from "../../model/quorum/quorum.ts";
import { failuresIn, problemsIn } from "../../model/problems/readiness.ts";
import { URGENCY_TEXT, urgencyOf } from "../../model/problems/urgency.ts";
import { emergencyNames } from "../readiness/problems.ts";
import type { Warning } from "../../model/problems/assessment.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import { intactVoters } from "../../playbook/survey/lost_writes.ts";
import { checkedSurvivors } from "../../playbook/survey/survivors.ts";
import { logText, unreceivedWrites } from "../../report/recovery_prompt.ts";
import { stateText } from "../../report/format.ts";
import { blank, columns, type Line, type Span } from "../../report/lines.ts";
import { pathFindings, pathMatrixText } from "../../report/path_matrix.ts";
import { pausedText, warningLines } from "../../report/warning_text.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import { brokenIn, protectionFacts, withProtectionNotices } from "./protections.ts";
import { approvalFacts } from "./approval.ts";
import { clientLines } from "./clients.ts";
import { compareNames, memberTable, nodeTable, shortAge, type TextTable } from "./tables.ts";

/** The parts of one service's status. */
interface StatusParts {
  /** Labels and values. */
  readonly facts: readonly (readonly [string, Span])[];
  readonly members: TextTable;
  readonly nodes: TextTable;
  readonly warnings: readonly Warning[];
  /** What keeps Quorate from acting or from alerting. */
  readonly operation: readonly (readonly [string, Span])[];
}

/**
 * Builds the parts of a service's status. `verbose` adds member ids, minor notices, and the readiness checks that have
 * passed.
 */
export function statusParts(checked: CheckedService, verbose: boolean): StatusParts {
  const { target, seen, assessment, unsent = [] } = checked;
  const paused = pausedText(target);
  return {
    facts: [
      ["state", stateFact(checked)],
      ...(seen.clusterId === undefined ? [] : [["cluster", seen.clusterId] as const]),
      ...networkFacts(checked),
      ...survivorFacts(checked),
      ...backupFacts(seen.backups, checked.wallMs ?? Date.now()),
      ...certificateFacts(checked, verbose),
      ...readinessFacts(checked, verbose),
      ...protectionFacts(checked),
    ],
    members: memberTable(checked, verbose),
    nodes: nodeTable(checked),
    warnings: withProtectionNotices(checked, assessment.warnings).filter(({ minor }) => verbose || !minor),
    operation: [
      ...(paused === undefined ? [] : [["paused", ["yellow", paused]] as const]),
      ...(target.policy.allow ? [["allowed", target.policy.allow.join(", ") || "nothing"] as const] : []),
      ...(target.policy.window ? [["window", windowText(target.policy.window)] as const] : []),
      ...approvalFacts(checked, verbose),
      ...(target.policy.readOnly === undefined
        ? []
        : [["read-only", ["yellow", target.policy.readOnly]] as const]),
      ...unsent.map(({ since, why }) => ["alerts", ["red", `not sent since ${since}: ${why}`]] as const),
    ],
  };
}

/** Formats a line with an indented label, padded to a fixed width, and its value. */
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

/** The state of the quorum, and what `apply` would do. */
function stateFact(checked: CheckedService): Span {
  const { seen, assessment: { verdict, problems, lastFailure } } = checked;
  const state = stateText(seen.state);
  switch (verdict.kind) {
    case "steady": {
      const broken = [
        ...brokenIn(checked).map(({ evidence }) => evidence),
        outOfSync(checked.assessment) ?? [],
      ].flat();
      const waiting = waitingText(verdict);
      if (waiting !== undefined) {
        return [broken.length > 0 ? "yellow" : "cyan", [state, waiting, ...broken].join("; ")];
      }
      if (broken.length > 0) return ["yellow", `${state}; nothing to change, but ${broken.join("; ")}`];
      return `${state}; ${problems.length === 0 ? "in sync" : "nothing to change"}`;
    }
    case "change": {
      const pending = `${state}; pending: ${changeTitle(namedChange(verdict.change))}`;
      if (lastFailure !== undefined) return ["yellow", `${pending}, which has failed before`];
      return urgencyOf(checked) === "needsOperator"
        ? ["yellow", `${pending}; ${URGENCY_TEXT.needsOperator}`]
        : ["cyan", pending];
    }
    case "wait":
      return ["yellow", `${state}; waiting: ${verdict.why}`];
    case "refused": {
      const urgency = urgencyOf(checked);
      return urgency === "automatic"
        ? ["cyan", `${state}; waiting; ${URGENCY_TEXT[urgency]}`]
        : ["yellow", `${state}; ${URGENCY_TEXT.needsOperator}`];
    }
    case "quorumLost":
      return ["red", state];
  }
}

/**
 * The network faults between healthy members. Blocked ports are left out, because they have their own warning (S28),
 * and so are unhealthy members, which have a diagnosis.
 */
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
  const voters = votersOf(seen).toSorted(compareNames);
  const ends = survivors.map((survivor) => `${survivor.node.name} ends at ${logText(survivor)}`);
  const ranking = ["logs", `newest first: ${ends.join("; ")}`] as const;
  const hasSurvived = (voter: string): boolean => survivors.some(({ node }) => node.name === voter);
  const areEnoughIntact = meetsEveryMajority(intactVoters({ voters, survivors }).length, voters.length);
  if (areEnoughIntact || (voters.length > 0 && voters.every(hasSurvived))) return [ranking];
  return [ranking, ["at risk", ["yellow", unreceivedWrites({ node: newest.node, survivors, voters })]]];
}

function backupFacts(backups: BackupStatus | undefined, nowMs: number): StatusParts["facts"] {
  if (backups === undefined) return [];
  const age = (ms: number | undefined): string =>
    ms === undefined ? "none yet" : `${shortAge(Math.max(0, nowMs - ms) / 1000)} old`;
  const { newestMs, verifiedMs, copies, skipped } = backups;
  const verification = (): string => {
    if (verifiedMs === undefined) return "not verified";
    return verifiedMs === newestMs ? "verified" : `the newest verified backup is ${age(verifiedMs)}`;
  };
  return [
    ["backup", newestMs === undefined ? age(newestMs) : `${age(newestMs)}, ${verification()}`],
    ...skipped === undefined ? [] : [["", ["yellow", `the daily backup was skipped: ${skipped}`]] as const],
    ...copies.map(({ url, takenMs }) => ["copy", `${age(takenMs)}, ${url}`] as const),
  ];
}

/** The certificate that expires first. A valid one would only distract from a problem. */
function certificateFacts(checked: CheckedService, verbose: boolean): StatusParts["facts"] {
  const { seen, assessment, wallMs: nowMs = Date.now() } = checked;
  const [first] = expiriesIn(seen);
  if (first === undefined) return [];
  const { node, path, untilMs, state } = first;
  if (state === "valid" && assessment.problems.length > 0 && !verbose) return [];
  const age = shortAge(Math.abs(untilMs - nowMs) / 1000);
  const text = `${
    untilMs < nowMs ? `expired ${age} ago` : `the first expires in ${age}`
  }: ${path} on ${node}`;
  return [["certs", state === "valid" ? text : [state === "expired" ? "red" : "yellow", text]]];
}

function readinessFacts({ readiness }: CheckedService, verbose: boolean): StatusParts["facts"] {
  if (readiness === undefined) return [];
  const failures = failuresIn(readiness);
  const doubtful = new Set(problemsIn(readiness).flatMap((problem) => problem.neededFor));
  if (failures.length > 0) return [["ready", ["red", `no: ${emergencyNames(failures)} would fail`]]];
  const proven = readiness.results.flatMap((result) => result.neededFor).filter((one) => !doubtful.has(one));
  return !verbose || proven.length === 0 ? [] : [["ready", `for ${emergencyNames([{ neededFor: proven }])}`]];
}
