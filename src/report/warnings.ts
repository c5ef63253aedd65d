/**
 * Warnings about conditions that have not caused a failure yet.
 *
 * @module
 */
import { findCause } from "../model/diagnosis.ts";
import { duration } from "../model/duration.ts";
import { pathText } from "../model/network.ts";
import type { NodeFacts, Notice } from "../model/node.ts";
import type { Observation, Policy } from "../model/observation.ts";
import { systemctl } from "../model/unit_command.ts";
import { surplus } from "../model/old_data.ts";

export interface NodeNotice extends Notice {
  /** Absent: it is about the service as a whole. */
  readonly node?: string;
}

/** False for good news. */
export const isWarning = ({ code }: Notice): boolean => code !== "zonesSurvived";

export const PAUSED = "policy.paused is true, so nothing is changed or repaired";

/** With `policy.backup: false`, a node that keeps the data of more former members than this is reported. */
const ASIDE_MANY = 10;

/** A member reads files that are deleted until it stops. */
const DELETED =
  "the member runs, but its data directory is empty. Either options.dataDir is wrong, or the files were deleted. " +
  "In the second case, run `quorate rebuild SERVICE NODE` while all others are healthy";

/**
 * All notices of an observation, minor ones only if `verbose`. A notice that a node's own check has reported under the
 * same code is not repeated.
 */
export function noticesOf(
  seen: Observation,
  { backup, paused }: Policy,
  verbose = false,
): readonly NodeNotice[] {
  const keep = backup === false ? ASIDE_MANY : backup.keep;
  const until = backup === false
    ? "policy.backup is false, so apply deletes none of this data"
    : paused
    ? "the service is paused, so apply deletes none of this data"
    : "apply deletes the oldest data when all members are healthy";
  const versions = [...new Set(seen.members.flatMap((m) => m.version ?? []))].sort();
  return [
    ...Object.values(seen.nodes).flatMap(ofNode).filter((n) => verbose || n.minor !== true),
    ...Object.values(seen.nodes).flatMap(({ node, aside }): readonly NodeNotice[] => {
      if (surplus(aside, keep).length === 0) return [];
      const text = `the data of ${aside.length} former members is kept on this node, the oldest since ${
        aside[0]?.at
      }; ${until}`;
      return [{ code: "aside", text, node }];
    }),
    ...disabledNotices(seen),
    ...restartNotices(seen),
    ...serviceNotices(seen),
    ...(versions.length < 2 ? [] : [
      { code: "version", text: `the members run different versions: ${versions.join(", ")}` } as const,
    ]),
  ];
}

/** Blocked network paths, and the other warnings that concern no single node. */
export const serviceNotices = ({ blocked = [], notices = [] }: Observation): readonly NodeNotice[] => [
  ...blocked.map((path) => ({ code: "network", text: pathText(path) } as const)),
  ...notices,
];

/**
 * Members that nothing starts after a reboot. Quorate treats a unit that is stopped and disabled as an operator's
 * decision. During a bootstrap the units are not enabled yet.
 */
export const disabledNotices = ({ members, nodes }: Observation): readonly NodeNotice[] =>
  Object.values(nodes)
    .filter(({ node, unit, intent, joining }) =>
      unit.active === "active" && (unit.enabled === "disabled" || unit.disabled !== undefined) &&
      intent === "none" && joining !== true &&
      members.some((m) => m.node === node && m.role === "voter")
    )
    .map(({ node, unit, unit: { disabled } }) => ({
      code: "unit",
      text: disabled === undefined
        ? `the unit is disabled, so its member stays down after a reboot: enable the unit with ${
          systemctl("enable", unit)
        }`
        : `the member would not start again: ${disabled.what}; ${disabled.now}`,
      node,
    }));

const RECENT_MS = 3_600_000;

/** A member that its supervisor has restarted looks healthy until the same fault ends it again. A start by hand resets the count. */
const restartNotices = ({ members, nodes }: Observation): readonly NodeNotice[] =>
  members.flatMap(({ node = "", health }): readonly NodeNotice[] => {
    const restarts = nodes[node]?.unit.restarts ?? 0, ageMs = nodes[node]?.activity?.ageMs ?? Infinity;
    if (health !== "healthy" || restarts === 0 || ageMs >= RECENT_MS) return [];
    const text = `the service exited unexpectedly, and was restarted ${duration(ageMs)} ago${
      restarts > 1 ? ` (${restarts} times so far)` : ""
    }: ${findCause(node)}`;
    return [{ code: "unit", text, node }];
  });

function ofNode(facts: NodeFacts): readonly NodeNotice[] {
  const own = facts.notices.map((n) => ({ ...n, node: facts.node }));
  const more = (code: Notice["code"], text: string | false): readonly NodeNotice[] =>
    text === false || own.some((n) => n.code === code && n.minor !== true)
      ? []
      : [{ code, text, node: facts.node }];
  const { data, process, trouble, view, missing, volatile } = facts;
  const deleted = process === "yes" && view?.local === "yes" &&
    (data.state === "empty" || data.state === "blank");
  const atRisk = volatile && process !== "no" ? `${volatile.what}: ${volatile.now}` : deleted && DELETED;
  // Another notice about the unit must not hide why the service fails.
  const crashLoop = facts.activity?.crashLoop;
  const failures = [
    ...(facts.lastError === undefined ? [] : [`the service has failed: ${facts.lastError}`]),
    ...(crashLoop?.damaged === true ? [`the service keeps crashing: ${crashLoop.line}`] : []),
  ];
  return [
    ...own,
    ...(atRisk ? [{ code: "disk", text: atRisk, node: facts.node } as const] : []),
    ...more(
      "reach",
      !facts.reached &&
        (trouble === undefined ? "not reached" : `not reached: ${trouble.detail}; ${trouble.unblock}`),
    ),
    ...more(
      "reach",
      facts.notRoot === true &&
        "the SSH user has no root privileges: log in as root, or set `ssh.become: sudo`",
    ),
    // The data of a member that does not serve is explained by its refusal.
    ...more(
      "disk",
      !atRisk && view?.local === "yes" && data.unreadable === true &&
        `the state of the data is unknown: ${data.why}`,
    ),
    ...more("alarm", view !== undefined && view.alarms.length > 0 && `alarm: ${view.alarms.join(", ")}`),
    ...failures.map((text) => ({ code: "unit", text, node: facts.node } as const)),
    ...more("tool", missing.length > 0 && `missing programs: ${missing.join(", ")}`),
  ];
}
