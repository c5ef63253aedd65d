/** S1 to S5: what an observation proves. */
import assert from "node:assert/strict";
import type { Tri } from "../../../src/model/facts/tri.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { bootstrapObjections, unrelatedCluster } from "../../../src/rules/identity/s01_bootstrap.ts";
import { resumeBootstrap } from "../../../src/rules/identity/s01_unfinished_bootstrap.ts";
import { hasTrustedList, listsDiffer } from "../../../src/model/quorum/member_lists.ts";
import { foreignData, selfContradiction, twoClusters } from "../../../src/rules/identity/s03_identity.ts";
import { healthOf, isDead } from "../../../src/rules/quorum/s05_health.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  latch,
  place,
  recorded,
  rulesOf,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const fresh = { attempts: {} };
const id = { clusterId, memberId: "a1" };
const facts = (over: Partial<NodeFacts> = {}): NodeFacts => {
  const [f] = Object.values(cluster(target("n1"), "", { nodes: { n1: over } }).nodes);
  assert.ok(f);
  return f;
};
const intent = { token: "t1", members: ["n1", "n2", "n3"] };

// ---- S1 -----------------------------------------------------------------------------------------------------------

Deno.test("S1: hosts that are all proven empty allow a bootstrap", () => {
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  assert.deepEqual(bootstrapObjections(t, cluster(t, ""), fresh), []);
});

const against: Readonly<Record<string, Partial<NodeFacts>>> = {
  "cannot be asked": unreachable,
  "holds a latch": { ...empty, ...latch(id) },
  "holds a latch that cannot be read": { latch: "unknown" },
  "holds an intent that cannot be read": { intent: "unknown" },
  "holds a mark of its first start that cannot be read": { started: "unknown" },
  "answers": { view: view("a1") },
  "may be more than a default": { view: view("a1", { pristine: "unknown" }) },
  "holds data that cannot be judged": { data: { state: "unknown", identity: "unknown", place } },
  "holds data": holds(id),
  "holds nobody's data": holds("unknown"),
  "was wiped, and started since": { data: { state: "blank", identity: id, place } },
  "holds data under an intent, and was never started": { ...holds(id), intent },
};
for (const [what, over] of Object.entries(against)) {
  for (const node of ["n2", "n4"]) {
    Deno.test(`S1: one ${node === "n4" ? "other host" : "desired node"} that ${what} forbids a bootstrap`, () => {
      const t = target("n1 n2 n3", "n1 n2 n3 n4");
      const found = bootstrapObjections(t, cluster(t, "", { nodes: { [node]: over } }), fresh);
      assert.deepEqual(rulesOf(found), ["S1"]);
      const reason = found[0]?.reason;
      assert.equal(reason !== undefined && "node" in reason ? reason.node : undefined, node);
    });
  }
}

Deno.test("S1: a package's default instance does not forbid a bootstrap", () => {
  const t = target("n1 n2 n3");
  const pristine = {
    view: view("8e9e", { pristine: "yes" }),
    process: "yes",
    data: { state: "pristine", identity: { clusterId: "cdf8", memberId: "8e9e" }, place },
  } as const;
  assert.deepEqual(bootstrapObjections(t, cluster(t, "", { nodes: { n2: pristine } }), fresh), []);
});

Deno.test("S1: a manager that remembers the cluster forbids a bootstrap, although nothing is there", () => {
  const t = target("n1 n2 n3");
  const found = bootstrapObjections(t, cluster(t, ""), { clusterId, attempts: {} });
  assert.deepEqual(rulesOf(found), ["S1"]);
  assert.deepEqual(found[0]?.reason, { kind: "vanished", cluster: clusterId });
});

Deno.test("S1: an unlatched cluster is adopted only if it has a majority of the configured members", () => {
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  const bare = { n1: { latch: "none" }, n2: { latch: "none" }, n4: { latch: "none" } } as const;
  assert.deepEqual(unrelatedCluster(t, cluster(t, "n1 n2 n4", { nodes: bare })), []);
  const found = unrelatedCluster(t, cluster(t, "n1 n4", { nodes: bare }));
  assert.deepEqual(rulesOf(found), ["S1"]);
  assert.deepEqual(found[0]?.reason, { kind: "notThisService", nodes: ["n1", "n4"], cluster: clusterId });
  assert.deepEqual(unrelatedCluster(t, cluster(t, "n1 n4")), [], "what is latched is ours");
  const guest = cluster(t, "n1 n2 n4", { nodes: bare, members: { n2: { role: "learner" } } });
  const ofGuest = unrelatedCluster(t, guest);
  assert.deepEqual(rulesOf(ofGuest), ["S1"], "a learner proves nothing: anybody can add one");
});

// ---- S1: unfinished bootstraps ------------------------------------------------------------------------------------

const began = (nodes: Readonly<Record<string, Partial<NodeFacts>>>, desired = "n1 n2 n3", all = desired) => {
  const t = target(desired, all);
  return resumeBootstrap(t, cluster(t, "", { nodes }));
};
const ran = { ...holds(id), intent, started: place };
const wiped = { ...empty, intent, started: place };
const names = (result: ReturnType<typeof began>) => result.startable.map((n) => n.name).join(" ");

Deno.test("a bootstrap that has started no node begins again with its stored token", () => {
  const r = began({ n2: { intent } });
  assert.deepEqual([names(r), r.token, r.refusals], ["n1 n2 n3", "t1", []]);
  assert.equal(began({}).token, undefined);
});

Deno.test("a bootstrap that has started no node may continue with other members", () => {
  const r = began({ n1: { intent }, n2: { intent } }, "n1 n2 n4", "n1 n2 n3 n4");
  assert.deepEqual([names(r), r.refusals], ["n1 n2 n4", []]);
});

Deno.test("in a resumed bootstrap, started nodes use their data, and the others start as new", () => {
  const r = began({ n1: ran, n2: { intent }, n3: { intent } });
  assert.deepEqual([names(r), r.token, r.refusals], ["n1 n2 n3", "t1", []]);
});

Deno.test("a node that was started and is empty is left out, and the rest goes on if it is a majority", () => {
  assert.equal(names(began({ n1: ran, n2: wiped, n3: { intent } })), "n1 n3");
  assert.deepEqual(rulesOf(began({ n1: ran, n2: wiped, n3: wiped }).refusals), ["S1"]);
});

Deno.test("a node without an intent beside a started one has lost its disk: it does not start as new", () => {
  assert.equal(names(began({ n1: ran, n2: { intent }, n3: {} })), "n1 n2");
  assert.deepEqual(rulesOf(began({ n1: ran, n2: {}, n3: {} }).refusals), ["S1"]);
});

Deno.test("an unreadable start mark of a bootstrap counts as started", () => {
  const n3 = { ...empty, intent, started: "unknown" } as const;
  assert.equal(names(began({ n1: ran, n2: { intent }, n3 })), "n1 n2");
});

Deno.test("a bootstrap that has begun ends with the members that it began with", () => {
  const r = began({ n1: ran, n2: { intent } }, "n1 n2 n4", "n1 n2 n3 n4");
  assert.deepEqual(rulesOf(r.refusals), ["S1"]);
  const [begun, wanted] = [["n1", "n2", "n3"], ["n1", "n2", "n4"]];
  assert.deepEqual(r.refusals[0]?.reason, { kind: "otherBootstrap", begun, wanted });
});

Deno.test("the started nodes define a bootstrap, even if an abandoned attempt has the same token", () => {
  const ran2 = { ...ran, intent: { token: "t1", members: ["n2", "n3"] } };
  const r = began({ n1: { intent }, n2: ran2, n3: { intent: ran2.intent } });
  assert.deepEqual(rulesOf(r.refusals), ["S1"]);
  const [begun, wanted] = [["n2", "n3"], ["n1", "n2", "n3"]];
  assert.deepEqual(r.refusals[0]?.reason, { kind: "otherBootstrap", begun, wanted });
});

Deno.test("two bootstraps that have started nodes are refused, but an abandoned intent is ignored", () => {
  const other = { token: "t2", members: ["n1", "n2", "n3"] };
  assert.deepEqual(rulesOf(began({ n1: ran, n2: { ...ran, intent: other } }).refusals), ["S1"]);
  const r = began({ n1: ran, n2: ran, n4: { intent: other } }, "n1 n2 n3", "n1 n2 n3 n4");
  assert.deepEqual([names(r), r.token], ["n1 n2", "t1"]);
});

// ---- S2 -----------------------------------------------------------------------------------------------------------

const list = [recorded("a1", "n1"), recorded("a2", "n2")];

Deno.test("S2: a list is the truth only after a linearizable read through a member that it names", () => {
  const good = view("a1", { members: list });
  assert.equal(hasTrustedList(good), true);
  for (const linearizable of ["no", "unknown"] satisfies Tri[]) {
    assert.equal(hasTrustedList({ ...good, linearizable }), false, linearizable);
  }
  assert.equal(hasTrustedList({ ...good, identity: undefined }), false);
  assert.equal(hasTrustedList({ ...good, members: undefined }), false);
  assert.equal(hasTrustedList(view("a9", { members: list })), false, "it names everybody but itself");
});

Deno.test("S2: lists that differ in a member, a role or a peer URL are reported with both nodes", () => {
  const one = ["n1", view("a1", { members: list })] as const;
  const same = ["n2", view("a2", { members: [...list].reverse() })] as const;
  assert.deepEqual(listsDiffer([one, same], {}), []);
  assert.deepEqual(listsDiffer([one], {}), []);
  const others = [
    [recorded("a1", "n1")],
    [recorded("a1", "n1"), recorded("a2", "n2", { role: "learner" })],
    [recorded("a1", "n1"), recorded("a2", "n2", { peerUrls: ["http://10.0.0.9:2380"] })],
  ];
  for (const members of others) {
    const found = listsDiffer([one, same, ["n3", view("a2", { members })]], {});
    assert.deepEqual(rulesOf(found), ["S2"]);
    assert.deepEqual(found[0]?.reason, { kind: "listsDiffer", nodes: ["n1", "n3"] });
  }
});

// ---- S3 -----------------------------------------------------------------------------------------------------------

Deno.test("S3: two clusters that both serve are reported with a node of each", () => {
  const stray = view("b1", { identity: { clusterId: "ffff", memberId: "b1" } });
  assert.deepEqual(twoClusters([["n1", view("a1")], ["n2", view("a2")]]), []);
  const found = twoClusters([["n1", view("a1")], ["n4", stray]]);
  assert.deepEqual(rulesOf(found), ["S3"]);
  const reason = { kind: "twoClusters", clusters: [clusterId, "ffff"], nodes: ["n1", "n4"] };
  assert.deepEqual(found[0]?.reason, reason);
});

Deno.test("S3: a node is refused if its service, disk and latch have different identities", () => {
  const other = { clusterId: "ffff", memberId: "b1" };
  const rules = (over: Partial<NodeFacts>) => rulesOf(selfContradiction(facts(over), "kv"));
  assert.deepEqual(rules({ view: view("a1"), ...holds(id), process: "yes" }), []);
  assert.deepEqual(rules({ view: view("a2"), ...holds(id), process: "yes" }), ["S3"]);
  assert.deepEqual(rules({ ...holds(id), ...latch(other) }), ["S3"]);
  assert.deepEqual(rules({ view: view("a1"), ...latch(other) }), ["S3"]);
  const stale = latch({ clusterId, memberId: "old" });
  assert.deepEqual(rules({ ...holds(id), ...stale }), [], "a stale latch is none");
  assert.deepEqual(rules({ ...empty, ...latch(other) }), []);
});

Deno.test("S3: the data, latch or process of another cluster is reported on any host", () => {
  const other = { clusterId: "ffff", memberId: "b1" };
  const ours = facts(holds(id));
  const foreign = [holds(other), { ...empty, ...latch(other) }, { view: view("b1", { identity: other }) }];
  for (const over of foreign) {
    const found = foreignData(clusterId, [ours, { ...facts(over), node: "n4" }]);
    assert.deepEqual(rulesOf(found), ["S3"]);
    const reason = { kind: "foreignData", node: "n4", cluster: "ffff", own: clusterId };
    assert.deepEqual(found[0]?.reason, reason);
    assert.deepEqual(rulesOf(foreignData(undefined, [ours, facts(over)])), ["S3"], "without a quorum");
  }
  const pristine = { state: "pristine", identity: other, place } as const;
  assert.deepEqual(foreignData(clusterId, [ours, facts({ data: pristine })]), []);
  assert.deepEqual(foreignData(clusterId, [ours, facts(empty)]), []);
});

// https://github.com/ceph/ceph-ansible/issues/4634
Deno.test("S3: the leftovers of a failed join are not called another cluster, and all their nodes are named", () => {
  const identity = { clusterId: "ffff", memberId: "b1" };
  const running = facts({ ...holds(identity), view: view("b1", { identity, neverJoined: true }) });
  const stopped = facts({ data: { state: "blank", identity, place } });
  const nodes = [{ ...running, node: "n4" }, { ...stopped, node: "n5" }].map((facts) => ({
    ...facts,
    latch: "none" as const,
  }));
  assert.match(
    foreignData(clusterId, nodes)[0]?.unblock ?? "",
    /move-data-aside` for \S+ on n4, n5$/,
  );
  const latched = { ...stopped, ...latch(identity) };
  assert.match(
    foreignData(clusterId, [latched])[0]?.evidence ?? "",
    /has data or an identity record of cluster ffff/,
  );
});

// https://ceph.io/en/news/blog/2026/mon-recovery-from-osds/
Deno.test("S3: with data of one cluster and a latch of another, only one of the two is to be moved", () => {
  const split = { ...holds(id), ...latch({ clusterId: "ffff", memberId: "a1" }) };
  const nodes = ["n1", "n2"].map((node) => ({ ...facts(split), node }));
  for (const serving of [clusterId, "ffff", undefined]) {
    const advice = foreignData(serving, nodes)[0]?.unblock ?? "";
    assert.match(
      advice,
      new RegExp(`If it is ${clusterId}, [^.]*move-file-aside. for [^ ]+/latch on n1, n2\\.`),
    );
    assert.match(advice, /If it is ffff, follow `quorate explain move-data-aside` for \S+ on n1, n2$/);
  }
});

// ---- S4, S5 -------------------------------------------------------------------------------------------------------

Deno.test("S5: health needs both signals; S4: a member without evidence is unknown, not dead", () => {
  const on = (over: Partial<NodeFacts>) => facts({ process: "yes", ...over });
  const says = (over: Parameters<typeof view>[1]) => on({ view: view("a1", over) });
  const voter = recorded("a1", "n1");
  const learner = recorded("a1", "n1", { role: "learner" });
  const table: readonly (readonly [string, string, NodeFacts | undefined, Tri, typeof voter?])[] = [
    ["both signals", "healthy", on({ view: view("a1") }), "unknown"],
    ["no read", "unhealthy", says({ linearizable: "no" }), "yes"],
    ["no status", "unhealthy", says({ local: "no" }), "yes"],
    [
      "an answer that is not known",
      "unknown",
      says({ linearizable: "unknown" }),
      "unknown",
    ],
    ["the same, and peers that read", "healthy", says({ local: "unknown" }), "yes"],
    ["somebody else's answer", "unknown", on({ view: view("a2") }), "unknown"],
    ["no process on its own node", "unhealthy", facts({ ...down, ...holds(id) }), "unknown"],
    ["no process where only its address points", "unknown", facts(down), "unknown"],
    ["the same, and peers that cannot", "unhealthy", facts(down), "no"],
    ["no SSH, peers that read", "healthy", facts(unreachable), "yes"],
    ["no SSH, peers that cannot", "unhealthy", facts(unreachable), "no"],
    ["no SSH, peers that do not know", "unknown", facts(unreachable), "unknown"],
    ["no node, no peers", "unknown", undefined, "unknown"],
    ["a learner's status", "healthy", says({ linearizable: "no" }), "unknown", learner],
    ["a learner without status", "unhealthy", says({ local: "no" }), "yes", learner],
  ];
  for (const [what, health, f, peers, m] of table) assert.equal(healthOf(m ?? voter, f, peers), health, what);
});

Deno.test("S4: only a member that is known to be unhealthy counts as dead", () => {
  const [m] = cluster(target("n1"), "n1").members;
  assert.ok(m);
  assert.deepEqual(
    (["healthy", "unknown", "unhealthy"] as const).map((health) => isDead({ ...m, health })),
    [false, false, true],
  );
});
