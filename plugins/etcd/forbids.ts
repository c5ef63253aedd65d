/**
 * Why etcd does not allow a change: its versions, their settings, and how a node's unit passes settings to it.
 *
 * @module
 */
import {
  type Change,
  type HostNode,
  type Observation,
  parseVersion,
  type Refusal,
  type Service,
  type Version,
  versionText,
} from "quorate";
import { staleSettings } from "./settings/address_change.ts";
import { ownSettings } from "./settings/drift.ts";
import type { EtcdOptions } from "./options.ts";
import { wouldLeave } from "./settings/force_new_cluster.ts";
import { placeOf } from "./settings/effective.ts";
import { unreadableLearner } from "./settings/learner_auth.ts";
import { wouldMove } from "./settings/data_dir_moved.ts";
import type { Told } from "./settings/sources.ts";
import { untold } from "./settings/conflicts.ts";
import { notWhole } from "./settings/nested_data.ts";
import type { Bound } from "./playbook.ts";
import { broughtBy, forFirst, forJoining, hasNone } from "./upgrade/version_to_install.ts";
import { cancelForbids } from "./upgrade/cancel.ts";
import { renamed, renames } from "./upgrade/renamed_variables.ts";
import { etcdForbids, startOf } from "./versions/rules.ts";
import { unreadableCrl } from "./versions/crl.ts";
import { unverifiedRecovery } from "./recovery/verified_releases.ts";
import { endsWith, ignoredBy, named } from "./versions/settings.ts";

/** What a service with these options asks before each change. */
export const forbidsOf = (bound: Bound): Service["forbids"] => (change: Change, seen: Observation) => {
  const { etcd: options } = bound;
  const early = cancelForbids(bound, change, seen) ?? withoutProgram(bound, change, seen) ??
    unverifiedRecovery(change, seen) ?? staleSettings(options, change, seen);
  if (early !== undefined) return early;
  const version = broughtBy(options, change, seen);
  const then = version === undefined ? seen : withProgram(seen, startOf(change)?.node, version);
  const no = notWhole(options, change, then) ?? etcdForbids(change, then) ??
    wouldEnd(options, change, then) ?? unreadableCrl(change, then) ??
    unreadableLearner(options, change, then) ??
    wouldLeave(options, change, then) ?? wouldMove(options, change, then) ?? untold(options, change, then);
  return version === undefined || no?.reason?.kind !== "unsupported"
    ? no
    : { ...no, reason: { ...no.reason, version } };
};

/** A node without etcd, for which the config has no version that fits. */
function withoutProgram(bound: Bound, change: Change, seen: Observation): Refusal | undefined {
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  const bare = change.case === "bootstrap"
    ? change.nodes.find((n) => hasNone(n, seen) && forFirst(bound, n, seen) === undefined)
    : joins && hasNone(change.node, seen) && forJoining(bound.etcd, change.node, seen) === undefined
    ? change.node
    : undefined;
  return bare && {
    rule: "node",
    evidence:
      `${bare.name} has no etcd, and options.archives has no version that is compatible with the other members`,
    unblock: `install the members' version of etcd on ${bare.name}, or add it to options.archives`,
    reason: { kind: "lacksPrograms", node: bare.name, programs: [bound.etcd.binary] },
  };
}

/** The observation, with the version that will be installed on `node` when the change starts etcd. */
const withProgram = (seen: Observation, node: HostNode | undefined, installed: string): Observation => {
  const facts = seen.nodes[node?.name ?? ""];
  return facts === undefined
    ? seen
    : { ...seen, nodes: { ...seen.nodes, [facts.node]: { ...facts, installed } } };
};

/** A setting with which the program on that node ends: named before a member is touched. */
function wouldEnd(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  const start = startOf(change);
  const facts = start === undefined ? undefined : seen.nodes[start.node.name];
  const version = parseVersion(facts?.installed);
  if (start === undefined || facts?.settings === undefined || version === undefined) return undefined;
  const { node, how } = start;
  const upgrades = change.case === "upgrade" || change.case === "downgrade";
  const there = upgrades
    ? renamed(facts.settings, renames(options, facts.settings, version))
    : facts.settings;
  const written = how === "start" || !options.configureMembers && how === "restart"
    ? {}
    : ownSettings({ ...options, env: named(options.env, version, there) }, node);
  const told = { ...there, ...written };
  const [first] = endsWith(version, told);
  if (first === undefined) {
    return upgrades ? wouldIgnore(options, node, version, told) : undefined;
  }
  return {
    rule: "S22",
    evidence: `etcd would not start on ${node.name} with ${first.what}: ${first.why}`,
    unblock: `${first.now} on ${node.name}, in ${placeOf(first, told, options)}, and under options.env`,
    reason: { kind: "unsupported", what: "setting", node: node.name },
  };
}

/** Refuses settings that the new version silently ignores. One may turn on a check of the data, which would then be off. */
function wouldIgnore(
  options: EtcdOptions,
  { name }: HostNode,
  version: Version,
  told: Told,
): Refusal | undefined {
  const ignored = ignoredBy(version, told);
  const places = new Set(ignored.map((one) => placeOf(one, told, options)));
  return ignored.length === 0 ? undefined : {
    rule: "S22",
    evidence: `etcd ${versionText(version)} would ignore settings of ${name}: ${
      ignored.map((one) => one.what).join(", ")
    }`,
    unblock: `remove or rename them in ${[...places].join(" and ")} on ${name}, and under options.env`,
    reason: { kind: "unsupported", what: "setting", node: name },
  };
}
