/**
 * Steps that every playbook needs: they keep the marks, fence a node and set data aside. Each shell function checks its
 * preconditions on the node, in the same shell.
 *
 * @module
 */
import { type HostNode, type NodeFacts, runsWithoutData } from "../../model/node.ts";
import { formerClusters, type Member, type Observation } from "../../model/observation.ts";
import { type Command, derived, memberId, sh, text } from "../dsl/command.ts";
import { effect, setsAside, starts } from "../dsl/effect.ts";
import { all, fenced, learner, markedStarted, recorded, running, settled, up } from "../dsl/probe.ts";
import { given, run, runProven, type Step, step, wait } from "../dsl/step.ts";
import { node } from "../dsl/where.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";

const calledBy = (layout: ServiceLayout): string => layout.called ?? layout.process;

/** Puts steps into one lane. Consecutive steps in different lanes run in parallel. */
export const inLane = <S extends Step>(lane: string, steps: readonly S[]): readonly S[] =>
  steps.map((one) => Object.freeze({ ...one, lane }));

/** The steps of each node, in a lane for that node. */
export const eachInLane = <S extends Step>(
  nodes: readonly HostNode[],
  steps: (node: HostNode) => readonly S[],
): readonly S[] => nodes.flatMap((n) => inLane(n.name, steps(n)));

/** S16: stops the service, and keeps it from starting again. `pristine`: the member id of the package's default data. */
export const fence = (node: HostNode, layout: ServiceLayout, pristine?: string) =>
  fenceWith(node, layout, pristine === undefined ? [] : [text`pristine=${pristine}`]);

const fenceWith = (n: HostNode, layout: ServiceLayout, lines: readonly ReturnType<typeof text>[]) =>
  step(
    `fence:${n.name}`,
    runProven(
      sh`quorate_fence ${layout.unit} ${layout.service} ${layout.process} ${layout.dataDir} ${lines}`,
    ),
    {
      title: `fence ${n.name}: stop ${
        calledBy(layout)
      }, keep it from starting, check that no process is left`,
      on: node(n),
      effect: effect("fences", n),
      unless: fenced(n),
    },
  );

/**
 * S16, S19: the fence of a recovery. It names the `decider`, the node that starts the new cluster, because only that node
 * shows whether the recovery happened. It is written again on a fenced node, whose fence may name another decider.
 */
export const fenceFor = (decider: HostNode, n: HostNode, layout: ServiceLayout, pristine?: string) =>
  step(
    `fence:${n.name}`,
    runProven(
      sh`quorate_fence ${layout.unit} ${layout.service} ${layout.process} ${layout.dataDir} ${`decider=${decider.name}`}${
        pristine === undefined ? sh`` : sh` ${`pristine=${pristine}`}`
      }`,
    ),
    {
      title: `fence ${n.name}: stop ${
        calledBy(layout)
      }, keep it from starting, check that no process is left`,
      on: node(n),
      effect: effect("fences", n),
      idempotent: true,
    },
  );

/** S14, S15: renames the data directory. The node first checks again whose data it is, and that no process runs. */
export const setAside = (n: HostNode, whose: string, layout: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(
      sh`quorate_set_aside ${layout.dataDir} ${whose} ${layout.diskId} ${layout.unit} ${layout.process} && quorate_unmark ${layout.service} latch started`,
    ),
    {
      title: `set the data of ${
        whose === "pristine" ? "the package's default" : `member ${whose}`
      } on ${n.name} aside`,
      on: node(n),
      effect: setsAside(n, whose),
      idempotent: true,
    },
  );

/** A package may have started the service with its default settings. That data is set aside before the node is staged. */
export function discardPackageData(node: HostNode, seen: Observation, layout: ServiceLayout) {
  const data = seen.nodes[node.name]?.data;
  return given(
    data?.state === "pristine" && typeof data.identity !== "string" && data.identity,
    ({ memberId }) => [fence(node, layout, memberId), setAside(node, "pristine", layout)],
  );
}

/**
 * Sets aside the remains of a member that has lost its data, or one of its two disks. The latch stays. If the repair is
 * interrupted, the latch proves that the data was lost.
 */
export const setRestAside = (n: HostNode, member: Member, layout: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(
      sh`quorate_set_aside ${layout.dataDir} ${member.id} ${layout.diskId} ${layout.unit} ${layout.process}`,
    ),
    {
      title: `set aside the remaining data of member ${member.id} on ${n.name}`,
      on: node(n),
      effect: setsAside(n, member.id),
      idempotent: true,
    },
  );

/**
 * The steps of the case `rebuild`: stop the member, and set its data aside while the others hold the quorum without it (S15).
 * The latch stays, or is written first, so that the next change finds a wiped member. It names the members, and their list
 * may be unreadable for a while after the stop. A member that runs without data on its node gets no latch (S3).
 */
export const discardData = (node: HostNode, member: Member, seen: Observation, layout: ServiceLayout) => [
  ...latchBeforeRebuild(node, seen, layout),
  fence(node, layout),
  setAsideToRebuild(node, member, seen, layout),
];

export const latchBeforeRebuild = (node: HostNode, seen: Observation, layout: ServiceLayout) =>
  given(
    seen.nodes[node.name]?.latch === "none" && !runsWithoutData(seen.nodes[node.name]) && node,
    (at) => [latch(at, layout, [...formerClusters(seen.nodes)])],
  );

export const setAsideToRebuild = (n: HostNode, member: Member, seen: Observation, layout: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(
      sh`quorate_set_aside ${layout.dataDir} ${member.id} ${layout.diskId} ${layout.unit} ${layout.process}${
        seen.nodes[n.name]?.data.unreadable || seen.nodes[n.name]?.data.state === "damaged"
          ? sh` unreadable`
          : sh``
      }`,
    ),
    {
      title: `set the data of member ${member.id} on ${n.name} aside`,
      on: node(n),
      effect: { does: "setsAside", node: n.name, whose: member.id, rebuilds: true },
      idempotent: true,
    },
  );

/**
 * S14: deletes old data that was set aside. The node first checks that newer data of the same cluster exists, and that the
 * old data is not in use.
 */
export const prune = (n: HostNode, paths: readonly string[], layout: ServiceLayout) =>
  step(`prune:${n.name}`, run(sh`quorate_prune ${layout.dataDir} ${layout.process} ${paths}`), {
    title: `delete the oldest data that was set aside on ${n.name}`,
    on: node(n),
    effect: { does: "prunes", node: n.name, paths },
    idempotent: true,
  });

/** S17: keeps a removed member from coming back. An unreachable node, and data with another member id, are left to `retire`. */
export const decommission = (
  node: HostNode | undefined,
  member: Member,
  seen: Observation,
  layout: ServiceLayout,
) =>
  given(node !== undefined && seen.nodes[node.name]?.reached === true && node, (at) => {
    const found = seen.nodes[at.name]?.data.identity;
    const isOwn = typeof found !== "object" || found.memberId === member.id;
    return [fenceForGood(at, seen, layout), ...given(isOwn, () => [setAside(at, member.id, layout)])];
  });

/** Dependent units stop for good too (S29): they must not start if the node joins again some day. */
const fenceForGood = (node: HostNode, seen: Observation, layout: ServiceLayout) =>
  fenceWith(node, layout, seen.nodes[node.name]?.unit.dependents === undefined ? [] : [text`removed=yes`]);

/** Writes the bootstrap intent. It replaces the intent of an attempt with other members, none of which ever started. */
export const writeIntent = (n: HostNode, all: readonly HostNode[], token: string, layout: ServiceLayout) => {
  const members = all.map((m) => m.name);
  return step(
    `intent:${n.name}`,
    run(sh`quorate_mark ${layout.service} intent ${`token=${token}`} ${`members=${members.join(",")}`}`),
    {
      title: `write the bootstrap intent on ${n.name}`,
      on: node(n),
      effect: { does: "intends", node: n.name, intent: { token, members } },
      idempotent: true,
    },
  );
};

/** Marks the node as started, then starts it in a new cluster. A custom `command` must call `quorate_start_new`, or `quorate_first` before it creates data. */
export const startNew = (n: HostNode, layout: ServiceLayout, command: Command = startNewShell(layout)) =>
  step(`start-new:${n.name}`, run(command), {
    title: `mark ${n.name} as started, then start ${calledBy(layout)} in the new cluster`,
    on: node(n),
    effect: starts(n, "new"),
    unless: markedStarted(n),
  });
const startNewShell = (layout: ServiceLayout): Command =>
  sh`quorate_start_new ${layout.service} ${layout.unit} ${layout.dataDir} ${layout.diskId} ${layout.process}`;

/** Deletes the bootstrap intent, after the cluster is formed and latched. */
export const clearIntent = (n: HostNode, layout: ServiceLayout) =>
  step(`formed:${n.name}`, run(sh`quorate_unmark ${layout.service} intent`), {
    title: `delete the bootstrap intent on ${n.name}`,
    on: node(n),
    effect: effect("formed", n),
    idempotent: true,
  });

/** S12: prepares a node and removes its fence, before anything is registered. */
export const stageNode = (
  n: HostNode,
  layout: ServiceLayout,
  command: Command = sh`quorate_stage ${layout.service} ${layout.unit} ${layout.dataDir}`,
) =>
  step(`stage:${n.name}`, run(command), {
    title: `prepare ${n.name}: binary, unit and empty data directory`,
    on: node(n),
    effect: effect("unfences", n),
    unless: running(n),
  });

/** A fence has disabled the unit. A unit that is neither fenced nor enabled would look as if an operator had stopped it. */
const unfenceToStart = (layout: ServiceLayout): Command =>
  sh`quorate_enable ${layout.unit} && quorate_unfence ${layout.unit} ${layout.service} && `;

/** Starts a member on its own data, which never lowers the quorum. A fence is removed first. */
export const startOwn = (
  n: HostNode,
  seen: Observation,
  layout: ServiceLayout,
  command: Command = sh`quorate_start_own ${layout.unit}`,
) => {
  const unfence = seen.nodes[n.name]?.fenced === "yes" ? unfenceToStart(layout) : sh``;
  return step(`start:${n.name}`, run(sh`${unfence}${command}`), {
    title: `start ${calledBy(layout)} on ${n.name}`,
    on: node(n),
    effect: starts(n, "itself"),
    unless: up(n),
  });
};

/**
 * The first start of a registered member. If the join is undone, the process may be running, and may not have written its
 * identity yet. So the undo fences the node, while the member has no vote.
 */
export const startExisting = (n: HostNode, layout: ServiceLayout) =>
  step(`start-existing:${n.name}`, run(sh`quorate_start ${layout.unit}`), {
    title: `start ${calledBy(layout)} on ${n.name}`,
    on: node(n),
    effect: starts(n, "existing"),
    unless: up(n),
    undo: {
      command: sh`quorate_fence ${layout.unit} ${layout.service} ${layout.process} ${layout.dataDir}`,
      if: all(recorded(n), learner(n)),
      effect: effect("fences", n),
    },
  });

/** S18: the member for a snapshot. A healthy follower is best, then the leader, and last the member that leaves. */
export function backupSource(seen: Observation, leaving?: Member): Member | undefined {
  const able = seen.members.filter((member) =>
    member.role === "voter" && member.health === "healthy" && member.id !== leaving?.id &&
    member.node !== undefined && seen.nodes[member.node]?.reached
  );
  return able.find((m) => !m.leader) ?? able[0] ?? leaving;
}

/** S19: puts the prepared data in place of the node's data, and gives up the `former` clusters. */
export const activateNewCluster = (
  n: HostNode,
  whose: string,
  former: readonly string[],
  layout: ServiceLayout,
) =>
  step(
    `succeed:${n.name}`,
    run(
      sh`quorate_succeed ${layout.service} ${layout.unit} ${layout.process} ${layout.dataDir} ${layout.diskId} ${whose} ${n.name}${
        former.length === 0 ? sh`` : sh` ${former.join(",")}`
      }`,
    ),
    {
      title: `make ${n.name} the only voter of a new cluster` +
        (former.length === 0 ? "" : `, which replaces ${former.join(", ")}`),
      on: node(n),
      effect: { does: "succeeds", node: n.name, former },
      idempotent: true,
    },
  );

/** Starts the only voter of a recovered cluster, and waits until it serves. */
export const startAlone = (
  n: HostNode,
  layout: ServiceLayout,
  command: Command = sh`quorate_start_own ${layout.unit}`,
) => [
  step(`start:${n.name}`, run(sh`${unfenceToStart(layout)}${command}`), {
    title: `start ${calledBy(layout)} on ${n.name}`,
    on: node(n),
    effect: starts(n, "itself"),
    unless: up(n),
  }),
  step("wait-quorum", wait(settled([n], [])), { title: `wait until ${n.name} serves`, timeoutMs: 60_000 }),
];

/**
 * The members that are healthy before a change, and must be healthy after it. Observers are left out: Quorate does not
 * manage them, and an observer with its own list of servers may not find the next leader.
 */
export const healthyMembers = (seen: Observation): readonly Member[] =>
  seen.members.filter((m) => m.health === "healthy" && m.role !== "observer");

/** Waits until `nodes` are healthy voters, and every member that was healthy is healthy again, except `leaving`. */
export const waitSettled = <const Id extends string>(
  id: Id,
  nodes: readonly HostNode[],
  seen: Observation,
  leaving?: Member,
) =>
  step(id, wait(settled(nodes, healthyMembers(seen).filter((m) => m.id !== leaving?.id))), {
    title: "wait until all are healthy",
    timeoutMs: 120_000,
  });

/** S3: records on a node its member id, the voters, and the `former` clusters that were given up for this one (S19). */
export const latch = (n: HostNode, layout: ServiceLayout, former: readonly string[] = []) =>
  step(
    `latch:${n.name}`,
    run(
      sh`quorate_latch ${layout.service} ${layout.dataDir} ${
        memberId({ node: n.name })
      } ${layout.diskId} ${text`clusterId=${derived("clusterId")}`} ${text`memberId=${
        memberId({ node: n.name })
      }`} ${text`voters=${derived("voters")}`}${
        former.length === 0 ? sh`` : sh` ${`former=${former.join(",")}`}`
      }`,
    ),
    {
      title: `record the member id on ${n.name} (latch)`,
      on: node(n),
      effect: effect("latches", n),
      idempotent: true,
    },
  );

/**
 * Deletes the latch of a node that joins under a new id. The latch names the removed member. If the quorum were lost before
 * the new latch is written, the node would not be counted. An unreadable latch stays (S24).
 */
export const clearLatch = (n: HostNode, seen: Observation, layout: ServiceLayout) =>
  given(typeof seen.nodes[n.name]?.latch === "object" && n, (at) => [
    step(`leave-latch:${at.name}`, run(sh`quorate_unmark ${layout.service} latch`), {
      title: `delete the recorded member id on ${at.name} (latch)`,
      on: node(at),
      effect: effect("unlatches", at),
      idempotent: true,
    }),
  ]);

/**
 * The nodes whose latches are written after a change: those that `joined`, and every reachable voter except the one that
 * `left`. The voters in a latch prove the size of the cluster when no member answers. A node with an intent is latched when
 * its bootstrap is finished, after its unit is enabled. Otherwise it would look as if an operator had stopped it.
 */
export const nodesToLatch = (
  nodes: readonly HostNode[],
  seen: Observation,
  joined: readonly HostNode[],
  left?: Member,
): readonly HostNode[] =>
  nodes.filter((node) =>
    joined.includes(node) ||
    (seen.nodes[node.name]?.reached && typeof seen.nodes[node.name]?.intent !== "object" &&
      !hasNothing(seen.nodes[node.name]) &&
      seen.members.some((member) =>
        member.node === node.name && member.role === "voter" && member.id !== left?.id &&
        // Its data may be that of another cluster (S27).
        !(member.diverged && seen.nodes[node.name]?.latch === "none")
      ))
  );

/** The voter's data was not found. A latch would claim that the data is there. */
const hasNothing = (facts: NodeFacts | undefined): boolean =>
  runsWithoutData(facts) || (facts?.process === "no" && facts.data.state !== "present");

/** Whether the data of the member was found on its node. Only then may a latch be written: the disk may not be mounted. */
export const holdsItsData = (seen: Observation, member: Member): boolean => {
  const data = seen.nodes[member.node ?? ""]?.data;
  return data?.state === "present" && typeof data.identity !== "string" &&
    data.identity.memberId === member.id;
};
