import assert from "node:assert/strict";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import type { RunSummary } from "../../../src/alerts/run_summary.ts";
import { metricsText, type Samples, samplesIn, updated, withBackups } from "../../../src/alerts/metrics.ts";
import { world } from "../engine/world.ts";
import { runs } from "../report/samples.ts";
import { summaryOf } from "./receiver.ts";

const summary = (service: string, name: keyof typeof runs): RunSummary => summaryOf(runs[name], service);
const steady = summary("a", "steady");
const seen = steady.seen ?? assert.fail();
const none: Samples = new Map();
const FILE = "/metrics/quorate.prom";

Deno.test("the metrics file has the last run's outcome, its observations and the counters", () => {
  const once = updated(none, [summary("a", "refused")], ["a"]);
  const twice = updated(samplesIn(metricsText(once, "1.2.3", FILE)), [summary("a", "converged")], ["a"]);
  const text = metricsText(twice, "1.2.3", FILE);
  for (
    const line of [
      'quorate_build_info{version="1.2.3",file="/metrics/quorate.prom"} 1',
      'quorate_run_outcome{service="a",outcome="converged"} 1',
      'quorate_run_outcome{service="a",outcome="refused"} 0',
      'quorate_runs_total{service="a",outcome="refused"} 1',
      'quorate_runs_total{service="a",outcome="converged"} 1',
      'quorate_changes_total{service="a"} 1',
      'quorate_quorum_held{service="a"} 1',
      'quorate_voters{service="a"} 4',
      'quorate_run_duration_seconds{service="a"} 9.8',
    ]
  ) assert.ok(text.includes(`\n${line}\n`), line);
  assert.ok(!text.includes("quorate_refused"), "what refused before does not any more");
  assert.ok(metricsText(once, "1", FILE).includes('\nquorate_refused{service="a",rule="S9"} 1\n'));
});

Deno.test("the metrics keep a service that a run skipped, and drop one that left the config", () => {
  const both = updated(none, [summary("a", "steady"), summary("b", "refused")], ["a", "b"]);
  const one = updated(samplesIn(metricsText(both, "1", FILE)), [summary("a", "steady")], ["a", "b"]);
  assert.equal(one.get('quorate_runs_total{service="b",outcome="refused"}'), 1);
  assert.equal(one.get('quorate_runs_total{service="a",outcome="steady"}'), 2);
  const left = updated(one, [], ["a"]);
  assert.deepEqual([...left.keys()].filter((key) => key.includes('"b"')), []);
});

Deno.test("a metrics file that Quorate did not write is replaced", () => {
  assert.deepEqual(samplesIn("# x\nnode_load1 0.5\nquorate_voters{service=\n\0\0"), none);
});

Deno.test("hosts that cannot be managed and a service that refuses writes are measured at once", () => {
  const alarm = { kind: "refusesWrites", alarm: "NOSPACE" } as const;
  const troubles = [{ rule: "alarm", evidence: "e", unblock: "u", reason: alarm }] as const;
  const manageable = { n1: true, n3: false };
  const bad = updated(none, [{ ...steady, seen: { ...seen, troubles, manageable } }], ["a"]);
  const node = (name: string): string => `quorate_node_manageable{service="a",node="${name}"}`;
  assert.deepEqual(
    [bad.get('quorate_writes_refused{service="a"}'), bad.get(node("n1")), bad.get(node("n3"))],
    [1, 1, 0],
  );
  const well = updated(bad, [{ ...steady, seen: { ...seen, manageable: { n1: true } } }], ["a"]);
  assert.deepEqual([well.get('quorate_writes_refused{service="a"}'), well.get(node("n3"))], [0, undefined]);
});

Deno.test("the metrics files of different configs share no sample", () => {
  const lines = (service: string, file: string): readonly string[] =>
    metricsText(updated(none, [summary(service, "steady")], [service]), "1", file).split("\n")
      .filter((line) => line !== "" && !line.startsWith("#"));
  const other = lines("b", '/metrics/b "2".prom');
  assert.ok(
    other.includes('quorate_build_info{version="1",file="/metrics/b \\"2\\".prom"} 1'),
    other.join("\n"),
  );
  assert.deepEqual(lines("a", FILE).filter((line) => other.includes(line)), []);
});

Deno.test("a run that reaches no host keeps the service's last observed metrics", () => {
  const alarm = { rule: "alarm", evidence: "e", unblock: "u" } as const;
  const troubles = [{ ...alarm, reason: { kind: "refusesWrites", alarm: "NOSPACE" } }] as const;
  const full = updated(none, [{ ...steady, seen: { ...seen, troubles } }], ["a"]);
  const unknown = { state: "unknown", quorum: quorumOf(0, 0), manageable: { n1: false }, troubles: [] };
  const blind = updated(full, [{ ...steady, seen: unknown }], ["a"]);
  const values = ["writes_refused", "voters", "voters_needed", "voters_healthy", "quorum_held"].map((name) =>
    blind.get(`quorate_${name}{service="a"}`)
  );
  assert.deepEqual(values, [1, 3, 2, 0, 0]);
  const first = updated(none, [{ ...steady, seen: unknown }], ["a"]);
  assert.equal(first.get('quorate_voters{service="a"}'), undefined, "nothing is made up");
});

Deno.test("unreadable members neither set nor clear the metric of a lost quorum", () => {
  const lost = { ...seen, state: "lost" };
  const refusal = { rule: "S24", evidence: "e", unblock: "u" } as const;
  const unread = [{ ...refusal, reason: { kind: "quorumUnknown", nodes: ["n1"] } }] as const;
  const held = (...summaries: readonly RunSummary[]) =>
    summaries.reduce((before, one) => updated(before, [one], ["a"]), none).get(
      'quorate_quorum_held{service="a"}',
    );
  const blind = { ...steady, seen: lost, refusals: unread };
  assert.deepEqual([held(steady, blind), held(blind)], [1, undefined]);
  assert.deepEqual([held({ ...steady, seen: lost }), held({ ...steady, seen: lost }, blind)], [0, 0]);
  const listless = [{ ...refusal, reason: { kind: "membersUnread", nodes: ["n1"] } }] as const;
  assert.equal(held({ ...steady, seen: { ...lost, state: "unknown" }, refusals: listless }), 1);
  const runs = [{ ...refusal, rule: "S1", reason: { kind: "runs", node: "n1" } }] as const;
  assert.equal(held(steady, { ...steady, seen: { ...lost, state: "unknown" }, refusals: runs }), 1);
});

Deno.test("the metrics do not count the pause before a retry as a refusal", () => {
  const paused = summary("a", "refused");
  const reason = { kind: "triedJustNow", change: "add:n4", tries: 1, waitMs: 8_000 } as const;
  const waits = { rule: "S8", evidence: "e", unblock: "u", reason, actionable: false } as const;
  const samples = updated(none, [{ ...paused, refusals: [waits, ...paused.refusals] }], ["a"]);
  const rules = [...samples.keys()].filter((key) => key.startsWith("quorate_refused"));
  assert.deepEqual(rules, ['quorate_refused{service="a",rule="S9"}']);
});

Deno.test("the metric of unproven voters is exported only while there are any", () => {
  const key = 'quorate_voters_unproven{service="a"}';
  const quorum = { ...seen.quorum, unproven: 1 };
  const some = updated(none, [{ ...steady, seen: { ...seen, quorum } }], ["a"]);
  assert.deepEqual([some.get(key), updated(some, [steady], ["a"]).get(key)], [1, undefined]);
});

Deno.test("each member has its health, and completed changes are counted by their kind", async () => {
  const hosts = world("n1 n2 n3");
  const after = (before: ReadonlyMap<string, number>) =>
    updated(before, [summaryOf(hosts.events, "kv")], ["kv"]);
  const health = (samples: ReadonlyMap<string, number>) =>
    ["n1", "n2", "n3", "n4"].map((member) =>
      samples.get(`quorate_member_healthy{service="kv",member="${member}"}`)
    );
  let samples: ReadonlyMap<string, number> = new Map();
  for (const node of ["n2", "n3"]) {
    hosts.kill(node);
    await hosts.apply();
    samples = after(samples);
  }
  const counted = (kind: string) => samples.get(`quorate_changes_by_kind_total{service="kv",kind="${kind}"}`);
  assert.deepEqual([counted("repairCrashed"), counted("add"), health(samples)], [2, 0, [1, 1, 1, undefined]]);

  hosts.kill("n3");
  hosts.luck = () => ({ says: "it does not start" });
  await hosts.apply();
  samples = after(samples);
  assert.deepEqual([counted("repairCrashed"), health(samples)], [2, [1, 1, 0, undefined]]);

  for (const node of ["n1", "n2", "n3", "n4", "n5"]) hosts.silent.add(node);
  await hosts.apply();
  assert.ok(!health(after(samples)).includes(1));
});

Deno.test("every label is escaped once, also after the file is read again", () => {
  const copies = [{ url: String.raw`/mnt/"nas"\a`, takenMs: 1_000 }];
  const samples = withBackups(none, new Map([["a", { newestMs: 0, verifiedMs: 0, copies, problems: [] }]]));
  const text = metricsText(samples, "1", '/"q".prom');
  assert.ok(text.includes(String.raw`{service="a",target="/mnt/\"nas\"\\a"} 1`), text);
  assert.ok(text.includes(String.raw`file="/\"q\".prom"}`), text);
  assert.equal(metricsText(updated(samplesIn(text), [], ["a"]), "1", '/"q".prom'), text);
});
