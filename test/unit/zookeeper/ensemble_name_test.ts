/** Source: https://issues.apache.org/jira/browse/ZOOKEEPER-2164 */
import assert from "node:assert/strict";
import { beforeItsName } from "../../../plugins/zookeeper/adopt/ensemble_name.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { ServiceView } from "../../../src/model/facts/node.ts";
import { cluster, input, target } from "../core_samples.ts";
import { view } from "../node/host.ts";
import { options } from "./options.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);
const unnamed = { latch: "none", details: { unnamed: true } } as const;
const verdict = classify(input(three, cluster(three, THREE, { nodes: { n1: unnamed } })));
const firstLatch = verdict.kind === "change" ? verdict.change : assert.fail(verdict.kind);

function serving(node: string) {
  const identity = cluster(three, THREE).nodes[node]?.data.identity;
  assert.ok(typeof identity === "object");
  return { ...unnamed, view: view({ identity }) };
}

/** The refusal while n3 runs, and gives this answer. */
function refusalWith(answer: Partial<ServiceView>, isAccounted: boolean) {
  const nodes = { n1: serving("n1"), n2: serving("n2"), n3: { latch: "none", view: view(answer) } } as const;
  const seen = cluster(three, THREE, { members: { n3: { health: "unhealthy" } }, nodes });
  const id = seen.members.find(({ node }) => node === "n3")?.id ?? "";
  return beforeItsName(firstLatch, seen, { ...options, unnamedData: isAccounted ? { n3: id } : {} });
}

Deno.test("beforeItsName() accepts a stuck server only if init has accounted for its data", () => {
  assert.equal(refusalWith({ local: "no" }, true), undefined);
  assert.match(refusalWith({ local: "no" }, false)?.unblock ?? "", /^the server on n3 runs/);
});

Deno.test("beforeItsName() refuses while that server may serve clients of its own", () => {
  assert.equal(refusalWith({ local: "unknown", leaderless: "no" }, true)?.rule, "S22");
});
