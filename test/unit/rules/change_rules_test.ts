/** S6 to S23: which changes are allowed for a given observation. */
import assert from "node:assert/strict";
import type { Aside, Identity, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import type { ReasonKind } from "../../../src/model/problems/reason.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { full, heldByPerson, unfit } from "../../../src/rules/hosts/node_fit.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { oneLearner, promoteInSync } from "../../../src/rules/membership/s08_learner_first.ts";
import { removalCap, removalLimitReached } from "../../../src/rules/membership/s09_removal_limit.ts";
import { keepsNobody } from "../../../src/rules/membership/s10_move_all.ts";
import { leaderLast, leaderToTheEnd } from "../../../src/rules/membership/s11_leader_last.ts";
import { surplus } from "../../../src/model/history/old_data.ts";
import { forbidsSetAside } from "../../../src/rules/data/s15_set_aside.ts";
import { cannotFence } from "../../../src/rules/membership/s17_unfenced.ts";
import { paused } from "../../../src/rules/policy/s23_paused.ts";
import { backoffMs } from "../../../src/model/runs/backoff.ts";
import { retryBackoff } from "../../../src/rules/steps/retry_backoff.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { type Effect, effect, nothing, setsAside, starts } from "../../../src/playbook/dsl/effect.ts";
import { fetch, run, type Step, step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  host,
  idOf,
  masked,
  type Over,
  place,
  rulesOf,
  sick,
  target,
  unreachable,
} from "../core_samples.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4 n5");
const three = cluster(t, "n1 n2 n3");
const learner: Partial<Member> = { role: "learner", caughtUp: "yes" };

const asideIn = (month: number, cluster = clusterId, memberId = `m${month}`): Aside => {
  const at = `20260${month}01T120000Z`;
  return { path: `/data.quorate-${at}-${cluster}-${memberId}`, at, clusterId: cluster, memberId };
};

Deno.test("S14: old directories beyond the newest few of each cluster are surplus, and one always stays", () => {
  const all = [asideIn(1), asideIn(2), asideIn(3), asideIn(1, "c2")];
  const months = (keep: number) => surplus(all, keep).map((a) => a.memberId);
  assert.deepEqual([months(0), months(1), months(2), months(3)], [["m1", "m2"], ["m1", "m2"], ["m1"], []]);
});

Deno.test("S14: pruning keeps each cluster's newest directory, and keeps all while a member is unhealthy", () => {
  const all = [asideIn(1), asideIn(2), asideIn(1, "c2")];
  const [old, newest, other] = all.map((a) => a.path);
  const seen = (over: Over = {}) => cluster(t, "n1 n2 n3", { ...over, nodes: { n4: { aside: all } } });
  const pruning = (observation: Observation, ...paths: readonly (string | undefined)[]) =>
    rulesOf([
      forbidsEffect(observation, { does: "prunes", node: "n4", paths: paths.flatMap((p) => p ?? []) }),
    ]);
  assert.deepEqual(pruning(seen(), old), []);
  assert.deepEqual(pruning(seen(), old, "/gone"), []);
  for (const paths of [[newest], [old, newest], [other]]) {
    assert.deepEqual(pruning(seen(), ...paths), ["S14"]);
  }
  assert.deepEqual(pruning(seen({ members: { n2: sick } }), old), ["S14"]);
  assert.deepEqual(pruning(seen({ state: "lost" }), old), ["S14"]);
  const back = [asideIn(1, clusterId, idOf(three, "n1")), asideIn(2)];
  const current = cluster(t, "n1 n2 n3", { nodes: { n4: { aside: back } } });
  assert.deepEqual(pruning(current, back[0]?.path), ["S14"]);
});

Deno.test("S14: old data of a current member is not pruned, unless the service reuses ids", () => {
  const prunes = (over: Partial<Aside>, node: string) => {
    const aside = [{ ...asideIn(1), ...over }, asideIn(2)];
    const seen = cluster(t, "n1 n2 n3", { members: { n1: { id: "mon-1" } }, nodes: { [node]: { aside } } });
    const [path = ""] = aside.map((a) => a.path);
    return forbidsEffect(seen, { does: "prunes", node, paths: [path] }) === undefined;
  };
  assert.equal(prunes({ memberId: idOf(three, "n2") }, "n2"), false);
  assert.equal(prunes({ memberId: "mon1", named: true }, "n1"), true, "it has left and come back");
  const named = { memberId: "mon1", named: true } as const;
  assert.equal(prunes(named, "n4"), false, "another node has taken the name over");
  assert.equal(prunes({ memberId: "mon2", named: true }, "n4"), true);
});

Deno.test("S8: one learner at most, and none beside a member that never started", () => {
  assert.equal(oneLearner(three, "n4"), undefined);
  for (const over of [learner, { name: "" }]) {
    const seen = cluster(t, "n1 n2 n3", { members: { n3: over } });
    const stop = oneLearner(seen, "n4");
    assert.deepEqual(rulesOf([stop]), ["S8"]);
    assert.deepEqual(stop?.reason, { kind: "joinUnderWay", member: idOf(three, "n3"), node: "n4" });
    assert.equal(oneLearner(seen, "n3"), undefined, "its own node is resumed");
  }
});

Deno.test("S8: only a started learner that is seen in sync is promoted", () => {
  const [m] = three.members;
  assert.ok(m);
  assert.equal(promoteInSync({ ...m, ...learner }, "n1"), undefined);
  const unready: Partial<Member>[] = [{ caughtUp: "no" }, { caughtUp: "unknown" }, { name: "" }];
  for (const over of unready) {
    const objection = promoteInSync({ ...m, ...learner, ...over }, "n1");
    assert.deepEqual([objection?.rule, objection?.passes], ["S8", true], "the step checks again");
  }
  assert.deepEqual(promoteInSync(undefined, "n4")?.reason, { kind: "notRecorded", node: "n4" });
});

Deno.test("S9: a run may remove at most a minority of the voters, but always one", () => {
  assert.deepEqual([1, 2, 3, 4, 5, 7].map(removalCap), [1, 1, 1, 1, 2, 3]);
  assert.equal(removalLimitReached({ done: 1, votersAtStart: 5 }, "n1"), undefined);
  const stop = removalLimitReached({ done: 2, votersAtStart: 5 }, "n1");
  assert.deepEqual(rulesOf([stop]), ["S9"]);
  assert.deepEqual(stop?.reason, { kind: "enoughRemoved", of: "n1", removed: 2, voters: 5 });
});

Deno.test("S10: a config that keeps no voter is refused without moveAll", () => {
  assert.equal(keepsNobody(target("n3 n4 n5"), three), undefined);
  const away = target("n4 n5", "n1 n2 n3 n4 n5");
  assert.deepEqual(rulesOf([keepsNobody(away, three)]), ["S10"]);
  const members = three.members.map((m) => m.id);
  assert.deepEqual(keepsNobody(away, three)?.reason, { kind: "keepsNobody", members });
  assert.equal(keepsNobody(target("n4 n5", "n4 n5", { moveAll: true }), three), undefined);
  const kept = cluster(t, "n1 n2 n4", { members: { n4: learner } });
  assert.deepEqual(rulesOf([keepsNobody(target("n4"), kept)]), ["S10"], "a learner does not count");
});

Deno.test("S11: a leader transfers its leadership first, unless no voter could take over", () => {
  const [leader, follower] = three.members;
  assert.ok(leader && follower);
  const stop = leaderLast(three, leader);
  assert.deepEqual(rulesOf([stop]), ["S11"]);
  assert.deepEqual(stop?.reason, { kind: "leaderStays", member: leader.id });
  assert.equal(leaderLast(three, follower), undefined);
  const alone = cluster(t, "n1 n2", { members: { n2: sick } });
  assert.equal(leaderLast(alone, leader), undefined);
  const order = leaderToTheEnd(three.members.map((member) => ({ member }))).map((x) => x.member.node);
  assert.deepEqual(order, ["n2", "n3", "n1"]);
});

const aside = (over: Partial<NodeFacts>, state: "held" | "lost" = "held") =>
  forbidsSetAside(cluster(t, "n1 n2 n3", { nodes: { n4: over }, state }), "n4");
const stale = { clusterId, memberId: "dead" };

Deno.test("S15: data may be set aside if it is a former member's, empty, or a package's default", () => {
  assert.equal(aside(holds(stale)), undefined);
  assert.equal(aside(empty), undefined);
  assert.equal(aside({ data: { state: "pristine", identity: stale, place } }, "lost"), undefined);
});

const unread = { state: "unknown", identity: "unknown", place, why: "I/O error" } as const;
const keeps: Readonly<Record<string, readonly [Partial<NodeFacts>, ReasonKind]>> = {
  "of a current member": [holds({ clusterId, memberId: idOf(three, "n2") }), "currentData"],
  "of another cluster": [holds({ clusterId: "ffff", memberId: "b1" }), "foreignData"],
  "whose member cannot be read": [holds("unknown"), "unreadable"],
  "that could not be read": [{ data: unread }, "unreadable"],
  "of an unreachable node": [unreachable, "unreadable"],
  "that a process uses": [{ ...holds(stale), process: "yes" }, "runs"],
  "that a process may use": [{ ...holds(stale), process: "unknown" }, "runs"],
};
for (const [what, [over, kind]] of Object.entries(keeps)) {
  Deno.test(`S15: data ${what} is not set aside`, () => {
    assert.deepEqual(rulesOf([aside(over)]), ["S15"]);
    assert.equal(aside(over)?.reason?.kind, kind);
  });
}
Deno.test("S15: without a quorum no data is set aside: it may be the last copy", () => {
  assert.deepEqual(aside(holds(stale), "lost")?.reason, { kind: "lastCopy", node: "n4", member: "dead" });
});

Deno.test("S15: a member that lost one of two disks may have the other set aside under a quorum", () => {
  const left = (identity: Identity): Partial<NodeFacts> => ({
    process: "no",
    data: { state: "blank", identity, place },
  });
  const own = { clusterId, memberId: idOf(three, "n2") };
  assert.equal(aside(left(own)), undefined);
  assert.equal(aside(left(own), "lost")?.reason?.kind, "currentData");
  assert.equal(aside(left({ ...own, clusterId: "ffff" }))?.rule, "S15");
  const given = { ...own, ...place, voters: ["n1", "n2", "n3"], former: ["ffff"] };
  const former = left({ ...own, clusterId: "ffff" });
  assert.equal(aside({ ...former, latch: given }), undefined, "of a cluster given up");
});

Deno.test("S17: a member on no node of the config stays, unless the policy says otherwise", () => {
  const [m] = three.members;
  assert.ok(m);
  assert.equal(cannotFence(m, false), undefined);
  const stop = cannotFence({ ...m, node: undefined }, false);
  assert.deepEqual(rulesOf([stop]), ["S17"]);
  assert.deepEqual(stop?.reason, { kind: "cannotFence", member: m.id });
  assert.equal(cannotFence({ ...m, node: undefined }, true), undefined);
});

Deno.test("S23: a change to a paused service is refused", () => {
  assert.equal(paused(t), undefined);
  assert.deepEqual(rulesOf([paused(target("n1", "n1", { paused: true }))]), ["S23"]);
});

Deno.test("retries of a change back off, but never stop", () => {
  assert.deepEqual([0, 1, 2, 3, 7, 50].map(backoffMs), [0, 10_000, 20_000, 40_000, 600_000, 600_000]);
  const tried = (count: number, ago: number) =>
    retryBackoff({ attempts: { "add:n4": { count, lastMs: 1_000_000 } } }, "add:n4", 3, 1_000_000 + ago);
  assert.equal(retryBackoff({ attempts: {} }, "add:n4", 3, 0), undefined);
  const change = "add:n4";
  assert.deepEqual(tried(1, 4_000)?.reason, { kind: "triedJustNow", change, tries: 1, waitMs: 6_000 });
  assert.equal(tried(1, 10_000), undefined);
  assert.deepEqual(tried(2, 19_999)?.reason, { kind: "triedJustNow", change, tries: 2, waitMs: 1 });
  assert.deepEqual(tried(3, 599_999)?.reason, { kind: "triedInVain", change, tries: 3 });
  assert.equal(tried(3, 600_000), undefined);
  assert.equal(tried(50, 3_600_000), undefined);
  assert.equal(tried(2, -5_000), undefined, "a clock that jumped back does not make it wait for ever");
  const upgrade = "upgrade:n4 to 3.6.17";
  const vain = retryBackoff({ attempts: { [upgrade]: { count: 3, lastMs: 0 } } }, upgrade, 3, 86_000_000);
  assert.equal(vain?.evidence, "upgrade of n4 to 3.6.17 failed 3 times");
  assert.match(vain?.unblock ?? "", /apply --retry/);
});

Deno.test("a node that cannot be reached, lacks a tool or has a read-only disk is not acted on", () => {
  const on = (over: Partial<NodeFacts>) =>
    unfit(host("n4"), cluster(t, "", { nodes: { n4: over } }).nodes.n4);
  assert.equal(on({}), undefined);
  assert.deepEqual(on(unreachable)?.reason, { kind: "unreachable", node: "n4", trouble: "unreachable" });
  const lacks = { kind: "lacksPrograms", node: "n4", programs: ["flock"] };
  assert.deepEqual(on({ missing: ["flock"] })?.reason, lacks);
  const disk = { freeBytes: 1, totalBytes: 2, readOnly: true };
  assert.deepEqual(on({ disk })?.reason, { kind: "diskReadOnly", node: "n4" });
  assert.deepEqual(rulesOf([unfit(host("n4"), undefined)]), ["S4"]);
});

Deno.test("nothing is started on a full disk; what runs there is left alone", () => {
  const facts = (freeBytes: number) =>
    cluster(t, "", { nodes: { n4: { disk: { freeBytes, totalBytes: 2 ** 40, readOnly: false } } } }).nodes.n4;
  assert.equal(full(host("n4"), undefined), undefined);
  assert.equal(full(host("n4"), facts(2 ** 20)), undefined);
  assert.deepEqual(full(host("n4"), facts(2 ** 20 - 1))?.reason, { kind: "diskFull", node: "n4" });
  const aside = [{ path: "/d.quorate-1", at: "20260101T000000Z", clusterId: "c", memberId: "a" }];
  const some = facts(0);
  const advice = some ? full(host("n4"), { ...some, aside })?.unblock ?? "" : "";
  assert.match(advice, /the oldest in \/d\.quorate-1;/);
  assert.equal(unfit(host("n4"), facts(0)), undefined);
});

Deno.test("a unit that an operator has masked or disabled is left alone, unlike a fenced one", () => {
  const held = (over: Partial<NodeFacts>, what: "masked" | "stopped") => {
    const f = cluster(t, "n1 n2 n3", { nodes: { n2: over } }).nodes.n2;
    assert.ok(f);
    return rulesOf([heldByPerson(host("n2"), f, what)]);
  };
  const unit = { load: "loaded", active: "inactive", restarts: 0, result: "", mainPid: undefined } as const;
  const disabled = { unit: { ...unit, enabled: "disabled" } };
  assert.deepEqual(held(masked, "masked"), ["masked"]);
  assert.deepEqual(held({ unit: { ...unit, enabled: "masked-runtime" } }, "masked"), ["masked"]);
  assert.deepEqual(held({ ...masked, fenced: "yes" }, "masked"), ["masked"], "a fence masks nothing");
  assert.deepEqual(held(disabled, "stopped"), ["masked"]);
  assert.deepEqual(held({ ...disabled, fenced: "yes" }, "stopped"), [], "a fence disables the unit");
  assert.deepEqual(held(disabled, "masked"), [], "a node that joins is enabled by that");
  assert.deepEqual(held({ unit: { ...unit, enabled: "enabled" } }, "stopped"), []);
  // A bootstrap that has not yet written a latch has not enabled the unit either.
  const intent = { token: "t1", members: ["n1", "n2", "n3"] };
  assert.deepEqual(held({ ...disabled, intent, latch: "none" }, "stopped"), []);
  assert.deepEqual(held({ ...disabled, intent }, "stopped"), ["masked"]);
});

// ---- order of a playbook's steps ----------------------------------------------------------------------------------

const n4 = host("n4");
const doing = (id: string, does: Effect): Step =>
  step(id, run(sh`true`), { on: node(n4), effect: does, idempotent: true });
const backup = step("b", fetch("/f", "snapshot"), { on: node(n4), effect: nothing, idempotent: true });
const staged = doing("s", effect("unfences", n4));
const registered = doing("r", effect("registersLearner", n4));
const removed = doing("m", { does: "removes", member: "a1" });
const orders: readonly (readonly [string, string | undefined, readonly Step[]])[] = [
  ["stage, then register", undefined, [
    backup,
    staged,
    registered,
  ]],
  ["register what was not staged", "S12", [backup, registered]],
  ["register, another node was staged", "S12", [
    backup,
    doing("s", effect("unfences", host("n5"))),
    registered,
  ]],
  ["start a voter that was not staged", "S12", [backup, doing("v", starts(n4, "existing", { votes: true }))]],
  ["stage, then start a voter without a snapshot", "S18", [
    staged,
    doing("v", starts(n4, "existing", { votes: true })),
  ]],
  ["start a member on its own data", undefined, [doing("o", starts(n4, "itself"))]],
  ["fence, then set aside", undefined, [doing("f", effect("fences", n4)), doing("a", setsAside(n4, "x"))]],
  ["set aside without a fence", "S16", [doing("a", setsAside(n4, "x")), doing("f", effect("fences", n4))]],
  ["remove without a snapshot", "S18", [removed]],
  ["remove before its snapshot", "S18", [removed, backup]],
  ["remove after a snapshot", undefined, [backup, removed]],
  ["one id twice", "playbook", [doing("f", nothing), doing("f", nothing)]],
];
for (const [what, rule, steps] of orders) {
  Deno.test(`the order of steps: ${what} is ${rule === undefined ? "right" : `refused by ${rule}`}`, () => {
    assert.equal(badOrder(steps, true)?.rule, rule);
  });
}
Deno.test("the order of steps requires no snapshot if the policy disables snapshots", () => {
  assert.equal(badOrder([removed], false), undefined);
});
