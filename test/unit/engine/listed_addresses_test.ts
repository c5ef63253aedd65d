/** Source: https://github.com/bitnami/charts/issues/14100 */
import assert from "node:assert/strict";
import { listedEndpoints } from "../../../plugins/kafka-kraft/advertised.ts";
import { listedAddresses } from "../../../plugins/zookeeper/address.ts";
import { atListedAddresses } from "../../../src/engine/probes/network_paths.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { cluster, target } from "../core_samples.ts";

const held = cluster(target("n1 n2"), "n1 n2");
const facts = held.nodes.n1 ?? assert.fail();
const second: NodeFacts = {
  ...facts,
  settings: { "node.id": "2" },
  data: { ...facts.data, identity: { clusterId: "c", memberId: "2" } },
};
const configured = [{ from: "n1", to: "n2", address: "10.0.0.12", port: 9093, use: "peer" }] as const;
const stored = {
  id: "2",
  name: "n2",
  role: "voter",
  peerUrls: ["http://127.0.0.1:9093"],
  clientUrls: [],
} as const;

const sources = [
  { name: "a stored member list", service: {}, own: { storedMembers: [stored] } },
  {
    name: "Kafka's static voters",
    service: { listedAt: listedEndpoints },
    own: { settings: { "controller.quorum.voters": "12@n1:9093,2@127.0.0.1:9093" } },
  },
  {
    name: "zoo.cfg",
    service: { listedAt: listedAddresses },
    own: { settings: { "server.2": "127.0.0.1:9093:participant;2181" } },
  },
] as const;

for (const { name, service, own } of sources) {
  Deno.test(`atListedAddresses() uses the address in ${name}, unless the member is healthy`, () => {
    const nodes = { n1: { ...facts, view: undefined, ...own }, n2: second };
    assert.deepEqual(atListedAddresses(service, { ...held, nodes, members: [] }, configured), [{
      ...configured[0],
      address: "127.0.0.1",
      // With the configured address, the member on the testing node itself would answer the test.
      configured: "10.0.0.12",
    }]);
    assert.deepEqual(atListedAddresses(service, { ...held, nodes }, configured), configured);
  });
}
