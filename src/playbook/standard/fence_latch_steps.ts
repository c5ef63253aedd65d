/**
 * Steps that every playbook needs: they fence a node, set its data aside and write its latch. Each shell function checks its
 * preconditions on the node, in the same shell.
 *
 * @module
 */
import { hasMarks } from "../../model/history/latch_history.ts";
import { type HostNode, type NodeFacts, runsWithoutData } from "../../model/facts/node.ts";
import { formerClusters, type Member, type Observation } from "../../model/facts/observation.ts";
import { type Command, derived, memberId, sh, text } from "../dsl/command.ts";
import { effect, setsAside } from "../dsl/effect.ts";
import { fenced, settled } from "../dsl/probe.ts";
import { given, run, runProven, type Step, step, wait } from "../dsl/step.ts";
import { node as onNode } from "../dsl/where.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";

export const calledBy = (layout: ServiceLayout): string => layout.called ?? layout.process;

export const fenceCommand = ({ unit, service, process, dataDir }: ServiceLayout): Command =>
  sh`quorate_fence ${unit} ${service} ${process} ${dataDir}`;

const fenceTitle = (node: HostNode, layout: ServiceLayout): string =>
  `fence ${node.name}: stop ${calledBy(layout)}, keep it from starting, check that no process is left`;

const setAsideCommand = (whose: string, { dataDir, diskId, unit, process }: ServiceLayout): Command =>
  sh`quorate_set_aside ${dataDir} ${whose} ${diskId} ${unit} ${process}`;

/** Puts steps into one lane. Consecutive steps in different lanes run in parallel. */
export const inLane = <S extends Step>(lane: string, steps: readonly S[]): readonly S[] =>
  steps.map((step) => Object.freeze({ ...step, lane }));

/** The steps of each node, in a lane for that node. */
export const eachInLane = <S extends Step>(
  nodes: readonly HostNode[],
  steps: (node: HostNode) => readonly S[],
): readonly S[] => nodes.flatMap((node) => inLane(node.name, steps(node)));

/** S16: stops the service, and keeps it from starting again. `pristine`: the member id of the package's default data. */
export const fence = (node: HostNode, layout: ServiceLayout, pristine?: string) =>
  fenceWith(node, layout, pristine === undefined ? [] : [text`pristine=${pristine}`]);

/** `lines` are written into the mark of the fence. */
const fenceWith = (node: HostNode, layout: ServiceLayout, lines: readonly ReturnType<typeof text>[]) =>
  step(`fence:${node.name}`, runProven(sh`${fenceCommand(layout)} ${lines}`), {
    title: fenceTitle(node, layout),
    on: onNode(node),
    effect: effect("fences", node),
    unless: fenced(node),
  });

/**
 * S16, S19: the fence of a recovery. It names the `decider`, the node that starts the new cluster, because only that node
 * shows whether the recovery happened. It is written again on a fenced node, whose fence may name another decider.
 */
export function fenceFor(decider: HostNode, node: HostNode, layout: ServiceLayout, pristine?: string) {
  const lines = [`decider=${decider.name}`];
  if (pristine !== undefined) lines.push(`pristine=${pristine}`);
  return step(`fence:${node.name}`, runProven(sh`${fenceCommand(layout)} ${lines}`), {
    title: fenceTitle(node, layout),
    on: onNode(node),
    effect: effect("fences", node),
    idempotent: true,
  });
}

/** S14, S15: renames the data directory. The node first checks again whose data it is, and that no process runs. */
export function setAside(node: HostNode, whose: string, layout: ServiceLayout) {
  const unmark = sh`quorate_unmark ${layout.service} latch started && quorate_abandon_join ${layout.service}`;
  const command = sh`${setAsideCommand(whose, layout)} && ${unmark}`;
  const owner = whose === "pristine" ? "the package's default" : `member ${whose}`;
  return step(`set-aside:${node.name}`, runProven(command), {
    title: `set the data of ${owner} on ${node.name} aside`,
    on: onNode(node),
    effect: setsAside(node, whose),
    idempotent: true,
  });
}

/** A package may have started the service with its default settings. That data is set aside before the node is staged. */
export function discardPackageData(node: HostNode, seen: Observation, layout: ServiceLayout) {
  const data = seen.nodes[node.name]?.data;
  if (data?.state !== "pristine" || typeof data.identity === "string") return [];
  return [fence(node, layout, data.identity.memberId), setAside(node, "pristine", layout)];
}

/**
 * Sets aside the remains of a member that has lost its data, or one of its two disks. The latch stays. If the repair is
 * interrupted, the latch proves that the data was lost.
 */
export const setRestAside = (node: HostNode, member: Member, layout: ServiceLayout) =>
  step(`set-aside:${node.name}`, runProven(setAsideCommand(member.id, layout)), {
    title: `set aside the remaining data of member ${member.id} on ${node.name}`,
    on: onNode(node),
    effect: setsAside(node, member.id),
    idempotent: true,
  });

/**
 * The steps of the case `rebuild`: stop the member, and set its data aside while the others hold the quorum without it
 * (S15). The latch stays, so that the next change finds a wiped member. A missing latch is written before the stop, because
 * it lists the voters, and the member list may be unreadable for a while afterwards. A member that runs without data on its
 * node gets no latch (S3).
 */
export const discardData = (node: HostNode, member: Member, seen: Observation, layout: ServiceLayout) => [
  ...latchBeforeRebuild(node, seen, layout),
  fence(node, layout),
  setAsideToRebuild(node, member, seen, layout),
];

export function latchBeforeRebuild(node: HostNode, seen: Observation, layout: ServiceLayout) {
  const facts = seen.nodes[node.name];
  if (facts?.latch !== "none" || runsWithoutData(facts)) return [];
  return [latch(node, layout, [...formerClusters(seen.nodes)])];
}

export function setAsideToRebuild(node: HostNode, member: Member, seen: Observation, layout: ServiceLayout) {
  const data = seen.nodes[node.name]?.data;
  const mayLackItsId = data?.unreadable || data?.state === "damaged";
  const command = setAsideCommand(member.id, layout);
  return step(`set-aside:${node.name}`, runProven(mayLackItsId ? sh`${command} unreadable` : command), {
    title: `set the data of member ${member.id} on ${node.name} aside`,
    on: onNode(node),
    effect: { does: "setsAside", node: node.name, whose: member.id, rebuilds: true },
    idempotent: true,
  });
}

/**
 * S14: deletes old data that was set aside. The node first checks that newer data of the same cluster exists, and that the
 * old data is not in use.
 */
export const prune = (node: HostNode, paths: readonly string[], layout: ServiceLayout) =>
  step(`prune:${node.name}`, run(sh`quorate_prune ${layout.dataDir} ${layout.process} ${paths}`), {
    title: `delete the oldest data that was set aside on ${node.name}`,
    on: onNode(node),
    effect: { does: "prunes", node: node.name, paths },
    idempotent: true,
  });

/**
 * S17: keeps a removed member from coming back. An unreachable node, and data that may not show this member's id, are left to
 * `retire`, because a failure here would also stop the join of a successor.
 */
export function decommission(
  node: HostNode | undefined,
  member: Member,
  seen: Observation,
  layout: ServiceLayout,
) {
  if (node === undefined || seen.nodes[node.name]?.reached !== true) return [];
  const { identity, suspected } = seen.nodes[node.name]?.data ?? {};
  const mayLackItsId = identity === "unknown" || suspected === true;
  const isOwnData = !mayLackItsId && (typeof identity !== "object" || identity.memberId === member.id);
  return [fenceForGood(node, seen, layout), ...given(isOwnData, () => [setAside(node, member.id, layout)])];
}

/** Dependent units stop for good too (S29): they must not start if the node joins again some day. */
const fenceForGood = (node: HostNode, seen: Observation, layout: ServiceLayout) =>
  fenceWith(node, layout, seen.nodes[node.name]?.unit.dependents === undefined ? [] : [text`removed=yes`]);

/** S18: the member for a snapshot. A healthy follower is best, then the leader, and last the member that leaves. */
export function backupSource(seen: Observation, leaving?: Member): Member | undefined {
  const candidates = seen.members.filter((member) =>
    member.role === "voter" && member.health === "healthy" && member.id !== leaving?.id &&
    member.node !== undefined && seen.nodes[member.node]?.reached
  );
  return candidates.find((member) => !member.leader) ?? candidates[0] ?? leaving;
}

/**
 * The members that are healthy before a change, and must be healthy after it. Observers are left out: Quorate does not
 * manage them, and an observer with its own list of servers may not find the next leader.
 */
export const healthyMembers = (seen: Observation): readonly Member[] =>
  seen.members.filter((member) => member.health === "healthy" && member.role !== "observer");

/** Waits until `nodes` are healthy voters, and every member that was healthy is healthy again, except `leaving`. */
export const waitSettled = <const Id extends string>(
  id: Id,
  nodes: readonly HostNode[],
  seen: Observation,
  leaving?: Member,
) =>
  step(id, wait(settled(nodes, healthyMembers(seen).filter((member) => member.id !== leaving?.id))), {
    title: "wait until all are healthy",
    timeoutMs: 120_000,
  });

/** S3: records on a node its member id, the voters, and the `former` clusters that were given up for this one (S19). */
export function latch(node: HostNode, layout: ServiceLayout, former: readonly string[] = []) {
  const { service, dataDir, diskId } = layout;
  const id = memberId({ node: node.name });
  const lines = [
    text`clusterId=${derived("clusterId")}`,
    text`memberId=${id}`,
    text`voters=${derived("voters")}`,
  ];
  const formerLine = former.length === 0 ? sh`` : sh` ${`former=${former.join(",")}`}`;
  const command = sh`quorate_latch ${service} ${dataDir} ${id} ${diskId} ${lines}${formerLine}`;
  return step(`latch:${node.name}`, run(command), {
    title: `record the member id on ${node.name}`,
    on: onNode(node),
    effect: effect("latches", node),
    idempotent: true,
  });
}

/**
 * Deletes the latch of a node that joins under a new id. The latch names the removed member. If the quorum were lost before
 * the new latch is written, the node would not be counted. An unreadable latch stays (S24).
 */
export const clearLatch = (node: HostNode, seen: Observation, layout: ServiceLayout) =>
  given(typeof seen.nodes[node.name]?.latch === "object", () => [
    step(`leave-latch:${node.name}`, run(sh`quorate_unmark ${layout.service} latch`), {
      title: `delete the recorded member id on ${node.name}`,
      on: onNode(node),
      effect: effect("unlatches", node),
      idempotent: true,
    }),
  ]);

/**
 * The nodes whose latches are written after a change: those that `joined`, and every reachable voter except the one that
 * `left`. The voters in a latch prove the size of the cluster when no member answers.
 */
export const nodesToLatch = (
  nodes: readonly HostNode[],
  seen: Observation,
  joined: readonly HostNode[],
  left?: Member,
): readonly HostNode[] => nodes.filter((node) => joined.includes(node) || isVoterToLatch(node, seen, left));

/**
 * The other nodes whose latches are written again after the first latch of `node`, if that is the last one missing. They
 * then record that all hosts have marks, which is the evidence of a later reinstallation (src/classify/repairs/reinstalled.ts).
 */
export function peersToRelatch(
  node: HostNode,
  desired: readonly HostNode[],
  seen: Observation,
): readonly HostNode[] {
  const own = seen.nodes[node.name];
  if (own === undefined || hasMarks(own)) return [];
  const peers = nodesToLatch(desired, seen, []).filter(({ name }) =>
    name !== node.name && seen.members.some((member) => member.node === name && member.health === "healthy")
  );
  return peers.every(({ name }) => typeof seen.nodes[name]?.latch === "object") ? peers : [];
}

function isVoterToLatch({ name }: HostNode, seen: Observation, left: Member | undefined): boolean {
  const facts = seen.nodes[name];
  if (!facts?.reached) return false;
  // The bootstrap latches this node after its unit is enabled. With an earlier latch, the disabled unit would look as if an
  // operator had stopped it.
  if (typeof facts.intent === "object") return false;
  // A latch would claim that the data is there.
  if (lacksData(facts)) return false;
  return seen.members.some((member) => {
    const isStayingVoter = member.node === name && member.role === "voter" && member.id !== left?.id;
    // S27: diverged data without a latch may be that of another cluster.
    const mayBeForeign = member.diverged && facts.latch === "none";
    return isStayingVoter && !mayBeForeign;
  });
}

const lacksData = (facts: NodeFacts): boolean =>
  runsWithoutData(facts) || (facts.process === "no" && facts.data.state !== "present");

/** Whether the data of the member was found on its node. Only then may a latch be written: the disk may not be mounted. */
export const holdsItsData = (seen: Observation, member: Member): boolean => {
  const data = seen.nodes[member.node ?? ""]?.data;
  return data?.state === "present" && typeof data.identity !== "string" &&
    data.identity.memberId === member.id;
};
