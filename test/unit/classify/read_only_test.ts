/** A read-only service is observed, and never changed. */
import assert from "node:assert/strict";
import type { Input } from "../../../src/classify/input.ts";
import { recoveryRuledOut } from "../../../src/classify/no_quorum/recovery.ts";
import { sampleCase } from "../../../src/plan/sample.ts";
import { readOnly as readOnlyRule } from "../../../src/rules/policy/s23_paused.ts";
import { target } from "../core_samples.ts";
import { crashed, hosts, judge, three } from "./judge.ts";

const readOnly = { target: target(three, hosts, { readOnly: "it was started by hand" }) };
const unlatched = { nodes: { n1: { latch: "none" }, n2: { latch: "none" }, n3: { latch: "none" } } } as const;

Deno.test("a healthy read-only service is steady without latches, and with other settings", () => {
  assert.equal(judge(three, three, unlatched), "repairConfig n2 latch");
  assert.equal(judge(three, three, unlatched, readOnly), "steady");
  const drifting = { drift: () => ({ settings: { A: "b" } }), forbids: () => undefined };
  assert.equal(judge(three, three, {}, { ...readOnly, judge: drifting }), "steady");
});

Deno.test("each change and each request is refused for a read-only service", () => {
  assert.equal(judge("n1 n2 n3 n4", three, {}, readOnly), "refused S23");
  assert.equal(judge(three, three, crashed("n2"), readOnly), "refused S23");
  const task = { name: "defrag", everyMs: 1, requestedMs: 0, due: () => "due", steps: () => [] };
  const requests: Partial<Input>[] = [{ request: { do: "rebuild", node: "n2" } }, {
    tasks: [task],
    request: { do: "defrag", sinceMs: 0 },
  }];
  for (const request of requests) {
    assert.equal(judge(three, three, {}, { ...readOnly, ...request }), "refused S23");
  }
});

Deno.test("a read-only service does not block the maintenance of a host that has no member", () => {
  const maintain = (node: string) =>
    judge(three, three, {}, {
      ...readOnly,
      request: { do: "maintain", node, forMs: 1, token: "t", by: "me", why: "a test" },
    });
  assert.deepEqual([maintain("n4"), maintain("n3")], ["steady", "refused S23"]);
});

Deno.test("the advice for a read-only service that needs a new cluster does not assume a quorum", () => {
  const refusalOf = (kind: "add" | "recover" | "restore") =>
    readOnlyRule(readOnly.target, sampleCase(readOnly.target, kind).change);
  assert.match(refusalOf("add")?.unblock ?? "", /only while the others hold the quorum/);
  for (
    const refusal of [
      refusalOf("recover"),
      refusalOf("restore"),
      recoveryRuledOut({ ...readOnly, service: {} }),
    ]
  ) {
    const { unblock } = refusal ?? assert.fail();
    assert.match(unblock, /^the new cluster has to be started by hand.* stop all members.*policy\.readOnly/);
    assert.doesNotMatch(unblock, /hold the quorum/);
  }
});
