/**
 * The behaviour that differs between services: what members do automatically, and how the member list names
 * them.
 */
import { cephMon } from "../../plugins/ceph-mon/mod.ts";
import { etcd } from "../../plugins/etcd/mod.ts";
import { peerUrl } from "../../plugins/etcd/options.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import { peerAddress } from "../../plugins/zookeeper/options.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { cephOptions, etcdOptions, zookeeperOptions } from "../sim/subject.ts";

export interface Habits {
  readonly bind: (target: Target) => Service;
  readonly peerUrl: (node: HostNode) => string;
  /** The member list has a member's name only after that member has run. */
  readonly namesLate: boolean;
  /** A leader transfers leadership before it is changed. */
  readonly handsOver: boolean;
  /** A removed member keeps running and serving clients, but no longer votes. */
  readonly runsOn: boolean;
  /**
   * A member that has lost its data can start empty under its old id, and the other members bring it up to
   * date.
   */
  readonly returnsEmpty: boolean;
  /** Learners serve linearizable reads. */
  readonly learnersServe: boolean;
  /** A member that starts on a wiped disk writes only its ids there. */
  readonly leavesIds: boolean;
  /** The package starts a default instance, which has never received a write. */
  readonly defaults: boolean;
  /** A new node runs a preflight before the member that it replaces is removed. */
  readonly tries: boolean;
  readonly program: string;
  /** Each member uses its own server list, and ids are small numbers that can be reused. */
  readonly lists: boolean;
  /** A new member becomes a voter as soon as it starts. There are no learners. */
  readonly joinsByStart: boolean;
}

export const etcdHabits: Habits = {
  bind: ({ service: name, nodes }) => etcd.bind({ name, options: etcdOptions, nodes }),
  peerUrl: (node) => peerUrl(node, etcdOptions),
  namesLate: true,
  handsOver: true,
  runsOn: false,
  returnsEmpty: false,
  learnersServe: false,
  leavesIds: true,
  defaults: true,
  tries: true,
  program: "etcdctl",
  lists: false,
  joinsByStart: false,
};
export const zookeeperHabits: Habits = {
  bind: ({ service: name, nodes }) => zookeeper.bind({ name, options: zookeeperOptions, nodes }),
  peerUrl: (node) => peerAddress(node, zookeeperOptions),
  namesLate: false,
  handsOver: false,
  runsOn: true,
  returnsEmpty: true,
  learnersServe: true,
  leavesIds: false,
  defaults: false,
  tries: false,
  program: "/usr/bin/java",
  lists: false,
  joinsByStart: false,
};
const staticOptions = { ...zookeeperOptions, membership: "static" } as const;
export const staticHabits: Habits = {
  ...zookeeperHabits,
  bind: ({ service: name, nodes }) => zookeeper.bind({ name, options: staticOptions, nodes }),
  lists: true,
};

export const cephHabits: Habits = {
  bind: ({ service: name, nodes }) => cephMon.bind({ name, options: cephOptions, nodes }),
  peerUrl: (node) => `v2:${node.address}:3300`,
  namesLate: false,
  handsOver: false,
  runsOn: false,
  returnsEmpty: true,
  learnersServe: false,
  // For Ceph, such a disk has a store that was created for the monitor and has never been in a quorum.
  leavesIds: true,
  defaults: false,
  tries: true,
  program: "ceph-mon",
  lists: false,
  joinsByStart: true,
};

/** The behaviours by plugin name. `static` is ZooKeeper with static server lists. */
export const habits = {
  etcd: etcdHabits,
  zookeeper: zookeeperHabits,
  static: staticHabits,
  "ceph-mon": cephHabits,
} as const;
