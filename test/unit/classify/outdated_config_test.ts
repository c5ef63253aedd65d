/** n4 has replaced n3. The config is from before that. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Assessment } from "../../../src/model/problems/assessment.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation, Policy } from "../../../src/model/facts/observation.ts";
import { cluster, host, input, recorded, target, unreachable } from "../core_samples.ts";

interface Situation {
  readonly members?: string;
  readonly n3?: Partial<NodeFacts>;
  readonly policy?: Partial<Policy>;
  readonly isN4UnderNodes?: boolean;
  readonly hasListedN4?: boolean;
  readonly hasRemovedN3?: boolean;
}

function assessed(situation: Situation): Assessment {
  const { members = "n1 n2 n3", n3 = unreachable, policy, hasListedN4, hasRemovedN3 = true } = situation;
  const whole = cluster(target("n1 n2 n4", "n1 n2 n3 n4"), "n1 n2 n4", { nodes: { n3 } });
  const roster = [{
    member: "removed",
    node: "n3",
    peerUrl: recorded("", "n3").peerUrls[0] ?? "",
    machine: "m3",
    disks: [],
  }];
  const { n4: _, ...nodes } = whole.nodes;
  const n1 = nodes["n1"] ?? assert.fail();
  const latch = typeof n1.latch === "object" ? { ...n1.latch, ...hasRemovedN3 && { roster } } : assert.fail();
  const seen: Observation = {
    ...whole,
    nodes: { ...situation.isN4UnderNodes ? whole.nodes : nodes, n1: { ...n1, latch } },
    members: whole.members.map((member) =>
      member.node === "n4" && !situation.isN4UnderNodes ? { ...member, node: undefined } : member
    ),
  };
  const recordedMembers = whole.members.filter(({ node }) => hasListedN4 || node !== "n4").map(({ id }) =>
    id
  );
  const base = input(
    { ...target(members, Object.keys(seen.nodes).join(" "), policy), recordedMembers },
    seen,
  );
  const claims: typeof base.judge.claims = ({ peerUrls }, { name }) =>
    peerUrls.join().includes(host(name).address);
  return assess({ ...base, judge: { ...base.judge, claims } });
}

const OUTDATED = /^the config lists n3, which has left the cluster, and the healthy voter n4 \(10\.0\.0\.4\)/;
const ADVICE = /add n4 \(10\.0\.0\.4\) under `nodes:`, and put it in the place of n3/;

for (const [title, n3] of Object.entries({ "is off": unreachable, "is empty": {} })) {
  Deno.test(`an outdated config is named first while the removed host ${title}, and adds no refusal`, () => {
    const { problems, ways, verdict } = assessed({ n3 });
    assert.match(problems[0]?.evidence ?? "", OUTDATED);
    assert.deepEqual(ways.map(({ text }) => ADVICE.test(text)), [true]);
    const reasonsOf = (one: typeof verdict): unknown =>
      one.kind === "refused" ? one.refusals.map(({ reason }) => reason) : assert.fail(one.kind);
    assert.deepEqual(reasonsOf(verdict), reasonsOf(assessed({ n3, hasListedN4: true }).verdict));
  });
}

Deno.test("an outdated config is named, although its replacement is permitted and stays the verdict", () => {
  const { problems, ways, verdict } = assessed({ n3: {}, policy: { removeUnfenced: true } });
  assert.equal(verdict.kind === "change" && verdict.change.case, "replace");
  assert.match(problems[0]?.evidence ?? "", OUTDATED);
  assert.match(ways[0]?.text ?? "", ADVICE);
});

Deno.test("an outdated config is named if it has the new voter only under `nodes:`", () => {
  const { problems, ways } = assessed({ isN4UnderNodes: true });
  assert.match(problems[0]?.evidence ?? "", OUTDATED);
  assert.match(ways[0]?.text ?? "", ADVICE);
});

Deno.test("one sign alone does not make a config outdated", () => {
  for (const situation of [{ hasListedN4: true }, { hasRemovedN3: false }]) {
    assert.doesNotMatch(assessed(situation).problems[0]?.evidence ?? "", OUTDATED);
  }
});

Deno.test("advice that leaves fewer healthy voters says so", () => {
  const fewer = /left with 2 healthy voters instead of 3/;
  assert.match(assessed({ hasListedN4: true }).ways[0]?.text ?? "", fewer);
  assert.match(assessed({ members: "n1 n2" }).ways[0]?.text ?? "", fewer);
  assert.doesNotMatch(assessed({ hasListedN4: true, n3: {} }).ways[0]?.text ?? "", fewer);
});
