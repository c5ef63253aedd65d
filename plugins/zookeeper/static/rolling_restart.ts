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
  startOwn,
  starts,
  step,
  voters,
  wait,
  waitSettled,
} from "quorate";
import { isStatic } from "../options.ts";
import { kept, listFor, type Scene, startCommand, through } from "../shared_steps.ts";
import { setKeys } from "../settings/lost_settings.ts";
import { keysOf } from "../settings/first_start.ts";
import { pauses, pausesToGrow } from "./pause.ts";
import { formerLeader, isLate, strayLeader, vacated } from "./server_list.ts";

/**
 * The servers that stay are given the list that is recorded by then; who has just joined has it. Once a change, because
 * who leads is known only at its beginning. `withPause`: the service stops during the restarts.
 */
export function roll(
  s: Scene,
  leaving?: Member,
  joined?: HostNode,
  withPause = leaving === undefined ? pausesToGrow(s) : pauses(s, leaving),
) {
  if (!isStatic(s.options)) return [];
  const stays = voters(s.seen).filter((m) => m.id !== leaving?.id)
    .sort(inOrder);
  const nodes = stays.flatMap((m) => s.nodes.find((n) => n.name === m.node) ?? []);
  if (withPause) {
    const all = joined === undefined ? nodes : [...nodes, joined];
    return [
      ...all.map((n) => relist(`list:${n.name}`, n, s)),
      ...all.map((n) => renew(`reload:${n.name}`, n, s)),
    ];
  }
  return [
    ...nodes.map((n) => relist(`list:${n.name}`, n, s)),
    ...nodes.flatMap((n) => [
      reload(`reload:${n.name}`, n, s),
      waitSettled(`wait-reloaded:${n.name}`, [n], s.seen, leaving),
    ]),
  ];
}

/**
 * A change of the list that did not come to all of them is finished before another begins; also with those that are to go,
 * because a leader with an older list yet could lead beside those that go by the next one (`hasTheList`). There is nothing
 * to finish where the list has a place for one that takes it over. `also`: whose zoo.cfg differs in this, at least.
 */
export function finish(s: Scene, also?: HostNode) {
  if (!isStatic(s.options) || also === undefined && vacated(s.seen, s.nodes, s.options) !== undefined) {
    return [];
  }
  const late = voters(s.seen).filter((m) =>
    m.node !== undefined && (m.node === also?.name || isLate(s.seen, m))
  ).sort(inOrder);
  const nodes = late.flatMap((m) => s.nodes.find((n) => n.name === m.node) ?? []);
  if (pauses(s)) {
    return nodes.length === 0 ? [] : [
      ...nodes.map((n) => relist(`finish:${n.name}`, n, s)),
      ...nodes.map((n) => renew(`finish-reload:${n.name}`, n, s)),
      waitSettled("wait-finished", nodes, s.seen),
    ];
  }
  return [
    ...(late.length === 0 ? [] : yieldStray(s)),
    ...nodes.flatMap((n) => [
      relist(`finish:${n.name}`, n, s),
      reload(`finish-reload:${n.name}`, n, s),
      waitSettled(`wait-finished:${n.name}`, [n], s.seen),
    ]),
  ];
}

/**
 * Who serves nothing first, who leads last. Where the leader has given way another leads by then, of those that have all
 * writes the one with the highest id; if it was another one after all, its restart is refused on its node.
 */
const inOrder = (a: Member, b: Member): number => order(a) - order(b) || Number(a.id) - Number(b.id);
const order = (m: Member): number => m.leader ? 2 : m.health === "healthy" ? 1 : 0;

/** Another restart, or an election, is not over yet. */
const notSpared = { forMs: 30_000, everyMs: 500, when: "not yet spared" };

/** Writes the list, and what else differs; a restart is due from then on, also after a crash in between. */
export const relist = <const Id extends string>(
  id: Id,
  n: HostNode,
  s: Scene,
  settings: Readonly<Record<string, string>> = {},
  list = listFor(n),
) =>
  step(
    id,
    run(
      sh`${setKeys(n, s, settings, list)} && zk_servers ${s.options.config} ${list}`,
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

const reloadWith = (n: HostNode, s: Scene, list: Late) =>
  run(through(s, sh`zk_reload ${s.service} ${s.options.unit} ${memberId({ node: n.name })} ${list}`));

/** Restarts a server with what its zoo.cfg says, if the others can spare it. */
export const reload = <const Id extends string>(id: Id, n: HostNode, s: Scene) =>
  step(
    id,
    reloadWith(n, s, listFor(n)),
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
export const mustBeSpare = (n: HostNode, s: Scene) =>
  step(
    `spare:${n.name}`,
    run(
      isStatic(s.options)
        ? through(s, sh`zk_may_stop ${memberId({ node: n.name })} ${listFor(n)}`)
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

/** The same as `reload` if no server can be spared and the service may stop for the restart (`pause.ts`). */
const renew = <const Id extends string>(id: Id, n: HostNode, s: Scene) =>
  pausing(id, n, through(s, sh`zk_renew ${s.service} ${s.options.unit} ${listFor(n)}`));

/** The same for a setting: the list may stay as it is. */
export const restartWithPause = <const Id extends string>(id: Id, n: HostNode, s: Scene) =>
  pausing(id, n, sh`zk_restart ${s.service} ${s.options.unit}`);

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
export const yieldFirst = (n: HostNode | undefined, m: Member, s: Scene) =>
  given(n, (at) => [
    step(`yield:${at.name}`, run(through(s, sh`zk_yield ${s.options.unit}`)), {
      title: `stop ZooKeeper on ${at.name}, so that another server becomes the leader before the removal`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      onlyIf: leader(member(m.id)),
      verify: not(leader(member(m.id))),
      retry: notSpared,
      timeoutMs: 150_000,
    }),
    waitSettled(`wait-yield:${at.name}`, [], s.seen),
  ]);

/** The same where the record does not name the leader any more: a run was broken off, or an election came in between. */
export const yieldStray = (s: Scene) => {
  const stray = strayLeader(s.seen);
  return given(s.nodes.find((n) => n.name === stray), (at) => [
    step(`yield:${at.name}`, run(through(s, sh`zk_yield ${s.options.unit}`)), {
      title:
        `stop ZooKeeper on ${at.name}, the leader, which is no longer a member: another server takes over`,
      on: node(at),
      effect: restarts(at, { elects: true }),
      retry: notSpared,
      timeoutMs: 150_000,
      idempotent: true,
    }),
    waitSettled(`wait-yield:${at.name}`, [], s.seen),
  ]);
};

/** One that runs finds no leader by the list that it was started with, and may find one by that in its zoo.cfg. */
export const startAgain = (n: HostNode, s: Scene) =>
  s.seen.nodes[n.name]?.process === "yes" ? startAnew(n, s) : startOwn(n, s.seen, kept(s), startCommand(s));

const startAnew = (n: HostNode, s: Scene) =>
  step(`start:${n.name}`, run(through(s, sh`zk_anew ${s.service} ${s.options.unit}`)), {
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
export const followLeader = (n: HostNode, s: Scene) => {
  const list = derived(`led:${n.name}`);
  return [
    relist(`configure:${n.name}`, n, s, {}, list),
    step(`start:${n.name}`, reloadWith(n, s, list), {
      title: `restart ZooKeeper on ${n.name} with the list of servers that the leader has`,
      on: node(n),
      effect: starts(n, "itself"),
      retry: notSpared,
      timeoutMs: 120_000,
      idempotent: true,
    }),
    formerLeader(s.seen) === undefined
      ? waitSettled("wait-all", [n], s.seen)
      // No member leads before the one that does has given way (`yieldStray`), and that takes this server.
      : step("wait-all", wait(healthy(n)), {
        title: `wait until ${n.name} is healthy`,
        timeoutMs: 120_000,
      }),
  ];
};
