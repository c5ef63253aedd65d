import assert from "node:assert/strict";
import type { Verdict } from "../../../src/model/runs/change.ts";
import { byUrgency, fleetText, type StatusResult } from "../../../src/features/status/many_services.ts";
import { plainText } from "../../../src/report/lines.ts";
import { planText } from "../../../src/report/plan_text.ts";
import { facts, host, observation, refusal, target } from "./samples.ts";
import { assessed } from "./assessed.ts";

const one = (service: string, verdict: Verdict): StatusResult => (assessed({
  plugin: "etcd",
  target,
  seen: { ...observation(), service },
  verdict,
}));
const change: Verdict = { kind: "change", change: { case: "add", node: host("n4") } };
const results: readonly StatusResult[] = [
  one("well", { kind: "steady" }),
  one("pending", change),
  one("refused", { kind: "refused", refusals: [refusal] }),
  { service: "unread", failed: "The memory is damaged" },
  one("lost", { kind: "quorumLost", lost: [], refusal }),
  one("fine", { kind: "steady" }),
];
const text = (all: readonly StatusResult[], verbose = false) => fleetText(all, { verbose }).map(plainText);

Deno.test("status lists the most urgent service first", () => {
  assert.deepEqual(byUrgency(results).map((g) => "failed" in g ? g.service : g.seen.service), [
    "lost",
    "refused",
    "unread",
    "pending",
    "well",
    "fine",
  ]);
});

const detailsIn = (lines: readonly string[]) => lines.flatMap((line) => /^(\w+): /.exec(line)?.[1] ?? []);

Deno.test("status begins with one line for each service, and a summary", () => {
  const lines = text(results);
  assert.deepEqual(lines.slice(0, 7).map((line) => line.split(/ {2,}/, 2)), [
    ["SERVICE", "STATE"],
    ["lost", "clients are affected"],
    ["refused", "an operator is needed"],
    ["unread", "an operator is needed"],
    ["pending", "no operator is needed"],
    ["well", "nothing to do"],
    ["fine", "nothing to do"],
  ]);
  assert.match(lines[8] ?? "", /^6 services: clients are affected for 1, .*, nothing to do for 2$/);
});

Deno.test("status prints the details only of services with a problem, unless it is verbose", () => {
  assert.deepEqual(detailsIn(text(results)), ["lost", "refused", "unread", "pending"]);
  assert.deepEqual(detailsIn(text(results, true)).slice(4), ["well", "fine"]);
});

Deno.test("the line of a service whose hosts are silent does not claim an outage", () => {
  const silent = { ...refusal, reason: { kind: "reachesNobody", nodes: ["n1"] } } as const;
  const seen = observation({ state: "unknown" });
  const service = assessed({
    plugin: "etcd",
    target,
    seen,
    verdict: { kind: "refused", refusals: [silent] },
  });
  assert.match(
    text([service, one("well", { kind: "steady" })])[1] ?? "",
    /^metadata +clients may be affected +\?/,
  );
});

Deno.test("the line of a paused service says so", () => {
  const paused = { ...target, policy: { ...target.policy, paused: true } };
  const service = assessed({
    plugin: "etcd",
    target: paused,
    seen: observation(),
    verdict: { kind: "steady" },
  });
  assert.match(text([service, one("well", { kind: "steady" })])[1] ?? "", /^metadata .* paused/);
});

Deno.test("status shows a single service in full, without a summary line", () => {
  const lines = text(results.slice(0, 1));
  assert.match(lines[0] ?? "", /^well: serving/);
  assert.ok(lines.length > 5 && lines.at(-1) !== "");
});

Deno.test("a warning is only counted in the line of a steady service, and shown by a plan", () => {
  const notice = { code: "version", text: "etcd 3.5.2 may lose writes" } as const;
  const seen = observation({ nodes: { n1: facts("n1", { notices: [notice] }) } });
  const steady: Verdict = { kind: "steady" };
  const lines = text([one("well", steady), assessed({ plugin: "etcd", target, seen, verdict: steady })]);
  assert.match(lines[2] ?? "", /^metadata +nothing to do .* 1 warning$/);
  assert.deepEqual(detailsIn(lines), []);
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
