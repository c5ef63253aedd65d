/**
 * Creates many small objects: `leases ADDRESS FROM TO` in etcd, or `znodes ADDRESS FROM TO` in ZooKeeper.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { Etcd3 } from "etcd3";
import { createRequest, inSession, multiRequest } from "../zookeeper_wire.ts";
import { LEASE_SECONDS, ZNODE_BYTES } from "./sizes.ts";

/** etcd permits 128 operations in a transaction. */
const LEASES_PER_BATCH = 125;
const ZNODES_PER_PARENT = 1_000;
const WRITE_MS = 60_000;

function* batches(from: number, to: number, size: number): Generator<readonly number[]> {
  for (let first = from; first < to; first += size) {
    yield Array.from({ length: Math.min(size, to - first) }, (_, offset) => first + offset);
  }
}

/** Each lease has one key. */
async function grantLeases(address: string, from: number, to: number): Promise<void> {
  const client = new Etcd3({ hosts: `http://${address}:2379` });
  for (const batch of batches(from, to, LEASES_PER_BATCH)) {
    const leases = await Promise.all(batch.map(() => client.leaseClient.leaseGrant({ TTL: LEASE_SECONDS })));
    const puts = leases.map(({ ID }) => ({ request_put: { key: Buffer.from(`leased/${ID}`), lease: ID } }));
    await client.kv.txn({ success: puts });
  }
  client.close();
}

async function createZnodes(address: string, from: number, to: number): Promise<void> {
  for (const [parent, ...children] of batches(from, to, ZNODES_PER_PARENT)) {
    const paths = [`/many-${parent}`, ...children.map((child) => `/many-${parent}/${child}`)];
    const creations = paths.map((path) => createRequest(path, randomBytes(ZNODE_BYTES)));
    const answer = await inSession(address, WRITE_MS, multiRequest(creations));
    if (!answer.includes(`/many-${parent}`)) throw new Error(`ZooKeeper has not created /many-${parent}`);
  }
}

const [kind, address = "", from, to] = Deno.args;
await (kind === "leases" ? grantLeases : createZnodes)(address, Number(from), Number(to));
