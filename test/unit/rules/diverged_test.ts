/** S27: members whose data differs, and what may still be changed. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { isInDoubt } from "../../../src/engine/probes/data_and_network_checks.ts";
import type { Fingerprint } from "../../../src/model/facts/node.ts";
import { divergenceOf } from "../../../src/model/history/divergence.ts";
import { observe } from "../../../src/observe/observe.ts";
import { backupSource } from "../../../src/playbook/standard/fence_latch_steps.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { diverged, joinsTooEarly, stepCopiesLeaderInDoubt } from "../../../src/rules/data/s27_diverged.ts";
import { text } from "../classify/judge.ts";
import { cluster, idOf, input, target, view } from "../core_samples.ts";

const voters = (...ids: string[]) => ids.map((id) => ({ id, role: "voter" as const }));
/**
 * Parses fingerprints from text such as "32=22 h=7". Each word is a point in the history and the value at
 * that point.
 */
const prints = (words: string): Fingerprint[] =>
  words.split(" ").filter((word) => word !== "").map((word) => ({
    at: word.split("=")[0] ?? "",
    is: word.split("=")[1] ?? "",
  }));
const minority = (all: Record<string, string>) =>
  divergenceOf(
    voters(...Object.keys(all)),
    Object.fromEntries(Object.entries(all).map(([id, words]) => [id, prints(words)])),
  )?.minority;

Deno.test("members are compared only at the same point of the history", () => {
  assert.equal(minority({ a: "32=22", b: "32=22", c: "32=22" }), undefined);
  assert.equal(minority({ a: "32=22", b: "33=23", c: "" }), undefined);
  assert.deepEqual(minority({ a: "32=22", b: "32=22", c: "32=14" }), ["c"]);
});

Deno.test("without a majority no member is in the minority", () => {
  assert.deepEqual(minority({ a: "32=22", b: "", c: "32=14" }), []);
  assert.deepEqual(minority({ a: "32=22", b: "32=21", c: "32=14" }), []);
  assert.deepEqual(minority({ a: "1=x", b: "1=x", c: "1=y", d: "1=y", e: "" }), []);
});

Deno.test("a learner that differs from a voter of the majority has diverged", () => {
  const withLearner = (...all: string[]) =>
    divergenceOf(
      [...voters("a", "b", "c"), { id: "d", role: "learner" }],
      Object.fromEntries(all.map((words, i) => ["abcd"[i], prints(words)])),
      Object.fromEntries(all.map((words, i) => ["abcd"[i], prints(words).filter(({ at }) => at === "h")])),
    )?.minority;
  assert.deepEqual(withLearner("32=22 h=1", "h=1", "h=1", "32=21"), ["d"]);
  assert.deepEqual(withLearner("32=22 h=1", "h=1", "h=2", "32=21"), ["c", "d"]);
  assert.deepEqual(withLearner("h=1", "h=1", "32=21 h=2", "32=22"), ["c"]);
  assert.deepEqual(
    withLearner("31=20 32=21", "31=20", "31=20", "32=22"),
    [],
    "an equal count proves too little",
  );
  assert.deepEqual(withLearner("32=22", "h=1", "h=1", "32=21"), [], "nothing shows that the voter is right");
  assert.deepEqual(
    withLearner("32=22 h=1", "h=1", "32=21", "32=21"),
    [],
    "a second voter agrees with the learner",
  );
});

Deno.test("a majority at one point decides a difference at another, unless the majority differs there", () => {
  assert.deepEqual(minority({ a: "32=22 h=1", b: "33=23 h=1", c: "32=14 h=2" }), ["c"]);
  assert.deepEqual(minority({ a: "32=22 h=1", b: "32=21 h=1", c: "h=2" }), []);
  assert.deepEqual(minority({ a: "1=x 2=y", b: "1=x 2=x", c: "1=y 2=x" }), []);
});

/** Three members that report these revisions at one index; n1 leads. */
function observed(desired: string, revisions: string, more: Partial<Fingerprint> = {}) {
  const t = target(desired, "n1 n2 n3 n4");
  const sample = cluster(t, "n1 n2 n3");
  const facts = { ...sample.nodes };
  sample.members.forEach((member, index) => {
    const own = sample.nodes[member.node ?? ""];
    assert.ok(own !== undefined);
    const fingerprints = [{ at: "index 32", is: `revision ${revisions.split(" ")[index]}`, ...more }];
    facts[own.node] = {
      ...own,
      view: view(member.id, { members: sample.members, leaderId: idOf(sample, "n1"), fingerprints }),
    };
  });
  const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
  const seen = observe(reader, t.nodes, { facts, peers: {}, at: 0 });
  return {
    seen,
    verdict: (node?: string) =>
      text(classify(input(t, seen, node ? { request: { do: "rebuild", node } } : {}))),
  };
}

Deno.test("a diverged member is unhealthy, costs the margin, and gives no snapshot", () => {
  const { seen, verdict } = observed("n1 n2 n3", "22 14 22");
  assert.deepEqual(seen.members.map((m) => m.health), ["healthy", "unhealthy", "healthy"]);
  assert.equal(seen.quorum.margin, 0);
  assert.equal(backupSource(seen)?.node, "n3");
  assert.equal(verdict(), "refused S27");
  assert.deepEqual(diverged(seen)?.remedies, [{ do: "quorate", args: ["rebuild", "kv", "n2"] }]);
});

Deno.test("while a diverged member has a vote, only that member is removed, replaced or rebuilt", () => {
  assert.equal(observed("n2 n3 n4", "22 22 14").verdict(), "refused S27");
  assert.equal(observed("n2 n3", "22 22 14").verdict(), "refused S27");
  assert.equal(observed("n1 n2 n3 n4", "22 22 14").verdict(), "refused S27");
  assert.equal(observed("n1 n2 n3", "22 22 14").verdict("n2"), "refused S27");
  assert.equal(observed("n1 n2 n4", "22 22 14").verdict(), "replace n3→n4 dead");
  assert.equal(observed("n1 n2 n3", "22 22 14").verdict("n3"), "rebuild n3");
  assert.equal(observed("n1 n2 n3", "14 22 22").verdict("n1"), "rebuild n1");
  // The diverged member is rebuilt even if it is to be removed. Its removal may be refused, and then it would
  // stay diverged.
  assert.equal(observed("n1 n2", "22 22 14").verdict("n3"), "rebuild n3");
});

Deno.test("no step copies the data of a diverged leader, or removes a member of the majority", () => {
  const { seen } = observed("n1 n2 n3", "14 22 22");
  assert.equal(forbidsEffect(seen, { does: "registersLearner", node: "n4" })?.rule, "S27");
  assert.equal(forbidsEffect(seen, { does: "starts", node: "n4", as: "existing" })?.rule, "S27");
  assert.equal(forbidsEffect(seen, { does: "removes", member: idOf(seen, "n2") })?.rule, "S27");
});

Deno.test("without a majority every change is refused, and each group is named", () => {
  const { seen, verdict } = observed("n1 n2 n4", "22 21 14");
  assert.equal(verdict(), "refused S27");
  assert.equal(verdict("n2"), "refused S27");
  assert.match(diverged(seen)?.evidence ?? "", /n1: revision 22; n2: revision 21; n3: revision 14/);
});

Deno.test("approximate fingerprints prove no difference, but they start a comparison", () => {
  const { seen, verdict } = observed("n1 n2 n3", "22 22 14", { approximate: true });
  assert.equal(verdict(), "steady");
  assert.equal(isInDoubt(seen, { attempts: {} }), true);
  assert.equal(
    isInDoubt(observed("n1 n2 n3", "22 22 22", { approximate: true }).seen, { attempts: {} }),
    false,
  );
});

Deno.test("a replacement is refused before its first step if the new member would join while the diverged one leads", () => {
  const { seen } = observed("n2 n3 n4", "14 22 22");
  const joins = { does: "registersLearner", node: "n4" } as const;
  const leaves = { does: "removes", member: idOf(seen, "n1") } as const;
  assert.equal(joinsTooEarly(seen, [joins, leaves])?.rule, "S27");
  assert.equal(joinsTooEarly(seen, [leaves, joins]), undefined);
});

Deno.test("a diverged observer is no reason for a recovery, and its advice names no refused command", () => {
  const four = cluster(target("n1 n2 n3", "n1 n2 n3 n4"), "n1 n2 n3 n4");
  const members = four.members.map((m) => m.node === "n4" ? { ...m, role: "observer" as const } : m);
  const byId = (...all: string[]) => Object.fromEntries(members.map((m, i) => [m.id, prints(all[i] ?? "")]));
  const divergence = divergenceOf(
    members,
    byId("32=22 h=1", "h=1", "h=1", "32=21"),
    byId("h=1", "h=1", "h=1"),
  );
  assert.ok(divergence);
  const refusal = diverged({ ...four, members, divergence });
  assert.match(
    refusal?.unblock ?? "",
    /^Quorate does not manage observers\. .*move-data-aside` for \/var\/lib\/data on n4/,
  );
  assert.equal(refusal?.remedies, undefined);
});

Deno.test("after a divergence, a healthy member keeps its data unless the compared copies stay a majority", () => {
  const rebuild = (members: string, node: string, diverged = true, missed = ["n3"]) => {
    const all = cluster(target(members), members);
    const seen = { ...all, uncompared: missed.map((name) => idOf(all, name)) };
    const memory = { attempts: {}, ...diverged && { diverged } };
    return text(classify(input(target(members), seen, { memory, request: { do: "rebuild", node } })));
  };
  assert.equal(rebuild("n1 n2 n3", "n2"), "refused S27");
  assert.equal(rebuild("n1 n2 n3", "n2", true, ["n1", "n2", "n3"]), "refused S27");
  assert.equal(rebuild("n1 n2 n3", "n3"), "rebuild n3");
  assert.equal(rebuild("n1 n2 n3", "n2", false), "rebuild n2");
  assert.equal(rebuild("n1 n2 n3 n4 n5", "n2"), "rebuild n2");
});

Deno.test("after a divergence, a node joins only if the leader's data was compared", () => {
  const all = cluster(target("n1 n2 n3 n4 n5"), "n1 n2 n3");
  const [leader = "", one = "", other = ""] = all.members
    .toSorted((a, b) => Number(b.leader) - Number(a.leader)).map(({ id }) => id);
  const join = (uncompared: string[], diverged = true) => {
    const memory = { attempts: {}, ...diverged && { diverged } };
    return text(classify(input(target("n1 n2 n3 n4 n5"), { ...all, uncompared }, { memory })));
  };
  assert.match(join([leader]), /^refused S27/);
  assert.match(join([one, other]), /^refused S27/);
  assert.equal(join([one]), "add n4");
  assert.equal(join([]), "add n4");
  assert.equal(join([leader], false), "add n4");
});

Deno.test("after a divergence, a slow leader blocks no join if a majority was compared", () => {
  const wanted = target("n1 n2 n3 n4 n5 n6 n7");
  const all = cluster(wanted, "n1 n2 n3 n4 n5");
  const uncompared = all.members.filter(({ leader }) => leader).map(({ id }) => id);
  const memory = { attempts: {}, diverged: true } as const;
  assert.equal(text(classify(input(wanted, { ...all, uncompared }, { memory }))), "add n6");
});

Deno.test("after a divergence, no step copies from an uncompared voter that has become the leader", () => {
  const all = cluster(target("n1 n2 n3 n4"), "n1 n2 n3");
  const uncompared = [idOf(all, "n3")];
  const ruleWith = (leader: string) => {
    const members = all.members.map((member) => ({ ...member, leader: member.node === leader }));
    const start = { does: "starts", node: "n4", as: "existing" } as const;
    return stepCopiesLeaderInDoubt({ ...all, members, uncompared }, { attempts: {}, diverged: true }, start)
      ?.rule;
  };
  assert.equal(ruleWith("n1"), undefined);
  assert.equal(ruleWith("n3"), "S27");
});
