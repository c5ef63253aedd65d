/** The parts of the plugin that follow from its table of settings. */
import assert from "node:assert/strict";
import { kafkaKraftOptions } from "../../../plugins/kafka-kraft/options_spec.ts";
import { EQUAL_NAMES, kafkaKraftSettings, namesWith } from "../../../plugins/kafka-kraft/settings/table.ts";
import { serviceWith } from "./quorum.ts";

Deno.test("no pattern hides a new setting of Kafka's controllers", () => {
  for (
    const name of ["controller.quorum.new", "metadata.new", "broker.new", "log.new", "feature.new.version"]
  ) {
    assert.equal(kafkaKraftSettings.rowOf(name), undefined, name);
  }
});

Deno.test("the config can decide each of Kafka's settings that must be equal, and none that places a node", () => {
  const isAllowed = (name: string): boolean => new RegExp(kafkaKraftOptions.settings.keys).test(name);
  assert.deepEqual(EQUAL_NAMES.filter((name) => !isAllowed(name)), []);
  assert.deepEqual(namesWith("uncompared").filter(isAllowed), []);
});

Deno.test("Quorate waits for an election according to controller.quorum.election.timeout.ms", () => {
  const { electionMs } = serviceWith({});
  assert.equal(electionMs?.({}), 6_000);
  assert.equal(electionMs?.({ "controller.quorum.election.timeout.ms": "5000" }), 22_000);
});
