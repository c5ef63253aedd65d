import assert from "node:assert/strict";
import { healthyRecord } from "../../../src/features/diagnosis/record.ts";
import { Host } from "../../unit/node/host.ts";

Deno.test("a node's healthy state opens although 0.7.0 has stored its varying facts", async () => {
  await using host = new Host();
  const facts = [{ topic: "setting" as const, name: "tickTime", value: "2000" }];
  const state = { node: "n1", atMs: 5, startedMs: 1, ownNames: ["n1"], topics: ["setting"], facts };
  const stored = { ...state, varying: ["setting tickTime"] };
  await healthyRecord(host.path("state"), "db", "n1").write(stored);
  assert.deepEqual(healthyRecord(host.path("state"), "db", "n1").read().value, state);
});
