/** The guard of the step that removes a fence before a join. */
import assert from "node:assert/strict";
import { guarded } from "../../../src/engine/steps/guard_and_rules.ts";
import type { Execution } from "../../../src/engine/steps/step_context.ts";
import type { Probe } from "../../../src/playbook/dsl/probe.ts";
import { effect, node, run, running, sh, step } from "../../../mod.ts";
import { host } from "../core_samples.ts";

/** Returns the guard's verdict when the cached facts, and the next `seenIn` checks, show n4 as running. */
async function verdict(seenIn: number, active = "inactive"): Promise<string> {
  let checks = 0;
  const view = {
    ask: (_: Probe) => Promise.resolve(checks <= seenIn ? "yes" : "no"),
    invalidate: () => void checks++,
    newest: { members: [], nodes: { n4: { unit: { active } } } },
  };
  const n4 = host("n4");
  const stage = step("stage:n4", run(sh`stage`), {
    on: node(n4),
    effect: effect("unfences", n4),
    unless: running(n4),
  });
  return (await guarded(Object.assign({} as Execution, { view }), stage)).kind;
}

Deno.test("the test process of a preflight does not keep a joining node fenced", async () => {
  assert.equal(await verdict(0), "go");
  assert.equal(await verdict(2), "go");
  assert.equal(await verdict(2, "active"), "already");
  assert.equal(await verdict(Infinity), "already");
});
