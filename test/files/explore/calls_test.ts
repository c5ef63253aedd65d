import assert from "node:assert/strict";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { expectedHarms, HARMS_OF_VALUES } from "../../explore/calls.ts";
import { conditions } from "../../explore/conditions.ts";
import { eventsOf, scenarioOf } from "../../explore/scenario.ts";
import { services } from "../../explore/services.ts";
import { needlessAmong } from "../../harms.ts";

Deno.test("each condition and event of explore states whether it may need an operator", () => {
  const tables = [conditions, ...Object.keys(services).map(eventsOf)];
  assert.deepEqual(new Set(Object.keys(HARMS_OF_VALUES)), new Set(tables.flatMap(Object.keys)));
});

Deno.test("needlessAmong() accepts missing data and its consequences only before the adoption", () => {
  const texts = { evidence: "", unblock: "" };
  const refusals: readonly Refusal[] = [
    { ...texts, rule: "S3", reason: { kind: "dataMissing", node: "n3", member: "a3" } },
    { ...texts, rule: "S7", reason: { kind: "marginAtRisk", step: "removes", of: "n1", members: ["a3"] } },
  ];
  const needlessIn = (line: string) => needlessAmong(refusals, expectedHarms(scenarioOf(line)));
  assert.deepEqual(needlessIn("etcd event=reinstall-host@leader"), refusals);
  assert.deepEqual(needlessIn("etcd event=reinstall-host@leader adopt=after"), []);
});
