/**
 * Where the demo is played: real hosts, or simulated ones. Both show the same story.
 *
 * @module
 */
import type { WriteSummary } from "../../test/drivers/writer.ts";

/** What the config names. */
export interface Wish {
  readonly nodes: readonly string[];
  readonly members: readonly string[];
}

export interface Stage extends AsyncDisposable {
  /** All hosts: n1 to n6. */
  readonly hosts: readonly string[];
  /** How a new member begins, what has to happen to one that lost its disk, and what became of writes that failed. */
  readonly words: { readonly join: string; readonly wiped: string; readonly failed: string };
  /** Writes the config. */
  desire(wish: Wish): void;
  /** `quorate plan`, which prints the plan. */
  plan(): Promise<void>;
  /** `quorate apply`, which prints its steps; throws unless it exits with 0. */
  apply(): Promise<void>;
  /** `quorate apply` as a timer runs it; throws unless it changes nothing and prints nothing. */
  rest(): Promise<void>;
  /** `quorate status`, which prints its tables itself. */
  status(): Promise<void>;
  /** The output of `quorate status -o html`. */
  page(): Promise<string>;
  /** From now on a client writes to one of these hosts, to the next one when a write fails; says what it does. */
  write(hosts: readonly string[]): Promise<string>;
  /** Waits until the client's writes are acknowledged, if there is one. */
  goesOn(): Promise<void>;
  /** Kills the member's process until it stays down; says how that went. */
  kill(host: string): Promise<string>;
  /** The member's process exits, and its data is gone. */
  reinstall(host: string): Promise<void>;
  /** The host loses its power and its network, for good. */
  powerOff(host: string): Promise<void>;
  /** A witness of the members that is not Quorate. */
  witness(host: string): Promise<string>;
  /** Stops the client, and checks that this host has every acknowledged write. */
  judge(host: string): Promise<WriteSummary>;
}

/** The services that the demo can show. */
export const kinds = ["etcd", "zookeeper", "ceph-mon"] as const;
export type Kind = typeof kinds[number];

/** How the config calls each service, and what it says of it besides its members. */
export const serviceOf = (kind: Kind, options: object = {}): object =>
  ({
    "etcd": { metadata: { plugin: "etcd", options } },
    "zookeeper": { coordination: { plugin: "zookeeper", options } },
    "ceph-mon": { storage: { plugin: "ceph-mon", options: { createCluster: true, ...options } } },
  })[kind];

const etcdWords: Stage["words"] = {
  join: "a learner",
  wiped: "Its member must be removed, and then rejoin with a new id",
  failed: "retried on the next host",
};
const zookeeperWords: Stage["words"] = {
  join: "an observer",
  wiped: "Its server gets a new id, and copies all data from the others",
  failed: "no reply arrived, so their result is unknown",
};
const cephWords: Stage["words"] = {
  join: "a monitor that copies the data first",
  wiped: "Its monitor gets a new name, and copies all data from the others",
  failed: "retried",
};
export const wordsOf = (kind: Kind): Stage["words"] =>
  ({ "etcd": etcdWords, "zookeeper": zookeeperWords, "ceph-mon": cephWords })[kind];
