import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { type Does, judge, type Operation, type Value } from "../explore/linear.ts";
import { forAll } from "./for_all.ts";

/**
 * The reference implementation: it tries every order of the operations, with every subset of the unanswered
 * operations. An order is valid if no operation precedes another that had finished before it began.
 */
function bruteForce(history: readonly Operation[]): boolean {
  const answered = history.filter((op) => op.end !== null);
  const silent = history.filter((op) => op.end === null);
  for (let choice = 0; choice < 2 ** silent.length; choice++) {
    const chosen = [...answered, ...silent.filter((_, i) => choice & (1 << i))];
    for (const order of orders(chosen)) {
      const inTime = order.every((a, i) =>
        order.slice(i + 1).every((b) => b.end === null || b.end >= a.start)
      );
      if (inTime && plays(order)) return true;
    }
  }
  return false;
}
function* orders<T>(items: readonly T[]): Generator<readonly T[]> {
  if (items.length === 0) yield [];
  for (const [i, first] of items.entries()) {
    for (const rest of orders([...items.slice(0, i), ...items.slice(i + 1)])) yield [first, ...rest];
  }
}
function plays(order: readonly Operation[]): boolean {
  let register: Value = null;
  for (const { does } of order) {
    if ("put" in does) register = does.put;
    else if ("get" in does) {
      if (does.get !== register) return false;
    } else {
      if (does.found !== undefined && does.found !== register) return false;
      if (register === does.cas) register = does.to;
    }
  }
  return true;
}

const value = fc.constantFrom("a", "b", "c");
const any: fc.Arbitrary<Value> = fc.option(value);
const answered: fc.Arbitrary<Does> = fc.oneof(
  fc.record({ put: value }),
  fc.record({ get: any }),
  fc.record({ cas: any, to: value, found: any }),
);
const unanswered: fc.Arbitrary<Does> = fc.oneof(
  fc.record({ put: value }),
  fc.record({ cas: any, to: value }),
);
const time = fc.nat(12);
const operation: fc.Arbitrary<Operation> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ start: time, takes: fc.nat(6), does: answered }) },
  { weight: 1, arbitrary: fc.record({ start: time, takes: fc.constant(null), does: unanswered }) },
).map(({ start, takes, does }) => ({ start, end: takes === null ? null : start + takes, does }));

Deno.test("the linearizability checker agrees with brute force on tiny histories", () => {
  let good = 0;
  let bad = 0;
  forAll(4_000, [fc.array(operation, { maxLength: 6 })], (history) => {
    const expected = bruteForce(history);
    if (expected) good++;
    else bad++;
    assert.equal(judge(history).is, expected ? "linearizable" : "not linearizable");
  });
  assert.ok(good > 100 && bad > 100, `${good} good ones, ${bad} bad ones`);
});

/**
 * Generates linearizable histories, in which each operation takes effect atomically between its start and its
 * end.
 */
const real: fc.Arbitrary<readonly Operation[]> = fc.array(
  fc.record({
    before: fc.nat(30),
    after: fc.nat(30),
    silent: fc.nat(9).map((n) => n === 0),
    what: fc.constantFrom("put", "get", "cas", "cas on the state"),
    other: fc.nat(5),
  }),
  { minLength: 1, maxLength: 60 },
).map((list) => {
  let register: Value = null;
  return list.map(({ before, after, silent, what, other }, index): Operation => {
    const start = 10 * index - before;
    const end = silent ? null : 10 * index + after;
    const fresh = `v${index}`;
    if (what === "get") return { start, end: 10 * index + after, does: { get: register } };
    if (what === "put") {
      register = fresh;
      return { start, end, does: { put: fresh } };
    }
    const found: Value = register;
    const cas: Value = what === "cas" ? `v${index - other}` : register;
    if (found === cas) register = fresh;
    return { start, end, does: silent ? { cas, to: fresh } : { cas, to: fresh, found } };
  });
});

Deno.test("the linearizability checker accepts the histories of a real register", () => {
  forAll(500, [real], (history) => assert.deepEqual(judge(history), { is: "linearizable" }));
});

Deno.test("the linearizability checker detects a final read of an overwritten value", () => {
  let told = 0;
  forAll(2_000, [real, fc.nat()], (history, pick) => {
    const puts = history.filter((op) => "put" in op.does && op.end !== null);
    const old = puts[pick % Math.max(1, puts.length)];
    const later = puts.find((op) => old?.end !== undefined && old.end !== null && op.start > old.end);
    if (old === undefined || later === undefined || !("put" in old.does)) return;
    told++;
    const stale: Operation = { start: 10_000, end: 10_001, does: { get: old.does.put } };
    assert.equal(judge([...history, stale]).is, "not linearizable");
  });
  assert.ok(told > 100, `${told} lost writes`);
});
