import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";

/** The last argument of the command that restores a snapshot of this age. */
function lastArgument(days: number): string | undefined {
  const { service, target } = bound({ plugin: etcd });
  const { seen, change } = samplesOf(target, "restore")[0]!;
  assert.ok(change.case === "restore");
  const aged = { ...change, snapshot: { ...change.snapshot, ageMs: days * 86_400_000 } };
  return service.steps(aged, { seen, desired: target.desired, backup: false, joinTimeoutMs: 0 })
    .flatMap(({ action }) => action.do === "run" ? renderCommand(action.command, () => "''") : [])
    .find((text) => text.includes("etcd_ready_snapshot"))?.split(" ").at(-1);
}

Deno.test("a restore raises the revision by 10^9 for each week of the snapshot's age that has begun", () => {
  assert.deepEqual([8, 14, 365].map(lastArgument), ["2000000000", "2000000000", "53000000000"]);
  // Without an argument, the shell function bumps the revision by 10^9. A clock that is behind gives a
  // negative age.
  for (const days of [-30, 0, 7]) assert.match(lastArgument(days) ?? "", /<token>/);
});
