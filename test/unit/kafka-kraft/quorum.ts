/** A quorum of three controllers from the answers of real ones, and an empty fourth node. n2 leads. */
import assert from "node:assert/strict";
import type { Asks, HostNode, Member, NodeFacts, Observation } from "quorate";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { bound, type Subject } from "../../../src/authoring/testing/subject.ts";
import { observe } from "../../../src/observe/observe.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import captured from "./asks-4.4.0.json" with { type: "json" };

export { AUTO_JOIN } from "../../../plugins/kafka-kraft/wire/requests.ts";

const host = (number: number): HostNode => ({
  name: `n${number}`,
  host: `n${number}`,
  address: `10.90.186.1${number}`,
  labels: {},
});
export const [n1, n2, n3, n4] = [host(1), host(2), host(3), host(4)];
export const N3 = "3003:VdTYIiHLEx592OXoUtaFHw";

export const serviceWith = (options: NonNullable<Subject["options"]>) =>
  bound({ plugin: kafkaKraft, options }).service;
const service = serviceWith({});

export function factsOf(node: HostNode, asks: Asks): NodeFacts {
  const { view, disk, details, settings, running } = service.read(asks, node);
  const empty = sampleNode(node.name);
  const data = typeof disk === "object"
    ? { ...empty.data, state: "present", identity: disk } as const
    : empty.data;
  const process = view === undefined ? "no" : "yes";
  return { ...empty, view, data, details, settings, process, ...running && { running } };
}

/** n3 is stopped, unless `isHealthy` is set. */
export function quorumOf({ isHealthy = false } = {}): Observation {
  const third = isHealthy ? { ...captured.follower, disk: captured.stopped.disk } : captured.stopped;
  const facts = {
    n1: factsOf(n1, captured.follower),
    n2: factsOf(n2, captured.leader),
    n3: factsOf(n3, { ...third, settings: captured.stopped.settings }),
    n4: sampleNode("n4"),
  };
  return observe(service, [n1, n2, n3, n4], { facts, peers: {}, at: 0 });
}

export function withFacts(
  seen: Observation,
  changes: Readonly<Record<string, Partial<NodeFacts>>>,
): Observation {
  const nodes = Object.values(seen.nodes).map((facts) => [facts.node, { ...facts, ...changes[facts.node] }]);
  return { ...seen, nodes: Object.fromEntries(nodes) };
}

export const memberOf = (seen: Observation, node: string): Member =>
  seen.members.find((member) => member.node === node) ?? assert.fail(`${node} has no member`);
