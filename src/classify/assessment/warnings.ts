/**
 * Finds conditions that have not caused a failure yet.
 *
 * @module
 */
import type { Warning } from "../../model/problems/assessment.ts";
import { isCause } from "../../model/problems/causes.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import { duration } from "../../model/text/duration.ts";
import { isExitBySignal } from "../../model/facts/member_process.ts";
import { effectOfPathAdvice, pathAdvice, pathText } from "../../model/network/network.ts";
import type { NodeFacts, Notice } from "../../model/facts/node.ts";
import { memberOn, type Observation, type Policy } from "../../model/facts/observation.ts";
import { surplus } from "../../model/history/old_data.ts";
import { nodesOf, type Problem } from "../../model/problems/problem.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { fromNotice } from "./notices.ts";

/** All warnings that `problems` do not already state. `areSparesExplained`: they say whether a spare replaces a host. */
export function warningsOf(
  seen: Observation,
  policy: Policy,
  problems: readonly Problem[] = [],
  areSparesExplained = true,
): readonly Warning[] {
  // A node that serves another cluster describes that cluster, so its advice would lead clients there.
  const rivals = seen.conflicts.flatMap(({ reason }) =>
    reason?.kind === "twoLeaders" || reason?.kind === "twoClusters" ? reason.nodes : []
  );
  const nodes = Object.values(seen.nodes).filter(({ node, impostor }) =>
    impostor !== "joiner" && !rivals.includes(node)
  );
  const all = [
    ...nodes.flatMap((facts) => nodeWarnings(facts, problems)),
    ...nodes.flatMap((facts) => oldData(facts, policy)),
    ...disabledUnits(seen),
    ...nodes.flatMap((facts) => recentRestart(facts, seen)),
    ...serviceWarnings(seen),
    ...mixedVersions(seen),
  ];
  const isRepeated = (warning: Warning): boolean =>
    (warning.code !== "spare" || areSparesExplained) &&
    problems.some((problem) => isAboutSameHost(warning, problem));
  return merged(all.filter((warning) => !isRepeated(warning)));
}

/** Merges identical warnings of several nodes into one. */
export function merged(warnings: readonly Warning[]): readonly Warning[] {
  const byContent = new Map<string, Warning>();
  for (const { nodes, ...content } of warnings) {
    // Keep the warnings about unreachable hosts separate, so that one can be dropped if a protection already reports
    // that host.
    const key = JSON.stringify(content.code === "reach" ? [content, nodes] : content);
    byContent.set(key, { ...content, nodes: [...byContent.get(key)?.nodes ?? [], ...nodes] });
  }
  return [...byContent.values()];
}

/** Blocked network paths, and the other warnings that concern no single node. */
const serviceWarnings = ({ blocked = [], notices = [] }: Observation): readonly Warning[] => [
  ...blocked.map((path): Warning => ({
    code: "network",
    nodes: [],
    evidence: pathText(path),
    certainty: "proven",
    unblock: pathAdvice([path]),
    ...effectOfPathAdvice([path]),
  })),
  ...notices.map((notice) => fromNotice(notice)),
];

/**
 * Whether the warning repeats the problem of an unreachable host, which already gives the cause and says whether a
 * spare replaces it.
 */
function isAboutSameHost({ code, nodes, about }: Warning, problem: Problem): boolean {
  const { reason } = problem;
  const isSilent = reason?.kind === "memberSilent" || reason?.kind === "unreachable";
  if (code === "spare") return isSilent && reason.node === about;
  const isOutOfReach = isSilent || reason?.kind === "notRoot";
  return code === "reach" && isOutOfReach && nodesOf(problem).some((node) => node === nodes[0]);
}

/** Whether the problem was made from this notice of the plugin. */
function isSourceOf(notice: Notice, node: string, { reason }: Problem): boolean {
  switch (reason?.kind) {
    case "refusesWrites":
      return notice.alarm?.name === reason.alarm;
    case "quorumUnknown":
      return isCause(notice);
    case "quorumLost":
      return isCause(notice) && reason.voters - reason.missing.length >= reason.needed;
    case "unreadable":
      return isCause(notice) && notice.code === "identity" && reason.node === node;
    default:
      return false;
  }
}

function nodeWarnings(facts: NodeFacts, problems: readonly Problem[]): readonly Warning[] {
  const { node, notices } = facts;
  const isNewTopic = ({ code }: Warning): boolean =>
    !notices.some((notice) => notice.code === code && !notice.minor);
  return [
    ...notices.filter((notice) => !problems.some((problem) => isSourceOf(notice, node, problem)))
      .map((notice) => fromNotice(notice, node)),
    ...dataAtRisk(facts),
    ...generalWarnings(facts).filter(isNewTopic),
    ...failures(facts),
  ];
}

const warn = ({ node }: NodeFacts, code: Warning["code"], evidence: string, unblock?: string): Warning => ({
  code,
  nodes: [node],
  certainty: "proven",
  evidence,
  ...unblock !== undefined && { unblock },
});

function dataAtRisk(facts: NodeFacts): readonly Warning[] {
  const { volatile, process, view, data } = facts;
  if (volatile !== undefined && process !== "no") return [warn(facts, "disk", volatile.what, volatile.now)];
  // A member can keep serving from deleted files until it stops.
  const isServing = process === "yes" && view?.local === "yes";
  if (facts.misplaced !== undefined) return [];
  if (!isServing || (data.state !== "empty" && data.state !== "blank")) return [];
  return [warn(
    facts,
    "disk",
    "the member runs, but its data directory is empty. Either options.dataDir is wrong, or the files were deleted",
    `in the second case, run \`quorate rebuild SERVICE ${facts.node}\` while all others are healthy`,
  )];
}

/** Warnings that are left out if the plugin has a more specific one on the same topic. */
function generalWarnings(facts: NodeFacts): readonly Warning[] {
  const { trouble, view, data, missing } = facts;
  const found: Warning[] = [];
  if (!facts.reached) {
    found.push(
      warn(facts, "reach", trouble ? `not reached: ${trouble.detail}` : "not reached", trouble?.unblock),
    );
  }
  if (facts.notRoot) {
    found.push(
      warn(
        facts,
        "reach",
        "the SSH user has no root privileges",
        "log in as root, or set `ssh.become: sudo`",
      ),
    );
  }
  // If the member does not serve, its refusal describes the data.
  if (data.unreadable && view?.local === "yes" && dataAtRisk(facts).length === 0) {
    found.push({
      ...warn(facts, "disk", `the state of the data is unknown: ${data.why}`),
      certainty: "unknown",
    });
  }
  if (view?.alarms.length) found.push(warn(facts, "alarm", `alarm: ${view.alarms.join(", ")}`));
  if (missing.length > 0) found.push(warn(facts, "tool", `missing programs: ${missing.join(", ")}`));
  return found;
}

function failures(facts: NodeFacts): readonly Warning[] {
  const crashLoop = facts.activity?.crashLoop;
  const found: Warning[] = [];
  // Java exits with 143 when it is stopped, and systemd calls that a failure unless the unit says otherwise.
  const isStoppedOnPurpose = facts.hold !== undefined && isExitBySignal(facts.lastError);
  if (facts.lastError !== undefined && !isStoppedOnPurpose) {
    found.push(warn(facts, "unit", `the service has failed: ${facts.lastError}`));
  }
  if (crashLoop?.damaged) found.push(warn(facts, "unit", `the service keeps crashing: ${crashLoop.line}`));
  return found;
}

/** With `policy.backup: false`, a node may keep the data of this many former members without a warning. */
const KEPT_WITHOUT_POLICY = 10;

function oldData(facts: NodeFacts, policy: Policy): readonly Warning[] {
  const { aside } = facts;
  const keep = policy.backup === false ? KEPT_WITHOUT_POLICY : policy.backup.keep;
  if (surplus(aside, keep).length === 0) return [];
  const kept = `the data of ${aside.length} former members is kept on this node, the oldest since ${
    aside[0]?.at
  }`;
  return [warn(facts, "aside", `${kept}; ${whenPruned(policy)}`)];
}

function whenPruned({ backup, paused }: Policy): string {
  if (backup === false) return "policy.backup is false, so apply deletes none of this data";
  if (paused) return "the service is paused, so apply deletes none of this data";
  return "apply deletes the oldest data when all members are healthy";
}

/**
 * Warns about voters that would not start after a reboot. Quorate would not start them either, because it treats a
 * stopped and disabled unit as an operator's decision.
 */
export function disabledUnits(seen: Observation): readonly Warning[] {
  return Object.values(seen.nodes).flatMap((facts) => {
    const { unit } = facts;
    if (unit.active !== "active" || memberOn(seen, facts.node)?.role !== "voter") return [];
    if (facts.foreignUnit !== undefined) return [];
    // A bootstrap or a join enables the unit at its end.
    if (facts.intent !== "none" || facts.joining) return [];
    if (unit.disabled !== undefined) {
      return warn(
        facts,
        "unit",
        `the member would not start again: ${unit.disabled.what}`,
        unit.disabled.now,
      );
    }
    if (unit.enabled !== "disabled") return [];
    return warn(
      facts,
      "unit",
      "the unit is disabled, so its member stays down after a reboot",
      `enable the unit with ${systemctl("enable", unit)}`,
    );
  });
}

const RECENT_MS = 3_600_000;

/**
 * Warns about a member that its supervisor has restarted, because it looks healthy until it crashes again. A manual
 * start resets the count.
 */
function recentRestart(facts: NodeFacts, seen: Observation): readonly Warning[] {
  const restarts = facts.unit.restarts ?? 0;
  const ageMs = facts.activity?.ageMs ?? Infinity;
  if (memberOn(seen, facts.node)?.health !== "healthy" || restarts === 0 || ageMs >= RECENT_MS) return [];
  const count = restarts > 1 ? ` (${restarts} times so far)` : "";
  const evidence = `the service exited unexpectedly, and was restarted ${duration(ageMs)} ago${count}`;
  return [warn(facts, "unit", evidence, findCause(facts.node))];
}

function mixedVersions({ members }: Observation): readonly Warning[] {
  const versions = [...new Set(members.flatMap(({ version }) => version ?? []))].sort();
  if (versions.length < 2) return [];
  return [{
    code: "version",
    certainty: "proven",
    nodes: [],
    evidence: `the members run different versions: ${versions.join(", ")}`,
  }];
}
