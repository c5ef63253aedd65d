/**
 * The interface to the hosts of the demo, which are either real or simulated.
 *
 * @module
 */
import type { WriteSummary } from "../../test/drivers/writer.ts";

/** The nodes and members that the config should list. */
export interface Wish {
  readonly nodes: readonly string[];
  readonly members: readonly string[];
}

export interface Stage extends AsyncDisposable {
  /** All hosts: n1 to n6. */
  readonly hosts: readonly string[];
  /**
   * Service-specific phrases for the narration: how a new member joins, how a wiped member is repaired, and
   * what became of failed writes.
   */
  readonly words: { readonly join: string; readonly wiped: string; readonly failed: string };
  /** Writes the config. */
  desire(wish: Wish): void;
  /** `quorate plan`, which prints the plan. */
  plan(): Promise<void>;
  /** `quorate apply`, which prints its steps; throws unless it exits with 0. */
  apply(): Promise<void>;
  /** `quorate apply` as a timer runs it; throws unless it changes nothing and prints nothing. */
  rest(): Promise<void>;
  /** Runs `quorate status`, which prints its tables. */
  status(): Promise<void>;
  /** The output of `quorate status -o html`. */
  page(): Promise<string>;
  /**
   * Starts a client that writes to one of these hosts, and moves to the next host after a failed write.
   * Returns a description of the client.
   */
  write(hosts: readonly string[]): Promise<string>;
  /** If a client is running, waits until its writes are acknowledged. */
  goesOn(): Promise<void>;
  /** Kills the member's process until it stays down, and returns a description of what happened. */
  kill(host: string): Promise<string>;
  /** Stops the member's process, and deletes its data. */
  reinstall(host: string): Promise<void>;
  /** Powers the host off permanently. */
  powerOff(host: string): Promise<void>;
  /** Returns the member list as the service itself reports it, independently of Quorate. */
  witness(host: string): Promise<string>;
  /** Stops the client, and checks that this host has every acknowledged write. */
  judge(host: string): Promise<WriteSummary>;
}

/** The services that the demo can show. */
export const kinds = ["etcd", "zookeeper", "ceph-mon"] as const;
export type Kind = typeof kinds[number];

/** Returns the service's entry in the config, without `members`. */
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
