import assert from "node:assert/strict";
import { columns, cut, ink, plainText } from "../../../src/report/lines.ts";
import { bytes, count, lasting } from "../../../src/report/format.ts";
import { duration } from "../../../src/model/text/duration.ts";

Deno.test("lines are coloured only if colours are enabled", () => {
  const line = ["a ", ["red", "b"]] as const;
  assert.equal(ink([line], true), "a \x1b[31mb\x1b[39m\n");
  assert.equal(ink([line], false), "a b\n");
});

Deno.test("a line is truncated to a width that excludes colour codes", () => {
  const line = ["abc", ["green", "défg"]] as const;
  assert.equal(plainText(cut(line, 7)), "abcdéfg");
  assert.equal(plainText(cut(line, 6)), "abcdé…");
  assert.equal(plainText(cut(line, 3)), "ab…");
});

Deno.test("columns are as wide as their widest cell, excluding colour codes", () => {
  const rows = [["a", ["red", "bbb"], "c"], ["aaa", "b", "c"]] as const;
  assert.equal(ink(columns(rows, "  "), false), "  a    bbb  c\n  aaa  b    c\n");
});

Deno.test("a wide character takes two columns", () => {
  assert.equal(ink(columns([["東京", "a"], ["n1", "b"]]), false), "東京  a\nn1    b\n");
  assert.equal(plainText(cut(["東京", ["dim", "n1"]], 4)), "東…");
});

Deno.test("durations are formatted in readable units", () => {
  const said = [0, 212, 59_940, 60_000, 3_599_400, 3_661_000, NaN].map(duration);
  assert.deepEqual(said, ["0ms", "212ms", "59.9s", "1m", "59m 59s", "1h 1m", "an unknown time"]);
});

Deno.test("a problem stays the same problem while its duration grows", () => {
  for (const ms of [212, 5_000, 60_000, 125_300, 3_661_000, 4e8]) {
    assert.equal(lasting(`restarted ${duration(ms)} ago`), "restarted # ago");
  }
});

Deno.test("bytes and counts are formatted in readable units", () => {
  assert.deepEqual([0, 1023, 1024, 5 * 2 ** 20, 3 * 2 ** 40].map(bytes), [
    "0 B",
    "1023 B",
    "1 KiB",
    "5 MiB",
    "3 TiB",
  ]);
  assert.deepEqual([count(1, "step"), count(2, "step")], ["1 step", "2 steps"]);
});
