/** Which errors prove damage, where a log ends, and which set-ups `recover` refuses. */
import assert from "node:assert/strict";
import { fatalLine } from "../../../plugins/kafka-kraft/recovery/damage.ts";
import { logOf } from "../../../plugins/kafka-kraft/recovery/survey.ts";
import type { NodeFacts } from "quorate";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { observe } from "../../../src/observe/observe.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";

const OPENING = "[main] ERROR [SharedServer id=1] Got exception while starting SharedServer";
const STATE =
  "java.io.UncheckedIOException: Error while reading the Quorum status from the file /d/quorum-state";
const CORRUPT = "org.apache.kafka.common.errors.CorruptRecordException: Record is corrupt (stored crc = 1)";
// A controller beside a broker, as in https://github.com/confluentinc/cp-ansible/pull/1273, with a garbled offset in its log.
const OFFSET =
  "java.lang.IllegalArgumentException: Split operation is only permitted for segments with overflow, and the problem path is /d/0.log";

Deno.test("only a garbled file that is found while the log is opened counts as damage", () => {
  for (
    const [damaged, ...lines] of [
      [true, OPENING, CORRUPT],
      [true, OPENING, OFFSET],
      [false, "ERROR Exiting Kafka due to fatal exception", OFFSET],
      [true, OPENING, STATE, "Caused by: java.io.EOFException: File ended prematurely."],
      [false, OPENING, STATE, "Caused by: java.nio.file.AccessDeniedException: /d/quorum-state"],
      [false, OPENING, "java.io.IOException: No space left on device", CORRUPT],
      [false, "ERROR Encountered fatal fault: Unexpected error in raft IO thread", CORRUPT],
      [false, "ERROR Encountered fatal fault: Error loading metadata log record from offset 9", CORRUPT],
      [false, "ERROR Exiting Kafka due to fatal exception", "java.lang.RuntimeException: Stored node id 1"],
    ] as const
  ) {
    assert.equal(fatalLine(lines.join("\n"))?.damaged, damaged, lines.join("\n"));
  }
});

Deno.test("a log ends at its highest epoch, then at its highest offset, also in a snapshot", () => {
  const { log } = logOf({ code: 0, out: "0000000003 00000000000000000090\n3 80\n2 100\n", err: "" });
  assert.deepEqual(log, { term: 3n, index: 90n, called: "epoch 3, offset 90" });
});

Deno.test("`recover` needs the opt-in, a verified release, and dedicated controllers of a dynamic quorum", () => {
  const refusal = (n1: Partial<NodeFacts>, n2: Partial<NodeFacts> = {}, unofficialRecovery = true) => {
    const { service, target: { nodes } } = bound({ plugin: kafkaKraft, options: { unofficialRecovery } });
    const facts = {
      n1: { ...sampleNode("n1"), installed: "4.4.0", ...n1 },
      n2: { ...sampleNode("n2"), ...n2 },
    };
    const beginning = { others: [], former: [], token: "", decided: false, memberId: "" };
    return service.forbids(
      { case: "recover", node: nodes[0] ?? assert.fail(), ...beginning },
      observe(service, nodes, { facts, peers: {}, at: 0 }),
    )?.evidence ?? "";
  };
  assert.equal(refusal({}), "");
  assert.match(refusal({}, {}, false), /the config does not allow/);
  assert.match(refusal({ installed: "4.4.1" }), /verified only with/);
  assert.match(refusal({ details: { confluent: true } }), /Confluent/);
  assert.match(refusal({ settings: { "controller.quorum.voters": "1@a:9093" } }), /static/);
  assert.match(refusal({}, { settings: { "process.roles": "controller,broker" } }), /n2 is a broker/);
  assert.match(refusal({}, { settings: { "controller.quorum.auto.join.enable": "true" } }), /auto-join/);
});
