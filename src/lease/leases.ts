/**
 * Leases of services in etcd. A process has one etcd lease, which it renews while it runs. Under that lease it creates a
 * key for each service that it works on. So a manager that dies, freezes or is cut off loses all its services within the
 * TTL. The revision that created a key is the fencing token, which grows with each new holder.
 *
 * If the lease store does not answer, or is full, a service is refused with exit code 3, because another manager may be
 * working on it.
 *
 * The exception is the service that is the lease store itself, which could otherwise never be started or repaired. It
 * falls back to the node locks. That is safe, because each change needs `flock` on a majority of the nodes, which only one
 * manager can hold (S20). A lease that another manager is seen to hold is still respected.
 *
 * @module
 */
import {
  type Lease,
  type LeaseHold,
  type LeaseReply,
  type Leases,
  nodeLocksOnly,
} from "../engine/locks/lease.ts";
import type { Clock } from "../engine/outside.ts";
import { advise } from "../model/advice/advise.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { EtcdConnection, Owner } from "./etcd.ts";
import { Unreachable } from "./unreachable.ts";

/** The calls to etcd, which tests replace. */
export type Keeper = Pick<
  EtcdConnection,
  "grant" | "renew" | "revoke" | "claim" | "owner" | "release" | "close"
>;

interface LeasesOptions {
  readonly ttlMs: number;
  /** The prefix of each service's key. */
  readonly prefix: string;
  /** The name of this manager, as "host:pid since …". */
  readonly holder: string;
  readonly clock: Clock;
}

/** How long the check of a held lease is retried. An election of the lease store takes up to three seconds. */
const PATIENCE_MS = 6_000;
const PAUSE_MS = 500;

/** All leases of one process in one etcd. Nothing is connected before the first is taken. */
export class EtcdLeases {
  #lease: Promise<string> | undefined;
  /** The id of that lease, once it is granted. */
  #id: string | undefined;
  #etcd: Promise<Keeper> | undefined;
  #renewer: ReturnType<typeof setInterval> | undefined;

  constructor(readonly options: LeasesOptions, readonly connect: () => Promise<Keeper>) {}

  /** The lease of one service. `isLeaseStore`: this service is the etcd that stores the leases. */
  of(service: string, isLeaseStore: boolean): Leases {
    return { take: () => this.#take(service, isLeaseStore) };
  }

  /** Releases all leases, and disconnects. */
  async close(): Promise<void> {
    clearInterval(this.#renewer);
    const etcd = await this.#etcd?.catch(() => undefined);
    if (etcd === undefined) return;
    const lease = await this.#lease?.catch(() => undefined);
    // If this fails, the lease expires within its TTL.
    if (lease !== undefined) await etcd.revoke(lease).catch(() => {});
    etcd.close();
  }

  async #take(service: string, isLeaseStore: boolean): Promise<LeaseReply> {
    const key = this.options.prefix + service;
    let etcd: Keeper;
    try {
      etcd = await (this.#etcd ??= this.connect());
    } catch (error) {
      // An unreadable file of `lock:` is a local error. The store may be healthy, so no service falls back to the node locks.
      return { kind: "refused", refusal: leaseUnknown(service, errorText(error)) };
    }
    try {
      for (let expired: string | undefined;;) {
        const lease = await this.#granted(etcd, expired);
        const owner = await etcd.claim(key, this.options.holder, lease);
        if (owner === "ended") {
          // The lease has expired, for example while this process was frozen. One new lease is tried.
          if (expired !== undefined) return { kind: "busy", holder: "nobody: the lease expired immediately" };
          expired = lease;
          continue;
        }
        if (owner.lease !== lease) return { kind: "busy", holder: owner.value };
        return { kind: "held", lease: this.#held(etcd, service, key, owner, isLeaseStore) };
      }
    } catch (error) {
      const why = errorText(error);
      return isLeaseStore
        ? { kind: "held", lease: nodeLocksOnly(why) }
        : { kind: "refused", refusal: leaseUnknown(service, why) };
    }
  }

  /** The lease of this process. It is granted at the first use, and again if `expired` is its id. */
  #granted(etcd: Keeper, expired?: string): Promise<string> {
    if (this.#lease === undefined || (expired !== undefined && this.#id === expired)) {
      clearInterval(this.#renewer);
      const { ttlMs } = this.options;
      const granting = etcd.grant(Math.ceil(ttlMs / 1000));
      this.#id = undefined;
      this.#lease = granting;
      granting.then((id) => {
        this.#id = id;
        // A failed renewal is repeated at the next interval. The check before each step notices if the lease has expired.
        const renewer = setInterval(() => void etcd.renew(id).catch(() => {}), ttlMs / 3);
        Deno.unrefTimer(renewer);
        this.#renewer = renewer;
      }, () => {
        if (this.#lease === granting) this.#lease = undefined;
      });
    }
    return this.#lease;
  }

  #held(etcd: Keeper, service: string, key: string, { lease, token }: Owner, isLeaseStore: boolean): Lease {
    const { clock } = this.options;
    // If this service is the lease store and has stopped answering, its repair must not wait for the store before each step.
    let isSilent = false;
    const holds = async (): Promise<LeaseHold> => {
      if (isSilent) return { kind: "held" };
      for (let since: number | undefined;;) {
        try {
          const owner = await etcd.owner(key, !isLeaseStore);
          if (owner?.lease === lease && owner.token === token) return { kind: "held" };
          return { kind: "lost", holder: owner?.value ?? "nobody: the lease has expired" };
        } catch (error) {
          if (isLeaseStore) {
            isSilent = true;
            return { kind: "held" };
          }
          // The wait starts at the first failure, because a process that was frozen during the call would have no time left.
          since ??= clock.now();
          if (!(error instanceof Unreachable) || clock.now() - since > PATIENCE_MS) {
            return { kind: "refused", refusal: leaseUnknown(service, errorText(error)) };
          }
          await clock.sleep(PAUSE_MS);
        }
      }
    };
    return { token, holds, [Symbol.asyncDispose]: () => etcd.release(key, token).catch(() => {}) };
  }
}

const errorText = (error: unknown): string => error instanceof Error ? error.message : String(error);

const leaseUnknown = (service: string, why: string): Refusal => ({
  rule: "S20",
  evidence:
    `it is unknown whether another management node is working on ${service}, because the etcd cluster that stores the leases does not answer: ${why}`,
  unblock: advise(
    { make: ["the etcd under `lock:` in the config", "reachable"], soThat: "this machine can connect" },
    "or",
    { if: "you have only one management node", removeKey: "`lock:`" },
  ),
  reason: { kind: "leaseUnknown" },
});
