/** Two services of one name on the same hosts. */
import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { namesake } from "../../../src/rules/identity/s03_namesake.ts";
import { cluster, clusterId, holds, latch, place, target } from "../core_samples.ts";

const t = target("n1 n2 n3");
/** The node has the latch of the other service, and no data directory for this service. */
const theirs: Partial<NodeFacts> = {
  ...latch({ clusterId, memberId: "a1" }),
  process: "no",
  data: { state: "unknown", identity: "none", place: { dataPath: "/var/lib/other", fsId: "1" } },
};
const lost = (nodes: Readonly<Record<string, Partial<NodeFacts>>>) =>
  namesake(t, { ...cluster(t, "n1 n2 n3", { state: "lost", nodes }), members: [] });

Deno.test("latches of data at another place are those of another service, not of lost members", () => {
  const [found, ...more] = lost({ n1: theirs, n2: theirs, n3: theirs });
  assert.deepEqual([found?.rule, more], ["S3", []]);
  assert.match(
    found?.evidence ?? "",
    /on n1, n2, n3: its data is in \/var\/lib\/data, but .* \/var\/lib\/other/,
  );
  assert.deepEqual(found?.reason, { kind: "foreignData", node: "n1", cluster: clusterId });
});

Deno.test("a wiped or moved disk is not taken for that of another service", () => {
  const wiped: Partial<NodeFacts> = { ...theirs, data: { state: "empty", identity: "none", place } };
  assert.deepEqual(lost({ n1: wiped, n2: wiped, n3: wiped }), []);
  const own = { ...latch({ clusterId, memberId: "a2" }), ...holds({ clusterId, memberId: "a2" }) };
  assert.deepEqual(lost({ n1: theirs, n2: own, n3: own }), []);
});
