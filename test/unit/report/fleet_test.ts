import assert from "node:assert/strict";
import type { Verdict } from "../../../src/model/runs/change.ts";
import { byUrgency, fleetText, type StatusResult } from "../../../src/features/status/many_services.ts";
import { plainText } from "../../../src/report/lines.ts";
import { planText } from "../../../src/report/plan_text.ts";
import { facts, host, observation, refusal, target } from "./samples.ts";
import { assessed } from "./assessed.ts";

const one = (service: string, verdict: Verdict, tries = 0): StatusResult => (assessed({
  plugin: "etcd",
  target,
  seen: { ...observation(), service },
  verdict,
  memory: { attempts: tries === 0 ? {} : { "repairCrashed:n2": { count: tries, lastMs: 0 } } },
}));
const change: Verdict = { kind: "change", change: { case: "add", node: host("n4") } };
const results: readonly StatusResult[] = [
  one("well", { kind: "steady" }),
  one("pending", change),
  one("tried", change, 2),
  one("refused", { kind: "refused", refusals: [refusal] }),
  { service: "unread", failed: "The memory is damaged" },
  one("lost", { kind: "quorumLost", lost: [], refusal }),
  one("fine", { kind: "steady" }),
];
const text = (all: readonly StatusResult[], verbose = false) => fleetText(all, { verbose }).map(plainText);

Deno.test("status lists the most urgent service first", () => {
  assert.deepEqual(byUrgency(results).map((g) => "failed" in g ? g.service : g.seen.service), [
    "lost",
    "tried",
    "unread",
    "refused",
    "pending",
    "well",
    "fine",
  ]);
});

Deno.test("status prints one summary line and one line for each healthy service, unless it is verbose", () => {
  const lines = text(results);
  assert.equal(
    lines[0],
    "7 services: 1 quorum lost, 2 failed, 1 blocked, 1 with changes pending, 2 in sync",
  );
  assert.match(lines.at(-1) ?? "", /^fine \(etcd\): in sync, /);
  assert.equal(lines.filter((l) => l.startsWith("well (etcd)")).length, 1);
  assert.ok(text(results, true).length > lines.length + 10, "in full");
});

Deno.test("status shows a single service in full, without a summary line", () => {
  const lines = text(results.slice(0, 1));
  assert.match(lines[0] ?? "", /^well: serving/);
  assert.ok(lines.length > 5 && lines.at(-1) !== "");
});

Deno.test("a notice about a version is counted in the line of a steady service, and shown by a plan", () => {
  const notice = { code: "version", text: "etcd 3.5.2 may lose writes" } as const;
  const seen = observation({ nodes: { n1: facts("n1", { notices: [notice] }) } });
  const steady: Verdict = { kind: "steady" };
  const lines = text([one("well", steady), assessed({ plugin: "etcd", target, seen, verdict: steady })]);
  assert.match(lines.at(-1) ?? "", /: in sync, .*, 1 notice about its version$/);
  const plan = { name: "metadata", plugin: "etcd", case: "steady", seen, changes: [], refusals: [] };
  const { assessment } = assessed({ plugin: "etcd", target, seen, verdict: steady });
  assert.equal(planText({ ...plan, assessment }).map(plainText).at(-1), "  ! n1: etcd 3.5.2 may lose writes");
});

Deno.test("a minor notice is shown only in verbose output", () => {
  const notice = { code: "tool", text: "etcdctl is found elsewhere", minor: true } as const;
  const seen = observation({ nodes: { n1: facts("n1", { notices: [notice] }) } });
  const all: readonly StatusResult[] = [
    assessed({ plugin: "etcd", target, seen, verdict: { kind: "steady" } }),
  ];
  const shown = (verbose: boolean) => text(all, verbose).some((line) => line.includes(notice.text));
  assert.deepEqual([shown(false), shown(true)], [false, true]);
});
