/**
 * Invented observations, to explain a case on a config's own nodes, and for tests. All members are healthy, unless
 * the case needs a fault.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import type { Case, Change } from "../model/runs/change.ts";
import type { HostNode, Latch, NodeFacts } from "../model/facts/node.ts";
import type { Member, Observation, Policy, Target } from "../model/facts/observation.ts";
import { quorumOf } from "../model/quorum/quorum.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { recount } from "../playbook/projection.ts";

const clusterId = "c1a5700000000000";
const place = { dataPath: "/var/lib/data", fsId: "1" };

/** The policy of a config that has no `policy:`. */
export const samplePolicy: Policy = {
  stabilizeMs: 5_000,
  deadAfterMs: 60_000,
  deadlineMs: 600_000,
  joinTimeoutMs: 1_800_000,
  backup: { keep: 10 },
  paused: false,
  moveAll: false,
  removeUnfenced: false,
  repairTries: 5,
  restartAfterMs: 60_000,
  alertAfterMs: 300_000,
};

/** The facts of an empty node, which has no data and no marks of the service. */
export const sampleNode = (node: string): NodeFacts => ({
  node,
  reached: true,
  trouble: undefined,
  unit: {
    load: "loaded",
    active: "inactive",
    enabled: "disabled",
    restarts: 0,
    result: "success",
    mainPid: undefined,
  },
  process: "no",
  data: { state: "empty", identity: "none", place },
  aside: [],
  latch: "none",
  intent: "none",
  started: "none",
  fenced: "no",
  lock: "unknown",
  view: undefined,
  settings: undefined,
  installed: undefined,
  missing: [],
  clockOffsetMs: 0,
  disk: { freeBytes: 2 ** 39, totalBytes: 2 ** 40, readOnly: false },
  notices: [],
});

/** The id of the member on the i-th node. */
const sampleId = (index: number): string => `a${index + 1}00000000000000`;

/** A healthy voter. The first one is the leader. */
const sampleMember = (node: HostNode, index: number): Member => ({
  id: sampleId(index),
  name: node.name,
  node: node.name,
  role: "voter",
  peerUrls: [`http://${node.address}:2380`],
  clientUrls: [`http://${node.address}:2379`],
  leader: index === 0,
  health: "healthy",
  caughtUp: "no",
  version: undefined,
});

/** A node whose member runs. */
const sampleRunning = (node: HostNode, index: number, voters: readonly HostNode[]): NodeFacts => {
  const identity = { clusterId, memberId: sampleId(index) };
  const latch: Latch = { ...identity, ...place, voters: voters.map((v) => v.name) };
  return {
    ...sampleNode(node.name),
    unit: { ...sampleNode(node.name).unit, active: "active", enabled: "enabled" },
    process: "yes",
    data: { state: "present", identity, place },
    latch,
  };
};

/** A cluster of these members, all healthy; every other node is empty. */
export function sampleCluster(
  target: Pick<Target, "service" | "nodes">,
  members: readonly HostNode[],
): Observation {
  const nodes = target.nodes.map((node): NodeFacts => {
    const index = members.findIndex((member) => member.name === node.name);
    return index < 0 ? sampleNode(node.name) : sampleRunning(node, index, members);
  });
  return recount({
    service: target.service,
    at: 0,
    members: members.map(sampleMember),
    clusterId,
    state: "held",
    quorum: { voters: 0, healthy: 0, needed: 0, margin: 0 },
    nodes: Object.fromEntries(nodes.map((facts) => [facts.node, facts])),
    conflicts: [],
  });
}

/** A service that was never formed. */
export const sampleNever = (target: Pick<Target, "service" | "nodes">): Observation => ({
  ...sampleCluster(target, []),
  clusterId: undefined,
  state: "never-formed",
});

/** One case as it would look on these nodes: the observation, and the change that follows from it. */
export function sampleCase(
  target: Target,
  kind: Case,
  nodeName?: string,
): { readonly seen: Observation; readonly change: Change } {
  const { desired } = target;
  const node = target.nodes.find((node) => node.name === nodeName) ?? desired.at(-1);
  if (node === undefined) {
    throw new RangeError(`Cannot explain ${kind} for ${target.service}: it has no members`);
  }
  const others = desired.filter((n) => n.name !== node.name);
  const all = sampleCluster(target, [...others, node]);
  const withoutNode = sampleCluster(target, others);
  const member = sampleMember(node, others.length);
  const running = sampleRunning(node, others.length, desired);
  const withNodeFacts = (facts: Partial<NodeFacts>, health: Member["health"] = "unhealthy"): Observation =>
    recount({
      ...all,
      members: all.members.map((member) => member.node === node.name ? { ...member, health } : member),
      nodes: { ...all.nodes, [node.name]: { ...running, ...facts } },
    });
  const empty = { state: "empty", identity: "none", place } as const;
  switch (kind) {
    case "bootstrap":
      return { seen: sampleNever(target), change: { case: kind, nodes: desired, token: "<token>" } };
    case "restart":
      return { seen: { ...all, state: "lost" }, change: { case: kind, nodes: desired } };
    case "add":
      return { seen: withoutNode, change: { case: kind, node } };
    case "remove":
      return { seen: all, change: { case: kind, member, node } };
    case "replace": {
      // Without a free node, the chosen node joins in place of another member.
      const spare = target.nodes.find((node) => !desired.includes(node)) ?? node;
      const old = spare === node ? others[0] ?? node : node;
      const seen = spare === node ? withoutNode : all;
      const leaving = seen.members.find((member) => member.node === old.name) ?? member;
      return { seen, change: { case: kind, member: leaving, oldNode: old, node: spare, dead: false } };
    }
    case "retire":
      return {
        seen: { ...withoutNode, nodes: { ...withoutNode.nodes, [node.name]: { ...running, process: "no" } } },
        change: { case: kind, node, staleId: member.id },
      };
    case "repairCrashed":
      return { seen: withNodeFacts({ process: "no" }), change: { case: kind, member, node } };
    case "repairWiped":
      return { seen: withNodeFacts({ process: "no", data: empty }), change: { case: kind, member, node } };
    case "rebuild": {
      const data = { ...running.data, state: "damaged" } as const;
      return { seen: withNodeFacts({ process: "no", data }), change: { case: kind, member, node } };
    }
    case "repairConfig":
      return {
        seen: withNodeFacts({}, "healthy"),
        change: { case: kind, member, node, settings: { SETTING: "as the config says" }, latchOnly: false },
      };
    case "upgrade":
    case "downgrade": {
      const [from, other] = kind === "upgrade" ? ["an older", "a newer"] : ["a newer", "an older"];
      const to = target.version ?? `${other} version`;
      return {
        seen: withNodeFacts({}, "healthy"),
        change: { case: kind, member, node, from: `${from} version`, to },
      };
    }
    case "prune": {
      const aside = ["20260101T120000Z", "20260201T120000Z"].map((at, index) => ({
        path: `${place.dataPath}.quorate-${at}-${clusterId}-b${index}`,
        at,
        clusterId,
        memberId: `b${index}`,
      }));
      const seen = withNodeFacts({ aside }, "healthy");
      return { seen, change: { case: kind, node, paths: aside.slice(0, 1).map((a) => a.path) } };
    }
    case "task": {
      const change = { case: kind, task: "<task>", member, node, why: "it is due", disturbs: true };
      return { seen: withNodeFacts({}, "healthy"), change };
    }
    case "recover":
    case "restore": {
      const stopped = desired.map((node, i) =>
        [node.name, { ...sampleRunning(node, i, desired), process: "no" }] as const
      );
      const nodes = { ...all.nodes, ...Object.fromEntries(stopped) };
      const memberId = sampleId(Math.max(desired.findIndex((n) => n.name === node.name), 0));
      const beginning = { node, others, former: [clusterId], token: "<token>", decided: false, memberId };
      const snapshot = { path: "snapshot-20260101T120000000Z.snapshot", sha256: "0".repeat(64) };
      return {
        seen: { ...all, state: "lost", members: [], nodes },
        change: kind === "recover" ? { case: kind, ...beginning } : { case: kind, ...beginning, snapshot },
      };
    }
    case "quorumLost": {
      const { needed } = quorumOf(desired.length, 0);
      const missing = desired.slice(-needed).map((node) => node.name);
      const refusal: Refusal = {
        rule: "S19",
        evidence: `${
          missing.join(", ")
        } cannot be started, and ${needed} of ${desired.length} members are needed`,
        unblock: advise({ bringBack: missing.join(" or ") }),
        reason: { kind: "quorumLost", missing, needed, voters: desired.length },
        preconditions: missing.map((node) => ({ kind: "hostUp", node })),
      };
      return { seen: { ...all, state: "lost" }, change: { case: kind, lost: missing, refusal } };
    }
  }
}

/** One variant of a case. `about` names it in messages, and is empty for the usual one. */
export interface Sample {
  readonly about: string;
  readonly seen: Observation;
  readonly change: Change;
}

/** The variants of a case for which a playbook may give different steps. */
export function samplesOf(target: Target, kind: Case, nodeName?: string): readonly Sample[] {
  const usual = sampleCase(target, kind, nodeName);
  const { seen, change } = usual;
  const subject = "node" in change ? change.node?.name : target.desired.at(-1)?.name;
  const variant = (about: string, edit: (facts: NodeFacts) => NodeFacts): Sample => {
    const facts = seen.nodes[subject ?? ""];
    if (subject === undefined || facts === undefined) return { about, seen, change };
    return { about, change, seen: { ...seen, nodes: { ...seen.nodes, [subject]: edit(facts) } } };
  };
  const withChange = (about: string, otherChange: Change): Sample => ({ about, seen, change: otherChange });
  const pristine: NodeFacts["data"] = {
    state: "pristine",
    identity: { clusterId: "cdf818194e3a8c32", memberId: "8e9e05c52164694d" },
    place,
  };
  const fresh: readonly Sample[] = [
    variant("with a bare host", (facts) => ({ ...facts, unit: { ...facts.unit, load: "not-found" } })),
    variant("with a package's default setup on the host", (facts) => ({ ...facts, data: pristine })),
  ];
  const first = { about: "", ...usual };
  switch (change.case) {
    case "bootstrap": {
      const intent = { token: change.token, members: change.nodes.map((node) => node.name) };
      return [first, ...fresh, variant("resumed", (facts) => ({ ...facts, started: place, intent }))];
    }
    case "add":
      return [first, ...fresh];
    case "remove":
      return [first, withChange("without its host", { case: "remove", member: change.member })];
    case "replace": {
      const dead = { ...change, dead: true };
      const { oldNode: _, ...hostless } = dead;
      return [
        first,
        withChange("of a dead one", dead),
        withChange("of one without a host", hostless),
        ...fresh,
      ];
    }
    case "repairConfig":
      return [
        first,
        withChange("of the peer URL", { ...change, peerUrl: "http://192.0.2.1:2380" }),
        withChange("of the identity record alone", { ...change, settings: {}, latchOnly: true }),
      ];
    case "upgrade":
    case "downgrade": {
      const { member, to } = change;
      const members = seen.members.map((m) => m.id === member.id ? m : { ...m, version: to });
      return [first, { about: "of the last member", change, seen: { ...seen, members } }];
    }
    case "recover":
      return [first, withChange("gone on with", { ...change, decided: true })];
    case "restore": {
      const { memberId: _, ...rest } = change;
      return [first, withChange("on a host without data", rest)];
    }
    case "repairWiped":
      return [
        first,
        variant("of a member that was started on an empty disk", (facts) => ({
          ...facts,
          data: {
            state: "blank",
            identity: typeof facts.latch === "string" ? "unknown" : facts.latch,
            place,
          },
        })),
      ];
    case "rebuild":
      return [first, variant("of one without an identity record", (facts) => ({ ...facts, latch: "none" }))];
    case "repairCrashed":
      return [first, variant("of a fenced one", (facts) => ({ ...facts, fenced: "yes" }))];
    default:
      return [first];
  }
}

/** Expands a sample of the case `task` into one sample for each task of the service. Other samples are returned unchanged. */
export const ofTasks = ({ about, seen, change }: Sample, { tasks = [] }: Service): readonly Sample[] =>
  change.case === "task"
    ? tasks.map(({ name }) => ({ about: name, seen, change: { ...change, task: name } }))
    : [{ about, seen, change }];
