/** Tests when cached facts become stale. */
import assert from "node:assert/strict";
import { type Effect, effect, type NodeFacts, removes, setsAside, starts } from "../../../mod.ts";
import { type AppliedEffect, FactCache, stillSilent } from "../../../src/engine/view/fact_cache.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { cluster, host, idOf, recorded, sick, target, view } from "../core_samples.ts";

const [n1, n2, n3, n4] = [host("n1"), host("n2"), host("n3"), host("n4")];
const t = target("n1 n2 n3", "n1 n2 n3 n4");
const seen = cluster(t, "n1 n2 n3");
const clock = { at: 0, now: () => clock.at };
const MAX_MS = 2_000;

/** Returns a cache in which all four nodes were just checked. */
function looked(joinsAs?: "learner" | "voter"): FactCache {
  const cache = new FactCache(clock, joinsAs);
  for (const { name } of [n1, n2, n3, n4]) {
    const own = view("a1", { members: [recorded("a1", "n1")] });
    cache.beginCheck(name)({ ...sampleNode(name), process: "yes", view: own });
  }
  return cache;
}
const services = (cache: FactCache) =>
  [n1, n2, n3, n4].map((n) => n.name).filter((name) => cache.knowsService(name, MAX_MS)).join(" ");
const after = (
  effect: Effect,
  over: Partial<AppliedEffect> = {},
  before = seen,
  joinsAs?: "learner" | "voter",
): FactCache => {
  const cache = looked(joinsAs);
  cache.recordEffect({ effect, on: "n2", succeeded: true, ...over }, before);
  return cache;
};

Deno.test("cached facts expire with time", () => {
  const cache = looked();
  clock.at += MAX_MS;
  assert.equal(services(cache), "n1 n2 n3 n4");
  clock.at += 1;
  assert.equal(services(cache), "");
});

Deno.test("a start or a removal makes all members' health stale, unless it concerns no live member", () => {
  const dying = cluster(t, "n1 n2 n3", { members: { n3: sick } });
  const lost = { ...seen, state: "lost" } as const;
  assert.equal(services(after(starts(n3, "itself"))), "");
  assert.equal(services(after(removes({ id: idOf(seen, "n3") }))), "");
  assert.equal(services(after(removes({ id: idOf(seen, "n3") }), {}, dying)), "n1 n2 n3 n4");
  assert.equal(services(after(effect("fences", n3))), "");
  assert.equal(services(after(effect("fences", n4))), "n1 n2 n3", "its own host is looked at");
  assert.equal(services(after(effect("fences", n4), { proven: true })), "n1 n2 n3 n4");
  assert.equal(services(after(effect("fences", n4), { proven: true, succeeded: false })), "n1 n2 n3");
  assert.equal(
    services(after(effect("fences", n4), { proven: true }, lost)),
    "",
    "nobody can tell who counts",
  );
});

Deno.test("the node of a fenced impostor is checked again, however fast the fence was", () => {
  const before = cluster(t, "n1 n2 n3", { nodes: { n4: { impostor: "empty" } } });
  assert.equal(services(after(effect("fences", n4), { proven: true }, before)), "n1 n2 n3");
});

Deno.test("a learner that starts is noticed by the leader alone, and its registration by all", () => {
  const joining = cluster(t, "n1 n2 n3 n4", { members: { n4: { role: "learner" } } });
  assert.deepEqual(joining.members.flatMap((m) => m.leader ? m.node : []), ["n1"]);
  assert.equal(services(after(starts(n4, "existing"), {}, joining)), "n2 n3");
  assert.equal(services(after(effect("registersLearner", n4))), "");
});

Deno.test("the member list is read again after a fence, because a voter may have joined just before", () => {
  const { unit } = sampleNode("n4");
  const knows = (seenThere: Partial<NodeFacts>, joinsAs: "learner" | "voter" = "voter") =>
    after(
      effect("fences", n4),
      { proven: true },
      cluster(t, "n1 n2 n3", { nodes: { n4: seenThere } }),
      joinsAs,
    )
      .knowsRecord("n2", MAX_MS);
  assert.equal(knows({ process: "no" }), true);
  assert.equal(knows({ process: "yes" }), false);
  assert.equal(knows({ process: "yes" }, "learner"), true, "it has to be registered first");
  assert.equal(knows({ process: "unknown" }), false);
  assert.equal(
    knows({ process: "no", unit: { ...unit, active: "activating" } }),
    false,
    "systemd starts it again",
  );
});

Deno.test("a fence and a set-aside update only the facts that they prove", () => {
  const cache = after(effect("fences", n4), { proven: true });
  cache.recordEffect({ effect: setsAside(n4, "a9"), on: "n4", succeeded: true, proven: true }, seen);
  const facts = cache.known.find((k) => k.facts.node === "n4")?.facts;
  assert.deepEqual([facts?.process, facts?.fenced, facts?.data.state, facts?.latch], [
    "no",
    "yes",
    "empty",
    "none",
  ]);
  assert.deepEqual(facts?.disk, sampleNode("n4").disk);
});

Deno.test("a fenced and emptied host stays cached as empty after a removal, until a step runs there", () => {
  const emptied = (...more: readonly Effect[]) => {
    const cache = looked();
    for (const e of [effect("fences", n4), setsAside(n4, "a9")]) {
      cache.recordEffect({ effect: e, on: "n4", succeeded: true, proven: true }, seen);
    }
    for (const e of more) cache.recordEffect({ effect: e, on: "n2", succeeded: true }, seen);
    return cache;
  };
  const gone = emptied(removes({ id: idOf(seen, "n3") }));
  assert.deepEqual([gone.knowsService("n4", MAX_MS), gone.knowsEmpty("n4", MAX_MS)], [false, true]);
  assert.equal(gone.knowsEmpty("n3", MAX_MS), false);
  gone.invalidate();
  assert.equal(gone.knowsEmpty("n4", MAX_MS), false, "somebody else may have been there");
  assert.equal(emptied(starts(n4, "existing")).knowsEmpty("n4", MAX_MS), false);
  const unfenced = looked();
  unfenced.recordEffect({ effect: setsAside(n4, "a9"), on: "n4", succeeded: true, proven: true }, seen);
  assert.equal(unfenced.knowsEmpty("n4", MAX_MS), false, "its unit may start");
  const unheard = looked();
  unheard.beginCheck("n4")(stillSilent(n4));
  for (const e of [effect("fences", n4), setsAside(n4, "a9")]) {
    unheard.recordEffect({ effect: e, on: "n4", succeeded: true, proven: true }, seen);
  }
  assert.equal(unheard.knowsEmpty("n4", MAX_MS), false, "it has not answered the last look");
});

Deno.test("the member list is read again after a change, unless the reply contains it", () => {
  const members = [recorded("a1", "n1"), recorded("a4", "n4", { role: "learner", name: "" })];
  const told = after(effect("registersLearner", n4), { record: members });
  assert.deepEqual([told.knowsRecord("n2", MAX_MS), told.knowsRecord("n1", MAX_MS)], [true, false]);
  const listOn = (cache: FactCache, name: string) =>
    cache.current.find((k) => k.facts.node === name)?.facts.view?.members;
  assert.deepEqual([listOn(told, "n2"), listOn(told, "n1")], [members, undefined]);
  assert.equal(after(effect("registersLearner", n4)).knowsRecord("n2", MAX_MS), false);
  // The cache is invalidated after a change by another tool, or after a change whose reply was lost.
  told.invalidate();
  assert.deepEqual([told.knowsRecord("n2", MAX_MS), listOn(told, "n2")], [false, undefined]);
});

Deno.test("a check in progress does not overwrite a mark that was written meanwhile", () => {
  const cache = looked();
  const end = cache.beginCheck("n1");
  cache.recordEffect({ effect: effect("latches", n1), on: "n1", succeeded: true }, seen);
  end({ ...sampleNode("n1"), latch: "none" });
  const latch = cache.known.find((k) => k.facts.node === "n1")?.facts.latch;
  assert.deepEqual(typeof latch === "object" && latch.voters, ["n1", "n2", "n3"]);
});

Deno.test("a late answer makes the facts of a silent host stale, but does not replace them", () => {
  const cache = looked();
  const late = cache.beginCheck("n2");
  cache.invalidate();
  // A later check has found that the host responds but gives no facts, so its member may be serving (S19).
  cache.beginCheck("n2")({ ...stillSilent(n2), heard: true });
  assert.equal(cache.reached("n2"), false);
  late({ ...sampleNode("n2"), process: "yes" });
  assert.deepEqual([cache.reached("n2"), cache.knowsHost("n2", MAX_MS)], [undefined, false]);
  assert.equal(cache.current.find((k) => k.facts.node === "n2")?.facts.heard, true);
});
