/** Long steps show their progress. */
import assert from "node:assert/strict";
import { followCopies } from "../../../src/engine/steps/progress.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { nothing } from "../../../src/playbook/dsl/effect.ts";
import { run, step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { plain } from "../../../src/report/run_log_lines.ts";
import { world } from "./world.ts";

const NAME = { id: "rehearse:n1", title: "test a copy", index: 1, total: 1 };

Deno.test("the progress of a step adds up its copies, without the files that were there before", async () => {
  const megabytes = [500, 500, 600, 700, 500, 550];
  const measured = Promise.withResolvers<void>();
  const reported: number[] = [];
  const base = world("n1 n2 n3").runWith({});
  let now = 0;
  const clock = {
    ...base.outside.clock,
    now: () => now,
    sleep: (ms: number) => Promise.resolve(void (now += ms)),
  };
  const copiedBytes = (): Promise<number | undefined> => {
    const size = megabytes.shift();
    if (size === undefined) measured.resolve();
    return Promise.resolve(size && size * 1e6);
  };
  const rates: number[] = [];
  const emit = (happening: Happening): void => {
    if (happening.event !== "stepProgress") return;
    reported.push(happening.bytes / 1e6);
    rates.push(happening.bytesPerSecond / 1e6);
  };
  const options = {
    on: node({ name: "n1" }),
    effect: nothing,
    idempotent: true,
    timeoutMs: 3_600_000,
  } as const;
  const execution = { run: { ...base, outside: { ...base.outside, clock, copiedBytes } }, emit };
  using _progress = followCopies(execution, NAME, step(NAME.id, run(sh`true`), options));
  await measured.promise;
  assert.deepEqual(reported, [100, 200, 200, 250]);
  assert.equal(rates[0], 25, "100 MB in the first 4 s");
});

Deno.test("a log gets the progress of a step every 15 seconds", () => {
  const render = plain({ quiet: false, verbose: false });
  const at = (second: number) => ({
    time: new Date(1000 * second).toISOString(),
    run: "1",
    service: "db",
    step: NAME,
  });
  render({ ...at(100), event: "stepStarted", on: "n1" });
  const printed = [102, 114, 116, 130, 132].filter((second) =>
    render({ ...at(second), event: "stepProgress", bytes: 1e9, bytesPerSecond: 1e7 }).length > 0
  );
  assert.deepEqual(printed, [116, 132]);
});
