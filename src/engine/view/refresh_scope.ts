/**
 * Decides which nodes a query has to check. The member list is the same on all of them, so one healthy voter is enough
 * for it. Only a member's own node knows its health. The processes and data of a host change only by steps on that host.
 * To count votes, every node is checked.
 *
 * @module
 */
import { memberById, memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Subject } from "../../playbook/dsl/command.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { votesByItself, type Written } from "../../playbook/dsl/effect_traits.ts";
import type { FactName, Probe } from "../../playbook/dsl/probe.ts";
import type { Where } from "../../playbook/dsl/where.ts";

/**
 * What a query depends on: all nodes that are involved in the change, or only the listed nodes and one voter that reads
 * the member list.
 */
export type RefreshScope = "all" | {
  /** The nodes whose members' health is needed. A step on any node can make that stale. */
  readonly service: readonly string[];
  /** The nodes whose processes and data are needed. Only a step on the same node makes them stale. */
  readonly host: readonly string[];
  /** The facts that come from Quorate's own files. Writing such a file makes them stale. */
  readonly files: readonly { readonly node: string; readonly fact: Written }[];
};

/** Only the member list is needed. */
const MEMBER_LIST = { service: [], host: [], files: [] } as const;

const unionOf = (scopes: readonly RefreshScope[]): RefreshScope => {
  const named = scopes.filter((scope) => scope !== "all");
  return named.length < scopes.length ? "all" : {
    service: named.flatMap((scope) => scope.service),
    host: named.flatMap((scope) => scope.host),
    files: named.flatMap((scope) => scope.files),
  };
};

/** The nodes on which the answer to a probe depends. */
export function scopeOfProbe(probe: Probe, seen: Observation): RefreshScope {
  switch (probe.ask) {
    case "fact":
      return scopeOfFact(probe.fact, probe.of, seen);
    case "setting":
      // A running service reports some settings itself, and those can change although no file is written.
      return { ...MEMBER_LIST, host: [probe.node], files: [{ node: probe.node, fact: "setting" }] };
    case "quorum":
      return probe.writes ? "all" : MEMBER_LIST;
    case "command":
      return MEMBER_LIST;
    case "settled":
      return "all";
    case "not":
      return scopeOfProbe(probe.probe, seen);
    case "all":
    case "any":
      return unionOf(probe.probes.map((part) => scopeOfProbe(part, seen)));
  }
}

/** The nodes whose members keep the cluster from being settled. Empty if the wait is for anything else. */
export function unsettledNodes(probe: Probe, seen: Observation): readonly string[] {
  if (probe.ask !== "settled" || seen.state !== "held" || seen.conflicts.length > 0) return [];
  const members = [
    ...probe.well.map((of) => "node" in of ? memberOn(seen, of.node) : memberById(seen, of.member)),
    ...probe.before.map((id) => memberById(seen, id)),
  ];
  return members.flatMap((member) => member?.health === "healthy" ? [] : member?.node ?? []);
}

function scopeOfFact(fact: FactName, of: Subject, seen: Observation): RefreshScope {
  const node = "node" in of ? of.node : memberById(seen, of.member)?.node;
  switch (fact) {
    case "recorded":
    case "started":
    case "voter":
    case "learner":
    case "leader":
      return MEMBER_LIST;
    case "healthy":
      // If the member is on no node of the config, only the other members know its health.
      return node === undefined ? "all" : { ...MEMBER_LIST, service: [node] };
    case "caughtUp": {
      // The learner's index and the leader's index must come from the same check. If the leader's node is unreachable,
      // the other voters' indexes are used (`observe.ts`).
      const voters = seen.members.filter((member) =>
        member.role === "voter" && seen.nodes[member.node ?? ""]?.reached === true
      );
      const leaders = voters.filter((member) => member.leader);
      const references = (leaders.length > 0 ? leaders : voters).map((member) => member.node);
      return { ...MEMBER_LIST, service: [node, ...references].filter((node) => node !== undefined) };
    }
    case "running":
    case "up":
    case "dataEmpty":
    case "dataBlank":
    case "dataPristine":
      return node === undefined ? MEMBER_LIST : { ...MEMBER_LIST, host: [node] };
    case "latched":
    case "intended":
    case "markedStarted":
    case "enabled":
    case "fenced":
      return node === undefined ? MEMBER_LIST : { ...MEMBER_LIST, host: [node], files: [{ node, fact }] };
  }
}

/** The nodes on which the rules for an effect depend, and those on which its step may run. */
export function scopeOfEffect(effect: Effect, on: Where, seen: Observation): RefreshScope {
  const host = (node: string): RefreshScope => ({ ...MEMBER_LIST, host: [node] });
  switch (effect.does) {
    case "registersLearner":
    case "promotes":
    case "removes":
    case "movesLeaderFrom":
    case "updatesPeerUrl":
    case "restarts":
    case "pauses":
    case "reboots":
    case "succeeds":
    case "prunes":
    case "maintains":
    case "forgets":
      return "all";
    case "fences":
      return memberOn(seen, effect.node) === undefined ? host(effect.node) : "all";
    case "provisions":
    case "tests":
      return host(effect.node);
    case "starts":
      return votesByItself(effect) ? "all" : host(effect.node);
    case "setsAside":
      return effect.rebuilds ? "all" : host(effect.node);
    default:
      // Choosing a healthy member for the command needs the health of all.
      return on.on === "leader" || on.on === "voter" ? "all" : MEMBER_LIST;
  }
}
