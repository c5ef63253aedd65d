import assert from "node:assert/strict";
import { AnswerTimes, Pulse } from "../../../../src/manager/watch/pulse.ts";

/** Feeds samples to a `Pulse`. Each number is how many bytes the member has read in one interval. */
function member(pulse = new Pulse()) {
  let now = 0;
  let read = 0;
  const feed = (intervals: readonly number[], { pid = "7", state = "S" } = {}) =>
    intervals.flatMap((bytes) => pulse.sampled(now += 1_500, `${pid},${state},,${read += bytes},0`) ?? []);
  return { feed, miss: () => pulse.missed(now += 3_000) };
}
const times = (count: number, ...intervals: number[]): number[] => Array(count).fill(intervals).flat();

Deno.test("a member that falls quiet wakes one pass, after two intervals", () => {
  const { feed } = member();
  assert.deepEqual(feed(times(25, 900, 1_900)), []);
  assert.deepEqual(feed([150]), []);
  assert.deepEqual(feed([150]), ["quiet"]);
  assert.deepEqual(feed(times(100, 150)), []);
});

Deno.test("bursts, and a counter that often stands still, wake no pass", () => {
  assert.deepEqual(member().feed(times(50, 900, 900, 900, 900, 900, 90_000, 90_000)), []);
  assert.deepEqual(member().feed(times(50, 0, 0, 0, 500)), []);
});

Deno.test("the log lines of an idle Ceph monitor wake no pass, wherever the first sample falls", () => {
  // The bytes that a monitor of 16.2.15 wrote in 15 s. A pass makes it write about 30 kB in each of two intervals.
  const idle = [4, 298, 4, 10, 4, 298, 4, 10, 292, 10];
  for (const passEvery of [Infinity, 40, 10]) {
    for (let first = 0; first < idle.length; first++) {
      const intervals = times(40, ...idle).slice(first).map((bytes, i) => i % passEvery < 3 ? 30_000 : bytes);
      assert.deepEqual(member().feed(intervals), [], `from ${first}, a pass every ${passEvery} intervals`);
    }
  }
});

Deno.test("the end of a member's start wakes no pass, but a freeze right after it does", () => {
  const { feed } = member();
  assert.deepEqual(feed([...times(8, 90_000), ...times(4, 900)]), []);
  assert.deepEqual(feed([0, 0]), ["quiet"]);
});

Deno.test("watch does not compare a new process's activity with the former one's, and ignores an exit", () => {
  const { feed } = member();
  feed(times(50, 90_000));
  assert.deepEqual(feed([0, 0, 0], { state: "" }), []);
  assert.deepEqual(feed(times(20, 900), { pid: "8" }), []);
});

Deno.test("a member that flaps wakes three passes in ten minutes, and other signs still count", () => {
  const { feed, miss } = member();
  const flaps = (count: number) =>
    times(count, 0).flatMap(() => [...feed([0], { state: "T" }), ...feed([900])]);
  assert.deepEqual(flaps(150), ["stopped", "stopped", "stopped"]);
  assert.deepEqual([miss(), miss()], ["silent", undefined]);
  assert.deepEqual(flaps(100), ["stopped", "stopped", "stopped"]);
});

Deno.test("AnswerTimes gives a slow host more time, until it has been fast for minutes", () => {
  const answers = new AnswerTimes();
  answers.record(2);
  assert.equal(answers.lateMs, 250);
  answers.record(400);
  assert.equal(answers.lateMs, 800);
  for (const tookMs of times(40, 2)) answers.record(tookMs);
  assert.ok(answers.lateMs > 400, "the same delay a minute later is no alarm");
  for (const tookMs of times(100, 2)) answers.record(tookMs);
  assert.equal(answers.lateMs, 250);
});
