/** The argument of docs/design/engine.md, checked for every set of locks in small clusters. */
import assert from "node:assert/strict";
import { tooFewToLock } from "../../../src/engine/locks/node_locks.ts";
import { cluster, target, unreachable } from "../core_samples.ts";

interface MemberList {
  readonly voters: readonly string[];
  readonly learners: readonly string[];
}
type Locks = readonly string[];

const VOTERS = ["n1", "n2", "n3", "n4", "n5"];
const LEARNERS = ["n6", "n7"];
const lists: readonly MemberList[] = [1, 2, 3, 4].flatMap((voters) =>
  [0, 1, 2].map((learners) => ({ voters: VOTERS.slice(0, voters), learners: LEARNERS.slice(0, learners) }))
);

const membersOf = ({ voters, learners }: MemberList): readonly string[] => [...voters, ...learners];
const subsetsOf = (nodes: readonly string[]): readonly Locks[] =>
  nodes.reduce<readonly Locks[]>((sets, node) => sets.flatMap((set) => [set, [...set, node]]), [[]]);

function suffices(list: MemberList, held: Locks, desired: readonly string[]): boolean {
  const all = membersOf(list);
  const config = target(desired.join(" "), all.join(" "));
  const seen = cluster(config, all.join(" "), {
    members: Object.fromEntries(list.learners.map((node) => [node, { role: "learner" }])),
    nodes: Object.fromEntries(all.filter((node) => !held.includes(node)).map((node) => [node, unreachable])),
  });
  return tooFewToLock(config, seen) === undefined;
}

/** Every set of locks with which a current manager acts. Its config wants only a node that it has locked. */
const currentLocks = (list: MemberList): readonly Locks[] =>
  subsetsOf(membersOf(list)).filter((held) => held.length > 0 && suffices(list, held, held.slice(0, 1)));

/** Release 0.7.0 needs a majority of all members. */
const releasedLocks = (list: MemberList): readonly Locks[] =>
  subsetsOf(membersOf(list)).filter((held) => held.length * 2 > membersOf(list).length);

function assertIntersect(first: readonly Locks[], second: readonly Locks[]): void {
  assert.ok(first.length > 0 && second.length > 0);
  for (const one of first) {
    const disjoint = second.find((other) => !other.some((node) => one.includes(node)));
    assert.equal(disjoint, undefined, `${one} and ${disjoint} share no node`);
  }
}

const promoted = ({ voters, learners }: MemberList): MemberList => ({
  voters: [...voters, ...learners.slice(0, 1)],
  learners: learners.slice(1),
});

Deno.test("S20: one unreachable learner does not keep a majority of the voters from being locked", () => {
  const alone = { voters: ["n1"], learners: ["n6"] };
  assert.ok(suffices(alone, ["n1"], ["n1"]));
  assert.ok(suffices(alone, ["n1"], ["n1", "n6"]));
  const three = { voters: ["n1", "n2", "n3"], learners: ["n6"] };
  assert.ok(suffices(three, ["n1", "n2"], membersOf(three)));
  assert.ok(!suffices(three, ["n1", "n6"], membersOf(three)));
  assert.ok(!suffices({ voters: ["n1"], learners: LEARNERS }, ["n1"], ["n1"]));
});

Deno.test("S20: the locks of two managers intersect, also if their member lists are one change apart", () => {
  for (const list of lists) {
    const withVoter = { ...list, voters: [...list.voters, "n5"] };
    const withoutLearner = { ...list, learners: list.learners.slice(1) };
    for (const other of [list, promoted(list), withVoter, withoutLearner]) {
      assertIntersect(currentLocks(list), currentLocks(other));
    }
  }
});

Deno.test("S20: a manager's locks intersect those of 0.7.0, also across each step of a join", () => {
  for (const list of lists) {
    const beforeJoin = list.learners.length === 1 ? [{ ...list, learners: [] }] : [];
    for (const other of [list, promoted(list), ...beforeJoin]) {
      assertIntersect(currentLocks(list), releasedLocks(other));
      assertIntersect(releasedLocks(list), currentLocks(other));
    }
  }
});
