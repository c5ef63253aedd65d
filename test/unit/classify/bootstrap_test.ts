/** Tests finished and unfinished bootstraps, and clusters without a quorum. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  idOf,
  input,
  latch,
  masked,
  type Over,
  place,
  recorded,
  sick,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { hosts, judge, three } from "./judge.ts";

// ---- an unfinished bootstrap that holds its quorum -----------------------------------------------------------------

const intent = { token: "t1", members: ["n1", "n2", "n3"] };
const ran = { intent, started: place, latch: "none" } as const;
const begun = (n3: NonNullable<Over["nodes"]>[string], health: Member["health"], desired = three): string =>
  judge(desired, three, { members: { n3: { health } }, nodes: { n1: ran, n2: ran, n3 } });

Deno.test("a bootstrap with a quorum starts the remaining members, and finishes when all are healthy", () => {
  assert.equal(begun({ ...empty, intent, latch: "none" }, "unhealthy"), "bootstrap n1,n2,n3");
  assert.equal(begun(ran, "healthy"), "bootstrap n1,n2,n3");
  const t = target(three, hosts);
  const v = classify(input(t, cluster(t, three, { nodes: { n1: ran, n2: ran, n3: ran } })));
  assert.ok(v.kind === "change" && v.change.case === "bootstrap");
  assert.equal(v.change.token, "t1", "the token that lies there");
});

Deno.test("a node that was started by the bootstrap and is empty is repaired, never started as new again", () => {
  const wipedAfter = { ...empty, intent, started: place, latch: "none" } as const;
  assert.equal(begun(wipedAfter, "unhealthy"), "bootstrap n1,n2", "the others are finished first");
  assert.equal(judge(three, three, { members: { n3: sick }, nodes: { n3: wipedAfter } }), "repairWiped n3");
  const five = "n1 n2 n3 n4 n5";
  const members = { token: "t1", members: five.split(" ") };
  const r = { ...ran, intent: members };
  const v = judge(five, five, {
    members: { n4: sick, n5: sick },
    nodes: { n1: r, n2: r, n3: r, n4: { ...empty, ...r }, n5: { ...empty, intent: members, latch: "none" } },
  });
  assert.equal(v, "bootstrap n1,n2,n3,n5");
});

Deno.test("a learner that was added during the bootstrap joins after it", () => {
  const learner = { n3: { role: "learner", caughtUp: "yes" } } as const;
  assert.equal(
    judge(three, three, { members: learner, nodes: { n1: ran, n2: ran, n3: ran } }),
    "bootstrap n1,n2",
  );
  assert.equal(judge(three, three, { members: learner, nodes: { n3: ran } }), "add n3");
});

Deno.test("a bootstrap with an unstarted member refuses another member list", () => {
  assert.match(
    begun({ ...empty, intent, latch: "none" }, "unhealthy", "n1 n2 n3 n4"),
    /^(refused S1|add n4)/,
  );
  assert.doesNotMatch(begun({ ...empty, intent, latch: "none" }, "unhealthy", "n1 n2 n3 n4"), /bootstrap/);
});

Deno.test("an unstarted member needs a repair once the member list has changed", () => {
  const moved = "n2 n3 n4";
  const unstarted = { ...empty, intent, latch: "none" } as const;
  const seen = (n2: NonNullable<Over["nodes"]>[string]) =>
    ({ members: { n3: sick }, nodes: { n2, n3: unstarted } }) as const;
  assert.equal(judge(moved, moved, seen({})), "refused S3");
  const t = target(moved, hosts);
  const v = classify(input(t, cluster(t, moved, seen({}))));
  assert.ok(v.kind === "refused");
  assert.match(v.refusals[0]?.evidence ?? "", /was never started on n3/);
  assert.match(v.refusals[0]?.unblock ?? "", /new member: remove n3 from `members:`/);
  assert.equal(judge(moved, moved, seen(ran)), "bootstrap n2", "the others are finished first");
  assert.equal(
    judge(three, moved, seen(ran)),
    "bootstrap n2",
    "also where the config names the first members again",
  );
});

Deno.test("a member that an operator removed and added again is not bootstrapped", () => {
  const added = { name: "", health: "unhealthy", clientUrls: [] } as const;
  const unstarted = { ...empty, intent, latch: "none" } as const;
  assert.equal(
    judge(three, three, { members: { n3: added }, nodes: { n1: ran, n2: ran, n3: unstarted } }),
    "bootstrap n1,n2",
  );
});

// ---- without a quorum ----------------------------------------------------------------------------------------------

const stopped = (name: string) => [name, { process: "no" }] as const;
/** Returns the facts of a stopped member that has its data, and whose latch names these voters. */
const latched = (seen: Observation) => (name: string, voters: string, over: Partial<NodeFacts> = {}) => {
  const own = { clusterId, memberId: idOf(seen, name) };
  return { ...seen.nodes[name], ...holds(own), ...latch(own, voters), ...over };
};
const lost = (
  recorded: string,
  desired: string,
  nodes: NonNullable<Over["nodes"]>,
  more: Partial<Input> = {},
) => judge(desired, recorded, { state: "lost", nodes }, more);

Deno.test("all startable members of a stopped cluster are started at once", () => {
  assert.equal(lost(three, three, Object.fromEntries(three.split(" ").map(stopped))), "restart n1,n2,n3");
  assert.equal(lost(three, three, { n1: down, n2: down, n3: unreachable }), "restart n1,n2");
  assert.equal(lost(three, three, { n1: down }), "restart n1", "the others run");
});

Deno.test("a majority that cannot be started is a lost quorum, which names who is missing", () => {
  assert.equal(lost(three, three, { n1: down, n2: empty, n3: unreachable }), "lost n2,n3");
  assert.equal(
    lost(three, three, { n1: down, n2: over3("other"), n3: { ...down, ...masked } }),
    "lost n2,n3",
  );
});
const over3 = (memberId: string) => holds({ clusterId, memberId });

Deno.test("the latches of another service with the same name are not reported as a lost quorum", () => {
  const data = {
    state: "unknown",
    identity: "none",
    place: { dataPath: "/var/lib/other", fsId: "1" },
  } as const;
  const theirs = { ...down, data };
  assert.equal(lost(three, three, { n1: theirs, n2: theirs, n3: theirs }), "refused S3");
});

Deno.test("members that run without a leader are waited for, then the quorum is lost", () => {
  assert.equal(lost(three, three, {}, { mayWait: true }), "wait S19");
  assert.equal(lost(three, three, {}), "lost ");
});

Deno.test("a cluster that serves reads without a member list is neither lost nor new", () => {
  const unread = { view: view("a1", { local: "no", trouble: "it serves without /quorate" }) };
  const seen: Over = { state: "unknown", nodes: { n1: unread, n2: unread, n3: down } };
  assert.equal(judge(three, three, seen, { mayWait: true }), "wait S24");
  const t = target(three, hosts);
  const v = classify(input(t, cluster(t, three, seen)));
  assert.ok(v.kind === "refused");
  assert.deepEqual(v.refusals[0]?.reason, { kind: "membersUnread", nodes: ["n1", "n2"] });
});

Deno.test("if only unconfirmed joiners serve, the operator is asked whether they have the data", () => {
  const t = target(three, hosts);
  const members = [recorded("a1", "n1"), recorded("a2", "n2")];
  const joiner = (id: string) => ({
    view: view(id, { members }),
    join: { clusterId, witnesses: ["a1", "a2", "a3"].filter((other) => other !== id), committed: {} },
  });
  const seen: Over = { state: "unknown", nodes: { n1: joiner("a1"), n2: joiner("a2"), n3: down } };
  const verdict = classify(input(t, cluster(t, three, seen)));
  assert.ok(verdict.kind === "refused");
  assert.match(verdict.refusals[0]?.unblock ?? "", /If it is, .*\/witnesses on n1, n2\. If it is not, stop/);
});

Deno.test("if only a joiner answers, the first advice is to reach the earlier voters", () => {
  const t = target(three, hosts);
  const n1 = {
    view: view("a1", { members: [recorded("a1", "n1"), recorded("a2", "n2"), recorded("a3", "n3")] }),
    join: { clusterId, witnesses: ["a2", "a3"], committed: {} },
  };
  const seen: Over = { state: "unknown", nodes: { n1, n2: unreachable, n3: unreachable } };
  const verdict = classify(input(t, cluster(t, three, seen)));
  assert.ok(verdict.kind === "refused");
  const { evidence, firstStep, loses } = verdict.refusals[0] ?? assert.fail();
  assert.match(evidence, /join of n1: .* on n2, n3$/);
  assert.deepEqual([firstStep, loses], ["find the cause with `quorate explain n2`, and fix it", null]);
});

Deno.test("a stopped sole member is started, not bootstrapped, although the config lists three", () => {
  const alone = { ...down, ...latch({ clusterId, memberId: idOf(cluster(target("n1"), "n1"), "n1") }, "n1") };
  assert.equal(lost("n1", three, { n1: alone }), "restart n1");
});

Deno.test("a stopped cluster of two is started although the config keeps only one of them by now", () => {
  const seen = cluster(target("n1 n3", "n1 n3"), "n1 n3");
  const nodes = { n1: latched(seen)("n1", "n1 n3"), n3: latched(seen)("n3", "n1 n3") };
  assert.equal(judge("n2 n3 n4", "", { state: "lost", nodes }), "restart n1,n3");
  assert.equal(judge("n2 n4 n5", "", { state: "lost", nodes }), "refused S1 S1", "none is desired");
});

Deno.test("a member that no latch names yet is started with the others: its vote may be the one that is missing", () => {
  const seen = cluster(target("n1 n2 n3 n4", "n1 n2 n3 n4"), "n1 n2 n3 n4");
  const at = latched(seen);
  const runs = { process: "yes" } as const;
  const n4 = at("n4", three, { latch: "none" });
  const nodes = { n1: at("n1", three, runs), n2: empty, n3: at("n3", three, runs), n4 };
  assert.equal(judge("n1 n2 n3 n4", "", { state: "lost", nodes }), "restart n4");
  // Two of three voters suffice, even if one of them is n4, which no other latch names yet.
  const two = { n1: at("n1", "n1 n3", empty), n3: at("n3", "n1 n3"), n4 };
  assert.equal(judge("n1 n2 n4", "", { state: "lost", nodes: two }), "restart n3,n4");
  // n4 may already be running, and waiting for the other members.
  const runsLate = { ...two, n4: { ...two.n4, process: "yes" as const } };
  assert.equal(judge("n1 n2 n4", "", { state: "lost", nodes: runsLate }), "restart n3");
  // A member that shares its process with another role has no latch after its removal either.
  const shared = { ...nodes, n4: { ...n4, sharesProcess: true as const } };
  assert.equal(judge("n1 n2 n3 n4", "", { state: "lost", nodes: shared }), "restart n4");
  assert.equal(judge(three, "", { state: "lost", nodes }), "restart n4");
  assert.doesNotMatch(judge(three, "", { state: "lost", nodes: shared }), /restart/);
  const removed = { ...nodes, n4: { ...nodes.n4, fenced: "yes" as const } };
  assert.match(judge("n1 n2 n3 n4", "", { state: "lost", nodes: removed }), /^lost/);
});

Deno.test("a latch of a former member, whose data is gone, does not make a stopped cluster look larger", () => {
  const seen = cluster(target("n1 n2 n3", "n1 n2 n3 n4"), "n1 n2 n3 n4");
  const at = latched(seen);
  const nodes = {
    n1: at("n1", "n1 n2 n3", {}),
    n2: at("n2", "n1 n2 n3", {}),
    n3: at("n3", "n1 n2 n3", empty),
    n4: at("n4", "n1 n2 n3 n4", empty),
  };
  assert.equal(judge("n1 n2 n3", "", { state: "lost", nodes }), "restart n1,n2");
  // If the disk of n4 is only unmounted, n4 may still be a member. Then n1 and n2 start, but elect no leader.
  const there = { ...nodes, n4: at("n4", "n1 n2 n3 n4", notMounted) };
  assert.equal(judge("n1 n2 n3", "", { state: "lost", nodes: there }), "restart n1,n2");
});

Deno.test("if the latches differ, a startable majority of any one of them is enough", () => {
  const seen = cluster(target("n1 n2 n3 n4", "n1 n2 n3 n4"), "n1 n2 n3 n4");
  const at = latched(seen);
  const gone = { ...empty, latch: "none" } as const;
  const nodes = { n1: at("n1", "n1 n2 n3 n4"), n2: gone, n3: gone, n4: at("n4", "n1 n3 n4") };
  assert.equal(judge("n1 n2 n3 n4", "", { state: "lost", nodes }), "restart n1,n4");
  const four = { ...nodes, n2: { ...gone, ...latch({ clusterId, memberId: "22" }, "n1 n2 n3 n4") } };
  assert.match(
    judge("n1 n2 n3 n4", "", { state: "lost", nodes: { ...four, n3: four.n2, n4: at("n4", "n1 n2 n3 n4") } }),
    /^lost/,
  );
});

Deno.test("the old list of a member that was cut off does not make a cluster look larger than its latches do", () => {
  const four = "n1 n2 n3 n4";
  const seen = cluster(target(three, four), four);
  const at = latched(seen);
  const nodes = {
    n1: at("n1", four, { process: "yes" }),
    n2: at("n2", three, empty),
    n3: at("n3", three, {}),
    n4: { ...seen.nodes["n4"], ...empty, latch: "none", fenced: "yes" },
  } as const;
  assert.equal(judge(three, four, { state: "lost", nodes }), "restart n3");
  assert.match(
    judge(three, four, { state: "lost", nodes: { ...nodes, n3: at("n3", three, empty) } }),
    /^lost/,
  );
});

Deno.test("a running member beside reinstalled hosts is not taken for the whole cluster", () => {
  const seen = cluster(target(three, three), three);
  const own = { clusterId, memberId: idOf(seen, "n1") };
  const n1 = {
    ...holds(own),
    ...latch(own, three),
    process: "yes",
    view: view(own.memberId, { linearizable: "no" }),
  } as const;
  const anew = { ...empty, view: undefined, latch: "none" } as const;
  const unit = { load: "loaded", enabled: "enabled", result: "timeout", mainPid: 7 } as const;
  for (const at of [{ active: "active", restarts: 0 }, { active: "activating", restarts: 3 }] as const) {
    const nodes = { n1: { ...n1, unit: { ...unit, ...at } }, n2: anew, n3: anew };
    assert.equal(judge(three, three, { state: "lost", nodes }, { mayWait: true }), "wait S19");
    assert.equal(judge(three, three, { state: "lost", nodes }), "lost n2,n3");
  }
});

Deno.test("a retired member does not count, although other latches still name it", () => {
  const seen = cluster(target("n1", "n1 n2"), "n1 n2");
  const nodes = {
    n1: latched(seen)("n1", "n1 n2"),
    n2: { ...seen.nodes["n2"], ...empty, latch: "none", fenced: "yes" },
  } as const;
  assert.equal(judge("n1", "", { state: "lost", nodes }), "restart n1");
  // The unfenced n2 may be about to join with a new id. If its host was reinstalled instead, n1 starts but
  // elects no leader.
  const left = { ...nodes, n2: { ...nodes.n2, fenced: "no" } } as const;
  assert.equal(judge("n1", "", { state: "lost", nodes: left }), "restart n1");
  // A Ceph monitor's own data shows that the monitor was removed.
  const data = { state: "blank", identity: { clusterId, memberId: "22" }, place } as const;
  assert.equal(
    judge("n1", "", { state: "lost", nodes: { ...left, n2: { ...left.n2, data } } }),
    "restart n1",
  );
  // If n2 still has its latch, it may be a member that has lost its disk.
  const wiped = { ...left, n2: { ...left.n2, ...latch({ clusterId, memberId: "22" }, "n1 n2") } };
  assert.match(judge("n1", "", { state: "lost", nodes: wiped }), /^lost/);
});

const notMounted: Partial<NodeFacts> = {
  process: "no",
  data: { state: "unknown", identity: "none", place, why: "it is not mounted" },
};

Deno.test("a member that may be running counts towards a restart, unless a recovery may have replaced it (S19)", () => {
  const seen = cluster(target("n1 n2", "n1 n2"), "n1 n2");
  const crashed = latched(seen)("n2", "n1 n2", { view: undefined });
  const unknown = latched(seen)("n1", "n1 n2", { process: "unknown", view: undefined });
  assert.equal(judge("n1 n2", "", { state: "lost", nodes: { n1: unknown, n2: crashed } }), "restart n2");
  const undecided = { ...unknown, fenced: "unknown", decider: "n9" } as const;
  assert.match(judge("n1 n2", "", { state: "lost", nodes: { n1: undecided, n2: crashed } }), /^lost/);
});

Deno.test("a running member identifies unreadable data, but a package's default instance does not", () => {
  const seen = cluster(target("n1 n4", "n1 n2 n4"), "n1 n2");
  const own = (name: string) => ({ clusterId, memberId: idOf(seen, name) });
  const n2 = latched(seen)("n2", "n1 n2");
  const runs = (pristine: "yes" | "no") => ({
    ...seen.nodes["n1"],
    ...latch(own("n1"), "n1 n2"),
    ...notMounted,
    process: "yes" as const,
    view: view(idOf(seen, "n1"), { linearizable: "no", pristine }),
  });
  const judged = (pristine: "yes" | "no") =>
    judge("n1 n4", "", { state: "lost", nodes: { n1: runs(pristine), n2: { ...n2, view: undefined } } });
  assert.equal(judged("no"), "restart n2");
  assert.match(judged("yes"), /^refused S1/);
});

Deno.test("data on one of three desired nodes is not proven to be this service's (S1)", () => {
  const v = judge(three, "", { state: "lost", nodes: { n3: holds({ clusterId: "aa", memberId: "bb" }) } });
  assert.equal(v, "refused S1");
});

Deno.test("a new service is bootstrapped with a fresh token, unless a unit is masked or a host is unreachable", () => {
  const t = target(three, hosts);
  const v = classify(input(t, cluster(t, "")));
  assert.ok(v.kind === "change" && v.change.case === "bootstrap");
  assert.equal(v.change.token, "fresh");
  assert.equal(judge(three, "", { nodes: { n2: masked } }), "refused masked");
  assert.equal(judge(three, "", { state: "unknown", nodes: { n5: unreachable } }), "refused S1");
  assert.equal(judge(three, "", { nodes: { n2: { missing: ["etcdctl"] } } }), "refused node");
});

Deno.test("a running member counts by its reported id if its disk is unreadable", () => {
  const seen = cluster(target("n1 n2", "n1 n2"), "n1 n2");
  const unread: Partial<NodeFacts> = {
    data: { state: "unknown", identity: "unknown", place, why: "it cannot be read" },
  };
  const quiet = { linearizable: "no", local: "no" } as const;
  const says = (memberId: string) => ({
    ...seen.nodes["n1"],
    ...unread,
    ...latch({ clusterId, memberId: idOf(seen, "n1") }, "n1 n2"),
    process: "yes" as const,
    view: view(memberId, quiet),
  });
  const n2 = { ...seen.nodes["n2"], ...holds({ clusterId, memberId: idOf(seen, "n2") }) };
  const at = (n1: ReturnType<typeof says>) => judge("n1 n2", "", { state: "lost", nodes: { n1, n2 } });
  assert.equal(at(says(idOf(seen, "n1"))), "restart n2");
  assert.match(at(says("somebody else")), /^lost/);
});

Deno.test("a member that exited during its join is not reported as wiped", () => {
  const t = target("n1 n2", hosts);
  const data = { state: "blank", identity: { clusterId, memberId: "a200000000000000" }, place } as const;
  const n2 = { process: "no", latch: "none", joining: true, data } as const;
  const v = classify({ ...input(t, cluster(t, "n1 n2", { state: "lost", nodes: { n2 } })), mayWait: false });
  assert.ok(v.kind === "quorumLost");
  assert.match(v.refusal.evidence, /; the member on n2 exited before it had joined$/);
});

Deno.test("a second voter that exited during its join is started if its data is of the same cluster", () => {
  const t = target("n1 n2", hosts);
  const seen = cluster(t, "n1 n2");
  const own = { clusterId, memberId: idOf(seen, "n1") };
  const first = { ...holds(own), process: "yes", view: view(own.memberId, { linearizable: "no" }) } as const;
  const joiner = (cluster = clusterId): Partial<NodeFacts> => ({
    process: "no",
    latch: "none",
    joining: true,
    data: { state: "blank", identity: { clusterId: cluster, memberId: idOf(seen, "n2") }, place },
  });
  const on = (n1: Partial<NodeFacts>, n2: Partial<NodeFacts>, recorded = "n1 n2") =>
    judge(recorded, recorded, { state: "lost", nodes: { n1, n2 } });
  assert.equal(on(first, joiner()), "restart n2");
  assert.match(on(first, joiner("c2")), /^lost/, "data of another cluster");
  assert.match(on(first, { ...joiner(), joining: undefined as never }), /^lost/, "a wiped member");
  assert.match(on(first, { ...joiner(), ...masked }), /^lost/, "a person's word");
  assert.equal(on(down, joiner()), "restart n1", "the first one says who its members are, once it runs");
  assert.doesNotMatch(on(first, { ...joiner() }, "n1 n2 n3"), /restart n2/, "of three, two others decide");
});
