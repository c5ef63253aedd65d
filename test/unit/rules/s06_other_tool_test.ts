/** S6 while another tool, such as kubeadm, runs on a node. */
import assert from "node:assert/strict";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { cluster, target } from "../core_samples.ts";

Deno.test("no member is restarted once another tool has started on any node", () => {
  const seen = cluster(target("n1 n2 n3"), "n1 n2 n3");
  const busy = { ...seen, nodes: { ...seen.nodes, n3: { ...seen.nodes.n3!, otherTool: "kubeadm" } } };
  const restart = { does: "restarts", node: "n2" } as const;
  assert.equal(forbidsEffect(seen, restart), undefined);
  assert.match(forbidsEffect(busy, restart)?.evidence ?? "", /kubeadm is running on n3/);
});
