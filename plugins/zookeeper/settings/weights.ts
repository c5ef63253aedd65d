/**
 * Handles quorums with groups and weights (`group.N`, `weight.N`). Quorate repairs such servers, but leaves
 * list changes to an operator. ZooKeeper accepts no incremental change of such a list, and counting votes
 * does not show whether a change is safe.
 *
 * @module
 */
import {
  advise,
  type Change,
  type HostNode,
  type Member,
  type Observation,
  type Refusal,
  takesPart,
  voters,
} from "quorate";
import { CHANGE_BY_HAND } from "../manual_advice.ts";
import { detailsOf } from "../details.ts";

const WEIGHT_LINES = "the lines group.N and weight.N";

type Settings = Readonly<Record<string, string>>;

/** The lines of a server's list that say how votes count, as settings. */
export const weighing = (config: string): Settings =>
  Object.fromEntries(
    config.split("\n").flatMap((line) => {
      const [, key, value] = /^((?:group|weight)\.\d+)=([\d:]+)$/.exec(line.trim()) ?? [];
      return key === undefined || value === undefined ? [] : [[key, value]];
    }),
  );

/**
 * The groups and weights in a canonical form. A running server also reports the default weight of 1, which is
 * omitted.
 */
export const votesIn = (settings: Settings): string =>
  Object.entries(settings).flatMap(([key, value]) => {
    if (key.startsWith("group.")) return value.split(":").toSorted().join(":");
    return key.startsWith("weight.") && value !== "1" ? `${key}=${value}` : [];
  }).toSorted().join(" ");

/**
 * Whether the servers in `up` hold a quorum: more than half of the weight in each of more than half of the
 * groups. A group without weight does not count (`QuorumHierarchical.containsQuorum`).
 */
export function isQuorum(settings: Settings, up: ReadonlySet<string>): boolean {
  const weight = (ids: readonly string[]) =>
    ids.reduce((sum, id) => sum + Number(settings[`weight.${id}`] ?? 1), 0);
  const groups = Object.entries(settings).filter(([key]) => key.startsWith("group."))
    .map(([, ids]) => ids.split(":")).filter((ids) => weight(ids) > 0);
  const held = groups.filter((ids) => 2 * weight(ids.filter((id) => up.has(id))) > weight(ids));
  return 2 * held.length > groups.length;
}

const weighingKey = (settings: Settings | undefined): string | undefined =>
  Object.keys(settings ?? {}).find((key) => /^(group|weight)\./.test(key));

/**
 * The groups and weights that the serving servers use, which may differ from their zoo.cfg by now. The result
 * is empty with plain majorities, and undefined if no healthy server reports it.
 *
 * A server that has lost its files gets the same groups and weights. With plain majorities it could keep
 * leading without a quorum of the others, which would elect a second leader.
 */
export function weighedAs(seen: Observation): readonly string[] | undefined {
  const reported = voters(seen).filter((m) => m.health === "healthy")
    .flatMap((m) => detailsOf(seen.nodes[m.node ?? ""]).counts ?? []);
  return reported.length === 0 ? undefined : reported.find((words) => words !== "")?.split(" ") ?? [];
}

/** Why an ensemble with weighted votes forbids this change, or undefined. */
export function weighedForbids(change: Change, seen: Observation): Refusal | undefined {
  if (change.case === "recover" || change.case === "restore") {
    // The loss of the quorum was determined by plain majorities, so it may be wrong for weighted votes.
    return leftoverGroupsForbid(Object.keys(seen.nodes), seen, change.case === "recover");
  }
  const mismatch = differsFromRunning(change, seen);
  if (mismatch !== undefined) return mismatch;
  const found = voters(seen).flatMap((member) => {
    const settings = member.node === undefined ? undefined : seen.nodes[member.node]?.settings;
    const key = weighingKey(settings);
    return settings === undefined || key === undefined
      ? []
      : [{ node: member.node ?? member.name, settings, key }];
  })[0];
  if (found === undefined) {
    return change.case === "add" || change.case === "replace"
      ? leftoverGroupsForbid([change.node.name], seen)
      : undefined;
  }
  const { node, settings, key } = found;
  const reason = { kind: "unsupported", what: "weights", node } as const;
  if (change.case === "add" || change.case === "remove" || change.case === "replace") {
    return {
      rule: "S22",
      evidence: `${node} counts votes by ${key}, and Quorate supports only plain majorities`,
      unblock: CHANGE_BY_HAND,
      reason,
      preconditions: [{ kind: "changedByHand", what: "weights" }],
    };
  }
  const stop = plannedStopOf(change);
  if (stop === undefined) return undefined;
  const others = voters(seen).filter((m) => m.health === "healthy" && m.id !== stop.member.id);
  return isQuorum(settings, new Set(others.map((m) => m.id))) ? undefined : {
    rule: "S6",
    evidence: `stopping ${stop.node.name} would leave no quorum: votes count by groups and weights (${key})`,
    unblock: advise(
      "first",
      { bringBack: "the other members" },
      "or",
      { correct: "the weights" },
      { note: "a stop by hand interrupts the service until this server is back" },
    ),
    reason,
    preconditions: [{ kind: "changedByHand", what: "weights", node: stop.node.name }],
  };
}

const mayVote = (member: Member): boolean => takesPart(member) || member.health === "unknown";

/** The server that a change stops or restarts. Advice for a restart by hand is judged as a task. */
function plannedStopOf(change: Change): { readonly member: Member; readonly node: HostNode } | undefined {
  switch (change.case) {
    case "repairConfig":
      return change.latchOnly ? undefined : change;
    case "task":
      return change.disturbs && mayVote(change.member) ? change : undefined;
    case "upgrade":
    case "downgrade":
    case "rebuild":
      return mayVote(change.member) ? change : undefined;
    default:
      return undefined;
  }
}

/** The nodes whose servers a change may start with their present zoo.cfg. */
function startedNodes(change: Change, seen: Observation): readonly string[] {
  switch (change.case) {
    case "repairConfig":
      // The others may be restarted, too, for the list of servers (`finishRoll`).
      return change.latchOnly ? [] : voters(seen).flatMap((m) => m.node ?? []);
    case "repairCrashed":
    case "upgrade":
    case "downgrade":
      return [change.node.name];
    case "restart":
      return change.nodes.map(({ name }) => name);
    default:
      return [];
  }
}

/**
 * Refuses to start a server with other groups or weights than the running servers have, because it could
 * become a second leader.
 */
function differsFromRunning(change: Change, seen: Observation): Refusal | undefined {
  const running = weighedAs(seen);
  if (running === undefined) return filesDiffer(change, seen);
  const starts = startedNodes(change, seen);
  const votes = votesIn(weighing(running.join("\n")));
  const node = starts.find((name) => (detailsOf(seen.nodes[name]).nextCounts ?? votes) !== votes);
  return node === undefined ? undefined : {
    rule: "S22",
    evidence: `zoo.cfg on ${node} has different vote groups or weights than the running servers. ` +
      "With those settings, this server could become a second leader",
    unblock: advise(
      running.length === 0
        ? { unset: [WEIGHT_LINES, "zoo.cfg"], on: node }
        : { set: `${WEIGHT_LINES} to ${running.join(", ")}`, in: "zoo.cfg", on: node },
      { to: "change how votes count", stop: "all servers" },
      "and",
      { start: "them", with: "the same lines" },
    ),
    reason: { kind: "unsupported", what: "weights", node },
    preconditions: [{ kind: "hostSetting", node, setting: "weight.N" }],
  };
}

/** If no running server reports its groups and weights, all must start with the same ones. */
function filesDiffer(change: Change, seen: Observation): Refusal | undefined {
  if (change.case !== "restart" && change.case !== "repairCrashed") return undefined;
  const next = voters(seen).flatMap(({ node = "" }) => {
    const votes = detailsOf(seen.nodes[node]).nextCounts;
    return votes === undefined ? [] : [{ node, votes }];
  });
  const [first] = next;
  const other = next.find(({ votes }) => votes !== first?.votes);
  return first === undefined || other === undefined ? undefined : {
    rule: "S22",
    evidence: `zoo.cfg on ${other.node} has different vote groups or weights than on ${first.node}. ` +
      "With those settings, there could be two leaders",
    unblock: advise({ set: "the same lines group.N and weight.N", in: "zoo.cfg", on: "all servers" }),
    reason: { kind: "unsupported", what: "weights", node: other.node },
    preconditions: [{ kind: "hostSetting", node: other.node, setting: "weight.N" }],
  };
}

/**
 * Refuses a new server on a node whose zoo.cfg has leftover groups. Its id would be in none of those groups,
 * and ZooKeeper would not start (`QuorumHierarchical.parse`).
 */
function leftoverGroupsForbid(
  names: readonly string[],
  { nodes }: Observation,
  mayFormQuorum = false,
): Refusal | undefined {
  const withGroups = names.filter((name) => weighingKey(nodes[name]?.settings) !== undefined);
  const nodeList = withGroups.join(", ");
  return withGroups[0] === undefined ? undefined : {
    rule: "S22",
    evidence: `zoo.cfg on ${nodeList} has vote groups or weights that do not include the new server`,
    unblock: advise(
      mayFormQuorum &&
        advise(
          { start: "ZooKeeper", on: "all hosts that have their data" },
          ":",
          { note: "they may form a quorum with their vote weights" },
        ),
      { if: mayFormQuorum ? "they do not" : undefined, unset: [WEIGHT_LINES, "zoo.cfg"], on: nodeList },
      "and",
      {
        again: true,
      },
    ),
    reason: { kind: "unsupported", what: "weights", node: withGroups[0] },
    preconditions: [{ kind: "hostSetting", node: withGroups[0], setting: "weight.N", value: null }],
  };
}
