/** Tests how the facts of all nodes are combined into one observation. */
import assert from "node:assert/strict";
import type { NodeFacts, RecordedMember, ServiceView } from "../../../src/model/facts/node.ts";
import { memberOn, type Observation } from "../../../src/model/facts/observation.ts";
import type { Tri } from "../../../src/model/facts/tri.ts";
import { servesNow } from "../../../src/rules/recovery/s19_split_brain.ts";
import { observe, type ObservedService, toAskPeers } from "../../../src/observe/observe.ts";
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

type Nodes = Readonly<Record<string, Partial<NodeFacts>>>;
const all = "n1 n2 n3 n4";
const t = target("n1 n2 n3", all);
const reader: ObservedService = {
  name: "kv",
  claims: (member, node) => member.peerUrls.includes(`http://${node.address}:2380`),
  caughtUp: (learner, leader) => {
    if (learner.index === undefined || leader.index === undefined) return "unknown";
    return learner.index === leader.index ? "yes" : "no";
  },
};
const list = [recorded("a1", "n1"), recorded("a2", "n2"), recorded("a3", "n3")];
const serves = (id: string, over: Partial<ServiceView> = {}): Partial<NodeFacts> => ({
  process: "yes",
  view: view(id, { members: list, leaderId: "a1", ...over }),
  data: { state: "present", identity: { clusterId, memberId: id }, place },
});
const seeing = (
  nodes: Nodes,
  peers: Readonly<Record<string, Tri>> = {},
): Observation => {
  const facts = cluster(t, "", { nodes }).nodes;
  return observe(reader, t.nodes, { facts, peers, at: 7 });
};
const healthOf = (observation: Observation) => observation.members.map((m) => `${m.node ?? "?"} ${m.health}`);

Deno.test("three serving members are observed as a held quorum with one leader", () => {
  const o = seeing({ n1: serves("a1"), n2: serves("a2"), n3: serves("a3") });
  assert.deepEqual([o.state, o.clusterId, o.at, o.conflicts], ["held", clusterId, 7, []]);
  assert.deepEqual(o.quorum, { voters: 3, healthy: 3, needed: 2, margin: 1 });
  assert.deepEqual(o.members.filter((m) => m.leader).map((m) => m.node), ["n1"]);
  assert.deepEqual(toAskPeers(o), []);
});

Deno.test("a read through one member proves the quorum, but not the health of the others", () => {
  const cut = { linearizable: "no", leaderId: undefined } as const;
  const o = seeing({ n1: serves("a1"), n2: serves("a2", cut), n3: unreachable });
  assert.equal(o.state, "held");
  assert.deepEqual(healthOf(o), ["n1 healthy", "n2 unhealthy", "n3 unknown"]);
  assert.equal(o.quorum.margin, -1, "what is not known does not count");
});

Deno.test("a server that says that it does not serve is unhealthy, although its peers cannot tell", () => {
  const n3 = serves("a3", { identity: undefined, linearizable: "no", local: "no", members: undefined });
  const health = (said: Tri, own = n3) =>
    memberOn(seeing({ n1: serves("a1"), n2: serves("a2"), n3: own }, { a3: said }), "n3")?.health;
  assert.deepEqual([health("unknown"), health("yes")], ["unhealthy", "healthy"]);
  assert.equal(health("unknown", serves("a3", { identity: undefined, linearizable: "unknown" })), "unknown");
});

Deno.test("S4: peers are asked about a member that SSH cannot reach, but only while there is a quorum", () => {
  const nodes = { n1: serves("a1"), n2: serves("a2"), n3: unreachable };
  assert.deepEqual(toAskPeers(seeing(nodes)).map((m) => m.id), ["a3"]);
  for (const [said, health] of [["yes", "healthy"], ["no", "unhealthy"], ["unknown", "unknown"]] as const) {
    assert.equal(memberOn(seeing(nodes, { a3: said }), "n3")?.health, health);
  }
  const lost = { linearizable: "no" } as const;
  assert.deepEqual(toAskPeers(seeing({ n1: serves("a1", lost), n2: unreachable })), []);
});

Deno.test("without a quorum, the most advanced member's list is used, and no member counts as healthy", () => {
  const cut = { linearizable: "no", local: "no", leaderId: undefined } as const;
  const short = list.slice(0, 2);
  const o = seeing({
    n1: serves("a1", { ...cut, term: 4n, index: 10n, members: list }),
    n2: serves("a2", { ...cut, term: 3n, index: 999n, members: short }),
  });
  assert.equal(o.state, "lost");
  assert.deepEqual(o.members.map((m) => m.id), ["a1", "a2", "a3"]);
  assert.equal(o.quorum.healthy, 0);
});

Deno.test("S2: lists that differ, S3: two clusters, a contradiction on a node, and foreign data are conflicts", () => {
  const stray = { clusterId: "ffff", memberId: "b1" };
  const learner: RecordedMember = recorded("a4", "n4", { role: "learner" });
  const conflicts = (nodes: Nodes) => rulesOf(seeing(nodes).conflicts);
  const both = { n1: serves("a1"), n2: serves("a2") };
  assert.deepEqual(conflicts(both), []);
  const longer = serves("a2", { members: [...list, learner] });
  assert.deepEqual(conflicts({ ...both, n2: longer }), ["S2"]);
  assert.deepEqual(conflicts({ ...both, n4: holds(stray) }), ["S3"]);
  const torn = { ...serves("a3"), ...holds({ clusterId, memberId: "a2" }) };
  assert.deepEqual(conflicts({ ...both, n3: torn }), ["S3"]);
  const alone = view("b1", { identity: stray, members: [recorded("b1", "n4")] });
  assert.ok(conflicts({ ...both, n4: { process: "yes", view: alone } }).includes("S3"));
});

Deno.test("a package's default instances count neither as a cluster nor as members", () => {
  const same = { clusterId: "cdf8", memberId: "8e9e" };
  const pristine: Partial<NodeFacts> = {
    process: "yes",
    view: view("8e9e", { identity: same, pristine: "yes", members: [recorded("8e9e", "n1")] }),
    data: { state: "pristine", identity: same, place },
  };
  const o = seeing({ n1: pristine, n2: pristine, n3: pristine });
  assert.deepEqual([o.state, o.members, o.conflicts], ["never-formed", [], []]);
  // One default instance has received writes, and so has become the cluster. The others have the same default
  // ids, but are not its members.
  const one = {
    ...pristine,
    ...holds(same),
    process: "yes",
    view: view("8e9e", { identity: same, members: [recorded("8e9e", "n1")] }),
  } as const;
  const grown = seeing({ n1: one, n2: pristine, n3: pristine });
  assert.deepEqual([grown.state, grown.conflicts, grown.members.map((m) => m.node)], ["held", [], ["n1"]]);
});

Deno.test("a learner is in sync only as seen beside its leader in the same observation", () => {
  const members = [...list, recorded("a4", "n4", { role: "learner" })];
  const learner = (index: bigint | undefined) =>
    serves("a4", { members: undefined, linearizable: "no", role: "learner", index });
  const caughtUp = (nodes: Nodes) => seeing(nodes).members.find((m) => m.id === "a4")?.caughtUp;
  const n2 = serves("a2", { members });
  assert.equal(caughtUp({ n1: serves("a1", { members }), n2, n4: learner(100n) }), "yes");
  assert.equal(caughtUp({ n1: serves("a1", { members }), n2, n4: learner(5n) }), "no");
  assert.equal(caughtUp({ n1: serves("a1", { members }), n2, n4: learner(undefined) }), "unknown");
  assert.equal(caughtUp({ n1: unreachable, n2, n4: learner(100n) }), "unknown", "the leader was not seen");
  const n3 = serves("a3", { members });
  const besideTwo = caughtUp({ n1: unreachable, n2, n3, n4: learner(100n) });
  assert.equal(besideTwo, "yes", "every majority has n2 or n3");
  assert.equal(caughtUp({ n1: unreachable, n2, n3, n4: learner(5n) }), "no");
  assert.equal(caughtUp({ n1: serves("a1", { members }), n2, n4: unreachable }), "unknown");
});

const first = { clusterId, memberId: "a1" };
const intent = { token: "t", members: ["n1"] };
const unjudged = { state: "unknown", identity: "unknown", place } as const;
const noQuorum = { process: "yes", view: view("a1", { linearizable: "no", local: "no" }) } as const;
const traces: readonly (readonly [string, Nodes, Observation["state"]])[] = [
  ["nothing anywhere", {}, "never-formed"],
  ["an unreachable host and nothing else", { n4: unreachable }, "unknown"],
  ["data that cannot be judged", { n1: { data: unjudged } }, "unknown"],
  ["a latch that cannot be read", { n1: { latch: "unknown" } }, "unknown"],
  ["an intent", { n1: { intent }, n4: unreachable }, "never-formed"],
  ["a latch", { n1: { ...empty, ...latch(first) } }, "lost"],
  ["a latch beside an intent", { n1: latch(first), n2: { intent } }, "lost"],
  ["data", { n1: holds(first) }, "lost"],
  ["a process that answers without a quorum", { n1: noQuorum }, "lost"],
];
Deno.test("a member that serves reads without a member list does not mean a lost quorum", () => {
  const unread = { members: undefined, leaderId: undefined, local: "no" } as const;
  const latched = (id: string, over: Partial<ServiceView>) => ({
    ...serves(id, over),
    ...latch({ clusterId, memberId: id }),
  });
  const of = (over: Partial<ServiceView>) =>
    seeing({ n1: latched("a1", over), n2: latched("a2", over), n3: latched("a3", over) });
  assert.equal(of(unread).state, "unknown");
  assert.equal(of({ ...unread, linearizable: "no" }).state, "lost");
  assert.equal(of({ ...unread, pristine: "yes" }).state, "lost", "a package's default asks nobody");
  assert.equal(servesNow(of(unread))?.rule, "S19", "so nothing of it may be given up");
});

for (const [what, nodes, state] of traces) {
  Deno.test(`if no member serves and there is ${what}, the state is ${state}`, () =>
    assert.equal(seeing(nodes).state, state));
}

// ---- which node is which member -------------------------------------------------------------------------------------

const nodesOf = (observation: Observation) => observation.members.map((m) => m.node);
const id = { clusterId, memberId: "a3" };
const serving = { n1: serves("a1"), n2: serves("a2") };

Deno.test("S3: a member is located by its process, then its data, then its latch, then its URL", () => {
  const elsewhere = list.map((m) => (m.id === "a3" ? { ...m, peerUrls: ["http://etcd-3.example:2380"] } : m));
  const at = (n4: Partial<NodeFacts>, members = elsewhere) =>
    nodesOf(seeing({ n1: serves("a1", { members }), n2: serves("a2", { members }), n4 }))[2];
  assert.equal(at(serves("a3", { members: elsewhere })), "n4");
  assert.equal(at(holds(id)), "n4");
  assert.equal(at({ ...empty, ...latch(id) }), "n4");
  assert.equal(at({}), undefined, "a name is no proof");
  assert.equal(at({}, list), "n3", "its peer URL");
});

Deno.test("S3: member ids of another cluster do not locate a member", () => {
  const foreign = { clusterId: "ffff", memberId: "a3" };
  assert.equal(nodesOf(seeing({ ...serving, n4: holds(foreign) }))[2], "n3");
});

Deno.test("S3: one member on two nodes is a conflict that names both", () => {
  const o = seeing({ ...serving, n3: holds(id), n4: holds(id) });
  assert.deepEqual(rulesOf(o.conflicts), ["S3"]);
  assert.deepEqual(o.conflicts[0]?.reason, { kind: "memberTwice", member: "a3", nodes: ["n3", "n4"] });
  // If both nodes are the same machine, moving the data away on one would take it from the only member. So
  // that case comes first.
  const advice = o.conflicts[0]?.unblock ?? "";
  assert.match(advice, /^[^.]*\. If they are the same machine, remove all but one of them from `nodes:`/);
});

Deno.test("S3: a cloned disk is not taken for a member whose recorded node is unreachable", () => {
  for (const clone of [holds(id), { ...empty, ...latch(id) }]) {
    const o = seeing({ ...serving, n3: unreachable, n4: clone });
    assert.deepEqual(o.conflicts[0]?.reason, { kind: "memberTwice", member: "a3", nodes: ["n4", "n3"] });
  }
  const moved = seeing({ ...serving, n3: { ...down }, n4: serves("a3") });
  assert.deepEqual(moved.conflicts, [], "where it runs, it is");
});

Deno.test("S3: a clone that runs is a conflict, although it does not answer and the member does elsewhere", () => {
  const second = { clusterId, memberId: "a2" };
  const copy = holds(second);
  const data = { state: "present", identity: second, place: undefined, common: true } as const;
  const common = { ...copy, data };
  for (const clone of [copy, { ...common, ...latch(second) }]) {
    const o = seeing({ ...serving, n4: { ...clone, process: "yes" } });
    assert.deepEqual(o.conflicts[0]?.reason, { kind: "memberTwice", member: "a2", nodes: ["n2", "n4"] });
  }
  const starting = seeing({ ...serving, n4: { ...common, process: "yes" } });
  assert.deepEqual(starting.conflicts, [], "a package's default may have the ids of a first member");
  const left = seeing({ ...serving, n4: { ...holds(second), process: "no" } });
  assert.deepEqual(left.conflicts, [], "what a moved disk left behind runs nowhere");
});

Deno.test("a member that was registered again is matched to its wiped node despite the old latch", () => {
  const members = [...list.slice(0, 2), recorded("new", "n3", { name: "", role: "learner", clientUrls: [] })];
  const o = seeing({
    n1: serves("a1", { members }),
    n2: serves("a2", { members }),
    n3: { ...empty, ...latch({ clusterId, memberId: "a3" }) },
  });
  assert.deepEqual([memberOn(o, "n3")?.id, o.conflicts], ["new", []]);
});

// https://github.com/deis/deis/issues/4515
Deno.test("a member that serves a cluster of its own is no healthy voter, also on the first node", () => {
  for (const i of [1, 3]) {
    const node = `n${i}`;
    const id = `a${i}`;
    const identity = { clusterId: "ffff", memberId: id };
    const nodes = Object.fromEntries(
      [1, 2, 3].map((
        k,
      ) => [`n${k}`, { ...serves(`a${k}`, { leaderId: "a2" }), ...latch({ clusterId, memberId: `a${k}` }) }]),
    );
    const o = seeing({
      ...nodes,
      [node]: {
        ...serves(id, { identity, members: [recorded(id, node)], leaderId: id, term: 99n }),
        data: { state: "present", identity, place },
        ...latch({ clusterId, memberId: id }),
      },
    });
    assert.equal(o.clusterId, clusterId);
    assert.deepEqual(o.quorum, { voters: 3, healthy: 2, needed: 2, margin: 0 });
    assert.deepEqual(o.members.filter((m) => m.leader).map((m) => m.node), ["n2"]);
    const others = Object.keys(nodes).filter((n) => n !== node).join(", ");
    assert.equal(
      o.conflicts[0]?.evidence,
      `two clusters serve at once: ${clusterId} on ${others} (the cluster that Quorate has managed so far); ffff on ${node}`,
    );
    assert.deepEqual(
      o.conflicts.flatMap(({ reason }) => reason?.kind === "foreignData" ? [reason.node] : []),
      [node],
    );
  }
});

Deno.test("a member that serves alone with the cluster's id does not decide the member list", () => {
  const alone = serves("b1", { members: [recorded("b1", "n1")], alwaysAlone: true });
  const o = seeing({ n1: alone, n2: serves("a2"), n3: serves("a3") });
  assert.deepEqual(o.members.map((m) => m.id), list.map((m) => m.id));
  assert.ok(rulesOf(o.conflicts).includes("S3"));
});
