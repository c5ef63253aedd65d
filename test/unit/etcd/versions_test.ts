import assert from "node:assert/strict";
import { etcdForbids, versionRules } from "../../../plugins/etcd/versions/rules.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { unreached } from "../../../src/node/parse.ts";
import { n1 } from "../node/host.ts";
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";

const member = (version: string | undefined, role: Member["role"] = "voter"): Member => ({
  id: `a${version}`,
  name: "x",
  node: undefined,
  role,
  peerUrls: [],
  clientUrls: [],
  leader: false,
  health: "healthy",
  caughtUp: "no",
  version,
});
const seen = (installed: string | undefined, ...members: readonly Member[]): Observation => ({
  service: "metadata",
  at: 0,
  members,
  clusterId: "c1",
  state: "held",
  quorum: quorumOf(members.length, members.length),
  nodes: { n1: { ...unreached(n1, { kind: "lost", detail: "" }), installed } },
  conflicts: [],
});
const add: Change = { case: "add", node: n1 };
const forbidden = (installed: string | undefined, ...running: readonly (string | undefined)[]) =>
  etcdForbids(add, seen(installed, ...running.map((v) => member(v))))?.evidence.split(". The members run")[0];

Deno.test("a member may run the next minor version of etcd beside the current one", () => {
  assert.equal(forbidden("3.5.30", "3.5.30", "3.5.16"), undefined);
  assert.equal(forbidden("3.5.30", "3.4.23"), undefined);
  assert.equal(forbidden("3.6.17", "3.5.32", "3.5.33"), undefined);
  assert.equal(forbidden("3.7.4", "3.6.11"), undefined);
  assert.equal(forbidden("3.4.30", "3.5.30", "3.4.23"), undefined);
  assert.equal(forbidden("3.6.17", "3.5.26", "3.6.17"), undefined, "an upgrade that has begun goes on");
});

Deno.test("incompatible versions of etcd are refused, with the source of the rule", () => {
  assert.equal(forbidden("3.6.1", "3.4.23"), "minor versions in a cluster must not differ by more than one");
  assert.equal(
    forbidden("3.4.23", "3.5.30", "3.5.30"),
    "a member's version must not be older than the cluster version",
  );
  assert.equal(forbidden("3.6.17", "3.5.26", "3.5.25"), "etcd 3.6 requires 3.5.26 first");
  assert.equal(
    forbidden("3.6.17", "3.5.31"),
    "etcd 3.6 requires 3.5.32 first, and 3.7 requires 3.6.11 first",
  );
  assert.equal(forbidden("3.7.4", "3.6.10"), "etcd 3.6 requires 3.5.32 first, and 3.7 requires 3.6.11 first");
  assert.equal(forbidden("3.7.3", "3.6.17"), "etcd 3.7.0 through 3.7.3 must not be the target of an upgrade");
  assert.equal(
    forbidden("3.7.3", "3.6.17", "3.7.4"),
    "etcd 3.7.0 through 3.7.3 must not be the target of an upgrade",
  );
  assert.equal(forbidden("3.3.25", "3.3.25"), "learners need etcd 3.4 on every member");
  const refusal = etcdForbids(add, seen("3.6.1", member("3.5.1")));
  assert.match(
    refusal?.evidence ?? "",
    /The members run 3\.5\.1, and the node that joins has version 3\.6\.1\. .*https:/,
  );
  assert.equal(refusal?.rule, "S22");
  assert.deepEqual(refusal?.reason, { kind: "unsupported", what: "memberStore", node: "n1" });
});

Deno.test("an unknown version of etcd causes no refusal", () => {
  assert.equal(forbidden(undefined, "3.5.30"), undefined);
  assert.equal(forbidden("3.6.17", undefined), undefined);
});

Deno.test("member changes are refused on versions of etcd on which they cause damage", () => {
  const faulty = (version: string, change: Change) =>
    etcdForbids(change, seen(version, member(version)))?.reason;
  const remove: Change = { case: "remove", member: member("3.6.1") };
  for (const change of [add, remove]) {
    assert.deepEqual(faulty("3.6.1", change), { kind: "unsupported", what: "removedLearnerPanic" });
    assert.deepEqual(faulty("3.5.2", change), { kind: "unsupported", what: "appliedWritesLost" });
    assert.equal(faulty("3.6.4", change), undefined);
  }
  const crashed: Change = { case: "repairCrashed", node: n1, member: member("3.6.1") };
  assert.equal(faulty("3.6.1", crashed), undefined, "what runs it is started again");
  const joining = etcdForbids(add, seen("3.6.2", member("3.6.17")));
  assert.match(joining?.unblock ?? "", /upgrade etcd to 3\.6\.4 or later/);
  assert.deepEqual(joining?.reason, { kind: "unsupported", what: "removedLearnerPanic", node: "n1" });
});

Deno.test("a binary that was replaced under a running member is checked before the next start", () => {
  const of = { node: n1, member: member("3.5.30") };
  const config: Change = { case: "repairConfig", ...of, settings: { A: "b" }, latchOnly: false };
  const exchanged = (change: Change, next: string, ...running: readonly string[]) =>
    etcdForbids(change, seen(next, ...running.map((v) => member(v))))?.reason;
  assert.deepEqual(exchanged(config, "3.6.17", "3.5.30", "3.5.30"), {
    kind: "unsupported",
    what: "beforeUpgrade",
    node: "n1",
  });
  assert.equal(exchanged(config, "3.6.17", "3.5.33"), undefined);
  assert.equal(exchanged({ ...config, latchOnly: true }, "3.7.4", "3.5.1"), undefined, "nothing starts");
  const crashed: Change = { case: "repairCrashed", ...of };
  assert.deepEqual(exchanged(crashed, "3.6.17", "3.5.12"), {
    kind: "unsupported",
    what: "memberStore",
    node: "n1",
  });
  assert.deepEqual(exchanged(config, "3.4.23", "3.5.30"), {
    kind: "unsupported",
    what: "notOlder",
    node: "n1",
  });
  assert.equal(exchanged(crashed, "3.5.33", "3.6.17", "3.6.17"), undefined, "the last one of an upgrade");
  for (const running of ["3.5.33", "3.6.2"]) {
    assert.deepEqual(exchanged(config, "3.6.2", running), {
      kind: "unsupported",
      what: "removedLearnerPanic",
      node: "n1",
    });
    assert.equal(exchanged(config, "3.6.17", running), undefined);
    assert.equal(exchanged(crashed, "3.6.2", running), undefined, "it is down already");
  }
  assert.equal(exchanged(crashed, "3.6.17", "3.5.30"), undefined, "it may have run it before");
});

/** Returns the cluster with `details` added to the facts of every node. */
const saying = (cluster: Observation, details: EtcdDetails): Observation => ({
  ...cluster,
  nodes: Object.fromEntries(Object.entries(cluster.nodes).map(([name, f]) => [name, { ...f, details }])),
});

Deno.test("the target version of an enabled downgrade may start", () => {
  const cluster = seen("3.6.17", member("3.7.4"));
  assert.equal(etcdForbids(add, cluster)?.rule, "S22");
  assert.equal(etcdForbids(add, saying(cluster, { downgrade: "3.6.0" })), undefined);
});

Deno.test("with authentication on no 3.5 starts beside 3.4", () => {
  const cluster = seen("3.5.33", member("3.4.23"));
  assert.equal(etcdForbids(add, cluster), undefined);
  const reason = { kind: "unsupported", what: "passwords", node: "n1" };
  assert.deepEqual(etcdForbids(add, saying(cluster, { passwords: true }))?.reason, reason);
});

Deno.test("etcd 3.5.30 gets no member URL update while a learner exists, but 3.6.12 does", () => {
  const update = {
    case: "repairConfig",
    node: n1,
    member: member("3.5.30"),
    settings: {},
    latchOnly: false,
  } as const;
  const learning = seen("3.5.30", member("3.5.30"), member("3.5.30", "learner"));
  assert.equal(etcdForbids({ ...update, peerUrl: "http://x:1" }, learning)?.rule, "S22");
  assert.equal(etcdForbids(update, learning), undefined);
  assert.equal(
    etcdForbids({ ...update, peerUrl: "http://x:1" }, seen("3.5.30", member("3.5.30"))),
    undefined,
  );
  const since = seen("3.6.12", member("3.6.12"), member("3.6.12", "learner"));
  assert.equal(etcdForbids({ ...update, peerUrl: "http://x:1" }, since), undefined, "mended since");
});

Deno.test("every version rule of etcd names its source", () => {
  for (const rule of versionRules) assert.match(rule.source, /^https:\/\//);
});
