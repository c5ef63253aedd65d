/** Which former settings a started member is compared with. */
import assert from "node:assert/strict";
import { RunMemory } from "../../../src/engine/memory/run_memory.ts";
import { awaitSettings } from "../../../src/engine/change/settings_review.ts";
import { etcdEffective } from "../../../plugins/etcd/settings/inspection.ts";
import { unplannedDifferences } from "../../../src/rules/reports/changed_settings.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { memberOn, stepContext } from "../../../src/model/facts/observation.ts";
import { cluster, empty, host, sick } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { world } from "./world.ts";

const FORMER = { values: { heap: "1G" }, sockets: ["10.0.0.3:2379"], advertised: [] };

/** The settings that are kept for the comparison, when n3 is started with these facts. */
async function comparedWith(facts: Partial<NodeFacts>): Promise<unknown> {
  const { run, target } = world("n1 n2 n3");
  const stored = new RunMemory(run.outside.store, undefined);
  stored.now = { attempts: {}, settings: { n3: { run: "1@a", effective: FORMER } } };
  const seen = cluster(target, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: facts } });
  const member = memberOn(seen, "n3") ?? assert.fail();
  const change = { case: "repairCrashed", member, node: host("n3") } as const;
  const asking = { ...run, outside: { ...run.outside, ask: () => Promise.resolve({}) } };
  const steps = fakeService.steps(change, stepContext(target, seen));
  await awaitSettings({ run: asking, stored, emit: () => {}, request: undefined }, change, steps, seen);
  assert.ok(stored.now.settings?.n3?.awaited);
  return stored.now.settings.n3.effective;
}

Deno.test("a member on a wiped disk is compared with its former process", async () => {
  assert.deepEqual(await comparedWith(empty), FORMER);
});

Deno.test("a member on a new host is not compared with the process of the former host", async () => {
  assert.equal(await comparedWith({ ...empty, latch: "none" }), undefined);
});

Deno.test("a planned setting is no surprise under the other name that the member reports", async () => {
  const { run, target } = world("n1 n2 n3");
  const stored = new RunMemory(run.outside.store, undefined);
  const seen = cluster(target, "n1 n2 n3");
  const settings = { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "1h" };
  const member = memberOn(seen, "n3") ?? assert.fail();
  const change = { case: "repairConfig", member, node: host("n3"), settings, latchOnly: false } as const;
  const service = { ...fakeService, effective: etcdEffective };
  const asking = { ...run, service, outside: { ...run.outside, ask: () => Promise.resolve({}) } };
  const steps = fakeService.steps(change, stepContext(target, seen));
  await awaitSettings({ run: asking, stored, emit: () => {}, request: undefined }, change, steps, seen);
  const after = { ...FORMER, values: { ...FORMER.values, ETCD_CORRUPT_CHECK_TIME: "1h" } };
  assert.deepEqual(unplannedDifferences(FORMER, after, stored.now.settings?.n3?.awaited?.shown ?? []), []);
});
