/** Without root on any node, the lack of root is the only problem. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assess.ts";
import { withoutRoot } from "../../../src/node/without_root.ts";
import { cluster, down, input, sick, target, unreachable } from "../core_samples.ts";

const THREE = target("n1 n2 n3");

Deno.test("without root, the verdict, the problem and the next action ask only for root", () => {
  const data = unreachable.data ?? assert.fail();
  const seen = cluster(THREE, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: down } });
  const nodes = Object.fromEntries(
    Object.values(seen.nodes).map((facts) => [facts.node, withoutRoot({ ...facts, data })]),
  );
  const { verdict, problems, ways, warnings } = assess(input(THREE, { ...seen, nodes }));
  const evidence = ["the SSH user on n1, n2, n3 is not root"];
  assert.deepEqual(verdict.kind === "refused" && verdict.refusals.map((one) => one.evidence), evidence);
  assert.deepEqual(problems.map((one) => one.evidence), evidence);
  assert.deepEqual(ways.map(({ remedies }) => remedies), [[{ do: "set", key: "ssh.become", value: "sudo" }]]);
  assert.deepEqual(warnings, []);
});
