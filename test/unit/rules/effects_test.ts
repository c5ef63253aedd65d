/**
 * Tests S6, S7 and the other rules that are checked before each effect, and the state that each effect
 * produces.
 */
import assert from "node:assert/strict";
import { type Member, memberOn, type Observation } from "../../../src/model/facts/observation.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Effect } from "../../../src/playbook/dsl/effect.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { assumeHealthy, project } from "../../../src/playbook/projection.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  host,
  idOf,
  latch,
  rulesOf,
  sick,
  target,
} from "../core_samples.ts";

const t = target("n1 n2 n3 n4 n5");
const inSync: Partial<Member> = { role: "learner", caughtUp: "yes" };
const unknown: Partial<Member> = { health: "unknown" };
type Members = Readonly<Record<string, Partial<Member>>>;
const seenWith = (recorded: string, members: Members = {}, state?: Observation["state"]) =>
  cluster(t, recorded, { members, ...(state === undefined ? {} : { state }) });

const removes = (node: string) => (observation: Observation): Effect => ({
  does: "removes",
  member: idOf(observation, node),
});
const on = (does: "registersLearner" | "promotes" | "restarts" | "fences", node: string) => (): Effect => ({
  does,
  node,
});

const votes = (node: string) => (): Effect => ({ does: "starts", node, as: "existing", votes: true });
const moves = (node: string) => (observation: Observation): Effect => ({
  does: "updatesPeerUrl",
  member: idOf(observation, node),
  peerUrl: "http://new",
});
const [three, four, five] = ["n1 n2 n3", "n1 n2 n3 n4", "n1 n2 n3 n4 n5"];
const behind: Partial<Member> = { role: "learner", caughtUp: "no" };

/**
 * A table row: the action, the members, the effect, the members that are not healthy (n1 leads), and the rule
 * that forbids the effect.
 */
type Row = readonly [string, string, (observation: Observation) => Effect, Members, string?];
const table: readonly Row[] = [
  ["removing a healthy one of three", three, removes("n3"), {}],
  ["removing the dead one of three", three, removes("n3"), { n3: sick }],
  ["removing a healthy one of three beside a dead one", three, removes("n2"), { n3: sick }, "S6"],
  ["removing a healthy one of five beside a dead one", five, removes("n4"), { n5: sick }, "S7"],
  ["the same beside an unknown one", five, removes("n4"), { n5: unknown }, "S7"],
  ["removing one who may be well beside a dead one", five, removes("n4"), { n4: unknown, n5: sick }, "S7"],
  ["removing one who may be well of five", five, removes("n4"), { n4: unknown }],
  ["removing one of two dead of five", five, removes("n4"), { n4: sick, n5: sick }],
  ["removing a healthy one of five beside two dead", five, removes("n3"), { n4: sick, n5: sick }, "S6"],
  [
    "removing a healthy one of four beside a dead one",
    four,
    removes("n3"),
    { n4: sick },
  ],
  ["removing one of two", "n1 n2", removes("n2"), {}],
  ["removing the leader", three, removes("n1"), {}, "S11"],
  ["removing the only one", "n1", removes("n1"), {}, "S6"],
  [
    "removing a learner beside a dead one",
    four,
    removes("n4"),
    { n3: sick, n4: inSync },
  ],
  ["removing a learner where one of two is unknown", three, removes("n3"), { n2: unknown, n3: inSync }],
  ["registering beside three", three, on("registersLearner", "n4"), {}],
  ["registering beside a dead one", three, on("registersLearner", "n4"), { n3: sick }],
  ["registering beside another learner", three, on("registersLearner", "n4"), { n3: inSync }, "S8"],
  ["promoting in sync", three, on("promotes", "n3"), { n3: inSync }],
  [
    "promoting in sync beside a dead one",
    four,
    on("promotes", "n4"),
    { n3: sick, n4: inSync },
  ],
  ["promoting what is not in sync", three, on("promotes", "n3"), { n3: behind }, "S8"],
  ["promoting in sync, and sick", "n1 n2", on("promotes", "n2"), { n2: { ...inSync, ...sick } }, "S6"],
  ["promoting whom nobody recorded", three, on("promotes", "n4"), {}, "S8"],
  ["starting a voter beside three", three, votes("n4"), {}],
  ["starting a voter beside the only one", "n1", votes("n2"), {}],
  ["starting a voter beside a dead one", three, votes("n4"), { n3: sick }, "S6"],
  ["starting a voter beside a dead one of five", five, votes("n6"), { n5: sick }, "S7"],
  ["restarting one of three", three, on("restarts", "n3"), {}],
  ["restarting the leader", three, on("restarts", "n1"), {}, "S11"],
  ["restarting beside a dead one of three", three, on("restarts", "n2"), { n3: sick }, "S6"],
  ["restarting beside a dead one of five", five, on("restarts", "n2"), { n5: sick }, "S7"],
  ["restarting the dead one itself", three, on("restarts", "n3"), { n3: sick }],
  ["stopping a healthy voter of two", "n1 n2", on("fences", "n2"), {}, "S6"],
  ["stopping a dead voter", three, on("fences", "n3"), { n3: sick }],
  ["stopping who is no member", "n1 n2", on("fences", "n4"), {}],
  [
    "a new peer URL beside a dead one",
    three,
    moves("n2"),
    { n3: sick },
    "S6",
  ],
  [
    "a new peer URL",
    three,
    moves("n2"),
    {},
  ],
];
for (const [what, recorded, effect, members, rule] of table) {
  Deno.test(`${what} is ${rule === undefined ? "allowed" : `refused by ${rule}`}`, () => {
    const seen = seenWith(recorded, members);
    assert.deepEqual(rulesOf([forbidsEffect(seen, effect(seen))]), rule === undefined ? [] : [rule]);
  });
}

Deno.test("S24: membership changes and restarts are refused while no quorum is observed", () => {
  for (const state of ["lost", "unknown", "never-formed"] as const) {
    const seen = seenWith(four, { n4: inSync }, state);
    const effects: readonly Effect[] = [
      removes("n3")(seen),
      on("registersLearner", "n5")(),
      on("promotes", "n4")(),
      on("restarts", "n3")(),
      moves("n3")(seen),
    ];
    for (const e of effects) {
      assert.deepEqual(rulesOf([forbidsEffect(seen, e)]), ["S24"], `${e.does}, ${state}`);
    }
  }
});

Deno.test("a quorum refusal names the counts before and after the step, and the unhealthy members", () => {
  const seen = seenWith(five, { n5: sick });
  const stop = forbidsEffect(seen, removes("n4")(seen));
  const removing = { step: "removes", of: idOf(seen, "n4") };
  assert.deepEqual(stop?.reason, { kind: "marginAtRisk", ...removing, members: [idOf(seen, "n5")] });
  const last = seenWith(three, { n3: sick });
  const reason = { kind: "quorumAtRisk", step: "removes", of: idOf(last, "n2"), voters: 3, healthy: 2 };
  assert.deepEqual(forbidsEffect(last, removes("n2")(last))?.reason, reason);
});

// ---- whole changes ------------------------------------------------------------------------------------------------

Deno.test("a change is refused before its first step if its last step would break a rule", () => {
  type Case = "remove" | "replace" | "repairConfig" | "repairWiped";
  const change = (recorded: string, members: Members, of: Case) => {
    const seen = seenWith(recorded, members);
    const member = memberOn(seen, "n2");
    assert.ok(member);
    const node = host(of === "replace" ? "n5" : "n2");
    switch (of) {
      case "replace":
        return forbidsChange(seen, { case: of, member, node, oldNode: host("n2"), dead: false });
      case "repairConfig":
        return forbidsChange(seen, { case: of, member, node, settings: { A: "b" }, latchOnly: false });
      default:
        return forbidsChange(seen, { case: of, member, node });
    }
  };
  assert.equal(change(three, {}, "remove"), undefined);
  assert.equal(change(three, { n3: sick }, "remove")?.rule, "S6");
  assert.equal(change(three, { n3: sick }, "repairConfig")?.rule, "S6");
  assert.equal(change(three, {}, "repairConfig"), undefined);
  const leads = { n1: { leader: false }, n2: { leader: true } };
  assert.equal(change(three, leads, "repairConfig"), undefined, "a leader hands over first");
  assert.equal(change(three, { n3: sick }, "replace"), undefined, "who comes makes up for who goes");
  assert.equal(change(four, { n4: inSync }, "replace")?.rule, "S8", "somebody else is joining");
  assert.equal(change(three, { n2: sick }, "repairWiped"), undefined);
  assert.equal(change(five, { n2: sick, n3: sick }, "repairWiped"), undefined);
});

Deno.test("writing only a latch is never refused for the quorum's sake", () => {
  const seen = seenWith(three, { n3: sick });
  const [member] = seen.members;
  assert.ok(member);
  const change = { case: "repairConfig", member, node: host("n1"), settings: {}, latchOnly: true } as const;
  assert.equal(forbidsChange(seen, change), undefined);
});

// ---- the state after an effect ----

Deno.test("a promoted learner counts as down unless it was seen in sync", () => {
  const of = (member: Partial<Member>) =>
    project(seenWith(three, { n3: member }), on("promotes", "n3")()).quorum;
  assert.deepEqual(of(inSync), { voters: 3, healthy: 3, needed: 2, margin: 1 });
  const without = { voters: 3, healthy: 2, needed: 2, margin: 0 };
  assert.deepEqual(of(behind), without);
  assert.deepEqual(of({ role: "learner", caughtUp: "unknown" }), without);
});

Deno.test("the projection adds a registered learner as an unstarted non-voter without an id", () => {
  const after = project(seenWith(three), on("registersLearner", "n4")());
  assert.deepEqual(after.quorum, { voters: 3, healthy: 3, needed: 2, margin: 1 });
  const m = memberOn(after, "n4");
  assert.deepEqual([m?.id, m?.name, m?.role, m?.health], ["<id of n4>", "", "learner", "unhealthy"]);
  assert.equal(memberOn(assumeHealthy(after, ["n4"]), "n4")?.caughtUp, "yes");
});

Deno.test("the projection drops a removed member, stops a fenced one, and empties a node that is set aside", () => {
  const seen = seenWith(three);
  const removed = project(seen, removes("n3")(seen));
  assert.deepEqual(removed.quorum, { voters: 2, healthy: 2, needed: 2, margin: 0 });
  const fenced = project(seen, on("fences", "n3")());
  assert.equal(fenced.quorum.healthy, 2);
  assert.deepEqual([fenced.nodes.n3?.process, fenced.nodes.n3?.fenced], ["no", "yes"]);
  const put = project(fenced, { does: "setsAside", node: "n3", whose: "x" });
  assert.deepEqual([put.nodes.n3?.data.state, put.nodes.n3?.latch], ["empty", "none"]);
});

Deno.test("the projection transfers leadership to a healthy voter, if there is one", () => {
  const leaderOf = (observation: Observation) => observation.members.find((m) => m.leader)?.node;
  const from = (observation: Observation) =>
    project(observation, { does: "movesLeaderFrom", member: idOf(observation, "n1") });
  assert.equal(leaderOf(from(seenWith(three, { n2: sick }))), "n3");
  assert.equal(leaderOf(from(seenWith("n1 n2", { n2: sick }))), "n1");
});

Deno.test("the projection adds a voter for a first start, and none for a repeated start", () => {
  const none = cluster(t, "", { nodes: { n1: empty } });
  const one = project(none, { does: "starts", node: "n1", as: "new" });
  assert.deepEqual(one.members.map((m) => m.role), ["voter"]);
  assert.notEqual(one.nodes.n1?.started, "none");
  assert.equal(project(one, { does: "starts", node: "n1", as: "new" }).members.length, 1);
});

Deno.test("a start on a member's own data changes neither its identity nor the member list", () => {
  const id = { clusterId, memberId: "a1" };
  const seen = cluster(t, three, { nodes: { n3: holds(id) } });
  const after = project(seen, { does: "starts", node: "n3", as: "itself" });
  assert.deepEqual([after.nodes.n3?.process, after.nodes.n3?.data.identity], ["yes", id]);
  assert.deepEqual(after.members, seen.members);
});

Deno.test("S11: a step that accepts an election may stop the leader, but S6 and S7 still apply", () => {
  const seen = seenWith(three);
  const leader = idOf(seen, "n1");
  assert.equal(forbidsEffect(seen, { does: "removes", member: leader })?.rule, "S11");
  assert.equal(forbidsEffect(seen, { does: "removes", member: leader, elects: true }), undefined);
  assert.equal(forbidsEffect(seen, { does: "restarts", node: "n1" })?.rule, "S11");
  assert.equal(forbidsEffect(seen, { does: "restarts", node: "n1", elects: true }), undefined);
  const sicker = seenWith(three, { n3: sick });
  assert.equal(forbidsEffect(sicker, { does: "removes", member: leader, elects: true })?.rule, "S6");
  assert.equal(forbidsEffect(sicker, { does: "restarts", node: "n1", elects: true })?.rule, "S6");
});

Deno.test("S1: beside a cluster that has its latches, only its own unfinished bootstrap starts a node as new", () => {
  const start: Effect = { does: "starts", node: "n3", as: "new" };
  const none = { intent: "none", latch: "none" } as const;
  const among = (n3: Partial<NodeFacts>, n1: Partial<NodeFacts> = latch({ clusterId, memberId: "a1" })) =>
    forbidsEffect(cluster(t, three, { nodes: { n1, n2: none, n3: { ...empty, ...n3 } } }), start)?.rule;
  assert.equal(among(none), "S1");
  assert.equal(among({ ...none, intent: { token: "t", members: ["n1", "n2", "n3"] } }), undefined);
  assert.equal(among(none, { latch: "none" }), undefined, "a plugin's own bootstrap may leave no intent");
});
