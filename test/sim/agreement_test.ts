/** In the same state, every command names the same problem and the same action, and that action does what it promises. */
import assert from "node:assert/strict";
import { reportFigures } from "../figures.ts";
import { long } from "../lab/scope.ts";
import { comparisons, Judge } from "./agreement/judge.ts";
import { services } from "./agreement/load.ts";
import { sizeOf } from "./agreement/screen.ts";

const SEEDS = long ? 100 : 5;
const TARGET = { lines: 12, words: 100 } as const;

function reportSizes(played: readonly Judge[]): void {
  const sizes = played.flatMap(({ screens }) => screens[0]?.problems.length === 1 ? screens.map(sizeOf) : []);
  for (const unit of ["lines", "words"] as const) {
    const sorted = sizes.map((size) => size[unit]).toSorted((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)];
    const above = sorted.filter((size) => size > TARGET[unit]);
    console.log(
      `${sorted.length} first screens with one problem: median ${median} ${unit}, ` +
        `at most ${sorted.at(-1)}, ${above.length} above ${TARGET[unit]}`,
    );
  }
}

Deno.test("all commands agree and keep their promises, before and after adoption", {
  // Deny the network and subprocesses, so that a command that bypasses a test double fails instead of
  // reaching a real host.
  permissions: { read: true, write: true, env: true, sys: true, net: false, run: false },
}, async (test) => {
  const played: Judge[] = [];
  for (const [at, service] of Object.keys(services).entries()) {
    await test.step(service, async () => {
      const judges: Judge[] = [];
      // A seed draws the same faults for every service, so each service gets its own range.
      for (let seed = at * SEEDS + 1; seed <= (at + 1) * SEEDS; seed++) {
        for (const isAdopted of [false, true]) {
          judges.push(await new Judge({ service, seed, isAdopted }).play());
        }
      }
      played.push(...judges);
      const violations = judges.flatMap(({ report }) => report);
      assert.ok(violations.length === 0, violations.join("\n"));
    });
  }
  reportSizes(played);
  reportFigures({ scenarios: played.length });
  for (const name of comparisons) {
    const count = played.filter(({ compared }) => compared.has(name)).length;
    console.log(`${name}: checked in ${count} of ${played.length} scenarios`);
    assert.ok(count > 0, `no scenario has checked ${name}`);
  }
});
