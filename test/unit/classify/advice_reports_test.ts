/** Advice must agree with the facts at hand. Each case comes from a public report. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import { statusText } from "../../../src/features/status/text.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import { foreignData } from "../../../src/rules/identity/s03_identity.ts";
import { observe } from "../../../src/observe/observe.ts";
import { ink } from "../../../src/report/lines.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  input,
  latch,
  masked,
  place,
  recorded,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { judge, three } from "./judge.ts";
import { assessed } from "../report/assessed.ts";

type Facts = Partial<NodeFacts>;
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const unit = {
  ...masked.unit ?? assert.fail(),
  name: "kv.service",
  load: "loaded",
  enabled: "enabled",
} as const;
const stopped = (node: string): Facts => ({ ...holds(id(node)), ...latch(id(node)), unit });
const blank = (node: string): Facts => ({
  process: "no",
  data: { state: "blank", identity: id(node), place },
});
const failed = (lastError: string): Facts => ({
  unit: { ...unit, active: "failed", result: "exit-code" },
  lastError,
});
const runs = (node: string, says: Parameters<typeof view>[1]): Facts => ({
  ...stopped(node),
  process: "yes",
  unit: { ...unit, active: "active" },
  view: view(id(node).memberId, says),
});
const leaderless = (node: string): Facts => runs(node, { linearizable: "no", local: "no" });
const curing = (cure: string): Facts => ({ notices: [{ code: "unit", text: "a setting is wrong", cure }] });

/** Three members without a quorum. */
function outage(factsOf: (node: string) => Facts, policy: Partial<Policy> = {}) {
  const t = target(three, three, policy);
  const nodes = Object.fromEntries(three.split(" ").map((node) => [node, factsOf(node)]));
  const seen = cluster(t, "", { nodes, state: "lost" });
  const i = input(t, seen);
  const verdict = classify(i);
  const status = ink(statusText(assessed({ plugin: "kv", target: t, seen, verdict })), false);
  const single = "refusal" in verdict ? [verdict.refusal] : [];
  const refusals = "refusals" in verdict ? verdict.refusals : single;
  const fixes = [...new Set(refusals.map(({ unblock }) => unblock))];
  return { verdict, status, fixes, fix: fixes.join("\n"), ways: wayOut(i, verdict).ways };
}

// https://github.com/bitnami/containers/issues/71831
// https://github.com/confluentinc/cp-ansible/issues/1506
Deno.test("new members that exit at their start are to have their error fixed, and their data stays", () => {
  const error = "no entry in the JAAS configuration";
  const crashing = (node: string): Facts => ({
    process: "yes",
    view: view(id(node).memberId, { linearizable: "unknown", local: "unknown" }),
    activity: { run: "1", workBytes: 0, crashLoop: { line: error, damaged: false } },
  });
  for (const exits of [() => failed(error), crashing]) {
    const { verdict, fixes, fix, ways } = outage((n) => ({ ...blank(n), ...exits(n) }), { existing: true });
    assert.equal(verdict.kind, "refused");
    assert.equal(fixes.length, 1);
    assert.match(
      fix,
      /^before any edit on n1, n2, n3, stop .*; n1 has failed with "no entry in the JAAS.* n2, n3.*\. Then start the members by hand/,
    );
    assert.doesNotMatch(JSON.stringify(ways), /aside|foreignDataRemoved/);
    assert.deepEqual(ways.filter(({ rung }) => rung === "start").map(({ loses }) => loses), [
      "all data of the former cluster, if there was one",
    ]);
  }
  const [stray] = outage(blank).ways;
  assert.match(
    `${stray?.text}; ${stray?.loses}`,
    /move-data-aside` for \S+ on n1; the writes in any data that you give up/,
  );
});

Deno.test("members without a history are not to be started while another node may have one", () => {
  const unmounted: Facts = { process: "no", data: { state: "unknown", identity: "unknown", place } };
  for (const n1 of [unreachable, unmounted]) {
    const { fix, ways } = outage((n) => n === "n1" ? n1 : blank(n), { existing: true });
    assert.doesNotMatch(
      fix + JSON.stringify(ways),
      /start the members by hand|together with the other members/,
    );
    assert.deepEqual(ways.filter(({ rung }) => rung === "start"), []);
    assert.match(fix, /start this member only if no other node can have the cluster's data/);
  }
});

// https://github.com/31z4/zookeeper-docker/issues/14
Deno.test("members without a leader are not blamed on the network, and are named before their first latch", () => {
  const { fix } = outage((n) => ({ ...leaderless(n), latch: "none" }), { existing: true });
  assert.match(fix, /^unless the members are still loading data.*`quorate explain n1`/);
  assert.doesNotMatch(fix, /check the network/);
});

// https://github.com/31z4/zookeeper-docker/issues/115
Deno.test("members with the id of another get their own back before a new cluster is named", () => {
  const fixWith = (more: Facts) =>
    outage((n) => n === "n1" ? leaderless(n) : { ...stopped(n), ...holds(id("n1")), ...more }).fix;
  assert.match(fixWith({}), /^repair n2 or n3 \(give n2 the data of member a2 again; give n3 /);
  assert.match(fixWith(curing("correct myid")), /^repair n2 or n3 \(on n2, n3: correct myid\): [^.]*$/);
});

// https://github.com/bitnami/bitnami-docker-zookeeper/issues/35
Deno.test("status has a fix for a pending start, which begins with the members' errors", () => {
  assert.match(outage(stopped).status, /stopped on n1, n2, n3\.\nNext [^]*quorate apply kv\n/);
  assert.match(
    outage((n) => n === "n1" ? leaderless(n) : { ...stopped(n), ...failed("not in the peer list") }).status,
    /\nNext .*fix .*n2.* Then run:\n +quorate apply kv\n/i,
  );
});

// https://github.com/etcd-io/etcd/issues/4538
Deno.test("units that are all disabled get one instruction, and the command that starts them", () =>
  assert.match(
    outage((n) => ({ ...stopped(n), unit: { ...unit, enabled: "disabled" } })).fix,
    /^repair 2 of n1, n2, n3 \(enable the unit on n1, n2, n3 with `systemctl enable kv.service`\): `quorate apply` /,
  ));

// https://github.com/etcd-io/etcd/issues/3505
Deno.test("only a node with a latch is said to have lost its data", () => {
  const { status } = outage((node) => {
    if (node === "n1") return leaderless(node);
    return node === "n2" ? { ...stopped(node), ...empty } : empty;
  });
  assert.match(status, /n2 has lost its data; n3 has no data/);
});

// https://github.com/etcd-io/etcd/issues/2676
Deno.test("a member that was added again is not started on the data of its removed predecessor", () => {
  for (const joining of [{ name: "" }, { role: "learner" }] as const) {
    const verdictWith = (n3: Facts) =>
      judge(three, three, { members: { n3: { ...joining, id: "new", health: "unhealthy" } }, nodes: { n3 } });
    assert.equal(verdictWith(holds({ clusterId, memberId: "old" })), "remove n3");
    assert.equal(verdictWith(holds({ clusterId, memberId: "new" })), "add n3");
    assert.equal(verdictWith({ ...holds({ clusterId, memberId: "old" }), sharesProcess: true }), "add n3");
    assert.equal(verdictWith(empty), "add n3");
  }
});

// https://github.com/etcd-io/etcd/issues/6103
Deno.test("a voter that was added since the latches counts for the quorum, and is named with its address", () => {
  const list = [
    ...three.split(" ").map((n) => recorded(id(n).memberId, n)),
    recorded("a4", "n4", { name: "fourth" }),
  ];
  const statusWith = (onN2: typeof list) =>
    outage((n) => n === "n3" ? unreachable : { ...leaderless(n), storedMembers: n === "n2" ? onN2 : list });
  const { status, fix } = statusWith(list);
  assert.match(
    status,
    /found 2 of 4 members that can run, but 3 are needed; n3 .*further voter, a4 at http:..10.0.0.4:2380/,
  );
  assert.match(fix, /^bring n3 back: .*\. Also add the host of http:..10.0.0.4:2380 under `nodes:`/);
  assert.match(statusWith(list.slice(0, 3)).status, /2 of 3 members can run/, "one of the lists may be old");

  const unnamed = [...list.slice(0, 3), recorded("a4", "n4", { name: "" })];
  const unstarted = outage((n) => n === "n3" ? unreachable : { ...leaderless(n), storedMembers: unnamed });
  assert.match(unstarted.status, /a4 was added as a voter, but never started, as far as n1 and n2 know/);
  assert.equal(unstarted.fix, "bring n3 back: `quorate apply` does the rest");
});

// https://github.com/ceph/ceph-cookbook/issues/202
Deno.test("the members of an adopted cluster are not called disposable when the config grows early", () => {
  const t = target("n1 n2 n3 n4", "n1 n2 n3 n4", { existing: true });
  const unlatched = { latch: "none" } as const;
  const verdict = classify(input(t, cluster(t, "n1 n2", { nodes: { n1: unlatched, n2: unlatched } })));
  assert.match(JSON.stringify(verdict), /"rule":"S1".*set exactly its members/);
  assert.doesNotMatch(JSON.stringify(verdict), /aside/);
});

// https://github.com/etcd-io/etcd/issues/6103
Deno.test("without a quorum, a stray cluster is not taken for this service because its node comes first", () => {
  const t = target(three);
  const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
  const identity = { clusterId: "stray", memberId: "b1" };
  const says = view("b1", { identity, linearizable: "no", local: "no", members: [recorded("b1", "n1")] });
  for (const more of [{}, { process: "yes", view: says }] as const) {
    const nodes = { n1: { ...holds(identity), ...more }, n2: stopped("n2"), n3: unreachable };
    const { conflicts } = observe(reader, t.nodes, {
      facts: cluster(t, "", { nodes }).nodes,
      peers: {},
      at: 0,
    });
    assert.deepEqual(conflicts[0]?.reason, {
      kind: "foreignData",
      node: "n1",
      cluster: "stray",
      own: clusterId,
    });
  }
});

// https://github.com/etcd-io/etcd/issues/6103
Deno.test("a stray cluster that serves does not make the data of the other nodes disposable", () => {
  const t = target(three);
  const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
  const identity = { clusterId: "stray", memberId: "b1" };
  const says = view("b1", { identity, members: [recorded("b1", "n1")] });
  const n1 = { ...holds(identity), process: "yes", view: says } as const;
  const facts = cluster(t, "", { nodes: { n1, n2: stopped("n2"), n3: stopped("n3") } }).nodes;
  const [conflict] = observe(reader, t.nodes, { facts, peers: {}, at: 0 }).conflicts;
  assert.match(conflict?.evidence ?? "", /two clusters: stray on n1; \w+ on n2, n3$/);
  assert.match(conflict?.unblock ?? "", /^check .* which cluster has your data.* on n2, n3\. If .* on n1\./);
  const [tie] = foreignData("stray", [facts.n1!, { ...facts.n2!, latch: "none" }]);
  assert.match(tie?.unblock ?? "", /^check .* which cluster has your data/);
});

Deno.test("the last copy is tested by a start before a restore, if its damage is only suspected", () => {
  const wiped = (node: string): Facts => ({ ...stopped(node), ...empty, ...latch(id(node)) });
  const n3 = (suspected: boolean): Facts => ({
    ...stopped("n3"),
    ...failed("crc mismatch"),
    data: { state: "damaged", identity: id("n3"), place, why: "crc mismatch", ...suspected && { suspected } },
  });
  const { fix, ways: [first] } = outage((n) => n === "n3" ? n3(true) : wiped(n));
  assert.match(
    fix,
    /^check the data on n3, .*`systemctl daemon-reload; systemctl reset-failed kv.service; systemctl restart --no-block kv.service` on that host.*recover kv.*snapshot/,
  );
  assert.deepEqual(first?.remedies, [{ do: "unit", node: "n3", verb: "restart" }]);
  assert.match(
    outage((n) => n === "n3" ? n3(true) : unreachable).fix,
    /check the data on n3.*snapshot/,
  );
  const { name: _, ...ofPod } = unit;
  assert.match(
    outage((n) => n === "n3" ? { ...n3(true), unit: ofPod } : wiped(n)).fix,
    /start the member, or wait until its supervisor does/,
  );

  const unknown: Facts = { ...leaderless("n1"), data: { state: "unknown", identity: "unknown", place } };
  for (
    const facts of [
      { n3: n3(false) },
      { n3: { ...n3(true), fenced: "yes" } },
      { n1: unknown, n3: n3(true) },
    ] as Record<string, Facts>[]
  ) assert.doesNotMatch(JSON.stringify(outage((n) => facts[n] ?? wiped(n)).ways), /check the data/);
});
