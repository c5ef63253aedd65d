import assert from "node:assert/strict";
import { peerAddressesOf } from "../../../../src/features/certs/peer_addresses.ts";
import type { Reply } from "../../../../src/model/io/fleet.ts";
import type { HostNode } from "../../../../src/model/facts/node.ts";

const hostNode = (name: string): HostNode => ({ name, host: name, address: `${name}.example`, labels: {} });

/** The addresses of n1, if each node resolves its name to these addresses. */
function addressesIf(resolved: Readonly<Record<string, readonly string[]>>): Promise<readonly string[]> {
  const run = (name: string): Promise<Reply> => {
    const lines = (resolved[name] ?? []).map((address) => `${address} STREAM n1.example\n`);
    const stdout = new TextEncoder().encode(lines.join(""));
    return Promise.resolve({
      kind: "exited",
      code: lines.length > 0 ? 0 : 2,
      stdout,
      stderr: new Uint8Array(),
    });
  };
  return peerAddressesOf({ run }, hostNode("n1"), Object.keys(resolved).map(hostNode));
}

Deno.test("peerAddressesOf() returns what the other nodes agree on, whatever the node itself resolves", async () => {
  const resolved = { n1: ["192.0.2.99"], n2: ["192.0.2.1", "192.0.2.66"], n3: ["192.0.2.1"], n4: [] };
  assert.deepEqual(await addressesIf(resolved), ["192.0.2.1"]);
});

Deno.test("peerAddressesOf() asks a single node itself, and drops a loopback address", async () => {
  assert.deepEqual(await addressesIf({ n1: ["127.0.1.1", "192.0.2.1"] }), ["192.0.2.1"]);
});
