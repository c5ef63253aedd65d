/** After a start, a wait first lets the member open its ports. */
import assert from "node:assert/strict";
import type { HostNode } from "../../../mod.ts";
import { fakeService } from "../fake_service.ts";
import { exited, world } from "./world.ts";

/** Repairs the crashed n3, and returns what happened after its start. `answer` is that of the wait for the ports. */
async function afterStart(unit: object, answer: Promise<ReturnType<typeof exited>>) {
  const w = world("n1 n2 n3");
  await w.apply();
  w.kill("n3");
  const happened: string[] = [];
  w.onRun = () => happened.length = 0;
  const check = async (_service: unknown, node: HostNode) => {
    happened.push("check");
    const facts = await w.check(node);
    return { ...facts, unit: { ...facts.unit, ...unit } };
  };
  const run = (node: string, script: string) => {
    happened.push(`${node}: ${script.trim().split("\n").at(-1)}`);
    return answer;
  };
  const ports = () => [{ port: 1, use: "peer", onlyLeader: true }, { port: 2, use: "peer" }] as const;
  const { outcome } = await w.apply({
    ...w.runWith({ checks: { check }, fleet: { run } }),
    service: { ...fakeService, ports },
  });
  assert.equal(outcome, "converged");
  return happened;
}

const answers = {
  "succeeds": Promise.resolve(exited(0)),
  "fails": Promise.resolve(exited(1)),
  "never ends": new Promise<never>(() => {}),
};
for (const [what, answer] of Object.entries(answers)) {
  Deno.test(`all nodes are checked after a wait for the ports that ${what}`, async () => {
    const happened = await afterStart({ isActiveAtOnce: true }, answer);
    assert.deepEqual(happened.slice(0, 4), [
      `n3: quorate_await_ports ${fakeService.unit} 2 && quorate_await_idle ${fakeService.unit}`,
      "check",
      "check",
      "check",
    ]);
  });
}

Deno.test("a unit that reports its readiness is checked at once", async () => {
  assert.deepEqual(new Set(await afterStart({}, answers.succeeds)), new Set(["check"]));
});
