import assert from "node:assert/strict";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { ink } from "../../../src/report/lines.ts";
import { plain } from "../../../src/report/run_log_lines.ts";
import { golden } from "./golden.ts";
import { events, refusal, runs } from "../../unit/report/samples.ts";

const said = (run: readonly Happening[], loudness: { quiet?: boolean; verbose?: boolean } = {}): string =>
  ink(events("metadata", run).flatMap(plain({ quiet: false, verbose: false, ...loudness })), false);

for (const [name, run] of Object.entries(runs)) {
  Deno.test(`the log lines of a run that is ${name} match their golden file`, () => {
    golden(
      `events/${name}.txt`,
      `${said(run)}--- quiet\n${said(run, { quiet: true })}--- verbose\n${said(run, { verbose: true })}`,
    );
  });
}

Deno.test("a run with nothing to do says nothing", () => {
  assert.equal(said(runs.steady), "");
  assert.equal(said(runs.yielded), "");
});

Deno.test("a steady run reports a failed write of its state, even in quiet mode", () => {
  const run: readonly Happening[] = [
    ...runs.steady.slice(0, 2),
    { event: "runEnded", outcome: "steady", changed: 0, ms: 1, why: "the disk is full" },
  ];
  assert.equal(said(run), "metadata: nothing to do, but the disk is full\n");
  assert.equal(said(run, { quiet: true }), said(run));
});

Deno.test("a quiet run that changed something and converged says nothing", () => {
  assert.equal(said(runs.converged, { quiet: true }), "");
});

Deno.test("a quiet run still says why it failed", () => {
  assert.match(said(runs.failed, { quiet: true }), /exit code 1/);
});

Deno.test("what a host says cannot move the cursor of a terminal", () => {
  assert.ok(!said(runs.failed).includes("\u001b"));
  assert.match(said(runs.failed), /\\x1b\[31mPeer URLs/);
});

Deno.test("the log does not report a lost quorum from a check alone, because members may only be unreadable", () => {
  const seen = { event: "observed", case: "refused", state: "lost", quorum: quorumOf(3, 0), ms: 1 } as const;
  const refused = { event: "refused", refusals: [refusal] } as const;
  const text = said([seen, refused], { verbose: true });
  assert.match(text, /^metadata: observed refused \(no quorum seen, 0 of 3 voters healthy/);
  assert.doesNotMatch(text, /lost/);
});

Deno.test("services side by side keep their own steps apart", () => {
  const show = plain({ quiet: false, verbose: false });
  const [a, b] = [events("a", runs.converged), events("b", runs.failed)];
  const mixed = a.flatMap((event, i) => [event, ...b.slice(i, i + 1)]);
  const lines = ink(mixed.flatMap(show), false).split("\n");
  assert.deepEqual(
    lines.filter((l) => l.startsWith("a:")),
    said(runs.converged).split("\n").filter((l) => l !== "").map((l) => l.replace("metadata:", "a:")),
  );
});

Deno.test("a run keeps the name of its change while other runs of its service begin and end", () => {
  const other = events("metadata", runs.steady).map((event) => ({ ...event, run: "other" }));
  const mixed = events("metadata", runs.converged).flatMap((event) => [event, ...other]);
  assert.equal(ink(mixed.flatMap(plain({ quiet: false, verbose: false })), false), said(runs.converged));
});
