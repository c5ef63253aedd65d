/**
 * For any observation, `classify` never throws, is deterministic, and proposes nothing that a rule forbids.
 */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { classify } from "../../src/classify/classify.ts";
import type { Input } from "../../src/classify/input.ts";
import type { Change } from "../../src/model/runs/change.ts";
import type {
  Aside,
  HostNode,
  Identity,
  NodeFacts,
  RecordedMember,
  ServiceView,
} from "../../src/model/facts/node.ts";
import { type Observation, type Target, voters } from "../../src/model/facts/observation.ts";
import type { Tri } from "../../src/model/facts/tri.ts";
import { observe, type ObservedService } from "../../src/observe/observe.ts";
import { planService } from "../../src/plan/plan.ts";
import { sampleNode } from "../../src/plan/sample.ts";
import { forbidsChange } from "../../src/rules/quorum/changes.ts";
import { during, project, recount } from "../../src/playbook/projection.ts";
import { host, place, policy, unreachable } from "../unit/core_samples.ts";
import { fakeService } from "../unit/fake_service.ts";
import { node, pauses, run, sh, step } from "../../mod.ts";
import { long } from "../lab/scope.ts";

const all = ["n1", "n2", "n3", "n4", "n5", "n6"].map(host);
const tri = fc.constantFrom<Tri>("yes", "no", "unknown");
const cluster = fc.constantFrom("c1", "c1", "c1", "c1", "c2");
const memberIds = ["a1", "a2", "a3", "a4", "a5", "a6", "old"];
const identity: fc.Arbitrary<Identity> = fc.record({
  clusterId: cluster,
  memberId: fc.constantFrom(...memberIds),
});
/** Draws the usual value most of the time, because purely random nodes would nearly always be in conflict. */
const mostly = <T>(usual: T, other: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 5, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: other });

const recordedOn = (node: HostNode, index: number): fc.Arbitrary<RecordedMember> =>
  fc.record({
    id: fc.constant(`a${index + 1}`),
    name: mostly(node.name, fc.constant("")),
    role: mostly<RecordedMember["role"]>("voter", fc.constant("learner")),
    peerUrls: mostly<readonly string[]>(
      [`http://${node.address}:2380`],
      fc.constant(["http://elsewhere:2380"]),
    ),
    clientUrls: fc.constant([]),
  });

const factsOn = (node: HostNode, index: number, list: readonly RecordedMember[]): fc.Arbitrary<NodeFacts> => {
  const own: Identity = { clusterId: "c1", memberId: `a${index + 1}` };
  const base = sampleNode(node.name);
  const names = list.filter((m) => m.role === "voter").map((m) => m.id.replace("a", "n"));
  const isMember = list.some((m) => m.id === own.memberId);
  const some = mostly<Identity>(own, identity);
  const view: fc.Arbitrary<ServiceView> = fc.record({
    identity: some,
    linearizable: mostly<Tri>("yes", tri),
    local: mostly<Tri>("yes", tri),
    members: mostly<readonly RecordedMember[] | undefined>(list, fc.constantFrom(undefined, list.slice(1))),
    leaderId: fc.constantFrom("a1", "a2", undefined),
    role: fc.constant("voter" as const),
    term: fc.constant(3n),
    index: fc.constantFrom(99n, 100n),
    version: fc.constant("3.5.30"),
    alarms: fc.constant([]),
    pristine: mostly<Tri>("no", tri),
    trouble: fc.constant(undefined),
  });
  const running = fc.record({
    view,
    latch: mostly<NodeFacts["latch"]>(
      { ...own, ...place, voters: names },
      fc.constantFrom("none", "unknown"),
    ),
  })
    .map((facts): Partial<NodeFacts> => ({
      ...facts,
      process: "yes",
      data: { state: "present", identity: facts.view.identity ?? "unknown", place },
    }));
  const stopped: fc.Arbitrary<Partial<NodeFacts>> = fc.record({
    process: mostly<Tri>("no", tri),
    data: fc.oneof(
      some.map((id) => ({ state: "present" as const, identity: id, place })),
      fc.constant({ state: "empty" as const, identity: "none" as const, place }),
      fc.constant({ state: "unknown" as const, identity: "unknown" as const, place: undefined }),
    ),
    latch: fc.oneof(
      fc.constantFrom("none" as const, "unknown" as const),
      some.map((id) => ({ ...id, ...place, voters: ["n1", "n2", "n3"] })),
    ),
    started: fc.constantFrom("none" as const, "unknown" as const, place),
    intent: mostly<NodeFacts["intent"]>(
      "none",
      fc.constantFrom<NodeFacts["intent"]>("unknown", { token: "t", members: ["n1", "n2", "n3"] }),
    ),
    fenced: mostly<Tri>("no", tri),
  });
  const kinds: readonly { weight: number; arbitrary: fc.Arbitrary<Partial<NodeFacts>> }[] = isMember
    ? [{ weight: 6, arbitrary: running }, { weight: 1, arbitrary: stopped }, {
      weight: 1,
      arbitrary: fc.constant(unreachable),
    }]
    : [{ weight: 6, arbitrary: fc.constant({}) }, { weight: 1, arbitrary: stopped }, {
      weight: 1,
      arbitrary: fc.constant(unreachable),
    }];
  return fc.tuple(
    fc.oneof(...kinds),
    mostly<readonly Aside[]>([], fc.uniqueArray(asideOn, uniquely)),
  )
    .map(([over, aside]) => ({ ...base, ...over, aside: over.reached === false ? [] : aside }));
};

const asideOn: fc.Arbitrary<Aside> = fc.record({
  clusterId: cluster,
  memberId: fc.constantFrom(...memberIds),
  at: fc.integer({ min: 1, max: 9 }).map((month) => `20260${month}01T120000Z`),
}).map((a) => ({ ...a, path: `/data.quorate-${a.at}-${a.clusterId}-${a.memberId}` }));
const uniquely = { selector: (aside: Aside) => aside.at, maxLength: 5 };

const reader: ObservedService = { name: "kv", claims: fakeService.claims, caughtUp: fakeService.caughtUp };
const situation: fc.Arbitrary<Input> = fc.record({
  members: fc.subarray(all),
  asked: fc.option(fc.subarray(all, { minLength: 1 })),
})
  .chain(({ members, asked }) =>
    fc.tuple(...members.map((n) => recordedOn(n, all.indexOf(n)))).chain((list) =>
      fc.record({
        facts: fc.tuple(...all.map((n, i) => factsOn(n, i, list))),
        peers: fc.dictionary(fc.constantFrom(...memberIds), tri),
        moveAll: fc.boolean(),
        removeUnfenced: fc.boolean(),
        paused: mostly(false, fc.boolean()),
        keep: fc.constantFrom(0, 1, 2),
        mayWait: fc.boolean(),
        done: fc.nat(2),
        drifts: mostly<readonly string[]>([], fc.subarray(all.map((n) => n.name))),
        tried: fc.dictionary(
          fc.constantFrom("add:n4", "repairCrashed:n2", "repairWiped:n3", "retire:n5", "repairConfig:n1"),
          fc.record({ count: fc.nat(4), lastMs: fc.nat(2_000_000) }),
        ),
        formed: fc.boolean(),
        chore: fc.constantFrom("none", "upgrade", "downgrade", "task", "task"),
      }).map((drawn): Input => {
        const target: Target = {
          service: "kv",
          desired: asked ?? (members.length > 0 ? members : all.slice(0, 3)),
          nodes: all,
          ...(drawn.chore.endsWith("grade") ? { version: "2" } : {}),
          policy: {
            ...policy,
            minMembers: 1,
            moveAll: drawn.moveAll,
            removeUnfenced: drawn.removeUnfenced,
            paused: drawn.paused,
            backup: drawn.keep > 0 && { keep: drawn.keep },
          },
        };
        const facts = Object.fromEntries(drawn.facts.map((f) => [f.node, f]));
        const seen = observe(reader, all, { facts, peers: drawn.peers, at: 0 });
        return {
          target,
          seen,
          memory: { attempts: drawn.tried, ...(drawn.formed ? { clusterId: "c1" } : {}) },
          judge: {
            drift: (_, node) => ({ settings: drawn.drifts.includes(node.name) ? { A: "b" } : {} }),
            forbids: () => undefined,
            upgrades: (to, { members }) =>
              members.flatMap((member) =>
                all.filter((n) => n.name === member.node).map((node) => (
                  { member, node, from: "1", to, ...(drawn.chore === "downgrade" && { down: true as const }) }
                ))
              ),
          },
          tasks: drawn.chore !== "task" ? [] : [{
            name: "pause",
            everyMs: 1,
            due: () => "always",
            steps: (
              { node: n },
            ) => [step("pause", run(sh`true`), { on: node(n), effect: pauses(n), idempotent: true })],
          }],
          wallMs: 1_000_000,
          token: "fresh",
          removals: { done: drawn.done, votersAtStart: voters(seen).length },
          mayWait: drawn.mayWait,
        };
      })
    )
  );

const runs = { numRuns: long ? 10_000 : 1_000 };
const holds = (what: string, check: (input: Input) => void) =>
  Deno.test(what, () => fc.assert(fc.property(situation, check), runs));
const changeOf = (input: Input): Change | undefined => {
  const v = classify(input);
  return v.kind === "change" ? v.change : undefined;
};

Deno.test("the generated situations cover every case and every kind of verdict", () => {
  const kinds = [
    "steady",
    "wait",
    "refused",
    "quorumLost",
    "bootstrap",
    "restart",
    "add",
    "remove",
    "replace",
    "retire",
    "repairCrashed",
    "repairWiped",
    "repairConfig",
    "prune",
    "upgrade",
    "downgrade",
    "task",
  ];
  const unseen = new Set(kinds);
  for (let seed = 1; seed <= 200 && unseen.size > 0; seed++) {
    for (const verdict of fc.sample(situation, { numRuns: 100, seed }).map((input) => classify(input))) {
      unseen.delete(verdict.kind === "change" ? verdict.change.case : verdict.kind);
    }
  }
  assert.deepEqual([...unseen], []);
});

holds("the same situation gives the same verdict, and a refusal says why and what to do", (situation) => {
  const v = classify(situation);
  assert.deepEqual(classify(situation), v);
  if (v.kind !== "refused" && v.kind !== "wait" && v.kind !== "quorumLost") return;
  const refusals = v.kind === "quorumLost" ? [v.refusal] : v.refusals;
  assert.ok(refusals.length > 0);
  for (const r of refusals) {
    assert.ok(r.evidence.length > 0 && r.unblock.length > 0 && !r.evidence.includes("undefined"));
    assert.ok(r.reason !== undefined, `${r.rule} has no reason: ${r.evidence}`);
  }
});

holds(
  "classify() proposes no forbidden change, and none during a conflict or a pause",
  (situation) => {
    const change = changeOf(situation);
    if (change === undefined) return;
    assert.deepEqual(situation.seen.conflicts, []);
    assert.equal(situation.target.policy.paused, false);
    assert.equal(forbidsChange(situation.seen, change), undefined);
  },
);

/**
 * Returns the observation after each membership effect of a change, assuming that every wait for a member to
 * sync succeeds.
 */
function path(seen: Observation, change: Change): readonly Observation[] {
  const removed = (observation: Observation, id: string) =>
    project(observation, { does: "removes", member: id });
  switch (change.case) {
    case "remove":
    case "repairWiped":
      return [removed(seen, change.member.id)];
    case "replace": {
      if (change.dead) return [removed(seen, change.member.id)];
      const more = seen.members.concat({
        ...(seen.members[0] ?? change.member),
        id: "new",
        node: change.node.name,
        role: "voter",
        health: "healthy",
        leader: false,
      });
      const joined = recount({ ...seen, members: more });
      return [joined, removed(joined, change.member.id)];
    }
    case "repairConfig":
      return change.latchOnly ? [] : [during(seen, { does: "restarts", node: change.node.name })];
    case "upgrade":
    case "downgrade":
    case "task":
      return [during(seen, { does: "restarts", node: change.node.name })];
    default:
      return [];
  }
}

holds(
  "S6, S7: no proposed change loses the quorum, or lowers the margin while another voter is down",
  (situation) => {
    const change = changeOf(situation);
    if (change === undefined) return;
    const touched = "member" in change ? change.member.id : undefined;
    const hurt = voters(situation.seen).some((m) => m.health !== "healthy" && m.id !== touched);
    let before = situation.seen.quorum;
    for (const after of path(situation.seen, change)) {
      // Removing a learner does not affect the quorum.
      if (change.case === "remove" && change.member.role === "learner") continue;
      assert.ok(after.quorum.margin >= 0, `${change.case}: margin ${after.quorum.margin}`);
      if (hurt) {
        assert.ok(
          after.quorum.margin >= before.margin,
          `${change.case}: ${before.margin} → ${after.quorum.margin}`,
        );
      }
      before = after.quorum;
    }
  },
);

holds(
  "S1: a bootstrap needs every host checked, and starts no node as new a second time",
  (situation) => {
    const change = changeOf(situation);
    if (change?.case !== "bootstrap") return;
    if (situation.seen.state !== "held") {
      assert.ok(Object.values(situation.seen.nodes).every((f) => f.reached));
    }
    for (const n of change.nodes) {
      const f = situation.seen.nodes[n.name];
      assert.ok(f !== undefined && f.reached);
      assert.ok(
        f.started === "none" || f.data.state === "present",
        `${n.name} was started and is ${f.data.state}`,
      );
    }
  },
);

holds("S3: a member is repaired as wiped only where its data is proven to be gone", (situation) => {
  const change = changeOf(situation);
  if (change?.case !== "repairWiped") return;
  const f = situation.seen.nodes[change.node.name];
  assert.equal(f?.data.state, "empty");
  assert.equal(f?.process, "no");
  assert.ok(typeof f?.latch !== "string" || typeof f?.started !== "string");
});

holds("a started voter is removed or replaced only if the config no longer lists it", (situation) => {
  const change = changeOf(situation);
  const desired = (name: string | undefined) => situation.target.desired.some((n) => n.name === name);
  if (change?.case === "remove") {
    assert.ok(!desired(change.member.node) || change.member.role === "learner" || change.member.name === "");
  }
  if (change?.case === "replace") assert.ok(!desired(change.member.node) && desired(change.node.name));
  if (change?.case === "add") assert.ok(desired(change.node.name));
  if (change?.case === "retire") assert.ok(!situation.seen.members.some((m) => m.node === change.node.name));
});

holds(
  "only older data of a cluster is pruned, only when nothing else differs, and as much as the policy says",
  (situation) => {
    const change = changeOf(situation);
    if (change?.case !== "prune") return;
    const { backup } = situation.target.policy;
    const aside = situation.seen.nodes[change.node.name]?.aside ?? [];
    const left = aside.filter((a) => !change.paths.includes(a.path));
    for (const one of aside) {
      const newer = left.filter((a) => a.clusterId === one.clusterId && a.at > one.at);
      const current = situation.seen.members.some((m) => m.id === one.memberId);
      const surplus = backup !== false && newer.length >= backup.keep;
      assert.equal(change.paths.includes(one.path), surplus && !current);
    }
    if (situation.memory.attempts[`add:${change.node.name}`] !== undefined) return;
    const without = Object.entries(situation.seen.nodes).map(([n, f]) => [n, { ...f, aside: [] }]);
    assert.deepEqual(
      classify({ ...situation, tasks: [], seen: { ...situation.seen, nodes: Object.fromEntries(without) } }),
      {
        kind: "steady",
      },
    );
  },
);

holds("a plan ends, never throws, and its first change is the one that runs now", (situation) => {
  const service = { ...fakeService, drift: situation.judge.drift };
  const verdict = classify(situation);
  const plan = planService(service, situation.target, {
    seen: situation.seen,
    verdict,
    memory: situation.memory,
    wallMs: situation.wallMs,
  });
  assert.ok(plan.changes.length <= 128);
  if (verdict.kind === "change" && plan.changes.length > 0) {
    assert.deepEqual(plan.changes[0]?.change, verdict.change);
  }
  assert.deepEqual(plan.changes.map((c) => c.exact), plan.changes.map((_, at) => at === 0));
});
