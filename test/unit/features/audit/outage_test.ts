/** The screen for a cluster that is down, from made-up disks without latches. */
import assert from "node:assert/strict";
import { classify } from "../../../../src/classify/classify.ts";
import { wayOut } from "../../../../src/classify/way_out/way_out.ts";
import { afterWiderSearch } from "../../../../src/features/audit/guessed_members.ts";
import { copiesOf, problemsIn, wayBack, withArguments } from "../../../../src/features/audit/outage.ts";
import { nextStepLines, outageLines } from "../../../../src/features/audit/outage_text.ts";
import type { NodeFacts } from "../../../../src/model/node.ts";
import { ink } from "../../../../src/report/lines.ts";
import { cluster, clusterId, empty, holds, input, masked, target, unreachable } from "../../core_samples.ts";

const INIT = "quorate init --from n1";
const unit = { ...masked.unit ?? assert.fail(), load: "loaded", enabled: "enabled" } as const;
const data = (memberId: string, cluster = clusterId) => ({
  ...holds({ clusterId: cluster, memberId }),
  unit,
});
const at = (index: bigint) => ({ log: { term: 2n, index }, answering: [] });
const surveyed = { n1: at(7n), n2: at(9n) };

function outage(nodes: Readonly<Record<string, Partial<NodeFacts>>>) {
  const names = Object.keys(nodes).join(" "), run = { target: target(names, names, { existing: true }) };
  const seen = cluster(run.target, "", { nodes, state: "lost" }), i = input(run.target, seen);
  const ways = wayOut(i, classify(i), { surveyed }).ways.map((way) => wayBack(run, way, INIT));
  return {
    problems: problemsIn(run, seen, classify(i)),
    diagnoses: [],
    copies: copiesOf(run, seen, surveyed),
    ways,
  };
}

Deno.test("the screen ranks the copies, puts the return of the hosts first, and says what the other one loses", () => {
  const lost = outage({ n1: data("a1"), n2: data("a2"), n3: empty, n4: unreachable, n5: unreachable });
  const text = ink(outageLines(lost, false), false);
  assert.match(text, /Copies +n2 +newest +term 2, index 9\n +n1 +older .*\n +n3 +none .*\n +n4 +unknown /);
  assert.match(
    text,
    /Safest +bring n4 or n5 back[^]*loses +unknown until the data on n4, n5 can be read\n +run +quorate init --from n1\n +quorate apply kv\n/,
  );
  assert.match(
    text,
    /Otherwise start a new cluster from the disk of n2\n +loses +any write that reached only .*n5\n/,
  );
  assert.match(text, /\n +quorate recover kv --gone n4 --gone n5\n/);
  assert.ok(text.split("\n").every((line) => line.length <= 80));
});

Deno.test("no copy is called the newest among disks of different clusters", () => {
  assert.deepEqual(outage({ n1: data("a1"), n2: data("a2", "other") }).copies.map((c) => c.state), [
    "unknown",
    "unknown",
  ]);
});

Deno.test("an option that the way needs goes onto the command line of init, so that no editor is needed", () => {
  const remedies = [
    { do: "set", key: "options.unofficialRecovery", value: true },
    { do: "quorate", args: ["recover", "kv", "--dry-run"] },
  ] as const;
  assert.deepEqual(
    wayBack(
      { target: target("n1") },
      { rung: "recover", loses: null, text: "", preconditions: [], remedies },
      INIT,
    )
      .commands,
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
    'first fix what made n3 fail: "permission denied (exit code 1)"; `quorate explain n3 --from n1` shows the evidence. ' +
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
    /"corruption .* fix on n3: correct the backend\. Then run `quorate apply kv`/,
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

Deno.test("init ends with the one way that the audit recommends", () => {
  const { ways } = outage({
    n1: data("a1"),
    n2: data("a2"),
    n3: empty,
    n4: unreachable,
    n5: unreachable,
  });
  const withConfig = ways.map((way) => ({ ...way, commands: way.commands.slice(1) }));
  const text = ink(nextStepLines({ ways: withConfig }, " -c q.yaml"), false);
  assert.match(
    text,
    /Next +bring n4 or n5 back[^]*run +quorate apply kv -c q.yaml\n.*`quorate audit -c q.yaml`/,
  );
  assert.doesNotMatch(text, /quorate (plan|recover)/);
});

// https://github.com/etcd-io/etcd/issues/6292
Deno.test("with a guessed member list, the next step is a wider search, and no new cluster", () => {
  const search = ["rm q.yaml", `${INIT} --from HOST q.yaml`];
  const ways = afterWiderSearch(outage({ n1: empty }).ways, search);
  const text = ink(nextStepLines({ ways }, " -c q.yaml"), false);
  assert.match(text, /Next +look for the other members[^]*run +rm q.yaml\n +quorate init .* HOST q.yaml\n/);
  assert.doesNotMatch(text, /restore|existing/);
  const start = outage({ n1: data("a1") }).ways;
  assert.deepEqual(afterWiderSearch(start, search), start, "a start on its own data does no harm");
});

Deno.test("the advised commands name the config that the audit has read", () => {
  const audit = withArguments({ outage: outage({ n1: data("a1"), n2: data("a2") }) }, ["-c", "site b.yaml"]);
  assert.equal(audit.outage.ways[0]?.commands.at(-1), "quorate apply kv -c 'site b.yaml'");
});
