/** The readiness checks, with sample observations and scripted answers of the nodes. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../../plugins/zookeeper/mod.ts";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { lackingFor } from "../../../../src/engine/probes/join_needs.ts";
import type { Outside } from "../../../../src/engine/outside.ts";
import type { Reply } from "../../../../src/model/io/fleet.ts";
import type { Observation, Policy } from "../../../../src/model/facts/observation.ts";
import { problemsIn, type Readiness } from "../../../../src/model/problems/readiness.ts";
import type { Service } from "../../../../src/playbook/contract/plugin.ts";
import type { ReadinessRun } from "../../../../src/features/readiness/node_tests.ts";
import { problemLine, readinessProblems } from "../../../../src/features/readiness/problems.ts";
import { checkReadiness } from "../../../../src/features/readiness/readiness.ts";
import { checkCode } from "../../../../src/features/status/json_and_exit_code.ts";
import { withProtectionNotices } from "../../../../src/features/status/protections.ts";
import { cephMon } from "../../../../plugins/ceph-mon/mod.ts";
import { clock } from "../../../../src/manager/compose.ts";
import { bound } from "../../../../src/authoring/testing/subject.ts";
import { cluster, sick, unreachable } from "../../core_samples.ts";
import * as lists from "../../zookeeper/lists.ts";
import { assessed } from "../../report/assessed.ts";

const exited = (code: number, err = ""): Reply => ({
  kind: "exited",
  code,
  stdout: new Uint8Array(),
  stderr: new TextEncoder().encode(err),
});

/**
 * Returns a readiness run on a fake fleet. `answer` gets the node and the command of each test, and returns
 * the reply.
 */
function runOf(
  { service, target }: Pick<ReadinessRun, "service" | "target">,
  answer: (node: string, test: string) => Reply = () => exited(0),
  policy: Partial<Policy> = {},
): ReadinessRun {
  const never = (): never => assert.fail("the checks take no lock, and use no state");
  const outside: Outside = {
    clock,
    token: () => "",
    holder: "",
    here: never,
    fleet: {
      // The fake fleet answers only the first test of a batch, as if the shell had exited there. So each
      // other test is sent again.
      run: (node, text) => Promise.resolve(answer(node, /^service=.* node=.*\n(.*)/m.exec(text)?.[1] ?? "")),
      lock: never,
      fetch: never,
      close: never,
    },
    checks: {
      check: never,
      late: never,
      peers: never,
      survey: never,
      fingerprints: never,
      paths: () => Promise.resolve({ blocked: [], untested: [], outside: [] }),
    },
    store: {
      readMemory: never,
      writeMemory: never,
      lock: never,
      trouble: never,
      snapshot: never,
      open: never,
    },
  };
  const [desired, spares] = [target.nodes.slice(0, 3), target.nodes.slice(3)];
  return {
    service,
    outside,
    target: { ...target, desired, spares, policy: { ...target.policy, ...policy } },
  };
}

const subject = bound({ plugin: etcd });
const plain: Service = { ...subject.service, forbids: () => undefined };
const kv = { service: plain, target: subject.target };
const healthy = cluster(kv.target, "n1 n2 n3");
const linesOf = (readiness: Readiness | undefined): readonly string[] =>
  readinessProblems(readiness).map(problemLine);
const codeOf = (seen: Observation, readiness: Readiness | undefined): number =>
  checkCode(assessed({ plugin: "etcd", target: kv.target, seen, verdict: { kind: "steady" }, readiness }));

Deno.test("a test that fails on several nodes is one problem, and needs an operator", async () => {
  const readiness = await checkReadiness(
    runOf(
      kv,
      (node, test) =>
        node !== "n1" && test.startsWith("etcd_needs_restorer")
          ? exited(1, "noise\nquorate-refuses\nthere is no tool\ninstall it\n")
          : exited(0),
    ),
    healthy,
  );
  assert.deepEqual(linesOf(readiness), [
    "recover and restore would fail on n2, n3: there is no tool. To fix it: install it",
  ]);
  assert.equal(codeOf(healthy, readiness), 3);
  assert.deepEqual(JSON.parse(JSON.stringify(readiness)), readiness);
});

Deno.test("a voter that cannot write its data needs an operator, with any service", async () => {
  const seen = cluster(kv.target, "n1 n2 n3", { nodes: { n2: { unwritable: "/data" } } });
  const readiness = await checkReadiness(runOf(kv), seen);
  assert.match(
    linesOf(readiness).join("\n"),
    /on n2: the member cannot write to \/data\. To fix it: correct the owner/,
  );
  assert.equal(codeOf(seen, readiness), 3);
});

Deno.test("only the failed test runs again, and the results stay complete", async () => {
  const asked: string[] = [];
  const run = runOf(kv, (node, test) => {
    if (test.includes("_needs_")) asked.push(`${node} ${test.split(" ")[0]}`);
    return exited(node === "n2" && test.startsWith("etcd_needs_restorer") ? 1 : 0);
  });
  const { results = [] } = await checkReadiness(run, healthy) ?? {};
  asked.length = 0;
  const again = await checkReadiness(run, healthy, results.filter(({ result }) => result === "ok"));
  assert.deepEqual(asked, ["n2 etcd_needs_restorer"]);
  assert.deepEqual(again?.results, results);
});

Deno.test("a node that does not answer is asked once, and its results are unknown", async () => {
  let asked = 0;
  const silent: Reply = { kind: "timedOut", stdout: new Uint8Array(), stderr: new Uint8Array() };
  const readiness = await checkReadiness(
    runOf(kv, (node, test) => node === "n2" && test.includes("_needs_") && ++asked ? silent : exited(0)),
    healthy,
  );
  assert.equal(asked, 1);
  assert.deepEqual([...new Set(problemsIn(readiness).map((p) => `${p.node} ${p.result}`))], ["n2 unknown"]);
  assert.equal(codeOf(healthy, readiness), 0);
});

Deno.test("nothing is checked while a member is down, or for work that the config forbids", async () => {
  const failing = () => exited(1, "it fails");
  const degraded = cluster(kv.target, "n1 n2 n3", { members: { n2: sick } });
  assert.equal(await checkReadiness(runOf(kv, failing), degraded), undefined);
  assert.deepEqual(
    (await checkReadiness(runOf(kv, failing, { readOnly: "by choice" }), healthy))?.results,
    [],
  );
});

Deno.test("a spare that is down is reported before a member fails", async () => {
  const seen = cluster(kv.target, "n1 n2 n3", { nodes: { n4: unreachable } });
  assert.match(
    linesOf(await checkReadiness(runOf(kv), seen)).join("\n"),
    /^the spare n4 could not replace n1, n2 or n3: n4 cannot be reached/,
  );
});

Deno.test("a release that recover does not support is reported, but needs no operator", async () => {
  const nodes = Object.fromEntries(["n1", "n2", "n3"].map((name) => [name, { installed: "3.99.0" }]));
  const seen = cluster(kv.target, "n1 n2 n3", { nodes });
  const results =
    (await checkReadiness(runOf(subject), seen))?.results.filter((r) => r.neededFor.includes("recover")) ??
      [];
  const readiness = { checkedMs: 0, results };
  assert.match(
    linesOf(readiness).join("\n"),
    /^recover would be refused on n1, n2, n3: .* is verified only for/,
  );
  assert.equal(codeOf(seen, readiness), 0);
  const checked = assessed({
    plugin: "etcd",
    target: kv.target,
    seen,
    verdict: { kind: "steady" },
    readiness,
  });
  assert.deepEqual(withProtectionNotices(checked, []).map(({ minor }) => minor), [true]);
});

Deno.test("a spare cannot replace a lost host of three static ZooKeeper servers", async () => {
  const { options, target } = lists;
  const run = runOf({ service: zookeeper.bind({ name: "kv", options, nodes: target.nodes }), target });
  const refused = problemsIn(await checkReadiness(run, lists.seenOf([1, 2, 3])));
  assert.deepEqual(refused.map((p) => `${p.node} for ${p.replaces}`), [
    "n4 for n1",
    "n4 for n2",
    "n4 for n3",
  ]);
});

Deno.test("OSDs are reported once as a limit of restore, and status does not warn of them", async () => {
  const run = runOf(
    bound({ plugin: cephMon }),
    (_, test) =>
      test.startsWith("ceph_needs_no_osds") ? exited(1, "quorate-refuses\nOSDs\nrebuild\n") : exited(0),
  );
  const facts = { installed: "18.2.7", details: { hasOsds: true } };
  const seen = cluster(run.target, "n1 n2 n3", { nodes: { n1: facts, n2: facts, n3: facts } });
  const results = (await checkReadiness(run, seen))?.results.filter((r) => r.neededFor.includes("restore")) ??
    [];
  const readiness = { checkedMs: 0, results };
  assert.deepEqual(linesOf(readiness), ["restore would be refused on n1, n2, n3: OSDs. What helps: rebuild"]);
  const looked = assessed({
    plugin: "ceph-mon",
    target: run.target,
    seen,
    verdict: { kind: "steady" },
    readiness,
  });
  assert.deepEqual([withProtectionNotices(looked, []), checkCode(looked)], [[], 0]);
});

Deno.test("the refusal of a join keeps the setting that a test wants removed", async () => {
  const says = "quorate-remove --srv\nquorate-refuses\nit cannot join\nremove it\n";
  const run = runOf(kv, (_, test) => test.startsWith("quorate_needs_room") ? exited(1, says) : exited(0));
  const outside = { ...run.outside, ask: () => Promise.resolve(undefined) };
  const [node] = run.target.nodes;
  const [member] = healthy.members;
  assert.ok(node && member);
  const refusal = await lackingFor({ ...run, outside }, { case: "repairWiped", member, node }, healthy);
  assert.deepEqual(refusal?.preconditions?.at(-1), {
    kind: "hostSetting",
    node: "n1",
    setting: "--srv",
    value: null,
  });
});
