/** Quorate waits for a transient fault to clear, and reports the fault if the wait times out. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { cluster, input, type Over, target, unreachable } from "../core_samples.ts";
import { crashed, judge, over, text, three } from "./judge.ts";

Deno.test("a transient fault is waited for, and causes a refusal if it outlasts the wait", () => {
  const unknown: Over = { members: { n3: { health: "unknown" } }, nodes: { n3: unreachable } };
  assert.equal(judge(three, three, unknown, { mayWait: true }), "wait S24");
  assert.equal(judge(three, three, unknown), "refused S24");
  const starting = over(["n2"], { process: "yes" });
  assert.equal(
    judge("n1 n2 n3 n4", three, starting, { mayWait: true }),
    "wait S5",
    "it holds back what comes later",
  );
  assert.equal(judge("n1 n2 n3 n4", three, starting), "add n4");
});

Deno.test("a running member that is to leave is not taken for dead after a brief fault", () => {
  const ill = over(["n3"], { process: "yes" });
  assert.equal(judge("n1 n2 n4", three, ill, { mayWait: true }), "wait S5");
  assert.equal(judge("n1 n2", three, ill, { mayWait: true }), "wait S5");
  assert.equal(judge("n1 n2 n4", three, ill), "replace n3→n4 dead");
  assert.equal(judge("n1 n2 n4", three, crashed("n3"), { mayWait: true }), "replace n3→n4 dead");
  assert.equal(judge("n1 n2 n4", three, over(["n3"], unreachable), { mayWait: true }), "replace n3→n4 dead");
});

Deno.test("a plugin's transient objection leads to another check", () => {
  const reason = { kind: "notServing", node: "n2" } as const;
  const stop = { rule: "S24", evidence: "n2 did not serve yet", unblock: "wait", reason } as const;
  const of = (passes: boolean): Input["judge"] => ({
    drift: () => ({ settings: {} }),
    forbids: () => ({ ...stop, passes }),
  });
  const verdict = (passes: boolean, mayWait: boolean) =>
    judge("n1 n2 n3 n4", three, {}, { judge: of(passes), mayWait });
  assert.equal(verdict(true, true), "wait S24");
  assert.equal(verdict(true, false), "refused S24");
  assert.equal(verdict(false, true), "refused S24");
});

Deno.test("any conflict stops all changes, and only differing member lists are checked again", () => {
  const t = target("n1 n2 n3 n4");
  const about = { evidence: "e", unblock: "u", reason: { kind: "listsDiffer", nodes: [] } } as const;
  const with_ = (rule: Refusal["rule"], mayWait: boolean) =>
    text(
      classify(
        input(t, { ...cluster(t, three), conflicts: [{ rule, ...about }] }, { mayWait }),
      ),
    );
  assert.deepEqual([with_("S2", true), with_("S2", false)], ["wait S2", "refused S2"]);
  assert.deepEqual([with_("S3", true), with_("S3", false)], ["refused S3", "refused S3"]);
});
