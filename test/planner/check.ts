/**
 * Checks every case of a range. A case that loses the quorum, or that is refused forever, is reported with
 * the steps that led there.
 */
import type { Target } from "../../src/model/facts/observation.ts";
import { target as targetOf } from "../unit/core_samples.ts";
import { follow, reasonsOf, safeAction } from "./follow.ts";
import { CephWorld } from "./ceph_world.ts";
import type { Case } from "./kinds.ts";
import { etcdHabits, type Habits } from "./habits.ts";
import { BESIDE, foundOf, latchedAs, toldOf } from "./halfway.ts";
import { SmallWorld } from "./small_world.ts";
import type { Recorded } from "./spot.ts";
import { StaticWorld } from "./static_world.ts";

export interface Checked {
  readonly cases: number;
  /** The number of cases with each outcome: steady, refused or quorumLost. */
  readonly ends: ReadonlyMap<string, number>;
  /** The description of the first failing case. */
  readonly wrong: string | undefined;
}

/** Builds the model cluster of a case. */
export function worldOf(testCase: Case, habits: Habits): SmallWorld {
  const { recorded, kept, coming, beside } = testCase;
  const old = recorded.map((_, i) => `n${i + 1}`);
  const fresh = coming.map((_, i) => `n${i + 6}`);
  const others = beside === undefined ? [] : [BESIDE];
  const { desired, ...rest } = targetOf(
    [...old.slice(0, kept), ...fresh].join(" "),
    [...old, ...fresh, ...others].join(" "),
    { moveAll: true },
  );
  const t: Target = { ...rest, desired: rest.nodes.filter((n) => desired.some((d) => d.name === n.name)) };
  const record = recorded.map((kind, index): Recorded => ({
    id: `${index + 1}`,
    node: `n${index + 1}`,
    voter: true,
    named: true,
    inSync: true,
    ...kind.member,
  }));
  const { found, besideId } = foundOf(testCase, record);
  const spots = new Map([
    ...recorded.map((kind, i) =>
      [`n${i + 1}`, latchedAs(testCase, i, kind.spot(record[i]?.id ?? ""))] as const
    ),
    ...coming.map((kind, index) => {
      const spot = kind.spot("");
      // The data `b` marks a member of an unfinished bootstrap. Give each such node its own id.
      return [`n${index + 6}`, spot.data === "b" ? { ...spot, data: `bn${index + 6}` } : spot] as const;
    }),
    ...(beside === undefined ? [] : [[BESIDE, beside.spot(besideId)] as const]),
  ]);
  let world: SmallWorld;
  if (habits.lists) world = new StaticWorld(t, spots, record, habits, found);
  else if (habits.joinsByStart) world = new CephWorld(t, spots, record, habits);
  else world = new SmallWorld(t, spots, record, habits);
  world.begin();
  return world;
}

/**
 * Whether a real cluster can reach this case. It cannot if two listed members have not joined yet, or if no
 * voter has its data.
 */
const canBe = (
  { recorded, coming, beside }: Case,
  { defaults, leavesIds, tries, joinsByStart }: Habits,
): boolean =>
  [...recorded, ...coming, ...(beside ? [beside] : [])].every((k) =>
    (defaults || !k.spot("").pristine) && (leavesIds || !k.spot("").blank) && (tries || k.spot("").starts)
  ) &&
  (!joinsByStart || recorded.every((k) => k.member?.voter === true)) &&
  recorded.filter((k) => k.member?.voter === false || k.member?.named === false).length <= 1 &&
  (recorded.length === 0 || recorded.some((k) => k.member?.voter === true && k.spot("own").data === "own"));

/** Yields one in `every` of the possible cases, each with its model cluster. */
export function* possibleWorlds(
  all: Iterable<Case>,
  every: number,
  from: number,
  habits: Habits,
): Generator<readonly [Case, SmallWorld]> {
  let at = -1;
  for (const c of all) {
    if (++at % every !== from || !canBe(c, habits)) continue;
    const world = worldOf(c, habits);
    if ((world.held || world.leavesTraces()) && world.unsafe === undefined) yield [c, world];
  }
}

export function check(all: Iterable<Case>, every = 1, from = 0, habits = etcdHabits): Checked {
  let count = 0;
  const ends = new Map<string, number>();
  for (const [c, world] of possibleWorlds(all, every, from, habits)) {
    count++;
    const end = follow(world);
    const { verdict } = end;
    ends.set(verdict.kind, (ends.get(verdict.kind) ?? 0) + 1);
    const wrong = end.wrong ?? wrongEnd(world, end);
    if (wrong !== undefined) return { cases: count, ends, wrong: told(c, [...end.story, `then: ${wrong}`]) };
  }
  return { cases: count, ends, wrong: undefined };
}

function wrongEnd(world: SmallWorld, end: ReturnType<typeof follow>): string | undefined {
  const { verdict } = end;
  if (verdict.kind === "steady") {
    const names = (list: readonly string[]) => [...list].sort().join(" ");
    const is = names(world.record.map((m) => m.node));
    const wanted = names(world.target.desired.map((n) => n.name));
    const late = world.late.map((m) => m.node);
    if (late.length > 0) {
      return `it ends steady, and ${late.join()} goes by another list than the recorded one`;
    }
    return is === wanted && world.voters.length === world.record.length
      ? undefined
      : `it ends steady with ${is || "nobody"}, and ${wanted} are desired`;
  }
  // Conflicting identities on the nodes need an operator, so that refusal is justified.
  if (end.seen.conflicts.length > 0) return undefined;
  const safe = safeAction(world, end);
  return safe === undefined
    ? undefined
    : `${verdict.kind}, although it could ${safe}: ${reasonsOf(verdict).join("; ")}`;
}

export const told = (testCase: Case, story: readonly string[]): string => {
  const { recorded, kept, coming, beside } = testCase;
  return [
    ...recorded.map((k, i) => `n${i + 1} is recorded${i < kept ? " and desired" : ""}: it ${k.name}`),
    ...coming.map((k, i) => `n${i + 6} is desired: it ${k.name}`),
    ...(beside === undefined ? [] : [`${BESIDE} is a host beside them: it ${beside.name}`]),
    ...toldOf(testCase),
    ...story,
  ].join("\n");
};
