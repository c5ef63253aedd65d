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

const calledBy = (k: ServiceLayout): string => k.called ?? k.process;

/** Puts steps into one lane. Consecutive steps in different lanes run in parallel. */
export const inLane = <S extends Step>(lane: string, steps: readonly S[]): readonly S[] =>
  steps.map((one) => Object.freeze({ ...one, lane }));

/** The steps of each node, in a lane for that node. */
export const eachInLane = <S extends Step>(
  nodes: readonly HostNode[],
  steps: (node: HostNode) => readonly S[],
): readonly S[] => nodes.flatMap((n) => inLane(n.name, steps(n)));

/** S16: stops the service, and keeps it from starting again. `pristine`: the member id of the package's default data. */
export const fence = (n: HostNode, k: ServiceLayout, pristine?: string) =>
  fenceWith(n, k, pristine === undefined ? [] : [text`pristine=${pristine}`]);

const fenceWith = (n: HostNode, k: ServiceLayout, lines: readonly ReturnType<typeof text>[]) =>
  step(
    `fence:${n.name}`,
    runProven(sh`quorate_fence ${k.unit} ${k.service} ${k.process} ${k.dataDir} ${lines}`),
    {
      title: `fence ${n.name}: stop ${calledBy(k)}, keep it from starting, check that no process is left`,
      on: node(n),
      effect: effect("fences", n),
      unless: fenced(n),
    },
  );

/**
 * S16, S19: the fence of a recovery. It names the `decider`, the node that starts the new cluster, because only that node
 * shows whether the recovery happened. It is written again on a fenced node, whose fence may name another decider.
 */
export const fenceFor = (decider: HostNode, n: HostNode, k: ServiceLayout, pristine?: string) =>
  step(
    `fence:${n.name}`,
    runProven(
      sh`quorate_fence ${k.unit} ${k.service} ${k.process} ${k.dataDir} ${`decider=${decider.name}`}${
        pristine === undefined ? sh`` : sh` ${`pristine=${pristine}`}`
      }`,
    ),
    {
      title: `fence ${n.name}: stop ${calledBy(k)}, keep it from starting, check that no process is left`,
      on: node(n),
      effect: effect("fences", n),
      idempotent: true,
    },
  );

/** S14, S15: renames the data directory. The node first checks again whose data it is, and that no process runs. */
export const setAside = (n: HostNode, whose: string, k: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(
      sh`quorate_set_aside ${k.dataDir} ${whose} ${k.diskId} ${k.unit} ${k.process} && quorate_unmark ${k.service} latch started`,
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
export function discardPackageData(n: HostNode, seen: Observation, k: ServiceLayout) {
  const data = seen.nodes[n.name]?.data;
  return given(
    data?.state === "pristine" && typeof data.identity !== "string" && data.identity,
    ({ memberId }) => [fence(n, k, memberId), setAside(n, "pristine", k)],
  );
}

/**
 * Sets aside the remains of a member that has lost its data, or one of its two disks. The latch stays. If the repair is
 * interrupted, the latch proves that the data was lost.
 */
export const setRestAside = (n: HostNode, m: Member, k: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(sh`quorate_set_aside ${k.dataDir} ${m.id} ${k.diskId} ${k.unit} ${k.process}`),
    {
      title: `set aside the remaining data of member ${m.id} on ${n.name}`,
      on: node(n),
      effect: setsAside(n, m.id),
      idempotent: true,
    },
  );

/**
 * The steps of the case `rebuild`: stop the member, and set its data aside while the others hold the quorum without it (S15).
 * The latch stays, or is written first, so that the next change finds a wiped member. It names the members, and their list
 * may be unreadable for a while after the stop. A member that runs without data on its node gets no latch (S3).
 */
export const discardData = (n: HostNode, m: Member, seen: Observation, k: ServiceLayout) => [
  ...latchBeforeRebuild(n, seen, k),
  fence(n, k),
  setAsideToRebuild(n, m, seen, k),
];

export const latchBeforeRebuild = (n: HostNode, seen: Observation, k: ServiceLayout) =>
  given(
    seen.nodes[n.name]?.latch === "none" && !runsWithoutData(seen.nodes[n.name]) && n,
    (at) => [latch(at, k, [...formerClusters(seen.nodes)])],
  );

export const setAsideToRebuild = (n: HostNode, m: Member, seen: Observation, k: ServiceLayout) =>
  step(
    `set-aside:${n.name}`,
    runProven(
      sh`quorate_set_aside ${k.dataDir} ${m.id} ${k.diskId} ${k.unit} ${k.process}${
        seen.nodes[n.name]?.data.unreadable || seen.nodes[n.name]?.data.state === "damaged"
          ? sh` unreadable`
          : sh``
      }`,
    ),
    {
      title: `set the data of member ${m.id} on ${n.name} aside`,
      on: node(n),
      effect: { does: "setsAside", node: n.name, whose: m.id, rebuilds: true },
      idempotent: true,
    },
  );

/**
 * S14: deletes old data that was set aside. The node first checks that newer data of the same cluster exists, and that the
 * old data is not in use.
 */
export const prune = (n: HostNode, paths: readonly string[], k: ServiceLayout) =>
  step(`prune:${n.name}`, run(sh`quorate_prune ${k.dataDir} ${k.process} ${paths}`), {
    title: `delete the oldest data that was set aside on ${n.name}`,
    on: node(n),
    effect: { does: "prunes", node: n.name, paths },
    idempotent: true,
  });

/** S17: keeps a removed member from coming back. An unreachable node, and data with another member id, are left to `retire`. */
export const decommission = (n: HostNode | undefined, m: Member, seen: Observation, k: ServiceLayout) =>
  given(n !== undefined && seen.nodes[n.name]?.reached === true && n, (at) => {
    const found = seen.nodes[at.name]?.data.identity;
    const isOwn = typeof found !== "object" || found.memberId === m.id;
    return [fenceForGood(at, seen, k), ...given(isOwn, () => [setAside(at, m.id, k)])];
  });

/** Dependent units stop for good too (S29): they must not start if the node joins again some day. */
const fenceForGood = (n: HostNode, seen: Observation, k: ServiceLayout) =>
  fenceWith(n, k, seen.nodes[n.name]?.unit.dependents === undefined ? [] : [text`removed=yes`]);

/** Writes the bootstrap intent. It replaces the intent of an attempt with other members, none of which ever started. */
export const writeIntent = (n: HostNode, all: readonly HostNode[], token: string, k: ServiceLayout) => {
  const members = all.map((m) => m.name);
  return step(
    `intent:${n.name}`,
    run(sh`quorate_mark ${k.service} intent ${`token=${token}`} ${`members=${members.join(",")}`}`),
    {
      title: `write the bootstrap intent on ${n.name}`,
      on: node(n),
      effect: { does: "intends", node: n.name, intent: { token, members } },
      idempotent: true,
    },
  );
};

/** Marks the node as started, then starts it in a new cluster. A custom `command` must call `quorate_start_new`, or `quorate_first` before it creates data. */
export const startNew = (n: HostNode, k: ServiceLayout, command: Command = startNewShell(k)) =>
  step(`start-new:${n.name}`, run(command), {
    title: `mark ${n.name} as started, then start ${calledBy(k)} in the new cluster`,
    on: node(n),
    effect: starts(n, "new"),
    unless: markedStarted(n),
  });
const startNewShell = (k: ServiceLayout): Command =>
  sh`quorate_start_new ${k.service} ${k.unit} ${k.dataDir} ${k.diskId} ${k.process}`;

/** Deletes the bootstrap intent, after the cluster is formed and latched. */
export const clearIntent = (n: HostNode, k: ServiceLayout) =>
  step(`formed:${n.name}`, run(sh`quorate_unmark ${k.service} intent`), {
    title: `delete the bootstrap intent on ${n.name}`,
    on: node(n),
    effect: effect("formed", n),
    idempotent: true,
  });

/** S12: prepares a node and removes its fence, before anything is registered. */
export const stageNode = (
  n: HostNode,
  k: ServiceLayout,
  command: Command = sh`quorate_stage ${k.service} ${k.unit} ${k.dataDir}`,
) =>
  step(`stage:${n.name}`, run(command), {
    title: `prepare ${n.name}: binary, unit and empty data directory`,
    on: node(n),
    effect: effect("unfences", n),
    unless: running(n),
  });

/** A fence has disabled the unit. A unit that is neither fenced nor enabled would look as if an operator had stopped it. */
const unfenceToStart = (k: ServiceLayout): Command =>
  sh`quorate_enable ${k.unit} && quorate_unfence ${k.unit} ${k.service} && `;

/** Starts a member on its own data, which never lowers the quorum. A fence is removed first. */
export const startOwn = (
  n: HostNode,
  seen: Observation,
  k: ServiceLayout,
  command: Command = sh`quorate_start_own ${k.unit}`,
) => {
  const unfence = seen.nodes[n.name]?.fenced === "yes" ? unfenceToStart(k) : sh``;
  return step(`start:${n.name}`, run(sh`${unfence}${command}`), {
    title: `start ${calledBy(k)} on ${n.name}`,
    on: node(n),
    effect: starts(n, "itself"),
    unless: up(n),
  });
};

/**
 * The first start of a registered member. If the join is undone, the process may be running, and may not have written its
 * identity yet. So the undo fences the node, while the member has no vote.
 */
export const startExisting = (n: HostNode, k: ServiceLayout) =>
  step(`start-existing:${n.name}`, run(sh`quorate_start ${k.unit}`), {
    title: `start ${calledBy(k)} on ${n.name}`,
    on: node(n),
    effect: starts(n, "existing"),
    unless: up(n),
    undo: {
      command: sh`quorate_fence ${k.unit} ${k.service} ${k.process} ${k.dataDir}`,
      if: all(recorded(n), learner(n)),
      effect: effect("fences", n),
    },
  });

/** S18: the member for a snapshot. A healthy follower is best, then the leader, and last the member that leaves. */
export function backupSource(seen: Observation, leaving?: Member): Member | undefined {
  const able = seen.members.filter((m) =>
    m.role === "voter" && m.health === "healthy" && m.id !== leaving?.id &&
    m.node !== undefined && seen.nodes[m.node]?.reached
  );
  return able.find((m) => !m.leader) ?? able[0] ?? leaving;
}

/** S19: puts the prepared data in place of the node's data, and gives up the `former` clusters. */
export const activateNewCluster = (n: HostNode, whose: string, former: readonly string[], k: ServiceLayout) =>
  step(
    `succeed:${n.name}`,
    run(
      sh`quorate_succeed ${k.service} ${k.unit} ${k.process} ${k.dataDir} ${k.diskId} ${whose} ${n.name}${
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
  k: ServiceLayout,
  command: Command = sh`quorate_start_own ${k.unit}`,
) => [
  step(`start:${n.name}`, run(sh`${unfenceToStart(k)}${command}`), {
    title: `start ${calledBy(k)} on ${n.name}`,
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
export const latch = (n: HostNode, k: ServiceLayout, former: readonly string[] = []) =>
  step(
    `latch:${n.name}`,
    run(
      sh`quorate_latch ${k.service} ${k.dataDir} ${memberId({ node: n.name })} ${k.diskId} ${text`clusterId=${
        derived("clusterId")
      }`} ${text`memberId=${memberId({ node: n.name })}`} ${text`voters=${derived("voters")}`}${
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
export const clearLatch = (n: HostNode, seen: Observation, k: ServiceLayout) =>
  given(typeof seen.nodes[n.name]?.latch === "object" && n, (at) => [
    step(`leave-latch:${at.name}`, run(sh`quorate_unmark ${k.service} latch`), {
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
  nodes.filter((n) =>
    joined.includes(n) ||
    (seen.nodes[n.name]?.reached && typeof seen.nodes[n.name]?.intent !== "object" &&
      !hasNothing(seen.nodes[n.name]) &&
      seen.members.some((m) =>
        m.node === n.name && m.role === "voter" && m.id !== left?.id &&
        // Its data may be that of another cluster (S27).
        !(m.diverged && seen.nodes[n.name]?.latch === "none")
      ))
  );

/** The voter's data was not found. A latch would claim that the data is there. */
const hasNothing = (f: NodeFacts | undefined): boolean =>
  runsWithoutData(f) || (f?.process === "no" && f.data.state !== "present");

/** Whether the data of the member was found on its node. Only then may a latch be written: the disk may not be mounted. */
export const holdsItsData = (seen: Observation, m: Member): boolean => {
  const data = seen.nodes[m.node ?? ""]?.data;
  return data?.state === "present" && typeof data.identity !== "string" && data.identity.memberId === m.id;
};
