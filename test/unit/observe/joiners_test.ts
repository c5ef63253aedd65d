/** Tests whose word counts while a node joins, and while two quorums serve. */
import assert from "node:assert/strict";
import type { JoinRecord } from "../../../src/model/quorum/join_record.ts";
import type { NodeFacts, RecordedMember, ServiceView } from "../../../src/model/facts/node.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { joinLines, readJoinRecord } from "../../../src/node/join_mark.ts";
import { observe, rivalLeaders } from "../../../src/observe/observe.ts";
import { onlyJoinersServe } from "../../../src/rules/identity/s03_joiner.ts";
import {
  cluster,
  clusterId,
  empty,
  latch,
  place,
  recorded,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const t = target("n1 n2 n3");
const [a1, a2, a3] = [recorded("a1", "n1"), recorded("a2", "n2"), recorded("a3", "n3")];
const join: JoinRecord = { clusterId, witnesses: ["a2", "a3"], committed: { "Paxos version": "500" } };
const reader = {
  name: "kv",
  claims: (member: RecordedMember, node: { address: string }) =>
    member.peerUrls.includes(`http://${node.address}:2380`),
  caughtUp: () => "unknown" as const,
};

const serves = (id: string, over: Partial<ServiceView> = {}): Partial<NodeFacts> => ({
  process: "yes",
  view: view(id, { members: [a1, a2, a3], leaderId: "a2", ...over }),
  data: { state: "present", identity: { clusterId, memberId: id }, place },
});
const alone = (version: string) =>
  serves("a1", { members: [a1], leaderId: "a1", committed: { "Paxos version": version } });
const others = { n2: serves("a2"), n3: serves("a3") };
const silent = { n2: unreachable, n3: unreachable };

/** Observes as a run does: different leaders count once they have lasted. */
function seeing(
  nodes: Readonly<Record<string, Partial<NodeFacts>>>,
  order = t.nodes,
  startedEmpty: string[] = [],
) {
  const all = cluster(t, "", { nodes }).nodes;
  const facts = Object.fromEntries(order.flatMap(({ name }) => all[name] ? [[name, all[name]]] : []));
  const once = observe(reader, order, { facts, peers: {}, at: 0, startedEmpty });
  return observe(reader, order, {
    facts,
    peers: {},
    at: 0,
    startedEmpty,
    lastingLeaders: rivalLeaders(once),
  });
}

/** Observes as the run does that has found n1 empty, and has started it. */
const afterStart = (nodes: Parameters<typeof seeing>[0]) => seeing(nodes, t.nodes, ["n1"]);

Deno.test("a joiner is healthy if an earlier voter has it in its quorum", () => {
  assert.equal(memberOn(seeing({ n1: { ...serves("a1"), join }, ...others }), "n1")?.health, "healthy");
});

Deno.test("a joiner's own word proves neither the quorum nor its health", () => {
  const n1 = { ...serves("a1", { inQuorum: ["a1", "a2", "a3"] }), join };
  assert.equal(seeing({ n1: serves("a1"), ...silent }).state, "held");
  assert.equal(seeing({ n1, ...silent }).state, "unknown");
  const seen = seeing({
    n1,
    n2: serves("a2", { inQuorum: ["a2", "a3"] }),
    n3: serves("a3", { inQuorum: ["a2", "a3"] }),
  });
  assert.equal(memberOn(seen, "n1")?.health, "unhealthy");
});

Deno.test("if only a leader can prove the quorum, a joiner that leads is confirmed by a voter that follows it", () => {
  const leads = (...inQuorum: readonly string[]) => ({ ...serves("a1", { leaderId: "a1", inQuorum }), join });
  const follows = (leaderId: string) => serves("a2", { leaderId, linearizable: "unknown" });
  const seen = seeing({ n1: leads("a1", "a2"), n2: follows("a1"), n3: unreachable });
  assert.deepEqual([seen.state, memberOn(seen, "n1")?.health], ["held", "healthy"]);
  assert.equal(seeing({ n1: leads("a1", "a2"), n2: follows("a3"), n3: unreachable }).state, "unknown");
  assert.equal(seeing({ n1: leads("a1", "a3"), n2: follows("a1"), n3: unreachable }).state, "unknown");
});

Deno.test("a joiner whose quorum lacks all earlier voters is an impostor, also while they are silent", () => {
  for (const rest of [others, silent]) {
    const seen = afterStart({ n1: { ...alone("12"), join }, ...rest });
    assert.deepEqual([seen.nodes["n1"]?.impostor, seen.conflicts], ["joiner", []]);
  }
  assert.equal(afterStart({ n1: { ...alone("900"), join }, ...others }).nodes["n1"]?.impostor, "joiner");
});

Deno.test("silent voters, a list without a quorum, and a missing record prove nothing", () => {
  const probing = serves("a1", { members: [a1], linearizable: "no", local: "no" });
  for (const n1 of [{ ...serves("a1"), join }, { ...probing, join }, alone("12")]) {
    assert.equal(afterStart({ n1, ...silent }).nodes["n1"]?.impostor, undefined);
  }
});

Deno.test("a joiner with the cluster's history is neither stopped nor trusted if no earlier voter serves", () => {
  const seen = afterStart({ n1: { ...alone("900"), join }, ...silent });
  assert.deepEqual([seen.nodes["n1"]?.impostor, seen.state], [undefined, "unknown"]);
  assert.deepEqual(seen.conflicts.map(({ reason }) => reason?.kind), ["joinerServedAlone"]);
});

Deno.test("a joiner whose position cannot be compared is not stopped if no earlier voter serves", () => {
  const seen = afterStart({ n1: { ...alone("900"), join: { ...join, committed: {} } }, ...silent });
  assert.deepEqual([seen.nodes["n1"]?.impostor, seen.state], [undefined, "unknown"]);
});

Deno.test("a member with an outdated record is healthy among the voters that have replaced its witnesses", () => {
  const members = [a1, recorded("b2", "n2"), recorded("b3", "n3")];
  const later = (id: string) =>
    serves(id, { members, leaderId: "b2", committed: { "Paxos version": "900" } });
  // The second record was left on the host by a join of another cluster.
  for (const record of [join, { ...join, clusterId: "earlier" }]) {
    const seen = afterStart({ n1: { ...later("a1"), join: record }, n2: later("b2"), n3: later("b3") });
    assert.deepEqual([seen.nodes["n1"]?.impostor, seen.conflicts, seen.quorum.healthy], [undefined, [], 3]);
  }
});

Deno.test("a joiner that serves with another host is an impostor while an earlier voter serves", () => {
  const members = [a1, recorded("b3", "n3")];
  const n1 = { ...serves("a1", { members, leaderId: "a1" }), join };
  const seen = afterStart({ n1, n2: serves("a2"), n3: serves("b3", { members, leaderId: "a1" }) });
  assert.equal(seen.nodes["n1"]?.impostor, "joiner");
});

Deno.test("a record of a cluster that no node of the config knows stops no member", () => {
  const n1 = { ...alone("12"), join: { ...join, clusterId: "earlier" } };
  const seen = afterStart({ n1, n2: empty, n3: empty });
  assert.equal(seen.nodes["n1"]?.impostor, undefined);
  assert.deepEqual(seen.conflicts.map(({ reason }) => reason?.kind), ["joinerServedAlone"]);
  const latched = { ...empty, ...latch({ clusterId: "earlier", memberId: "a2" }) };
  for (const n2 of [unreachable, latched]) {
    assert.equal(afterStart({ n1, n2, n3: empty }).nodes["n1"]?.impostor, "joiner");
  }
});

const activity = { run: "812@500", workBytes: 0 };
const noted = { ...join, processes: [activity.run] };

Deno.test("a later run stops the process that was started empty, if the witnesses hold a quorum", () => {
  const n1 = { ...alone("12"), activity, join: noted };
  assert.equal(seeing({ n1, ...others }).nodes["n1"]?.impostor, "joiner");
  const seen = seeing({ n1, ...silent });
  assert.equal(seen.nodes["n1"]?.impostor, undefined);
  assert.deepEqual(seen.conflicts.map(({ reason }) => reason?.kind), ["joinerServedAlone"]);
});

Deno.test("a later run stops no joiner that may have restored or newer data, and gives both choices", () => {
  const identity = { clusterId: "restored", memberId: "r1" };
  const restored = {
    ...serves("r1", { members: [recorded("r1", "n1")], leaderId: "r1", identity }),
    data: { state: "present", identity, place },
  } as const;
  const restarted = { ...activity, run: "990@7000" };
  for (
    const n1 of [
      { ...restored, activity: restarted, join: noted },
      { ...alone("12"), activity: restarted, join: noted },
      { ...alone("12"), activity, join },
      { ...alone("900"), activity, join: noted },
    ]
  ) {
    for (const rest of [others, silent]) {
      const { nodes, conflicts } = seeing({ n1, ...rest });
      assert.equal(nodes["n1"]?.impostor, undefined);
      assert.match(conflicts[0]?.unblock ?? "", /on n1, .*witnesses on n1\. If .*move-data-aside.* on n1$/);
    }
  }
});

Deno.test("a later run finishes a stop that the mark records", () => {
  const n1 = { ...alone("900"), join: { ...join, servedAlone: true } } as const;
  assert.equal(seeing({ n1, ...silent }).nodes["n1"]?.impostor, "joiner");
});

Deno.test("a node with another role is no impostor once an operator has moved its own cluster's data", () => {
  const n1 = { ...empty, sharesProcess: true, join: { ...join, servedAlone: true } } as const;
  assert.equal(seeing({ n1, ...others }).nodes["n1"]?.impostor, undefined);
  const withData = { ...n1, data: alone("12").data ?? assert.fail() };
  assert.equal(seeing({ n1: withData, ...others }).nodes["n1"]?.impostor, "joiner");
});

Deno.test("the record of a join does not apply to the first member of a later cluster", () => {
  const identity = { clusterId: "later", memberId: "a1" };
  const first = { ...serves("a1", { members: [a1], leaderId: "a1", identity }), ...latch(identity, "n1") };
  const seen = seeing({
    n1: { ...first, data: { state: "present", identity, place }, join },
    n2: empty,
    n3: empty,
  });
  assert.deepEqual([seen.nodes["n1"]?.impostor, seen.state], [undefined, "held"]);
});

Deno.test("the stopped data of a joiner's own cluster does not pass for that of the member", () => {
  const stopped = {
    ...alone("12"),
    process: "no",
    view: undefined,
    join: { ...join, servedAlone: true },
  } as const;
  assert.equal(seeing({ n1: stopped, ...others }).nodes["n1"]?.data.state, "blank");
});

Deno.test("in a split, the latches choose the side, whatever the order of the nodes", () => {
  const latched = (id: string) => latch({ clusterId, memberId: id });
  const nodes = {
    n1: { ...alone("12"), ...latched("a1") },
    n2: { ...serves("a2", { inQuorum: ["a2", "a3"] }), ...latched("a2") },
    n3: { ...serves("a3", { linearizable: "unknown" }), ...latched("a3") },
  };
  for (const order of [t.nodes, t.nodes.toReversed()]) {
    const seen = seeing(nodes, order);
    assert.deepEqual([seen.quorum.voters, seen.conflicts[0]?.reason], [3, {
      kind: "twoLeaders",
      nodes: ["n1"],
    }]);
  }
});

Deno.test("in a split with equal evidence, neither side is taken for the cluster", () => {
  const seen = seeing({ n1: alone("12"), n2: serves("a2", { members: [a2] }), n3: empty });
  assert.deepEqual([seen.state, seen.members], ["unknown", []]);
  assert.deepEqual(seen.conflicts[0]?.reason, { kind: "twoLeaders", nodes: ["n1", "n2"] });
});

Deno.test("the mark of a join reads as it was written, and a torn one as none", () => {
  const record = { ...noted, servedAlone: true } as const;
  const text = ["quorate=1", ...joinLines(record), ""].join("\n");
  assert.deepEqual(readJoinRecord(text), { join: record });
  assert.deepEqual(readJoinRecord(text.slice(0, text.indexOf("a3"))), {});
});

Deno.test("a removed server counts with the unconfirmed joiners only if it has their list and leader", () => {
  const theirs = { members: [a2, a3], leaderId: "a2" };
  const refusal = (ofRemoved: Partial<ServiceView>) => {
    const nodes = {
      n1: serves("a1", ofRemoved),
      n2: { ...serves("a2", theirs), join },
      n3: { ...serves("a3", theirs), join },
    };
    return onlyJoinersServe(Object.values(cluster(t, "", { nodes }).nodes), [], "kv");
  };
  assert.match(refusal(theirs)?.evidence ?? "", /confirmed the join of n2, n3$/);
  assert.match(refusal(theirs)?.unblock ?? "", /stop the service on n1, n2, n3/);
  assert.equal(refusal({ ...theirs, leaderId: "a3" }), undefined);
  assert.equal(refusal({ ...theirs, members: [a2] }), undefined);
});
