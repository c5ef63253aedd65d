import assert from "node:assert/strict";
import { advise, adviseAll, adviseInOrder, adviseOn } from "../../../src/model/advice/advise.ts";

Deno.test("a step has its condition first, and its place and its reason last", () =>
  assert.equal(
    advise({ soThat: "it starts", on: "n1", set: "a=1", in: "zoo.cfg", if: "it is wrong" }),
    "if it is wrong, set a=1 in zoo.cfg on n1, so that it starts",
  ));

Deno.test("a step begins a new sentence, and a note follows after a semicolon", () =>
  assert.equal(
    advise({ stop: "etcd" }, { note: "it is no member" }, { run: "quorate apply" }),
    "stop etcd; it is no member. Run `quorate apply`",
  ));

Deno.test("a part that is left out takes its link with it", () => {
  assert.equal(advise({ stop: "a" }, "or", false, { start: "b" }), "stop a. Start b");
  assert.equal(advise(undefined, "otherwise", { start: "b" }), "start b");
  assert.equal(advise("first", { start: "b" }, "and", undefined), "first start b");
});

Deno.test("no punctuation follows a command to paste, and the link keeps its word", () =>
  assert.equal(
    advise({ check: "the alarm", lines: ["ctl alarm list"] }, "otherwise", { again: true }),
    "check the alarm:\nctl alarm list\nOtherwise run the command again",
  ));

Deno.test("a command with --gone states that condition", () =>
  assert.match(advise({ run: ["recover", "kv", "--gone", "n2"] }), /only if n2 is gone for good/));

Deno.test("equal advice for several findings is given once", () => {
  const [install, start] = [advise({ install: "bash" }), advise({ start: "etcd" })];
  assert.equal(adviseOn("n1", adviseAll([install, start, install])), "on n1, install bash; start etcd");
  assert.equal(adviseInOrder(install, start), "1. Install bash.\n2. Start etcd.");
});

Deno.test("a plugin's step with an unknown verb is an error that names the step", () =>
  assert.throws(() => advise(JSON.parse('{ "instal": "bash" }')), /"instal".* has no known verb/));
