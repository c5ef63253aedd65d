/**
 * Fills a cluster: `KIND ADDRESS FROM TO`. The kinds are `values` and `leases` for etcd, and `znodes` for ZooKeeper.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { Etcd3 } from "etcd3";
import { createRequest, GET_DATA, inSession, int, multiRequest, text } from "../zookeeper_wire.ts";
import { LEASE_SECONDS, VALUES_PER_MEGABYTE, ZNODE_BYTES } from "./sizes.ts";

/** etcd permits 128 operations in a transaction. */
const LEASES_PER_BATCH = 125;
const VALUES_PER_BATCH = 16;
const ZNODES_PER_PARENT = 1_000;
const WRITE_MS = 60_000;

function* batches(from: number, to: number, size: number): Generator<readonly number[]> {
  for (let first = from; first < to; first += size) {
    yield Array.from({ length: Math.min(size, to - first) }, (_, offset) => first + offset);
  }
}

/** Uses gRPC, because etcd's JSON gateway takes minutes to decode gigabytes. */
async function putValues(address: string, from: number, to: number): Promise<void> {
  const client = new Etcd3({ hosts: `http://${address}:2379` });
  for (const batch of batches(from, to, VALUES_PER_BATCH)) {
    await Promise.all(
      batch.map((index) => client.put(`large-${index}`).value(randomBytes(1e6 / VALUES_PER_MEGABYTE)).exec()),
    );
  }
  client.close();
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
    const data = randomBytes(ZNODE_BYTES);
    const creations = paths.map((path, index) =>
      createRequest(path, index === 0 ? data : randomBytes(ZNODE_BYTES))
    );
    await commit(address, multiRequest(creations), `/many-${parent}`, data);
  }
}

/** A busy server may drop the connection. The transaction is repeated until its znode `path` has this data. */
async function commit(address: string, transaction: Uint8Array[], path: string, data: Buffer): Promise<void> {
  const read = [int(GET_DATA), text(path), Uint8Array.of(0)];
  const deadline = Date.now() + WRITE_MS;
  while (Date.now() < deadline) {
    const answer = await inSession(address, WRITE_MS, transaction, read).catch(() => "");
    if (answer.includes(data.toString("latin1"))) return;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  throw new Error(`ZooKeeper has not created ${path}`);
}

const fillers = new Map([["values", putValues], ["leases", grantLeases], ["znodes", createZnodes]]);
const [kind = "", address = "", from, to] = Deno.args;
const fill = fillers.get(kind);
if (fill === undefined) throw new TypeError(`Cannot create "${kind}"`);
await fill(address, Number(from), Number(to));
