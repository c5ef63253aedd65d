import assert from "node:assert/strict";
import { planCase } from "quorate/testing";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";

Deno.test("a plan counts the vote of a controller that no command registers", () => {
  const { quorumAfter } = planCase({ plugin: kafkaKraft }, "add", { node: "n4" });
  assert.deepEqual([quorumAfter.voters, quorumAfter.healthy], [4, 4]);
});
