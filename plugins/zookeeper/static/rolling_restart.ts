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
  c: Context,
  leaving?: Member,
  joined?: HostNode,
  withPause = leaving === undefined ? pausesToGrow(c) : pauses(c, leaving),
) {
  if (!isStatic(c.options)) return [];
  const stays = voters(c.seen).filter((m) => m.id !== leaving?.id)
    .sort(inOrder(c));
  const nodes = stays.flatMap((m) => c.nodes.find((n) => n.name === m.node) ?? []);
  if (withPause) {
    const all = joined === undefined ? nodes : [...nodes, joined];
    return [
      ...all.map((n) => writeList(`list:${n.name}`, n, c)),
      ...nodes.map((n) => renew(`reload:${n.name}`, n, c)),
      ...given(joined, (n) => [{
        ...renew(`reload:${n.name}`, n, c),
        title: `restart ZooKeeper on ${n.name}, unless it has started with this list of servers`,
      }]),
    ];
  }
  // The leader remains the last one.
  const outdated = joined !== undefined && joinsWithOlderList(joined, c)
    ? nodes.toSpliced(-1, 0, joined)
    : nodes;
  return [
    ...outdated.map((n) => writeList(`list:${n.name}`, n, c)),
    ...outdated.flatMap((n) => [
      reload(`reload:${n.name}`, n, c),
      waitSettled(`wait-reloaded:${n.name}`, [n], c.seen, leaving),
    ]),
  ];
}

/**
 * A change of the list that did not come to all of them is finished before another begins; also with those that are to go,
 * because a leader with an older list yet could lead beside those that go by the next one (`hasTheList`). There is nothing
 * to finish where the list has a place for one that takes it over. `also`: whose zoo.cfg differs in this, at least.
 */
export function finishRoll(c: Context, also?: HostNode) {
  if (!isStatic(c.options) || also === undefined && vacated(c.seen, c.nodes, c.options) !== undefined) {
    return [];
  }
  const late = voters(c.seen).filter((m) =>
    m.node !== undefined && (m.node === also?.name || isLate(c.seen, m))
  ).sort(inOrder(c));
  const nodes = late.flatMap((m) => c.nodes.find((n) => n.name === m.node) ?? []);
  if (pauses(c)) {
    return nodes.length === 0 ? [] : [
      ...nodes.map((n) => writeList(`finish:${n.name}`, n, c)),
      ...nodes.map((n) => renew(`finish-reload:${n.name}`, n, c)),
      waitSettled("wait-finished", nodes, c.seen),
    ];
  }
  return [
    ...(late.length === 0 ? [] : yieldStray(c)),
    ...nodes.flatMap((n) => [
      writeList(`finish:${n.name}`, n, c),
      reload(`finish-reload:${n.name}`, n, c),
      waitSettled(`wait-finished:${n.name}`, [n], c.seen),
    ]),
  ];
}

/**
 * The order of restarts. If the leader has yielded, the highest id among the up-to-date servers is likely to lead by then. If
 * another server leads, its restart is refused on its node.
 */
function inOrder({ seen }: Context): (a: Member, b: Member) => number {
  const rank = (m: Member): number => restartRank(seen, m.id, m.health === "healthy");
  return (a, b) => rank(a) - rank(b) || Number(a.id) - Number(b.id);
}

/** Another restart, or an election, is not over yet. */
const notSpared = { forMs: 30_000, everyMs: 500, when: "not yet spared" };

/** Writes the list, and what else differs; a restart is due from then on, also after a crash in between. */
export const writeList = <const Id extends string>(
  id: Id,
  n: HostNode,
  c: Context,
  settings: Readonly<Record<string, string>> = {},
  list = listFor(n),
) =>
  step(
    id,
    run(
      sh`${setKeys(n, c, settings, list)} && zk_servers ${c.options.config} ${list}`,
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

const reloadWith = (n: HostNode, c: Context, list: Late) =>
  run(through(c, sh`zk_reload ${c.service} ${c.options.unit} ${memberId({ node: n.name })} ${list}`));

/** Restarts a server with what its zoo.cfg says, if the others can spare it. */
export const reload = <const Id extends string>(id: Id, n: HostNode, c: Context) =>
  step(
    id,
    reloadWith(n, c, listFor(n)),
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
export const mustBeSpare = (n: HostNode, c: Context) =>
  step(
    `spare:${n.name}`,
    run(
      isStatic(c.options)
        ? through(c, sh`zk_may_stop ${memberId({ node: n.name })} ${listFor(n)}`)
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
const renew = <const Id extends string>(id: Id, n: HostNode, c: Context) =>
  pausing(id, n, through(c, sh`zk_renew ${c.service} ${c.options.unit} ${c.options.config}`));

/** The same for a setting: the list may stay as it is. */
export const restartWithPause = <const Id extends string>(id: Id, n: HostNode, c: Context) =>
  pausing(id, n, sh`zk_restart ${c.service} ${c.options.unit}`);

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
export const yieldFirst = (n: HostNode | undefined, m: Member, c: Context) =>
  given(n, (at) => [
    step(`yield:${at.name}`, run(through(c, sh`zk_yield ${c.options.unit}`)), {
      title: `stop ZooKeeper on ${at.name}, so that another server becomes the leader before the removal`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      onlyIf: leader(member(m.id)),
      verify: not(leader(member(m.id))),
      retry: notSpared,
      timeoutMs: 150_000,
    }),
    waitSettled(`wait-yield:${at.name}`, [], c.seen),
  ]);

/** The same where the record does not name the leader any more: a run was broken off, or an election came in between. */
export const yieldStray = (c: Context) => {
  const stray = strayLeader(c.seen);
  return given(c.nodes.find((n) => n.name === stray), (at) => [
    step(`yield:${at.name}`, run(through(c, sh`zk_yield ${c.options.unit}`)), {
      title:
        `stop ZooKeeper on ${at.name}, the leader, which is no longer a member: another server takes over`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      retry: notSpared,
      timeoutMs: 150_000,
      idempotent: true,
    }),
    waitSettled(`wait-yield:${at.name}`, [], c.seen),
  ]);
};

/** Restarts a server that finds no leader with the list that it was started with. It may find one with the list in its zoo.cfg. */
export const restartLeaderless = (n: HostNode, c: Context) =>
  step(`start:${n.name}`, run(through(c, sh`zk_anew ${c.service} ${c.options.unit}`)), {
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
export const followLeader = (n: HostNode, c: Context) => {
  const list = derived(`led:${n.name}`);
  return [
    writeList(`configure:${n.name}`, n, c, {}, list),
    step(`start:${n.name}`, reloadWith(n, c, list), {
      title: `restart ZooKeeper on ${n.name} with the list of servers that the leader has`,
      on: node(n),
      effect: starts(n, "itself"),
      retry: notSpared,
      timeoutMs: 120_000,
      idempotent: true,
    }),
    formerLeader(c.seen) === undefined
      ? waitSettled("wait-all", [n], c.seen)
      // No member leads before the one that does has given way (`yieldStray`), and that takes this server.
      : step("wait-all", wait(healthy(n)), {
        title: `wait until ${n.name} is healthy`,
        timeoutMs: 120_000,
      }),
  ];
};
