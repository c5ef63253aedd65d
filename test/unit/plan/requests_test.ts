/** What `--dry-run` shows for each request. */
import assert from "node:assert/strict";
import { extend, node, nothing, restarts, run, sh, step } from "../../../mod.ts";
import { etcd, etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { classify } from "../../../src/classify/classify.ts";
import { requestedRebuild } from "../../../src/classify/repairs/rebuild.ts";
import { subjectOf } from "../../../src/model/runs/change.ts";
import type { Request } from "../../../src/model/runs/request.ts";
import { afterMarks } from "../../../src/plan/forecast.ts";
import { planService } from "../../../src/plan/plan.ts";
import { stepsFor } from "../../../src/plan/requests.ts";
import { hostCases } from "../../../src/playbook/standard/host_cases.ts";
import { needsLocks } from "../../../src/rules/quorum/s06_maintenance.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { reliesOnRecoveredVoter, withFlapping } from "../../../src/rules/quorum/s06_recent_outage.ts";
import { joinersOf } from "../../../src/rules/quorum/s28_network.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { cluster, host, input, type Over, target, unreachable } from "../core_samples.ts";

const three = target("n1 n2 n3");
const healthy = cluster(three, "n1 n2 n3");
const unsure = cluster(three, "n1 n2 n3", { members: { n2: { health: "unknown" } } });
const hold = { token: "ab", by: "ops", why: "", cluster: healthy.clusterId!, untilMs: 9e12 };
const inMaintenance = afterMarks(healthy, {
  do: "stop",
  on: ["n1", "n2", "n3"],
  entries: { n2: { seq: 1, hold } },
});
const maintain = { do: "maintain", node: "n2", forMs: 1_000, token: "cd", by: "ops", why: "" } as const;

function planned(request: Request, seen = healthy, playbook: object = etcdPlaybook) {
  const own = bound({ plugin: etcd, playbook } as never).service;
  const service = { ...own, drift: () => ({ settings: {} }), forbids: () => undefined };
  const asked = input(three, seen, { request });
  const plan = planService(service, three, { ...asked, verdict: classify(asked) }, request);
  return {
    changes: plan.changes.map(({ change }) => `${change.case} ${subjectOf(change)}`),
    last: plan.changes.at(-1)?.steps.map(({ id }) => id),
    rules: plan.refusals.map(({ rule }) => rule),
  };
}

Deno.test("the plan of a request has each of its changes once, and nothing else", () => {
  assert.deepEqual(
    planned({ do: "restart", sinceMs: 0 }).changes,
    ["n2", "n3", "n1"].map((n) => `task restart on ${n}`),
  );
  assert.deepEqual(planned({ do: "moveLeader", sinceMs: 0 }).changes, ["task move-leader on n1"]);
  assert.deepEqual(planned(maintain).changes, ["task maintain on n2"]);
  assert.deepEqual(planned({ do: "resume", node: "n2" }, inMaintenance).changes, [
    "task end-maintenance on n2",
    "repairCrashed n2",
  ]);
});

Deno.test("a healthy member is rebuilt only after the tests of its start and of its join", () => {
  const { service } = bound({ plugin: etcd } as never);
  const first = (seen: typeof healthy) => {
    const change = { case: "rebuild", member: seen.members[1]!, node: host("n2"), requested: true } as const;
    return stepsFor(service, three, change, {
      seen,
      desired: three.desired,
      backup: false,
      joinTimeoutMs: 1,
    })[0];
  };
  assert.equal(first(healthy)?.id, "can-return:n2");
  assert.match(
    JSON.stringify(first(healthy)?.action),
    /etcd_can_return.*etcd_needs_root.*etcd_needs_amendable_unit/,
  );
  assert.equal(first(unsure)?.id, "can-return:n2");
  const broken = cluster(three, "n1 n2 n3", { members: { n2: { health: "unhealthy" } } });
  assert.notEqual(first(broken)?.id, "can-return:n2");
});

Deno.test("a restart has a preflight unless the member is known not to serve", () => {
  const restart = step("restart", run(sh`restart`), {
    on: node(host("n2")),
    effect: restarts(host("n2")),
    idempotent: true,
  });
  const service = { ...bound({ plugin: etcd } as never).service, steps: () => [restart] };
  const isChecked = (over: Over, state = healthy.state) => {
    const context = {
      seen: { ...cluster(three, "n1 n2 n3", over), state },
      desired: three.desired,
      backup: false,
      joinTimeoutMs: 1,
    };
    return stepsFor(service, three, { case: "add", node: host("n4") }, context)[0]?.id === "can-return:n2";
  };
  assert.ok(isChecked({}));
  assert.ok(isChecked({ nodes: { n2: unreachable } }), "its node has missed one check");
  assert.ok(isChecked({ members: { n2: { health: "unknown" } } }));
  assert.ok(
    !isChecked({ members: { n2: { health: "unknown", role: "learner" } } }),
    "it has no vote to lose",
  );
  assert.ok(
    !isChecked({ members: { n2: { health: "unknown" } } }, "lost"),
    "without a quorum, nothing serves",
  );
  assert.ok(!isChecked({ members: { n2: { health: "unhealthy" } } }));
  assert.ok(!isChecked({ nodes: { n2: { process: "no" } } }));
});

Deno.test("the plan of a reboot has the steps that a playbook adds, and no reboot after a refusal", () => {
  const request = { ...maintain, work: { do: "rebootHost", boot: "1" } } as const;
  const playbook = extend(etcdPlaybook, {
    rebootHost: {
      before: {
        reboot: (
          context,
        ) => [step("drain", run(sh`drain`), { on: node(context.node), effect: nothing, idempotent: true })],
      },
    },
  });
  assert.deepEqual(planned(request, healthy, playbook), {
    changes: ["task maintain on n2", "task reboot on n2"],
    last: ["drain", "reboot:n2"],
    rules: [],
  });
  assert.deepEqual(planned({ ...request, node: "n3" }, inMaintenance), {
    changes: [],
    last: undefined,
    rules: ["S6"],
  });
});

Deno.test("S6 allows work on a host only while its member is in maintenance", () => {
  const rule = (node: string) => forbidsEffect(inMaintenance, { does: "maintains", node })?.rule;
  assert.deepEqual(["n2", "n3", "n4"].map(rule), [undefined, "S6", undefined]);
});

Deno.test("work on a host holds no lock, so it has no step that affects another member", () => {
  const restart = (name: string) =>
    step("restart", run(sh`x`), { on: node(host(name)), effect: restarts(host(name)), idempotent: true });
  assert.equal(
    needsLocks([...hostCases.rebootHost({ node: host("n2"), boot: "1" }), restart("n3")], "n2")?.rule,
    "S20",
  );
  assert.equal(needsLocks(hostCases.rebootHost({ node: host("n2"), boot: "1" }), "n2"), undefined);
});

Deno.test("a member of unknown health keeps its data if the plugin would not let it join again", () => {
  const i = input(three, unsure, { request: { do: "rebuild", node: "n2" } });
  const stop = { rule: "S22", evidence: "it could not join", unblock: "" } as const;
  const forbids = (change: { case: string }) => change.case === "repairWiped" ? stop : undefined;
  assert.equal(requestedRebuild(i)?.kind, "change");
  assert.equal(requestedRebuild({ ...i, judge: { ...i.judge, forbids } })?.kind, "refusal");
});

Deno.test("the rebuild of a member of unknown health tests the network, and waits for a voter that has just recovered", () => {
  const member = unsure.members.find((m) => m.node === "n2") ?? assert.fail();
  const rebuild = { case: "rebuild", member, node: host("n2") } as const;
  assert.equal(member.health, "unknown");
  assert.deepEqual(joinersOf(rebuild), [host("n2")]);
  const i = input(three, unsure);
  const memory = { ...i.memory, outages: { n3: { count: 1, atMs: i.wallMs } } };
  const history = { ...i, memory, target: { policy: { stabilizeMs: 5_000 } } };
  assert.equal(reliesOnRecoveredVoter(history, rebuild)?.reason?.kind, "justRecovered");
  assert.equal(
    reliesOnRecoveredVoter(history, { ...rebuild, member: { ...member, health: "unhealthy" } }),
    undefined,
  );
});

Deno.test("a voter that keeps failing and an unproven one are both left out of the margin", () => {
  const names = "n1 n2 n3 n4 n5";
  const five = target(names, names, { stabilizeMs: 5_000 });
  const i = input(five, cluster(five, names, { nodes: { n4: { disk: undefined } } }));
  const history = { ...i, memory: { ...i.memory, outages: { n3: { count: 2, atMs: i.wallMs } } } };
  const rebuild = { case: "rebuild", member: i.seen.members[1] ?? assert.fail(), node: host("n2") } as const;
  assert.equal(reliesOnRecoveredVoter(history, rebuild)?.reason?.kind, "justRecovered");
  assert.deepEqual([i.seen.quorum.margin, withFlapping(history).quorum.margin], [1, 0]);
});

Deno.test("the plan of a maintenance counts the member as down afterwards", () => {
  const { service } = bound({ plugin: etcd } as never);
  const asked = input(three, healthy, { request: maintain });
  const plan = planService(service, three, { ...asked, verdict: classify(asked) }, maintain);
  assert.deepEqual(plan.changes[0]?.quorumAfter, { voters: 3, healthy: 2, needed: 2, margin: 0 });
});
