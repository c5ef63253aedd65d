import assert from "node:assert/strict";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { joinNeeds } from "../../../src/engine/probes/join_needs.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { cluster } from "../core_samples.ts";

const { service: kafka, target } = bound({ plugin: kafkaKraft });
const { admitsOlder: _, ...released } = kafka;
const custom: Service = { ...released, admitsOlder: () => "unknown" };

/**
 * Returns the kinds of join that are refused for n4, if it has the version `installed` and the three members
 * run `running`.
 */
function refused(
  service: Service,
  installed: string,
  running: readonly string[],
  metadataLevel?: number,
  features: Readonly<Record<string, number>> = {},
): readonly string[] {
  const levels = Object.entries(features)
    .map(([name, level]) => [`feature.${name}`, { value: String(level), source: "the cluster's features" }]);
  const seen = cluster(target, "n1 n2 n3", {
    nodes: { n1: { details: { metadataLevel }, running: Object.fromEntries(levels) }, n4: { installed } },
  });
  const members = seen.members.map((member, at) => ({ ...member, version: running[at] ?? running[0] }));
  return joinNeeds(service, target.nodes[3] ?? assert.fail(), { ...seen, members })
    .filter(({ id }) => id === "cluster-version").flatMap(({ neededFor }) => neededFor);
}

Deno.test("with any plugin, a new member is refused only if its minor version is older than every member's", () => {
  assert.deepEqual(refused(custom, "1.9.0", ["1.10.0"]), ["replace"]);
  assert.deepEqual(refused(custom, "1.10.0", ["1.10.4"]), []);
  assert.deepEqual(refused(custom, "2.0.0", ["1.10.0"]), []);
  assert.deepEqual(refused(custom, "1.9.0", ["1.10.0", "1.9.1"]), []);
});

Deno.test("a plugin of an earlier release still admits an older node", () => {
  assert.deepEqual(refused(released, "1.9.0", ["1.10.0"]), []);
});

Deno.test("an older Kafka joins only if it supports the metadata.version in force", () => {
  assert.deepEqual(refused(kafka, "3.9.2", ["4.4.0"], 22), ["replace", "repair"]);
  assert.deepEqual(refused(kafka, "3.9.2", ["4.4.0"], 21), []);
  assert.deepEqual(refused(kafka, "3.9.2", ["4.4.0"]), ["replace"]);
});

Deno.test("an older Kafka must support the level of every other feature too", () => {
  const both = ["replace", "repair"];
  assert.deepEqual(refused(kafka, "3.9.2", ["4.4.0"], 21, { "kraft.version": 1, "group.version": 0 }), []);
  assert.deepEqual(refused(kafka, "3.9.2", ["4.4.0"], 21, { "group.version": 1 }), both);
  assert.deepEqual(refused(kafka, "4.1.0", ["4.4.0"], 27, { "share.version": 1 }), []);
  assert.deepEqual(refused(kafka, "4.1.0", ["4.4.0"], 27, { "streams.version": 1 }), both);
  assert.deepEqual(refused(kafka, "4.3.0", ["4.4.0"], 30, { "share.version": 2 }), both);
});

Deno.test("ZooKeeper 3.8 joins an ensemble of 3.9, and 3.4 does not", () => {
  const { service } = bound({ plugin: zookeeper });
  assert.deepEqual(refused(service, "3.8.0", ["3.9.3"]), []);
  assert.deepEqual(refused(service, "3.4.14", ["3.9.3"]), ["replace"]);
});
