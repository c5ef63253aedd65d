/**
 * S12: a node gets a vote only if it equals its peers on the `equal` rows of the service's table. As the leader, it would apply its
 * own values to everybody's data. docs/design/membership.md has the argument.
 *
 * Some differences do less harm than a missing voter: those on a row with `yieldsToRepair`, and those between settings that seem
 * equal (`GivenSetting.apparent`). They refuse only a new member, and only before its first step. `status` reports them afterwards.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import {
  groupsText,
  harmOf,
  type Joiner,
  type Requirement,
  requirementsOf,
  unalterable,
  valueText,
} from "../../model/settings/joiner_settings.ts";
import { knownMemberIds } from "../../model/history/latch_history.ts";
import type { Aside, HostNode } from "../../model/facts/node.ts";
import { formerClusters, memberOn, type Observation } from "../../model/facts/observation.ts";
import { allObjections, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import type { GivenSetting } from "../../model/settings/settings.ts";
import type { SettingsTable } from "../../model/settings/settings_table.ts";
import { settingsTestsOf } from "../../playbook/contract/node_tests.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { RuleInput } from "../rule.ts";
import { joinersOf } from "../quorum/s28_network.ts";
import { kindsOf } from "../policy/work_kinds.ts";

type Judge = Pick<Service, "settingsTable" | "joiner" | "nodeTests">;

/** Refuses a join before its first step, if the peers disagree, or if the joiner has a value that Quorate cannot correct. */
export function joinsUnlikePeers(input: RuleInput, change: Change): Objection | undefined {
  const { judge, seen } = input;
  const { settingsTable: table } = judge;
  const [node] = change.case === "bootstrap" ? [] : joinersOf(change);
  const joiner = node && judge.joiner?.(node, seen);
  if (table === undefined || joiner === undefined || keepsOwnSettings(joiner, seen)) return undefined;
  // A reinstalled host may have got its file back from another tool. That file then decides between the peers.
  const decidesItself = joiner.hasOwnFile && memberOn(seen, joiner.node.name)?.role === "voter";
  const isRepair = kindsOf(input, change).flat().some((kind) => kind === "rejoin" || kind === "spare");
  const refusals = requirementsOf(table, joiner, joiner.found, seen).map((requirement) => {
    const fixed = unalterable(joiner, requirement.name);
    if (isRepair && yieldsToRepair(table, requirement, fixed)) return undefined;
    if (requirement.accepted.length === 0) {
      return decidesItself ? undefined : disputed({ judge, seen }, table, joiner, requirement);
    }
    return fixed && differs(table, joiner, requirement, fixed, "next start");
  });
  return allObjections([...refusals, isRepair ? undefined : joiner.mismatch]);
}

/** Whether a difference on this setting does less harm than a missing voter. `own` is the value that the joiner is bound to. */
function yieldsToRepair(
  table: SettingsTable,
  { name, groups }: Requirement,
  own: GivenSetting | undefined,
): boolean {
  const row = table.rowOf(name);
  if (row?.kind === "equal" && row.yieldsToRepair) return true;
  const all = [...groups.flat().map(({ running }) => running[name]), ...own === undefined ? [] : [own]];
  const values = all.map((given) => given?.apparent ?? given?.value);
  return values.every((value) => table.isSame(name, value, values[0]));
}

const UNSET: GivenSetting = { value: "", source: "" };

/** Refuses the vote of a learner whose process runs with other values than its peers. */
export function runsUnlikePeers(judge: Judge, node: HostNode, seen: Observation): Refusal | undefined {
  const { settingsTable: table } = judge;
  const running = seen.nodes[node.name]?.running;
  const joiner = running && judge.joiner?.(node, seen);
  if (!table || !running || !joiner || keepsOwnSettings(joiner, seen)) return undefined;
  return requirementsOf(table, joiner, running, seen)
    .filter(({ accepted }) => accepted.length > 0)
    .filter((requirement) => !yieldsToRepair(table, requirement, running[requirement.name] ?? UNSET))
    .map((requirement) => differs(table, joiner, requirement, running[requirement.name], "process"))
    .find((refusal) => refusal !== undefined);
}

/**
 * Whether the node returns with the settings with which it has voted before. Its repair may have been interrupted after the removal,
 * so the host's own traces count, and not the member list.
 */
function keepsOwnSettings({ node, hasOwnFile }: Joiner, seen: Observation): boolean {
  const facts = seen.nodes[node.name];
  if (!hasOwnFile || facts === undefined) return false;
  const isVoterWithData = memberOn(seen, node.name)?.role === "voter" &&
    (facts.data.state === "present" || facts.data.state === "damaged");
  const hasVoted = typeof facts.latch === "object" && facts.latch.voters.includes(node.name);
  return hasVoted || isVoterWithData || facts.aside.some((aside) => isOfVoter(aside, seen));
}

/**
 * Whether this data was a voter's, in this cluster or in one that a recovery has replaced. A failed join leaves data too, and its
 * settings file is the one that Quorate has written. The peers' latches list only voters.
 */
function isOfVoter(aside: Aside, seen: Observation): boolean {
  if (formerClusters(seen.nodes).has(aside.clusterId)) return true;
  // The name of the directory has only the letters and digits of an id.
  const ids = knownMemberIds(seen).map((id) => id.replace(/[^a-z0-9]/gi, ""));
  return aside.clusterId === seen.clusterId && ids.includes(aside.memberId);
}

function disputed(
  { judge, seen }: Pick<RuleInput, "judge" | "seen">,
  table: SettingsTable,
  { node }: Joiner,
  { name, groups }: Requirement,
): Refusal {
  const option = settingsTestsOf(judge)[0]?.option;
  const sources = new Set(groups.flat().flatMap(({ running }) => running[name]?.source ?? []));
  // While a member is missing, S6 may refuse to restart another one.
  const mayRestart = seen.quorum.healthy === seen.quorum.voters && seen.quorum.margin > 0;
  const equalize = advise(
    { give: ["all members", `the same ${name}`], in: [...sources].join(" or ") },
    "andThen",
    { run: "quorate restart" },
  );
  return {
    rule: "S12",
    evidence: `the members disagree on ${name} (${groupsText(name, groups)}), ` +
      `so it is unknown which value ${node.name} needs. ${harmOf(table, name)}`,
    unblock: advise(
      option !== undefined && { set: `${name} under ${option} in the config` },
      "or",
      (mayRestart || option === undefined) && equalize,
    ),
    reason: { kind: "unsupported", what: "disputedSetting", node: node.name, setting: name },
    preconditions: [{ kind: "hostSetting", setting: name }],
  };
}

function differs(
  table: SettingsTable,
  { node }: Joiner,
  { name, groups, accepted }: Requirement,
  given: GivenSetting | undefined,
  of: "next start" | "process",
): Refusal | undefined {
  if (accepted.some((value) => table.isSame(name, value, given?.value))) return undefined;
  const [wanted = ""] = accepted;
  const place = given?.source ?? "its settings";
  const situation = of === "process"
    ? `${name} is ${valueText(given?.value)} in the running process of ${node.name}`
    : `${name} is ${valueText(given?.value)} in ${place} on ${node.name}, where Quorate cannot change it`;
  return {
    rule: "S12",
    evidence: `${situation}, but ${groupsText(name, groups)}. ${harmOf(table, name)}`,
    unblock: advise(
      wanted === ""
        ? { unset: [name, place], on: node.name }
        : { set: `${name} to ${wanted}`, in: place, on: node.name },
      "andThen",
      of === "process" && { restart: "the service", on: node.name },
    ),
    reason: { kind: "unsupported", what: "unequalSetting", node: node.name, setting: name },
    preconditions: [{ kind: "hostSetting", node: node.name, setting: name, value: wanted || null }],
  };
}
