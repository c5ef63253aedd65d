import assert from "node:assert/strict";
import type { Happening } from "../../../src/model/runs/event.ts";
import { ink } from "../../../src/report/lines.ts";
import { withoutRepeats } from "../../../src/report/repeated_refusals.ts";
import { plain } from "../../../src/report/run_log_lines.ts";
import { hostDown } from "../alerts/receiver.ts";
import { events } from "./samples.ts";

const CHECK = hostDown.slice(0, 1);
const REJOIN = { case: "repairWiped", subject: "n2" } as const;
const begun: readonly Happening[] = [...CHECK, { event: "changeStarted", ...REJOIN, steps: [] }];
const blocked = (evidence: string): readonly Happening[] => [
  ...begun,
  { event: "refused", refusals: [{ rule: "S12", evidence, unblock: "correct that" }] },
  { event: "runEnded", outcome: "refused", changed: 0, ms: 1, why: evidence },
];
const repaired: readonly Happening[] = [
  ...begun,
  { event: "changeDone", ...REJOIN, ms: 1 },
  { event: "runEnded", outcome: "converged", changed: 1, ms: 1 },
];
const backup: readonly Happening[] = [{ event: "runEnded", outcome: "converged", changed: 1, ms: 1 }];

/** What `watch` prints for each of these runs. */
function printed(...runs: readonly (readonly Happening[])[]): readonly string[] {
  const [filter, lines] = [withoutRepeats(), plain({ quiet: false, verbose: false })];
  return runs.map((run) =>
    ink(events("kv", run).flatMap((event) => filter(event, lines(event))), false).trim()
  );
}

Deno.test("watch prints a blocked repair once, and again when its reason changes", () => {
  const [noFile, later, noKey] = [
    blocked("no file for 5 s"),
    blocked("no file for 2 min"),
    blocked("no key"),
  ];
  const output = printed(noFile, later, backup, later, noKey, noKey, noFile, repaired, noFile);
  assert.deepEqual(output.map((text) => text !== ""), [
    true,
    false,
    true,
    false,
    true,
    false,
    true,
    true,
    true,
  ]);
  assert.match(output[4] ?? "", /rejoin n2[^]*no key/);
  assert.match(output[7] ?? "", /rejoin n2 after data loss — [^]*done in/);
});
