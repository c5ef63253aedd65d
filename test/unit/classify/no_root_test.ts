/** Without root on any node, the lack of root is the only problem. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Assessment } from "../../../src/model/problems/assessment.ts";
import { withoutRoot } from "../../../src/node/without_root.ts";
import { cluster, down, input, type Over, sick, target, unreachable } from "../core_samples.ts";

const THREE = target("n1 n2 n3");

function assessedWithoutRoot(over: Over): Assessment {
  const data = unreachable.data ?? assert.fail();
  const seen = cluster(THREE, "n1 n2 n3", over);
  const nodes = Object.fromEntries(
    Object.values(seen.nodes).map((facts) => [facts.node, withoutRoot({ ...facts, data })]),
  );
  return assess(input(THREE, { ...seen, nodes }));
}

const EVIDENCE = ["the SSH user on n1, n2, n3 is not root"];

Deno.test("without root, the verdict and the next action ask only for root, although a member is down", () => {
  const { verdict, ways } = assessedWithoutRoot({ members: { n3: sick }, nodes: { n3: down } });
  assert.deepEqual(verdict.kind === "refused" && verdict.refusals.map((one) => one.evidence), EVIDENCE);
  assert.deepEqual(ways.map(({ remedies }) => remedies), [[{ do: "set", key: "ssh.become", value: "sudo" }]]);
});

Deno.test("the lack of root on all hosts of a healthy cluster is reported once", () => {
  const { problems, warnings } = assessedWithoutRoot({});
  assert.deepEqual([...problems, ...warnings].map((one) => one.evidence), EVIDENCE);
});
