/**
 * Tests the summary at the top of an outage report, with sample data of hosts that Quorate has never managed.
 */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { copiesOf } from "../../../src/classify/no_quorum/data_copies.ts";
import { ASSESSED, type Happening } from "../../../src/model/runs/event.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { isRefusal } from "../../../src/model/problems/refusal.ts";
import {
  firstScreen,
  screenBody,
  type ScreenInput,
  type ScreenOptions,
} from "../../../src/report/first_screen.ts";
import { assessmentJson } from "../../../src/report/assessment_json.ts";
import { firstScreenHtml } from "../../../src/report/first_screen_html.ts";
import { ink } from "../../../src/report/lines.ts";
import { commandsOf } from "../../../src/report/next_action.ts";
import { endingInScreen } from "../../../src/report/refused_run.ts";
import { plain } from "../../../src/report/run_log_lines.ts";
import { sentence } from "../../../src/report/sentence.ts";
import { cluster, clusterId, empty, holds, input, masked, target, unreachable } from "../core_samples.ts";
import { events, runs } from "./samples.ts";

const INIT = "quorate init --from n1";
const NO_CONFIG = { search: "--from n1" };
const unit = { ...masked.unit ?? assert.fail(), load: "loaded", enabled: "enabled" } as const;
const data = (memberId: string, cluster = clusterId) => ({
  ...holds({ clusterId: cluster, memberId }),
  unit,
});
const at = (index: bigint) => ({ log: { term: 2n, index }, answering: [] });
const surveyed = { n1: at(7n), n2: at(9n) };

function outage(nodes: Readonly<Record<string, Partial<NodeFacts>>>, areMembersGuessed = false) {
  const names = Object.keys(nodes).join(" ");
  const run = { target: target(names, names, { existing: true }) };
  const seen = cluster(run.target, "", { nodes, state: "lost" });
  const assessment = assess(input(run.target, seen), { surveyed, areMembersGuessed });
  return {
    ...run,
    seen,
    assessment,
    problems: assessment.problems.map(({ evidence }) => evidence),
    copies: copiesOf(run, seen, surveyed),
    ways: assessmentJson(assessment, NO_CONFIG).ways,
  };
}

const screen = (assessed: ScreenInput, options?: ScreenOptions): string =>
  ink(firstScreen(assessed, options), false);
const lost = outage({ n1: data("a1"), n2: data("a2"), n3: empty, n4: unreachable, n5: unreachable });

Deno.test("a lost quorum has one next action, in at most 12 lines and 100 words", () => {
  const text = screen(lost, { ...NO_CONFIG, columns: 80 });
  const lines = text.trimEnd().split("\n");
  assert.match(
    text,
    /^kv: not serving[^]*\nNext +Bring n4 or n5 back.*\n +quorate init --from n1\n +quorate apply kv\n/,
  );
  assert.match(
    text,
    /Loses +Unknown until the data on n4, n5 can be read[^]*Other +If n4 and n5 are gone for good:[^]*quorate recover kv --gone n4 --gone n5\nLoses /,
  );
  assert.doesNotMatch(text, /quorate (audit|restore)/);
  assert.ok(lines.length <= 12 && lines.every(({ length }) => length <= 80), text);
  assert.ok(text.trim().split(/\s+/).length <= 100, text);
});

Deno.test("-v and the status page list the other recovery options, with their losses", () => {
  assert.match(
    screen(lost, { verbose: true }),
    /\nOther [^]*quorate recover kv --gone n4 --gone n5\n[^]*Loses +Any write that reached only .*n5/,
  );
  assert.match(
    firstScreenHtml(lost),
    /<code>quorate apply kv<.*<details>.*<code>quorate recover kv --gone n4/,
  );
});

Deno.test("the first screen lists the copies of the data, the newest first", () => {
  assert.deepEqual(lost.copies.map(({ node, state }) => `${node} ${state}`), [
    "n2 newest",
    "n1 older",
    "n3 none",
    "n4 unknown",
    "n5 unknown",
  ]);
});

Deno.test("no copy is called the newest among disks of different clusters", () => {
  assert.deepEqual(outage({ n1: data("a1"), n2: data("a2", "other") }).copies.map((c) => c.state), [
    "unknown",
    "unknown",
  ]);
});

Deno.test("an option that the recovery needs is added to the advised init command", () => {
  const remedies = [
    { do: "set", key: "options.unofficialRecovery", value: true },
    { do: "quorate", args: ["recover", "kv", "--dry-run"] },
  ] as const;
  assert.deepEqual(
    commandsOf("kv", { remedies, command: ["recover", "kv"] }, NO_CONFIG),
    [
      `${INIT} --option unofficialRecovery=true`,
      "quorate recover kv",
    ],
  );
});

const failedWith = (lastError: string, result = "exit-code") =>
  outage({
    n1: { ...data("a1"), process: "yes" },
    n2: empty,
    n3: { ...data("a3"), unit: { ...unit, active: "failed", result }, lastError },
  });

Deno.test("the error of a member that has failed comes before its start", () => {
  const { problems, ways: [way] } = failedWith("permission denied (exit code 1)");
  assert.deepEqual(problems, ["the service has failed on n3; n2 has no data"]);
  assert.equal(
    way?.text,
    'n3 has failed with "permission denied (exit code 1)": read the rest of the log with ' +
      "`quorate explain n3 --from n1`, and fix the error on n3. " +
      "Then run `quorate apply kv` to restart n3",
  );
  assert.deepEqual(way?.preconditions, [{ kind: "serviceWorks", node: "n3" }]);
});

// https://github.com/ceph/ceph-ansible/issues/1635
Deno.test("the known fix for a member that has failed stands beside its error", () => {
  const { ways: [way] } = outage({
    n1: { ...data("a1"), process: "yes" },
    n2: empty,
    n3: {
      ...data("a3"),
      unit: { ...unit, active: "failed", result: "exit-code" },
      lastError: "corruption (exit code 1)",
      notices: [{ code: "disk", text: "the backend is wrong", cure: "correct the backend" }],
    },
  });
  assert.match(
    way?.text ?? "",
    /"corruption .* Fix on n3: correct the backend\. Then run `quorate apply kv`/,
  );
});

Deno.test("a member that was stopped, was killed or has waited for a quorum only needs a start", () => {
  for (
    const { problems, ways: [way] } of [
      failedWith("WARN the connection broke (exit code 143)"),
      failedWith("killed with SIGKILL", "signal"),
      failedWith("no leader", "timeout"),
    ]
  ) {
    assert.deepEqual(problems, ["the service is stopped on n3; n2 has no data"]);
    assert.deepEqual([way?.text, way?.preconditions], ["run `quorate apply kv` to restart n3", []]);
  }
});

// https://github.com/etcd-io/etcd/issues/6292
Deno.test("with a guessed member list, the next step is a wider search, and no new cluster", () => {
  const widerSearch = ["rm q.yaml", `${INIT} --from HOST q.yaml`];
  const text = screen(outage({ n1: empty }, true), { widerSearch });
  assert.match(text, /Next +Look for the other members.*\n +rm q.yaml\n +quorate init .* HOST q.yaml\n/);
  assert.doesNotMatch(text, /quorate restore|quorum is lost/);
  const start = outage({ n1: data("a1") });
  assert.deepEqual(
    screenBody(outage({ n1: data("a1") }, true), { widerSearch }),
    screenBody(start),
    "a start on its own data does no harm",
  );
});

Deno.test("the advised commands name the config that was read", () => {
  assert.match(screen(lost, { args: ["-c", "site b.yaml"] }), / quorate apply kv -c 'site b.yaml'\n/);
});

Deno.test("formatting a sentence changes neither a name nor a shell command", () => {
  assert.deepEqual(["etcd is down", "run: echo key >> /a/known_hosts"].map(sentence), [
    "etcd is down.",
    "Run: echo key >> /a/known_hosts",
  ]);
});

function logOf(all: readonly Happening[]): string {
  const render = plain({ quiet: false, verbose: false });
  const filter = endingInScreen({});
  return ink(events("kv", all).flatMap((event) => filter(event, render(event))), false);
}

Deno.test("a refused apply that has published does not claim that nothing was changed", () => {
  const refused = { event: "refused", refusals: lost.assessment.problems.filter(isRefusal) } as const;
  const end = { event: "runEnded", outcome: "refused", changed: 0, ms: 0, sideEffects: ["publish"] } as const;
  for (const last of [end, { ...end, [ASSESSED]: lost }]) {
    const log = logOf([refused, last]);
    assert.match(log, /The cluster was not changed, but the client addresses were published\./);
    assert.doesNotMatch(log, /Nothing was changed/);
  }
});

Deno.test("a refused apply prints the first screen, and loses no refusal that the assessment lacks", () => {
  const refusals = lost.assessment.problems.filter(isRefusal);
  const other = { rule: "S20", evidence: "the lock is gone", unblock: "try again" } as const;
  const end = { event: "runEnded", outcome: "refused", changed: 0, ms: 0 } as const;
  const assessed = { ...end, [ASSESSED]: lost };
  assert.equal(logOf([{ event: "refused", refusals }, assessed]), `${screen(lost)}Nothing was changed.\n`);
  assert.match(
    logOf([{ event: "refused", refusals: [...refusals, other] }, assessed]),
    /Next[^]*the lock is gone/,
  );
  assert.match(logOf([{ event: "refused", refusals: [other] }, end]), /the lock is gone\n.*try again/);
});

Deno.test("the backup after an apply does not say that the service has converged", () => {
  const backup = runs.converged.map((event) =>
    event.event === "runEnded" ? { ...event, isBackup: true as const } : event
  );
  assert.doesNotMatch(logOf([...runs.refused, ...backup]), /converged/);
  assert.equal(logOf([...runs.converged, ...backup]).match(/converged/g)?.length, 1);
  assert.equal(logOf([...runs.converged, ...runs.converged]).match(/converged/g)?.length, 2);
});
