import assert from "node:assert/strict";
import { type Does, judge, type Operation } from "../../explore/linear.ts";

const op = (start: number, end: number | null, does: Does): Operation => ({ start, end, does });
const good = (...history: readonly Operation[]) => assert.deepEqual(judge(history), { is: "linearizable" });
const bad = (...history: readonly Operation[]) => assert.equal(judge(history).is, "not linearizable");

Deno.test("linearizability: an unwritten register reads as empty", () => {
  good();
  good(op(0, 1, { get: null }));
  bad(op(0, 1, { get: "a" }));
});

Deno.test("linearizability: a read must see an earlier write, and may see a concurrent one", () => {
  good(op(0, 1, { put: "a" }), op(2, 3, { get: "a" }));
  bad(op(0, 1, { put: "a" }), op(2, 3, { get: null }));
  good(op(0, 5, { put: "a" }), op(2, 3, { get: null }));
  good(op(0, 5, { put: "a" }), op(2, 3, { get: "a" }));
});

Deno.test("linearizability: a later read may not return an older value", () => {
  good(op(0, 9, { put: "a" }), op(1, 2, { get: null }), op(3, 4, { get: "a" }));
  bad(op(0, 9, { put: "a" }), op(1, 2, { get: "a" }), op(3, 4, { get: null }));
});

Deno.test("linearizability: a lost acknowledged write is a violation", () => {
  bad(op(0, 1, { put: "a" }), op(2, 3, { put: "b" }), op(4, 5, { get: "a" }));
});

Deno.test("linearizability: concurrent writes may take either order, but only one", () => {
  const writes = [op(0, 9, { put: "a" }), op(0, 9, { put: "b" })];
  good(...writes, op(10, 11, { get: "a" }), op(12, 13, { get: "a" }));
  good(...writes, op(10, 11, { get: "b" }));
  bad(...writes, op(10, 11, { get: "a" }), op(12, 13, { get: "b" }));
});

Deno.test("linearizability: a swap succeeds only on its expected value", () => {
  const first = op(0, 1, { put: "a" });
  good(first, op(2, 3, { cas: "a", to: "b", found: "a" }), op(4, 5, { get: "b" }));
  bad(first, op(2, 3, { cas: "x", to: "b", found: "x" }));
  good(first, op(2, 3, { cas: "x", to: "b", found: "a" }), op(4, 5, { get: "a" }));
  bad(first, op(2, 3, { cas: "x", to: "b", found: "a" }), op(4, 5, { get: "b" }));
  good(op(0, 1, { cas: null, to: "a", found: null }), op(2, 3, { get: "a" }));
});

Deno.test("linearizability: only one of two swaps from the same value succeeds", () => {
  bad(
    op(0, 1, { put: "a" }),
    op(2, 5, { cas: "a", to: "b", found: "a" }),
    op(2, 5, { cas: "a", to: "c", found: "a" }),
  );
});

Deno.test("linearizability: an unanswered write may take effect late or never, but not early", () => {
  const lost = op(2, null, { put: "b" });
  good(op(0, 1, { put: "a" }), lost, op(3, 4, { get: "a" }), op(90, 91, { get: "b" }));
  good(op(0, 1, { put: "a" }), lost, op(3, 4, { get: "a" }));
  bad(op(0, 1, { get: "b" }), lost);
  bad(op(0, 1, { put: "a" }), lost, op(3, 4, { get: "b" }), op(5, 6, { get: "a" }));
});

Deno.test("linearizability: an unanswered swap can only have replaced its expected value", () => {
  const lost = op(2, null, { cas: "a", to: "b" });
  good(op(0, 1, { put: "a" }), lost, op(3, 4, { get: "b" }));
  bad(op(0, 1, { put: "x" }), lost, op(3, 4, { get: "b" }));
  // The unanswered swap is visible only through a second unanswered swap.
  good(op(0, 1, { put: "a" }), lost, op(3, null, { cas: "b", to: "c" }), op(9, 10, { get: "c" }));
});

Deno.test("linearizability: a violation names the operation that fits no order", () => {
  const stale = op(4, 5, { get: "a" });
  const judgement = judge([op(0, 1, { put: "a" }), op(2, 3, { put: "b" }), stale]);
  assert.deepEqual(judgement, { is: "not linearizable", stuck: [stale] });
});

Deno.test("linearizability: many unanswered writes do not exhaust the search", () => {
  const lost = Array.from({ length: 500 }, (_, i) => op(i, null, { put: `lost${i}` }));
  const rest = Array.from({ length: 200 }, (_, index) => [
    op(1_000 + 4 * index, 1_001 + 4 * index, { put: `v${index}` }),
    op(1_002 + 4 * index, 1_003 + 4 * index, { get: `v${index}` }),
  ]).flat();
  good(...lost, ...rest);
  bad(...lost, ...rest, op(9_000, 9_001, { get: "v3" }));
});

Deno.test("linearizability: a history that exceeds the search limit is undecided, not accepted", () => {
  const writes = Array.from({ length: 24 }, (_, i) => op(0, 100, { put: `v${i}` }));
  const judgement = judge([...writes, op(200, 201, { get: "nobody's" })], 1_000);
  assert.deepEqual(judgement, { is: "undecided" });
});
