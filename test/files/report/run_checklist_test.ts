import assert from "node:assert/strict";
import type { Happening } from "../../../src/model/runs/event.ts";
import { ink } from "../../../src/report/lines.ts";
import { type Live, liveList } from "../../../src/report/run_checklist.ts";
import { golden } from "./golden.ts";
import { events, runs } from "../../unit/report/samples.ts";

const quietly = { verbose: false, unicode: true };
const big = { columns: 80, rows: 24 };
const draw = (live: Live, now: number, size = big): string => ink(live.render(now, size), false);
/**
 * Returns a live checklist that has received the first `count` events of a converging run from each service.
 */
function after(count: number, services: readonly string[] = ["metadata"], options = quietly): Live {
  const live = liveList(options);
  for (const name of services) {
    events(name, runs.converged.slice(0, count)).forEach((e, i) => live.onEvent(e, i * 1000));
  }
  return live;
}

function film(run: readonly Happening[], options = quietly): string {
  const live = liveList(options);
  return events("metadata", run).map((event, index) => {
    const stays = ink(live.onEvent(event, index * 1000), false);
    return `=== ${event.event}\n${stays}--- below\n${draw(live, index * 1000 + 500)}`;
  }).join("");
}

for (const [name, run] of Object.entries(runs)) {
  Deno.test(`the live checklist of a run that is ${name} matches its golden file`, () =>
    golden(`events/${name}.live.txt`, film(run)));
}

Deno.test("a running step shows how long it takes and why it waits", () => {
  const live = after(8);
  assert.match(draw(live, 8_250), /start:n4 {2}2\.\ds — n4 is not healthy yet/);
});

Deno.test("the spinner advances without new events", () => {
  const live = after(5);
  assert.notEqual(draw(live, 10_000), draw(live, 10_100));
});

Deno.test("services that do not fit with their steps take a line each", () => {
  const live = after(5, ["a", "b", "c"]);
  const lines = draw(live, 5_000, { columns: 80, rows: 6 }).trimEnd().split("\n");
  assert.equal(lines.length, 3);
  assert.match(lines[1] ?? "", /b: add n4 2\/4 register-learner/);
});

Deno.test("the checklist shows only a count of the services that do not fit the terminal", () => {
  const live = after(5, Array.from({ length: 9 }, (_, i) => `s${i}`));
  const lines = draw(live, 5_000, { columns: 80, rows: 6 }).trimEnd().split("\n");
  assert.equal(lines.length, 5);
  assert.equal(lines.at(-1), "… and 5 more services");
});

Deno.test("the live checklist is cleared when all runs have ended", () => {
  const live = after(runs.converged.length, Object.keys(runs));
  assert.equal(draw(live, 99_000), "");
});

Deno.test("without unicode the signs are ASCII", () => {
  const live = after(5, ["metadata"], { ...quietly, unicode: false });
  assert.match(draw(live, 5_000), /^[-|/\\] metadata: .*\n {2}- stage:n4 .*\n {2}[-|/\\] register-learner/);
});

Deno.test("a failed step is shown with the block that says what to do", () => {
  const shown = film(runs.failed);
  assert.match(shown, /✗ register-learner {2}1m 1s/);
  assert.match(shown, /fix {4}see the service's log on n1/);
});
