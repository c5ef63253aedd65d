import assert from "node:assert/strict";
import { addressOf } from "../../../../src/manager/watch/http.ts";
import { Pace } from "../../../../src/manager/watch/pace.ts";

/** How many seconds after `now` the next pass is due. */
const dueIn = (pace: Pace, now: number) => pace.dueIn(now) / 1000;
const pass = (pace: Pace, now: number, isWell: boolean) => {
  pace.began();
  pace.ended(now, isWell);
  return dueIn(pace, now);
};

Deno.test("watch retries a failed pass soon, and then with growing delays", () => {
  const pace = new Pace(60_000);
  assert.deepEqual(
    [false, false, false, false, false, false, true, false].map((well) => pass(pace, 0, well)),
    [2, 4, 8, 16, 32, 60, 60, 2],
  );
});

Deno.test("watch backs off for a flapping member, and resets the delay after ten quiet minutes", () => {
  const pace = new Pace(60_000);
  const delays = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 700].map((second) => {
    pass(pace, second * 1000, true);
    pace.triggered(second * 1000, "n1");
    return dueIn(pace, second * 1000);
  });
  assert.deepEqual(delays, [0, 0, 0, 2, 4, 8, 16, 32, 60, 60, 0]);
});

Deno.test("a trigger during a pass is not lost", () => {
  const pace = new Pace(60_000);
  pace.began();
  for (let exits = 0; exits < 9; exits++) pace.triggered(0, "n1");
  pace.ended(5, true);
  assert.ok(pace.dueIn(5) <= 0);
});

Deno.test("a member that flaps does not delay the repair of another", () => {
  const pace = new Pace(60_000);
  pass(pace, 0, true);
  for (let exits = 0; exits < 9; exits++) pace.triggered(0, "n1");
  pass(pace, 0, true);
  pace.triggered(0, "n2");
  assert.equal(dueIn(pace, 0), 0);
});

Deno.test("after a long refusal, a new fault is retried soon, and a spare that is due is not late", () => {
  const pace = new Pace(60_000);
  for (let passes = 0; passes < 9; passes++) pass(pace, 0, false);
  pace.began();
  pace.ended(0, false, 7_000);
  assert.equal(dueIn(pace, 0), 7);
  pace.triggered(0, "n1");
  assert.equal(pass(pace, 0, false), 2);
});

Deno.test("--listen with a port without a host listens on loopback", () => {
  assert.deepEqual(["9463", "0.0.0.0:1", "[::1]:80"].map(addressOf), [
    { hostname: "127.0.0.1", port: 9463 },
    { hostname: "0.0.0.0", port: 1 },
    { hostname: "::1", port: 80 },
  ]);
  for (const wrong of ["", ":80", "host", "0", "70000"]) assert.throws(() => addressOf(wrong), RangeError);
});
