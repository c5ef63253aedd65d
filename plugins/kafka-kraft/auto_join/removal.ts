/**
 * A running controller with auto-join would undo its removal. So it is first restarted without that setting, or else it stays.
 *
 * @module
 */
import {
  advise,
  type Change,
  type Forecast,
  type Member,
  type Objection,
  type Observation,
  type PlannedStart,
  voters,
} from "quorate";
import { isBroker } from "../broker/broker.ts";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { isStatic } from "../static/ids.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { AUTO_JOIN_OFF, DISABLE_AUTO_JOIN, hasAutoJoin, isAutoJoinForced, mayAutoJoin } from "./setting.ts";

/**
 * Whether the controller will stay stopped until the removal fences it, because systemd does not restart it.
 * That never holds for a broker, which is not fenced.
 */
function staysStopped({ node = "", health }: Member, seen: Observation): boolean {
  const facts = seen.nodes[node];
  if (health !== "unhealthy" || facts?.process !== "no" || isBroker(facts.settings)) return false;
  return facts.unit.active === "inactive" || facts.unit.active === "failed";
}

/** The voter that this change removes, if it would add itself again. */
function returningVoter(change: Change, seen: Observation): Member | undefined {
  if ((change.case !== "remove" && change.case !== "replace") || isStatic(seen)) return undefined;
  const { member } = change;
  const wouldReturn = member.role === "voter" && mayAutoJoin(seen.nodes[member.node ?? ""]);
  return wouldReturn && !staysStopped(member, seen) ? member : undefined;
}

/** Whether a restart with an edited file turns auto-join off, and leaves the other voters a quorum. */
function canRestartWithout({ node = "", health }: Member, seen: Observation): boolean {
  const othersAreMajority = 2 * (seen.quorum.healthy - 1) > voters(seen).length;
  return health === "healthy" && othersAreMajority && !isAutoJoinForced(seen.nodes[node]);
}

/** The restart that has to precede this change. */
export function restartBeforeRemoval(change: Change, seen: Observation) {
  const member = returningVoter(change, seen);
  if (member === undefined || !canRestartWithout(member, seen)) return [];
  return [{ member, settings: AUTO_JOIN_OFF, why: "with auto-join, it would undo its removal" }];
}

/** What a check finds after that restart. Without this, a plan would repeat it. */
export function afterStart({ facts, change }: PlannedStart): Forecast | undefined {
  if (change.case !== "repairConfig" || !(AUTO_JOIN in change.settings)) return undefined;
  const { runsWithAutoJoin: _runs, restartDue: _due, ...details } = detailsOf(facts);
  return { details, settings: { ...facts.settings, ...change.settings } };
}

export function forbidsRemoval(
  change: Change,
  seen: Observation,
  { config, unit }: KafkaKraftOptions,
): Objection | undefined {
  const member = returningVoter(change, seen);
  const node = member?.node;
  if (member === undefined || node === undefined || canRestartWithout(member, seen)) return undefined;
  const facts = seen.nodes[node];
  const withoutOverride = hasAutoJoin(facts?.settings)
    ? DISABLE_AUTO_JOIN
    : advise({ restart: unit, on: node }, { note: "the properties file already turns it off" });
  return {
    rule: "S22",
    evidence: `the controller on ${node} has auto-join (${AUTO_JOIN}), so it would undo its removal`,
    unblock: isAutoJoinForced(facts)
      ? advise({ unset: ["that --override", unit], on: node, which: "needs a restart" })
      : withoutOverride,
    effect: { does: "restarts", nodes: [node] },
    reason: { kind: "unsupported", what: "autoJoin", node },
    preconditions: [{ kind: "hostSetting", node, setting: AUTO_JOIN, value: null, file: config }],
  };
}
