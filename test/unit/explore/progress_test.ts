/** Shows that each of the explorer's checks of Quorate's waits can fail. Quorate's events are scripted. */
import assert from "node:assert/strict";
import type { Event, Happening, Outcome } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { noWaitIsBlind, runsMakeProgress } from "../../explore/progress.ts";

const at = (run: string, second: number, what: Happening): Event => ({
  time: new Date(second * 1000).toISOString(),
  run,
  service: "etcd",
  ...what,
});
const ended = (outcome: Outcome, ms = 90_000): Happening => ({ event: "runEnded", outcome, changed: 0, ms });
const observed = (state: string): Happening => ({
  event: "observed",
  case: "change",
  state,
  quorum: quorumOf(3, 2),
  ms: 1,
});
const step = { id: "start:n1", title: "", index: 1, total: 1 };

Deno.test("runs that keep ending at their deadline without a result are no progress", () => {
  const judge = (...runs: readonly (readonly Happening[])[]) =>
    runsMakeProgress(runs.flatMap((run, index) => run.map((what) => at(`${index}`, index, what))), 150_000);
  const idle = [{ event: "stepWaiting", step, why: "until n4 is in sync" }, ended("unfinished")] as const;
  assert.throws(() => judge([ended("steady")], idle, idle), { check: "no-progress" });
  assert.throws(() => judge(idle, [observed("held")], idle), { check: "no-progress" }, "a run was killed");
  judge([ended("unfinished", 200_000)]);
  judge([ended("unfinished", 50)], [ended("unfinished", 50)], idle);
  judge(idle, [ended("failed")], idle);
  judge(idle, [{ event: "changeDone", case: "add", subject: "n4", ms: 1 }, ...idle], idle);
  judge(idle, [{ event: "refused", refusals: [] }, ...idle]);
});

Deno.test("explore flags a run that reports no check while the writes have stopped", () => {
  const judge = (seconds: readonly number[], ...more: readonly Event[]) =>
    noWaitIsBlind(
      [
        at("a", 0, observed("held")),
        at("a", 1, { event: "stepStarted", step, on: "n1" }),
        ...more,
        at("a", 90, ended("unfinished")),
      ],
      seconds.map((second) => ({ key: "", at: second * 1000 })),
      60_000,
    );
  assert.throws(() => judge([5]), { check: "blind-wait", message: /85 s at the step start:n1/ });
  assert.throws(() => judge([5, 70]), { check: "blind-wait" });
  judge([5, 50, 89]);
  judge([40, 500]);
  judge([5], at("a", 9, observed("lost")));
});
