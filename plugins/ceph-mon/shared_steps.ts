/**
 * Steps that several cases share.
 *
 * @module
 */
import {
  anyVoter,
  configures,
  derived,
  formerClusters,
  healthy,
  type HostNode,
  latch,
  type Member,
  member,
  node,
  not,
  nothing,
  recorded,
  removes,
  run,
  running,
  type SceneOf,
  type ServiceLayout,
  sh,
  snapshotSteps,
  stageNode,
  starts,
  step,
  toLatch,
  tries,
  up,
  wait,
} from "quorate";
import { addressesOf, type CephMonOptions, monitorOn, placeOf } from "./options.ts";

export type Scene = SceneOf<CephMonOptions>;

/** What the common pieces have to know of the monitor on a node. */
export const kept = (n: HostNode, s: Scene): ServiceLayout => {
  const { unit, dataDir } = placeOf(monitorOn(n, s.options));
  return {
    service: s.service,
    unit,
    dataDir,
    process: "ceph-mon",
    called: "the monitor",
    diskId: "ceph_disk_id",
  };
};

/** Where all monitors listen: whoever is asked answers for the cluster. */
export const monitors = derived("monitors");
/** The number of the election that has formed the quorum by which the rules judge. */
export const election = derived("election");

/** S18: it helps only if a majority of the disks is lost, since clients and OSDs are ahead of any older store. */
export const snapshot = (s: Scene, leaving?: Member) =>
  snapshotSteps(s, leaving, "store.tgz", (file, host) => ({
    title: `archive a copy of the monitor store of ${host.name}`,
    command: sh`ceph_backup ${monitorOn(host, s.options)} ${file}`,
  }));

/** After the death of a monitor the others elect a leader, which takes 15 s. */
const notYet = { forMs: 60_000, everyMs: 1_000, unserved: true } as const;

/** S12: all that can fail on a node fails here, before the monitors hear of it. */
export const stage = (n: HostNode, s: Scene, before = sh``) =>
  stageNode(n, kept(n, s), sh`${before}ceph_stage ${s.service} ${monitorOn(n, s.options)}`);

/**
 * The same for one that joins a cluster. A fence has disabled its unit, which is enabled only once it has joined (see `make`): from here
 * on a mark says that no person did that.
 */
export const stageToJoin = (n: HostNode, s: Scene) => stage(n, s, sh`quorate_mark ${s.service} joining && `);

/**
 * An empty store with the newest map, which only a quorum gives, and the key. `own`: the member whose it will be, where that is
 * recorded.
 *
 * A monitor that has never been in a quorum takes any list of monitors from one that has, also an old one: with a removed monitor
 * that is back it could serve without what was written since (seen on 16.2.15). So it must not start by itself beside whoever is up
 * first after a power cut: its unit is enabled once it has joined.
 */
export const make = (n: HostNode, s: Scene, own?: Member) => {
  const relatch = own === undefined ? sh`` : sh` && ceph_relatch ${s.service} ${kept(n, s).dataDir}`;
  // Who joins a cluster that exists has nothing to do with a bootstrap any more. Of a member `started` may be the only proof that its
  // data was there.
  const unmark = own === undefined
    ? sh`quorate_unmark ${s.service} seed intent started`
    : sh`quorate_unmark ${s.service} seed intent`;
  return step(
    `make:${n.name}`,
    run(
      sh`${unmark} && quorate_disable ${kept(n, s).unit} && ceph_make ${monitorOn(n, s.options)} ${
        addressesOf(n, s.options)
      }${relatch}`,
      {
        of: sh`ceph_hand ${monitors}${own === undefined ? sh`` : sh` ${own.id}`}`,
        on: anyVoter(own === undefined ? {} : { not: own.id }),
      },
    ),
    {
      title:
        `create an empty store on ${n.name}, with the key and the monmap from the monitors that are in quorum`,
      on: node(n),
      effect: configures(n, "existing"),
      unless: running(n),
      retry: notYet,
    },
  );
};

/** S12: a dead monitor gives its place only to a node that has shown that it can start one. */
export const tryOut = (n: HostNode, s: Scene) =>
  step(
    `try:${n.name}`,
    run(sh`ceph_try ${n.name} ${monitorOn(n, s.options)} ${addressesOf(n, s.options)} ${monitors}`),
    {
      title: `check that a monitor can start on ${n.name}`,
      on: node(n),
      effect: tries(n),
      timeoutMs: 120_000,
      unless: recorded(n),
    },
  );

/** All that comes before its first start, and that the others do not notice. */
export const prepare = (n: HostNode, s: Scene) => [stageToJoin(n, s), make(n, s)];

/** Joins by itself: it copies the data first, and is in no list before it has it. */
export const enter = (n: HostNode, s: Scene) => [
  step(`start:${n.name}`, run(sh`quorate_start ${kept(n, s).unit} later`), {
    title:
      `start the monitor on ${n.name}: it copies the data, then becomes a voter; writes pause for up to 5 s`,
    on: node(n),
    effect: starts(n, "existing", { votes: true }),
    unless: up(n),
  }),
  ...joined(n, s),
];

/** A member starts again, on a store that was made for it. */
export const enterAgain = (n: HostNode, s: Scene) => [
  step(`start-existing:${n.name}`, run(sh`quorate_start ${kept(n, s).unit} later`), {
    title: `start the monitor on ${n.name}`,
    on: node(n),
    effect: starts(n, "existing"),
    unless: up(n),
  }),
  ...joined(n, s),
];

/** A large store takes long to copy. */
const joined = (n: HostNode, s: Scene) => [
  step(`wait-in-quorum:${n.name}`, wait(healthy(n)), {
    title: `wait until ${n.name} has the data, and is in the quorum`,
    timeoutMs: s.joinTimeoutMs,
  }),
  startAtBoot(n, s),
];

export const startAtBoot = (n: HostNode, s: Scene) =>
  step(`boot:${n.name}`, run(sh`ceph_joined ${s.service} ${monitorOn(n, s.options)}`), {
    title: `enable the monitor to start at boot on ${n.name}`,
    on: node(n),
    effect: configures(n, "formed"),
    idempotent: true,
  });

/**
 * The record first, the process last: a monitor that is stopped while the record names it stops all writes for 15 s. The removed one
 * ends by itself.
 */
export const removeMember = (m: Member) =>
  step(`remove:${m.node ?? m.id}`, run(sh`ceph_do ${monitors} mon remove ${m.id} ${election}`), {
    title: `remove the monitor ${m.id}; writes pause for up to 5 s`,
    on: anyVoter({ not: m.id }),
    effect: removes(m, { elects: true }),
    onlyIf: recorded(member(m.id)),
    verify: not(recorded(member(m.id))),
    retry: notYet,
  });

/** For 10 s after a death the monitors still report the quorum of before. A write needs all of that quorum, so it shows the truth. */
export const mustBeSpare = (n: HostNode, s: Scene) =>
  step(`spare:${n.name}`, run(sh`ceph_is_spare ${monitorOn(n, s.options)} ${monitors} ${election}`), {
    title: `check that the other monitors answer; writes pause for about 15 s when ${n.name} stops`,
    on: node(n),
    effect: nothing,
    idempotent: true,
    retry: { ...notYet, when: "cannot spare" },
  });

/** Names can be given again, so the latch also has the id of the store. */
export function latchOn(n: HostNode, s: Scene) {
  const k = kept(n, s);
  const written = latch(n, k, [...formerClusters(s.seen.nodes)]);
  return written.action.do === "run"
    ? { ...written, action: run(sh`${written.action.command} "store=$(ceph_store ${k.dataDir})"`) }
    : written;
}

/** Every voter that stays, and the new ones. */
export const latchAll = (s: Scene, also: readonly HostNode[], not?: Member) =>
  toLatch(s.nodes, s.seen, also, not).map((n) => latchOn(n, s));
