import assert from "node:assert/strict";
import * as v from "valibot";
import { sentRecordSchema, storedForm } from "../../../src/alerts/sent_format.ts";

const [first, second] = ["2026-01-01T00:00:00.000Z", "2026-01-01T00:10:00.000Z"];
const protections = {
  spares: {
    since: first,
    problems: { n4: { since: first, sent: ["webhook"], gone: second }, n5: { since: second, sent: [] } },
    open: ["webhook"],
    last: "c3",
  },
};
const stored = {
  since: first,
  told: { a1: ["webhook", "command"], b2: [] },
  by: "data",
  last: "a1",
  met: { b2: first },
  gone: { a1: second },
  looked: second,
  ended: ["command"],
  protections,
  late: { webhook: { since: first, run: "r1", changes: [{ case: "add", subject: "n4" }] } },
  begun: { command: "d4" },
  unsent: [{ channel: "webhook", since: first, why: "it answered 500" }],
  outage: { since: first, until: second, provisional: ["command"] },
};

const rewritten = (content: object): unknown =>
  JSON.parse(JSON.stringify(storedForm(v.parse(sentRecordSchema, content)) ?? null));

Deno.test("the record of sent alerts is written with the fields that earlier releases read", () => {
  assert.deepEqual(rewritten(stored), stored);
  const ofFirstRelease = { since: first, told: { a1: ["webhook"] } };
  assert.deepEqual(rewritten(ofFirstRelease), ofFirstRelease);
});

Deno.test("a field that a newer release has added to the service's incident is kept", () => {
  assert.deepEqual(rewritten({ ...stored, newer: 1 }), { ...stored, newer: 1 });
});

Deno.test("a damaged part of the record is dropped, and the other parts stay", () => {
  assert.deepEqual(rewritten({ since: first, told: 1, late: { webhook: 1 }, protections }), { protections });
  assert.equal(rewritten({ protections: { spares: {} }, unsent: [1], outage: {} }), null);
});
