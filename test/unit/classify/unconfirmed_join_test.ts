/** What Quorate does and reports while a node has the mark of a join. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  idOf,
  input,
  place,
  sick,
  target,
  unreachable,
} from "../core_samples.ts";
import { judge, three } from "./judge.ts";

const FOUR = "n1 n2 n3 n4";
const sample = cluster(target(FOUR), FOUR);
const join = { clusterId, witnesses: three.split(" ").map((node) => idOf(sample, node)), committed: {} };

Deno.test("a join is confirmed before a witness leaves, also if the joiner is to leave too", () => {
  for (const desired of ["n2 n3 n4", "n2 n3 n5"]) {
    assert.equal(judge(desired, FOUR, { nodes: { n4: { join } } }), "repairConfig n4 latch");
  }
});

Deno.test("a healthy witness stays while the join cannot be confirmed", () => {
  assert.equal(judge("n2 n3 n4", FOUR, { nodes: { n4: { notRoot: true } } }), "remove n1");
  assert.match(judge("n2 n3 n4", FOUR, { nodes: { n4: { join, notRoot: true } } }), /^refused .*S8/);
});

Deno.test("an unconfirmed join holds back no repair", () => {
  const n4 = { join, notRoot: true } as const;
  const members = { n1: sick };
  assert.equal(judge(FOUR, FOUR, { members, nodes: { n4, n1: down } }), "repairCrashed n1");
  assert.equal(judge(FOUR, FOUR, { members, nodes: { n4, n1: empty } }), "repairWiped n1");
  assert.equal(judge("n2 n3 n4", FOUR, { members, nodes: { n4, n1: down } }), "remove n1");
});

const stopped: Partial<NodeFacts> = {
  process: "no",
  fenced: "yes",
  impostor: "joiner",
  data: { state: "blank", identity: "none", place },
  join: { ...join, servedAlone: true },
};
const setAside: Partial<NodeFacts> = { ...empty, join: { ...join, servedAlone: true, keptIn: "/kept" } };

function reportsOf(desired: string, over: Parameters<typeof cluster>[2], paused = false): readonly string[] {
  const wanted = target(desired, FOUR, { paused });
  const { problems, standing } = assess(input(wanted, cluster(wanted, three, over)));
  const texts = [problems, standing].map((list) =>
    list.filter(({ reason }) => reason?.kind === "joinerServedAlone").map(({ evidence }) => evidence)
  );
  assert.deepEqual(texts[0], texts[1]);
  return texts[0] ?? [];
}

Deno.test("screens and alerts name a stopped joiner and its data once, whatever else is wrong", () => {
  const nodes = { n1: unreachable, n2: unreachable, n3: down, n4: stopped };
  const outage = reportsOf(FOUR, { state: "lost", nodes, members: { n1: sick, n2: sick, n3: sick } });
  assert.match(outage.join("\n"), /^n4 .* Quorate has stopped it\..* is in \/var\/lib\/data on n4$/);
  for (const paused of [false, true]) {
    assert.match(
      reportsOf(FOUR, { nodes: { n4: setAside } }, paused).join("\n"),
      /^n4 .* is in \/kept on n4$/,
    );
  }
  assert.deepEqual(reportsOf(three, { nodes: { n4: setAside } }), []);
});
