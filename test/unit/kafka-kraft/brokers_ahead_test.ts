/** A controller's log is compared with what the brokers have seen. */
import assert from "node:assert/strict";
import type { KafkaKraftOptions } from "../../../plugins/kafka-kraft/options.ts";
import { controllerConsequences, readBrokers } from "../../../plugins/kafka-kraft/recovery/brokers.ts";
import { recoveryFrom, surveyedWith } from "../recovery_source.ts";

const judge = (outputs: Record<string, string>) =>
  controllerConsequences(
    recoveryFrom({ n1: surveyedWith(readBrokers, { ids: "c.77 3001:x\n", brokers: "1\n", ...outputs }) }),
    { unit: "kafka", dataDir: "/data" } as KafkaKraftOptions,
  );
const applied = (offset: number) => `0000000100000100000000010108${offset.toString(16).padStart(16, "0")}\n`;

Deno.test("a broker's log position is compared by epoch, and then by offset", () => {
  for (
    const [line, isAhead] of [
      ["c 1 unknown 2 101", true],
      ["c 9 broker 3 50", true],
      ["c 1 broker 2 100", false],
      ["c 1 broker 1 500", false],
      ["other 1 broker 3 500", false],
      ["c 3002 unknown 3 500", false],
    ] as const
  ) assert.equal(judge({ "local-logs": `${line} /topics\n` }).objection !== undefined, isAhead, line);
});

Deno.test("a running broker is ahead if it has applied a record that the log lacks", () => {
  assert.match(`${judge({ "broker.1": applied(99) }).clients}`, /not behind broker 1/);
  assert.match(judge({ "broker.1": applied(100) }).objection?.evidence ?? "", /up to offset 101/);
});

Deno.test("a broker with a garbled answer and an unreadable log is unknown", () => {
  const { clients } = judge({
    "broker.1": applied(99).slice(0, -3),
    "local-logs": "c 1 broker - - /topics\n",
  });
  assert.match(`${clients}`, /^The metadata of broker 1 is unknown/);
});
