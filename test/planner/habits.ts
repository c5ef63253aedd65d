/** What members do by themselves, which differs with the service, and how its record names them. */
import { cephMon } from "../../plugins/ceph-mon/mod.ts";
import { etcd } from "../../plugins/etcd/mod.ts";
import { peerUrl } from "../../plugins/etcd/options.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import { peerAddress } from "../../plugins/zookeeper/options.ts";
import type { HostNode } from "../../src/model/node.ts";
import type { Target } from "../../src/model/observation.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { cephOptions, etcdOptions, zookeeperOptions } from "../sim/subject.ts";

export interface Habits {
  readonly bind: (target: Target) => Service;
  readonly peerUrl: (node: HostNode) => string;
  /** The record knows who has run: it has a name only then. */
  readonly namesLate: boolean;
  /** A leader hands over before it is touched. */
  readonly handsOver: boolean;
  /** Who was removed runs on, takes part no more, and serves all the same. */
  readonly runsOn: boolean;
  /** Who has lost its data may be started empty under its id, and the others bring it up to date. */
  readonly returnsEmpty: boolean;
  /** Learners serve linearizable reads. */
  readonly learnersServe: boolean;
  /** Who starts on a disk that was wiped leaves its ids there, and nothing else. */
  readonly leavesIds: boolean;
  /** A package starts a default of its own, which nobody has ever written to. */
  readonly defaults: boolean;
  /** A node sees whether it can start before a member gives its seat up for it. */
  readonly tries: boolean;
  readonly program: string;
  /** Each member goes by a list of its own, and ids are small numbers that may be taken over. */
  readonly lists: boolean;
  /** A new member votes by its start alone: nobody is a learner. */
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
  // A store that was made for it, and has never been in a quorum.
  leavesIds: true,
  defaults: false,
  tries: true,
  program: "ceph-mon",
  lists: false,
  joinsByStart: true,
};

/** By the name of the plugin; `static` is ZooKeeper's other way. */
export const habits = {
  etcd: etcdHabits,
  zookeeper: zookeeperHabits,
  static: staticHabits,
  "ceph-mon": cephHabits,
} as const;
