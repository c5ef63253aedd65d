/** `quorate journal`: the period, and the folding of routine backups. */
import assert from "node:assert/strict";
import { timeOf } from "../../../src/cli/commands/journal.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { fileJournal } from "../../../src/state/journal.ts";
import { emptyFolder } from "./run.ts";

Deno.test("--since takes a duration or a date, in UTC unless it has an offset", () => {
  const read = (text: string) =>
    new Date(timeOf(text, Date.parse("2026-01-31T12:00Z"))).toISOString().slice(5, 16);
  assert.deepEqual(
    ["36h", "2026-01-02", "2026-01-02 14:30", "2026-01-02 14:30:05Z", "2026-01-02T14:30+02:00"].map(read),
    ["01-30T00:00", "01-02T00:00", "01-02T14:30", "01-02T14:30", "01-02T12:30"],
  );
  for (const text of ["2026-02-30", "01/02/2026", "2026-01-02 25:00", ""]) {
    assert.throws(() => read(text), /a date such as/);
  }
  assert.throws(() => read("1w"), /write 7d/);
});

emptyFolder.test("routine backups share a line, a failed one does not, and --since spans rotated files", async ({ dir, run }) => {
  const journal = fileJournal(`${dir}/state`, { maxBytes: 3_000, keep: 9 });
  const task = (subject: string): Happening => ({ event: "changeStarted", case: "task", subject, steps: [] });
  for (let day = 10; day <= 29; day++) {
    const tasks = day === 25 ? ["reboot on n3"] : [`backup on n${day % 2 + 1}`, "copy to /mnt"];
    const end: Happening = {
      event: "runEnded",
      outcome: day === 20 ? "failed" : "converged",
      changed: 1,
      ms: 1,
    };
    for (const one of [...tasks.map(task), end]) {
      journal.append({ ...one, time: `2026-01-${day}T03:00:00.000Z`, run: `run-${day}`, service: "a" });
    }
  }
  const listed = async (...args: readonly string[]) =>
    (await run("journal", ...args)).out.trimEnd().split("\n").map((line) => line.split(/ {2,}/).at(-1));
  assert.deepEqual(await listed("--since", "2026-01-12"), [
    "8 backups since 2026-01-12 03:00:00Z, the last: backup on n2, copy to /mnt",
    "backup on n1, copy to /mnt",
    "4 backups since 2026-01-21 03:00:00Z, the last: backup on n1, copy to /mnt",
    "reboot on n3",
    "4 backups since 2026-01-26 03:00:00Z, the last: backup on n2, copy to /mnt",
  ]);
  assert.equal((await listed("--since", "2026-01-12", "-o", "json")).length, 18 * 3 - 1);
  assert.match((await run("journal", "--since", "2026-02-01")).err, /has no run since 2026-02-01T00:00:00Z/);
});

emptyFolder.test("a refusal after a completed change is not shown as that change's, and may need no operator", async ({ dir, run }) => {
  const journal = fileJournal(`${dir}/state`);
  const change = { case: "task", subject: "snapshot" };
  for (const actionable of [false, true]) {
    const happenings: readonly Happening[] = [
      { event: "changeStarted", ...change, steps: [] },
      ...actionable ? [] : [{ event: "changeDone", ...change, ms: 1 } as const],
      {
        event: "refused",
        refusals: [{ rule: "S4", evidence: "n2 is down", unblock: "", ...!actionable && { actionable } }],
      },
      { event: "runEnded", outcome: "refused", changed: 0, ms: 1, why: "n2 is down" },
    ];
    for (const one of happenings) {
      journal.append({ ...one, time: "2026-01-01T03:00:00.000Z", run: `${actionable}`, service: "a" });
    }
  }
  assert.match(
    (await run("journal")).out,
    / waiting .* snapshot: done; then S4: n2 is down\n.* refused .* snapshot: S4: n2 is down\n$/,
  );
});
