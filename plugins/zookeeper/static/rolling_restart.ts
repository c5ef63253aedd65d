/**
 * Steps that bring a new list of servers into effect in a static ensemble. The list is first written into zoo.cfg on all
 * servers, which changes nothing yet. Then the servers are restarted one at a time, the leader last. A server that
 * restarts earlier for another reason already uses the new list; this is safe because the lists differ by only one voter
 * (`server_list.ts`). Before each restart the node checks, in the same shell, that the others hold the quorum by both lists.
 *
 * @module
 */
import {
  type Command,
  configures,
  derived,
  given,
  healthy,
  type HostNode,
  type Late,
  leader,
  type Member,
  member,
  memberId,
  node,
  not,
  nothing,
  restarts,
  run,
  sh,
  starts,
  step,
  voters,
  wait,
  waitSettled,
} from "quorate";
import { isStatic } from "../options.ts";
import { type Context, listFor, through } from "../context.ts";
import { setKeys } from "../settings/steps.ts";
import { keysOf } from "../settings/first_start.ts";
import { pauses, pausesToGrow } from "./pause.ts";
import { joinsWithOlderList } from "./reused_ids.ts";
import { formerLeader, needsRecordedList, restartRank, strayLeader, vacated } from "./server_list.ts";

/**
 * Brings the newly recorded list into effect on the remaining servers, and on a joined server that lacks it.
 * A change may do this only once, because the leader is known only at its beginning. With `withPause`, the
 * service stops during the restarts.
 */
export function roll(
  context: Context,
  leaving?: Member,
  joined?: HostNode,
  withPause = leaving === undefined ? pausesToGrow(context) : pauses(context, leaving),
) {
  if (!isStatic(context.options)) return [];
  const staying = voters(context.seen).filter((m) => m.id !== leaving?.id)
    .sort(restartOrder(context));
  const nodes = staying.flatMap((m) => context.nodes.find((n) => n.name === m.node) ?? []);
  if (withPause) {
    const all = joined === undefined ? nodes : [...nodes, joined];
    return [
      ...all.map((n) => writeList(`list:${n.name}`, n, context)),
      ...nodes.map((n) => reloadWithPause(`reload:${n.name}`, n, context)),
      ...given(joined, (node) => [{
        ...reloadWithPause(`reload:${node.name}`, node, context),
        title: `restart ZooKeeper on ${node.name}, unless it has started with this list of servers`,
      }]),
    ];
  }
  // Insert the joined server before the leader, which still restarts last.
  const outdated = joined !== undefined && joinsWithOlderList(joined, context)
    ? nodes.toSpliced(-1, 0, joined)
    : nodes;
  return [
    ...outdated.map((n) => writeList(`list:${n.name}`, n, context)),
    ...outdated.flatMap((node) => [
      reload(`reload:${node.name}`, node, context),
      waitSettled(`wait-reloaded:${node.name}`, [node], context.seen, leaving),
    ]),
  ];
}

/**
 * Finishes an interrupted change of the list before the next one begins. That includes servers that are about to
 * leave, because with an even older list they could elect a second leader (`hasTheList`). Nothing is finished
 * while a vacated id waits for its new server. `also` gets the list in any case.
 */
export function finishRoll(context: Context, also?: HostNode) {
  if (!isStatic(context.options)) return [];
  const hasVacatedId = vacated(context.seen, context.nodes, context.options) !== undefined;
  if (also === undefined && hasVacatedId) return [];
  const late = voters(context.seen).filter((voter) =>
    voter.node !== undefined && (voter.node === also?.name || needsRecordedList(context.seen, voter))
  ).sort(restartOrder(context));
  const nodes = late.flatMap((m) => context.nodes.find((n) => n.name === m.node) ?? []);
  if (pauses(context)) {
    return nodes.length === 0 ? [] : [
      ...nodes.map((n) => writeList(`finish:${n.name}`, n, context)),
      ...nodes.map((node) => reloadWithPause(`finish-reload:${node.name}`, node, context)),
      waitSettled("wait-finished", nodes, context.seen),
    ];
  }
  return [
    ...(late.length === 0 ? [] : yieldStray(context)),
    ...nodes.flatMap((node) => [
      writeList(`finish:${node.name}`, node, context),
      reload(`finish-reload:${node.name}`, node, context),
      waitSettled(`wait-finished:${node.name}`, [node], context.seen),
    ]),
  ];
}

/**
 * The order of restarts. If the leader has yielded, the highest id among the up-to-date servers is likely to lead by then. If
 * another server leads, its restart is refused on its node.
 */
function restartOrder({ seen }: Context): (left: Member, right: Member) => number {
  const rank = (member: Member): number => restartRank(seen, member.id, member.health === "healthy");
  return (left, right) => rank(left) - rank(right) || Number(left.id) - Number(right.id);
}

/** Retries while another restart or an election is still in progress. */
const untilSpared = { forMs: 30_000, everyMs: 500, when: "not yet spared" };

/** Writes the list and these settings. A mark records that a restart is due, in case the run is interrupted. */
export const writeList = <const Id extends string>(
  id: Id,
  host: HostNode,
  context: Context,
  settings: Readonly<Record<string, string>> = {},
  list = listFor(host),
) =>
  step(
    id,
    run(
      sh`${setKeys(host, context, settings, list)} && zk_servers ${context.options.config} ${list}`,
    ),
    {
      title: `write the list of servers${
        Object.keys(keysOf(settings)).map((key) => `, ${key}`).join("")
      } into zoo.cfg on ${host.name}`,
      on: node(host),
      effect: configures(host, "unchanged"),
      idempotent: true,
    },
  );

const reloadWith = (node: HostNode, context: Context, list: Late) =>
  run(
    through(
      context,
      sh`zk_reload ${context.service} ${context.options.unit} ${memberId({ node: node.name })} ${list}`,
    ),
  );

/** Restarts a server with its current zoo.cfg, if the others keep the quorum without it. */
export const reload = <const Id extends string>(id: Id, host: HostNode, context: Context) =>
  step(
    id,
    reloadWith(host, context, listFor(host)),
    {
      title: `restart ZooKeeper on ${host.name}, once the other servers have a quorum without it`,
      on: node(host),
      effect: restarts(host, { elects: true }),
      retry: untilSpared,
      timeoutMs: 120_000,
      idempotent: true,
    },
  );

/** The last check before a server is stopped. In a static ensemble, each server counts the majority by its own list. */
export const mustBeSpare = (host: HostNode, context: Context) =>
  step(
    `spare:${host.name}`,
    run(
      isStatic(context.options)
        ? through(context, sh`zk_may_stop ${memberId({ node: host.name })} ${listFor(host)}`)
        : sh`zk_keeps_log`,
    ),
    {
      title: `check that the other servers can spare ${host.name}`,
      on: node(host),
      effect: nothing,
      retry: untilSpared,
      idempotent: true,
    },
  );

/**
 * Like `reload`, for the case that the service may stop during the restart (`pause.ts`). It takes the list
 * from zoo.cfg, because a late value needs a quorum, which is lost after the first of these restarts.
 */
const reloadWithPause = <const Id extends string>(id: Id, node: HostNode, context: Context) =>
  pausing(
    id,
    node,
    through(context, sh`zk_renew ${context.service} ${context.options.unit} ${context.options.config}`),
  );

/** Restarts a server for a changed setting, with a pause of the service. The list need not change. */
export const restartWithPause = <const Id extends string>(id: Id, node: HostNode, context: Context) =>
  pausing(id, node, sh`zk_restart ${context.service} ${context.options.unit}`);

const pausing = <const Id extends string>(id: Id, host: HostNode, command: Command) =>
  step(id, run(command), {
    title: `restart ZooKeeper on ${host.name}: the ensemble is unavailable for a few seconds`,
    on: node(host),
    effect: starts(host, "itself", { stopsFirst: true }),
    timeoutMs: 120_000,
    idempotent: true,
  });

/**
 * A server cannot follow a leader that its list lacks, so each restart would cost a vote. A leader that is
 * about to leave is therefore stopped first, while all lists still name it, until the others have elected a
 * new leader.
 */
export const yieldFirst = (leavingNode: HostNode | undefined, leaving: Member, context: Context) =>
  given(leavingNode, (host) => [
    step(`yield:${host.name}`, run(through(context, sh`zk_yield ${context.options.unit}`)), {
      title: `stop ZooKeeper on ${host.name}, so that another server becomes the leader before the removal`,
      on: node(host),
      effect: restarts(host, { elects: true }),
      onlyIf: leader(member(leaving.id)),
      verify: not(leader(member(leaving.id))),
      retry: untilSpared,
      timeoutMs: 150_000,
    }),
    waitSettled(`wait-yield:${host.name}`, [], context.seen),
  ]);

/**
 * Stops a leader that is no longer a recorded member, until the others have elected a new leader. That can be
 * needed after an interrupted run or an unexpected election.
 */
export const yieldStray = (context: Context) => {
  const stray = strayLeader(context.seen);
  return given(context.nodes.find((n) => n.name === stray), (host) => [
    step(`yield:${host.name}`, run(through(context, sh`zk_yield ${context.options.unit}`)), {
      title:
        `stop ZooKeeper on ${host.name}, the leader, which is no longer a member: another server takes over`,
      on: node(host),
      effect: restarts(host, { elects: true }),
      retry: untilSpared,
      timeoutMs: 150_000,
      idempotent: true,
    }),
    waitSettled(`wait-yield:${host.name}`, [], context.seen),
  ]);
};

/**
 * Restarts a server that finds no leader with the list that it was started with. It may find the leader with
 * the list in its zoo.cfg.
 */
export const restartLeaderless = (host: HostNode, context: Context) =>
  step(`start:${host.name}`, run(through(context, sh`zk_anew ${context.service} ${context.options.unit}`)), {
    title: `restart ZooKeeper on ${host.name} with the list of servers that is now in its zoo.cfg`,
    on: node(host),
    effect: starts(host, "itself"),
    timeoutMs: 90_000,
    idempotent: true,
  });

/**
 * Restarts a server that does not serve, with the leader's list (`listToJoin`). If it was only slow to answer, it
 * restarts only when the others can spare it.
 */
export const followLeader = (host: HostNode, context: Context) => {
  const list = derived(`led:${host.name}`);
  return [
    writeList(`configure:${host.name}`, host, context, {}, list),
    step(`start:${host.name}`, reloadWith(host, context, list), {
      title: `restart ZooKeeper on ${host.name} with the list of servers that the leader has`,
      on: node(host),
      effect: starts(host, "itself"),
      retry: untilSpared,
      timeoutMs: 120_000,
      idempotent: true,
    }),
    formerLeader(context.seen) === undefined
      ? waitSettled("wait-all", [host], context.seen)
      // No member can lead until the former leader has stopped (`yieldStray`), and that stop needs this
      // server's vote.
      : step("wait-all", wait(healthy(host)), {
        title: `wait until ${host.name} is healthy`,
        timeoutMs: 120_000,
      }),
  ];
};
