/**
 * The ranges of cases for the planner check: small ranges for every test run, and complete ranges on request.
 */
import { atRest, halfways } from "./halfway.ts";
import type { Habits } from "./habits.ts";
import { beginnings, type Case, cases, choices, type Kind, memberKinds } from "./kinds.ts";

export interface Range {
  readonly name: string;
  readonly cases: () => Iterable<Case>;
  /** A test checks one in this many cases. @default 1 */
  readonly sample?: number;
}

const small: readonly Range[] = [
  { name: "1 recorded and up to 2 desired nodes of every kind", cases: () => cases([1], 2, 9) },
  { name: "2 recorded and up to 3 desired nodes, one out of order", cases: () => cases([2], 3, 1) },
  { name: "3 recorded and up to 3 desired nodes, one out of order", cases: () => cases([3], 3, 1) },
  {
    name: "nobody recorded, up to 2 desired nodes of every kind, and a host beside them",
    cases: () => beginnings(2, 2),
  },
  {
    name: "4 or 5 recorded and up to 5 desired nodes, one out of order",
    cases: () => cases([4, 5], 5, 1),
    sample: 5,
  },
];

const large: readonly Range[] = [
  { name: "1 or 2 recorded and up to 2 desired nodes of every kind", cases: () => cases([1, 2], 2, 9) },
  { name: "1 or 2 recorded and 3 desired nodes, two out of order", cases: () => cases([1, 2], 3, 2) },
  { name: "3 recorded and up to 3 desired nodes, two out of order", cases: () => cases([3], 3, 2) },
  { name: "4 or 5 recorded and up to 5 desired nodes, two out of order", cases: () => cases([4, 5], 5, 2) },
  {
    name: "nobody recorded, up to 3 desired nodes of every kind, and a host beside them",
    cases: () => beginnings(3, 9),
  },
];

/**
 * The ranges for static ensembles, which vary the running lists. Bootstraps are left out, because they are
 * the same as for a dynamic ensemble.
 */
const smallLists: readonly Range[] = [
  {
    name: "3 recorded nodes with one list, up to 3 desired ones, one out of order",
    cases: () => atRest(cases([3], 3, 1)),
    sample: 3,
  },
  {
    name: "3 recorded nodes whose lists differ, up to 3 desired ones",
    cases: () => halfways(cases([3], 3, 0)),
    sample: 3,
  },
];
const largeLists: readonly Range[] = [
  {
    name: "1 to 5 recorded nodes with one list, up to 5 desired ones, one out of order",
    cases: () => atRest(cases([1, 2, 3, 4, 5], 5, 1)),
  },
  {
    name: "2 to 5 recorded nodes whose lists differ, up to 5 desired ones",
    cases: () => halfways(cases([2, 3, 4, 5], 5, 0)),
  },
  {
    name: "2 recorded nodes whose lists differ, up to 3 desired ones, one out of order",
    cases: () => halfways(cases([2], 3, 1)),
  },
];

/** Every kind of every node: up to three recorded and three desired. */
const all: readonly Range[] = [
  { name: "up to 3 recorded and 3 desired nodes of every kind", cases: () => cases([1, 2, 3], 3, 9) },
];
const allLists: readonly Range[] = [
  {
    name: "3 recorded nodes whose lists differ, up to 3 desired ones, one out of order",
    cases: () => halfways(cases([3], 3, 1)),
  },
];

export interface Ranges {
  readonly small: readonly Range[];
  readonly large: readonly Range[];
  readonly all: readonly Range[];
}

/** Members of every kind, so that most cases have no quorum. */
function* everyKind(size: number): Generator<Case> {
  for (const recorded of choices(memberKinds, size)) yield { recorded, kept: size, coming: [] };
}

/** Whether Quorate can see all facts of this node, or its host is switched off. */
function isPlain({ spot, name }: Kind): boolean {
  const s = spot("x");
  return s.reached
    ? s.told && s.marks && s.readable && s.scanned && s.answers && !name.endsWith("never latched")
    : name.startsWith("has crashed");
}

function* mostlyPlain(size: number): Generator<Case> {
  for (const one of everyKind(size)) {
    if (one.recorded.filter((kind) => !plainKinds.has(kind)).length <= 1) yield one;
  }
}
const plainKinds: ReadonlySet<Kind> = new Set(memberKinds.filter(isPlain));

/** The cases in which advice is followed. A complete run takes hours, so the tests sample them. */
export const adviceRanges = (habits: Habits): readonly Range[] => [
  { name: "3 members of every kind", cases: () => everyKind(3), sample: 2003 },
  ...withChangingMembers(habits),
];

/** The advice ranges that can be checked completely in minutes, including all pairs of members. */
export const shortAdviceRanges = (habits: Habits): readonly Range[] => [
  { name: "2 members of every kind", cases: () => everyKind(2) },
  { name: "3 members, one of every kind and two fully seen or switched off", cases: () => mostlyPlain(3) },
  ...withChangingMembers(habits),
];

const withChangingMembers = ({ lists }: Habits): readonly Range[] => [
  ...lists ? [] : [
    {
      name: "1 recorded and up to 2 desired nodes of every kind",
      cases: () => cases([1], 2, 9),
      sample: 101,
    },
    {
      name: "3 recorded and up to 3 desired nodes, one out of order",
      cases: () => cases([3], 3, 1),
      sample: 19,
    },
  ],
];

/**
 * Samples the ranges five times more sparsely. This is used for Ceph monitors, whose shared logic the other
 * services' ranges cover.
 */
const someOf = (ranges: readonly Range[]): readonly Range[] =>
  ranges.map((range) => ({ ...range, sample: 5 * (range.sample ?? 1) }));

/** Returns the ranges to check for a service. */
export const rangesOf = ({ lists, joinsByStart }: Habits): Ranges =>
  lists
    ? { small: smallLists, large: largeLists, all: allLists }
    : { small: joinsByStart ? someOf(small) : small, large, all };
