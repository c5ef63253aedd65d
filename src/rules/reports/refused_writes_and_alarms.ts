/**
 * Reports problems that exist even if no change is due: a service that refuses writes, hosts that cannot be managed, a
 * manager that reaches no host. With any of these, a service is not steady.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { expiring } from "../../model/facts/certificate_expiry.ts";
import { memberOn, type Observation, type Target } from "../../model/facts/observation.ts";
import { whereaboutsOf } from "../../model/history/old_cluster.ts";
import { eachOf, type Refusal } from "../../model/problems/refusal.ts";
import { failedWriteProbes } from "../../model/facts/write_probe.ts";
import { foreignUnitProblems } from "../hosts/foreign_unit.ts";
import { servesOtherDirectory, servesWithoutData } from "./misplaced_data.ts";
import { unfit } from "../hosts/node_fit.ts";
import { answersText } from "../quorum/s24_unknown_quorum.ts";
import { diverged } from "../data/s27_diverged.ts";
import { unstable } from "../quorum/s30_unstable.ts";
import { rolledBack } from "../data/s32_rollback.ts";

/** The problems that last until an operator acts, the most urgent first. */
export const lastingProblems = (seen: Observation): readonly Refusal[] => [
  ...eachOf(rolledBack(seen)),
  ...alarms(seen),
  ...eachOf(noWriteCommits(seen)),
  ...eachOf(unstable(seen)),
  ...servesWithoutData(seen),
  ...foreignUnitProblems(seen),
  ...unmanageable(seen),
  ...expiring(seen),
  ...undecided(seen),
];

/** One problem for each key that the config has to state. */
function undecided(seen: Observation): readonly Refusal[] {
  const found = Object.values(seen.nodes).filter(({ node }) => memberOn(seen, node) !== undefined)
    .flatMap(({ notices }) =>
      notices.flatMap(({ text, undecided }) => undecided ? { text, ...undecided } : [])
    );
  return [...new Map(found.map((one) => [one.key, one])).values()].map(({ text, key, unblock }) => ({
    rule: "S22",
    evidence: text,
    unblock,
    reason: { kind: "unsupported", what: "undecided", setting: key },
    preconditions: [{ kind: "configured", key }],
  }));
}

/** Problems of the data that last until an operator acts. */
export const alarms = (seen: Observation): readonly Refusal[] => [
  ...refusesWrites(seen),
  ...eachOf(diverged(seen)),
  ...eachOf(servesOtherDirectory(seen)),
];

/**
 * One refusal for each alarm that makes the service refuse writes. A member that is cut off may report an old alarm, so its
 * report counts only if no member serves a linearizable read.
 */
export function refusesWrites(seen: Observation): readonly Refusal[] {
  const nodes = Object.values(seen.nodes);
  const current = nodes.filter((facts) => facts.view?.linearizable === "yes");
  const raised = (current.length > 0 ? current : nodes).flatMap(({ node, notices }) =>
    notices.flatMap(({ text, alarm }) => alarm === undefined ? [] : [{ node, text, ...alarm }])
  );
  const firstByName = new Map(raised.toReversed().map((alarm) => [alarm.name, alarm]));
  return [...firstByName.values()].map((alarm) => ({
    rule: "alarm",
    evidence: alarm.text,
    unblock: alarm.unblock,
    reason: { kind: "refusesWrites", alarm: alarm.name },
    ...alarm.script === undefined
      ? { preconditions: [{ kind: "changedByHand", what: alarm.name }] }
      : { remedies: [{ do: "run", node: alarm.node, command: alarm.script, needsQuorum: true }] },
  }));
}

/**
 * Reports that the test write has failed on every member. The fault may be in the test itself, so this does not prove
 * an outage.
 */
function noWriteCommits(seen: Observation): Refusal | undefined {
  const failed = seen.state === "held" ? failedWriteProbes(seen) : [];
  if (failed.length === 0) return undefined;
  return {
    rule: "S24",
    evidence: `the members have a leader, but no test write has succeeded: ${answersText(failed)}`,
    unblock: advise(
      { check: "whether the service's own client can write" },
      { if: "that fails too", findOut: "which voters are stopped, locked or behind" },
    ),
    reason: { kind: "unsupported", what: "writeProbe" },
    preconditions: [{ kind: "serviceWorks" }],
  };
}

/** The hosts that have a healthy member, but on which Quorate could not make a repair. */
function unmanageable(seen: Observation): readonly Refusal[] {
  return Object.values(seen.nodes).flatMap((facts): readonly Refusal[] => {
    if (memberOn(seen, facts.node)?.health !== "healthy") return [];
    return eachOf(unfit({ name: facts.node }, facts)).map((refusal) => {
      const why = facts.reached ? refusal.evidence : facts.trouble?.detail ?? "it was not checked";
      return {
        ...refusal,
        evidence: `the member on ${facts.node} is serving, but Quorate cannot manage its host: ${why}`,
      };
    });
  });
}

/** By the name of each node: whether a change could be made there now. */
export const manageable = (seen: Observation): Readonly<Record<string, boolean>> =>
  Object.fromEntries(
    Object.values(seen.nodes).map((facts) => [facts.node, unfit({ name: facts.node }, facts) === undefined]),
  );

/**
 * Reports that no host answers, which points to the network of the management node. Any answer, even a rejected login,
 * rules that out.
 */
export function reachesNobody(target: Target, seen: Observation, canRestore = false): Refusal | undefined {
  const hosts = target.nodes.map((node) => seen.nodes[node.name]);
  const areAllSilent = hosts.every((facts) =>
    facts !== undefined && !facts.reached && facts.heard !== true && facts.trouble?.code === "unreachable"
  );
  if (!areAllSilent || hosts.length === 0) return undefined;
  const nodes = target.nodes.map((node) => node.name);
  const { unlistedCluster: elsewhere, service } = target;
  const [theHosts, theyAre] = nodes.length === 1 ? ["the host", "it is"] : ["the hosts", "they are"];
  const ifGone = advise(
    { if: `${theyAre} gone for good`, add: ["new hosts", "the config"] },
    "and",
    { run: `quorate restore ${service}` },
  );
  return {
    rule: "reach",
    evidence: `${nodes.join(", ")} cannot be reached (${hosts[0]?.trouble?.detail})` +
      (elsewhere === undefined ? "" : `; ${service} ${whereaboutsOf(elsewhere)}`),
    unblock: advise(
      "first",
      { check: `the network of this machine, then ${theHosts}` },
      canRestore && ifGone,
    ),
    reason: { kind: "reachesNobody", nodes },
  };
}
