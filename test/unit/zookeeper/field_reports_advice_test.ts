/** What the rules advise for the causes that the ZooKeeper plugin names. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { assessmentJson } from "../../../src/report/assessment_json.ts";
import { classify } from "../../../src/classify/classify.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import type { NodeFacts, Notice } from "../../../src/model/facts/node.ts";
import { plainText } from "../../../src/report/lines.ts";
import { statement } from "../../../src/report/recovery_prompt.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import {
  cluster,
  clusterId,
  holds,
  input,
  latch,
  place,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const t = target("n1 n2 n3", "n1 n2 n3");
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const electing = (node: string, voters: string, ...notices: Notice[]): Partial<NodeFacts> => ({
  ...holds(id(node)),
  ...latch(id(node), voters),
  process: "yes",
  view: view(id(node).memberId, { linearizable: "no", local: "no" }),
  notices,
});
const slow: Notice = { code: "unit", text: "it outlasts initLimit", cure: "raise initLimit" };
const lost = {
  "after the loss of the leader": { n1: electing("n1", "n1 n2 n3", slow), n2: electing("n2", "n1 n2 n3") },
  "while a recovered server gets its second voter": {
    n1: electing("n1", "n1", slow),
    n2: { ...electing("n2", "n1"), latch: "none" },
  },
} as const;

// https://servicesunavailable.wordpress.com/2014/11/ and http://efod.se/zookeeper-initlimit/
for (const [when, nodes] of Object.entries(lost)) {
  Deno.test(`a slow synchronization ${when} gets a fix, and no advice to recover`, () => {
    const seen = cluster(t, "", { nodes: { ...nodes, n3: unreachable }, state: "lost" });
    const i = input(t, seen);
    const ways = wayOut(i, classify(i)).ways.filter(({ isLastResort }) => !isLastResort);
    assert.deepEqual(ways.map(({ text }) => text), ["on n1: raise initLimit"]);
  });
}

Deno.test("the JSON marks a recovery as the last resort while a fix is known", () => {
  const nodes = { ...lost["after the loss of the leader"], n3: unreachable };
  const { ways } = assessmentJson(assess(input(t, cluster(t, "", { nodes, state: "lost" }))));
  const [fix, ...recoveries] = ways.map(({ isLastResort }) => isLastResort);
  assert.deepEqual([fix, new Set(recoveries)], [undefined, new Set([true])]);
});

Deno.test("a forced recovery first says that the known cause may cost the quorum again", () => {
  const nodes = { ...lost["after the loss of the leader"], n3: unreachable };
  const seen = cluster(t, "", { nodes, state: "lost" });
  const disk = { log: { term: 2n, index: 9n }, answering: [] };
  const begins = judgeRecovery(t, seen, { n1: disk, n2: disk }, { gone: ["n3"], from: "n2" });
  assert.ok("kind" in begins);
  assert.match(
    statement(begins, undefined, seen).map(plainText).join(" ").replaceAll(/\s+/g, " "),
    /^ known cause n1: it outlasts initLimit\. .* second member joins try first on n1: raise initLimit begins with/,
  );
});

// https://github.com/zookeeper-user-group/zookeeper/issues/25
Deno.test("the advice for data without myid is to write the id, and does not blame the disk", () => {
  const n2: Partial<NodeFacts> = {
    process: "no",
    view: undefined,
    data: { state: "unknown", identity: "unknown", place, unreadable: true, why: "no myid" },
    notices: [{ code: "identity", text: "myid is missing", cure: "write 2 into myid" }],
  };
  const i = input(t, cluster(t, "n1 n2 n3", { nodes: { n2 }, members: { n2: { health: "unhealthy" } } }));
  const [first, second] = wayOut(i, classify(i)).ways;
  assert.deepEqual([first?.text, second?.rung], ["on n2: write 2 into myid", "rebuild"]);
});
