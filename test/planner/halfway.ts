/**
 * Generates interrupted changes of a static server list: some servers have the new list, some the old list,
 * and some both.
 */
import type { Case, Kind } from "./kinds.ts";
import type { Found, List, Lists } from "./lists.ts";
import { nothing, type Recorded, type Spot } from "./spot.ts";

/**
 * Which list a server has. With `written`, the new list is in its file, but its process still uses the old
 * list.
 */
export type State = "new" | "written" | "before";

export interface Halfway {
  /**
   * The change that the member list already shows: a server has joined, has taken over another server's id,
   * or has left. The server that left, or whose id was taken over, is on the case's `beside` host.
   */
  readonly change: "came" | "tookOver" | "left";
  /** The index of the changed server among the recorded members, or -1 for a server that has left. */
  readonly who: number;
  /** The list state of each recorded member. */
  readonly lists: readonly State[];
  /** The index of the leader among the recorded members, or -1 if the server that has left still leads. */
  readonly leads: number;
  readonly noted: boolean;
}

const own = (id: string): Partial<Spot> => ({ data: id, latch: id });
const kind = (name: string, over: (id: string) => Partial<Spot>): Kind => ({
  name,
  spot: (id) => ({ ...nothing, ...over(id) }),
});
const away: Kind = kind("was fenced, its data set aside", () => ({ fenced: true }));
const leavers: readonly Kind[] = [
  kind("has left and runs on", (id) => ({ ...own(id), process: true })),
  kind("has left and stopped", own),
  kind("has left and was fenced", (id) => ({ ...own(id), fenced: true })),
  away,
  kind("has left, and cannot be reached", (id) => ({ ...own(id), process: true, reached: false })),
];
const formers: readonly Kind[] = [
  away,
  kind("was fenced, its data set aside, and cannot be reached", () => ({ fenced: true, reached: false })),
];

type Change = Pick<Halfway, "change" | "who"> & { readonly beside?: Kind };

/** Yields each case with every possible combination of server lists and leader. */
export function* halfways(all: Iterable<Case>): Generator<Case> {
  for (const c of all) {
    for (const { beside, ...change } of changesOf(c)) {
      for (const lists of listings(c, change.who, alike(c, change), 0)) {
        for (const leads of leaders(c, lists, beside)) {
          yield {
            ...c,
            ...(beside === undefined ? {} : { beside }),
            halfway: { ...change, lists, leads, noted: true },
          };
        }
      }
    }
  }
}

/**
 * Yields cases in which all lists agree, with every leader. They include ensembles built without Quorate,
 * where `/quorate` has no list yet.
 */
export function* atRest(all: Iterable<Case>): Generator<Case> {
  for (const c of all) {
    const lists = c.recorded.map((): State => "new");
    const rest = { change: "came", who: 0, lists } as const;
    for (const leads of leaders(c, lists)) yield { ...c, halfway: { ...rest, leads, noted: true } };
    if (c.recorded.every((k) => k.member?.voter)) {
      yield { ...c, halfway: { ...rest, leads: 0, noted: false } };
    }
  }
}

/**
 * Returns the interrupted changes that can have led to a case. A learner appears only in an id takeover,
 * because otherwise no server is registered until a list change is complete.
 */
function changesOf(testCase: Case): readonly Change[] {
  const joins = testCase.recorded.findIndex((k) => k.member?.voter === false);
  if (joins >= 0) {
    const begun = testCase.recorded[joins]?.spot("x").data === "x";
    return begun ? formers.map((beside) => ({ change: "tookOver", who: joins, beside })) : [];
  }
  const firsts = testCase.recorded.flatMap((k, i) =>
    isFirst(testCase, i) && k.spot("x").data === "x" ? [i] : []
  );
  return [
    ...firsts.map((who) => ({ change: "came", who }) as const),
    ...firsts.flatMap((who) => formers.map((beside) => ({ change: "tookOver", who, beside }) as const)),
    ...leavers.map((beside) => ({ change: "left", who: -1, beside }) as const),
  ];
}
/** Whether this member is the first of a run of members of the same kind. */
const isFirst = ({ recorded, kept }: Case, index: number): boolean =>
  index === 0 || index === kept || recorded[index] !== recorded[index - 1];

/**
 * Whether the server that takes over an id does not vote yet. In that case, all servers still have the old
 * list.
 */
const alike = ({ recorded }: Case, { change, who }: Change): boolean =>
  change === "tookOver" && recorded[who]?.member?.voter === false;

const states: readonly State[] = ["new", "written", "before"];
function* listings(testCase: Case, who: number, before: boolean, at: number): Generator<readonly State[]> {
  const k = testCase.recorded[at];
  if (k === undefined) return yield [];
  const runs = k.spot("x").process;
  const ofOthers = before ? ["before"] as const : states;
  const own = at === who ? ["new"] as const : ofOthers;
  for (const state of own) {
    if (state === "written" && !runs) continue;
    for (const rest of listings(testCase, who, before, at + 1)) {
      // The order of members of the same kind does not matter, so yield only sorted combinations.
      const next = rest[0];
      const sorted = next === undefined || isFirst(testCase, at + 1) || at === who || at + 1 === who ||
        states.indexOf(state) <= states.indexOf(next);
      if (sorted) yield [state, ...rest];
    }
  }
}

function leaders(testCase: Case, lists: readonly State[], beside?: Kind): readonly number[] {
  const able = testCase.recorded.flatMap((kind, index) => {
    const { process, serves } = kind.spot("x");
    const last = testCase.recorded[index - 1];
    return process && serves && kind.member?.voter &&
        (isFirst(testCase, index) || last === undefined || lists[index] !== lists[index - 1])
      ? [index]
      : [];
  });
  return [...(able.length === 0 ? [0] : able), ...(beside?.spot("x").process ? [-1] : [])];
}

// ---- the model cluster of such a case ----

export const BESIDE = "n12";

/** Returns the initial state of the servers, and the server id of the case's `beside` host. */
export function foundOf(
  { halfway, beside }: Case,
  record: readonly Recorded[],
): { readonly found: Found; readonly besideId: string } {
  const voters = record.filter((m) => m.voter);
  const who = record[halfway?.who ?? -1];
  const besideId = who?.id ?? `${record.length + 1}`;
  if (halfway === undefined) {
    return { besideId, found: { lists: new Map(), latched: new Map(), aside: new Map(), noted: true } };
  }
  const changed = beside !== undefined || halfway.lists.some((s) => s !== "new");
  const pairs = voters.map((m) => [m.id, m.node] as const);
  const before: List = new Map(
    halfway.change === "came"
      ? pairs.filter(([id]) => !changed || id !== who?.id)
      : [...pairs.filter(([id]) => id !== who?.id), [besideId, BESIDE] as const],
  );
  const listsOf = (member: Recorded, state: State): Lists => {
    const next: List = new Map([...pairs, [member.id, member.node]]);
    return { running: state === "new" ? next : before, written: state === "before" ? before : next };
  };
  const leads = halfway.leads === -1 ? BESIDE : record[halfway.leads]?.node;
  const nodes = [...before.values()];
  return {
    besideId,
    found: {
      lists: new Map([
        ...record.map((m, i) => [m.node, listsOf(m, halfway.lists[i] ?? "new")] as const),
        [BESIDE, { running: before, written: before }] as const,
      ]),
      latched: new Map([...record.map((m) => m.node), BESIDE].map((n) => [n, nodes] as const)),
      aside: new Map(beside?.spot("x").data === undefined ? [[BESIDE, [besideId]]] : []),
      ...(leads === undefined ? {} : { leads }),
      noted: halfway.noted,
    },
  };
}

/** Removes the latch of a member that has just joined, because a join writes that latch last. */
export const latchedAs = ({ halfway, beside }: Case, index: number, spot: Spot): Spot =>
  halfway?.who === index && (beside !== undefined || halfway.lists.some((s) => s !== "new"))
    ? { ...spot, latch: undefined }
    : spot;

export function toldOf({ halfway, recorded }: Case): readonly string[] {
  if (halfway === undefined) return [];
  const { change, who, lists, leads, noted } = halfway;
  const words = { new: "the list of the record", written: "it in its file alone", before: "the list before" };
  return [
    ...(who >= 0 && lists.some((s) => s !== "new")
      ? [`n${who + 1} ${change === "came" ? "has come" : "has taken an id over"}`]
      : []),
    ...recorded.map((_, i) => `n${i + 1} has ${words[lists[i] ?? "new"]}`),
    leads === -1 ? `${BESIDE} leads` : `n${leads + 1} leads`,
    ...(noted ? [] : ["/quorate has no list"]),
  ];
}
