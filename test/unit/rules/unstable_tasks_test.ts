import assert from "node:assert/strict";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { stabilityOf } from "../../../src/observe/stability/window.ts";
import { CERTIFICATES } from "../../../src/playbook/certificates.ts";
import { waitsForStability } from "../../../src/rules/quorum/s30_unstable.ts";
import { cluster, host, input, target } from "../core_samples.ts";

Deno.test("instability holds up a routine task, but not the restart that loads new certificates", () => {
  const three = target("n1 n2 n3", "n1 n2 n3", { stabilizeMs: 5_000 });
  const wallMs = 1_000_000;
  const stability = stabilityOf([], [{ kind: "election", count: 4, sinceMs: wallMs, atMs: wallMs }], wallMs);
  const seen = { ...cluster(three, "n1 n2 n3"), stability };
  const due = { member: memberOn(seen, "n2") ?? assert.fail(), node: host("n2"), why: "", disturbs: true };
  const ruleAgainst = (task: string): string | undefined =>
    waitsForStability(input(three, seen, { wallMs }), { case: "task", task, ...due })?.rule;
  assert.equal(ruleAgainst("defrag"), "S30");
  assert.equal(ruleAgainst(CERTIFICATES), undefined);
});
