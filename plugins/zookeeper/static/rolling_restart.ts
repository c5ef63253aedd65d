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
import { formerLeader, isLate, restartRank, strayLeader, vacated } from "./server_list.ts";

/**
 * Gives the list that is recorded by then to the servers that stay, and to a joined one that lacks it. Once per change, because
 * the leader is known only at its beginning. `withPause`: the service stops during the restarts.
 */
export function roll(
  context: Context,
  leaving?: Member,
  joined?: HostNode,
  withPause = leaving === undefined ? pausesToGrow(context) : pauses(context, leaving),
) {
  if (!isStatic(context.options)) return [];
  const stays = voters(context.seen).filter((m) => m.id !== leaving?.id)
    .sort(inOrder(context));
  const nodes = stays.flatMap((m) => context.nodes.find((n) => n.name === m.node) ?? []);
  if (withPause) {
    const all = joined === undefined ? nodes : [...nodes, joined];
    return [
      ...all.map((n) => writeList(`list:${n.name}`, n, context)),
      ...nodes.map((n) => renew(`reload:${n.name}`, n, context)),
      ...given(joined, (node) => [{
        ...renew(`reload:${node.name}`, node, context),
        title: `restart ZooKeeper on ${node.name}, unless it has started with this list of servers`,
      }]),
    ];
  }
  // The leader remains the last one.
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
 * A change of the list that did not come to all of them is finished before another begins; also with those that are to go,
 * because a leader with an older list yet could lead beside those that go by the next one (`hasTheList`). There is nothing
 * to finish where the list has a place for one that takes it over. `also`: whose zoo.cfg differs in this, at least.
 */
export function finishRoll(context: Context, also?: HostNode) {
  if (
    !isStatic(context.options) ||
    also === undefined && vacated(context.seen, context.nodes, context.options) !== undefined
  ) {
    return [];
  }
  const late = voters(context.seen).filter((m) =>
    m.node !== undefined && (m.node === also?.name || isLate(context.seen, m))
  ).sort(inOrder(context));
  const nodes = late.flatMap((m) => context.nodes.find((n) => n.name === m.node) ?? []);
  if (pauses(context)) {
    return nodes.length === 0 ? [] : [
      ...nodes.map((n) => writeList(`finish:${n.name}`, n, context)),
      ...nodes.map((n) => renew(`finish-reload:${n.name}`, n, context)),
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
function inOrder({ seen }: Context): (a: Member, b: Member) => number {
  const rank = (member: Member): number => restartRank(seen, member.id, member.health === "healthy");
  return (a, b) => rank(a) - rank(b) || Number(a.id) - Number(b.id);
}

/** Another restart, or an election, is not over yet. */
const notSpared = { forMs: 30_000, everyMs: 500, when: "not yet spared" };

/** Writes the list, and what else differs; a restart is due from then on, also after a crash in between. */
export const writeList = <const Id extends string>(
  id: Id,
  n: HostNode,
  context: Context,
  settings: Readonly<Record<string, string>> = {},
  list = listFor(n),
) =>
  step(
    id,
    run(
      sh`${setKeys(n, context, settings, list)} && zk_servers ${context.options.config} ${list}`,
    ),
    {
      title: `write the list of servers${
        Object.keys(keysOf(settings)).map((key) => `, ${key}`).join("")
      } into zoo.cfg on ${n.name}`,
      on: node(n),
      effect: configures(n, "unchanged"),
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

/** Restarts a server with what its zoo.cfg says, if the others can spare it. */
export const reload = <const Id extends string>(id: Id, n: HostNode, context: Context) =>
  step(
    id,
    reloadWith(n, context, listFor(n)),
    {
      title: `restart ZooKeeper on ${n.name}, once the other servers have a quorum without it`,
      on: node(n),
      effect: restarts(n, { elects: true }),
      retry: notSpared,
      timeoutMs: 120_000,
      idempotent: true,
    },
  );

/** The last check before a server is stopped. In a static ensemble, each server counts the majority by its own list. */
export const mustBeSpare = (n: HostNode, context: Context) =>
  step(
    `spare:${n.name}`,
    run(
      isStatic(context.options)
        ? through(context, sh`zk_may_stop ${memberId({ node: n.name })} ${listFor(n)}`)
        : sh`zk_keeps_log`,
    ),
    {
      title: `check that the other servers can spare ${n.name}`,
      on: node(n),
      effect: nothing,
      retry: notSpared,
      idempotent: true,
    },
  );

/**
 * The same as `reload` if no server can be spared and the service may stop for the restart (`pause.ts`). It takes the list from
 * zoo.cfg, because a late value needs a quorum, and there is none after the first of these restarts.
 */
const renew = <const Id extends string>(id: Id, node: HostNode, context: Context) =>
  pausing(
    id,
    node,
    through(context, sh`zk_renew ${context.service} ${context.options.unit} ${context.options.config}`),
  );

/** The same for a setting: the list may stay as it is. */
export const restartWithPause = <const Id extends string>(id: Id, node: HostNode, context: Context) =>
  pausing(id, node, sh`zk_restart ${context.service} ${context.options.unit}`);

const pausing = <const Id extends string>(id: Id, n: HostNode, command: Command) =>
  step(id, run(command), {
    title: `restart ZooKeeper on ${n.name}: the ensemble is unavailable for a few seconds`,
    on: node(n),
    effect: starts(n, "itself", { stopsFirst: true }),
    timeoutMs: 120_000,
    idempotent: true,
  });

/**
 * Nobody with a list that lacks the leader can follow it, and the roll would take the quorum away server by server. So a
 * leader that is to go is stopped first, while all still have it in their lists, until the others have elected another.
 */
export const yieldFirst = (n: HostNode | undefined, m: Member, context: Context) =>
  given(n, (at) => [
    step(`yield:${at.name}`, run(through(context, sh`zk_yield ${context.options.unit}`)), {
      title: `stop ZooKeeper on ${at.name}, so that another server becomes the leader before the removal`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      onlyIf: leader(member(m.id)),
      verify: not(leader(member(m.id))),
      retry: notSpared,
      timeoutMs: 150_000,
    }),
    waitSettled(`wait-yield:${at.name}`, [], context.seen),
  ]);

/** The same where the record does not name the leader any more: a run was broken off, or an election came in between. */
export const yieldStray = (context: Context) => {
  const stray = strayLeader(context.seen);
  return given(context.nodes.find((n) => n.name === stray), (at) => [
    step(`yield:${at.name}`, run(through(context, sh`zk_yield ${context.options.unit}`)), {
      title:
        `stop ZooKeeper on ${at.name}, the leader, which is no longer a member: another server takes over`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      retry: notSpared,
      timeoutMs: 150_000,
      idempotent: true,
    }),
    waitSettled(`wait-yield:${at.name}`, [], context.seen),
  ]);
};

/** Restarts a server that finds no leader with the list that it was started with. It may find one with the list in its zoo.cfg. */
export const restartLeaderless = (n: HostNode, context: Context) =>
  step(`start:${n.name}`, run(through(context, sh`zk_anew ${context.service} ${context.options.unit}`)), {
    title: `restart ZooKeeper on ${n.name} with the list of servers that is now in its zoo.cfg`,
    on: node(n),
    effect: starts(n, "itself"),
    timeoutMs: 90_000,
    idempotent: true,
  });

/**
 * It serves nothing, and finds the leader by the list that this one works with (`listToJoin`). One that only answers late is
 * restarted only if the others can spare it.
 */
export const followLeader = (n: HostNode, context: Context) => {
  const list = derived(`led:${n.name}`);
  return [
    writeList(`configure:${n.name}`, n, context, {}, list),
    step(`start:${n.name}`, reloadWith(n, context, list), {
      title: `restart ZooKeeper on ${n.name} with the list of servers that the leader has`,
      on: node(n),
      effect: starts(n, "itself"),
      retry: notSpared,
      timeoutMs: 120_000,
      idempotent: true,
    }),
    formerLeader(context.seen) === undefined
      ? waitSettled("wait-all", [n], context.seen)
      // No member leads before the one that does has given way (`yieldStray`), and that takes this server.
      : step("wait-all", wait(healthy(n)), {
        title: `wait until ${n.name} is healthy`,
        timeoutMs: 120_000,
      }),
  ];
};
