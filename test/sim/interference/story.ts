/** A story: a cluster, an edit of its config, what holds that edit back, and the faults that happen meanwhile. */
import { type WorkKind, workKinds } from "../../../src/model/policy/allowed_work.ts";
import { Random } from "../../../src/sim/random.ts";
import { type Kind, type KindName, kinds } from "./services.ts";

export type Edit =
  | { readonly do: "add"; readonly nodes: readonly string[] }
  | { readonly do: "remove"; readonly nodes: readonly string[] }
  /** With `swap`, the former member becomes the spare. */
  | { readonly do: "replace" | "swap"; readonly node: string; readonly by: string }
  | { readonly do: "set"; readonly name: string }
  | { readonly do: "upgrade" };

export type Hold =
  | { readonly by: "allow"; readonly without: readonly WorkKind[] }
  /** `approval`: the runs have the id of an earlier plan. `S10`: the edit leaves fewer than three members. */
  | { readonly by: "window" | "approval" | "notNow" | "S10" };

export interface Fault {
  /** A host that reboots is away for one run. One that is `away` stays so for longer than `policy.replaceAfter`. */
  readonly is: "crashed" | "wiped" | "reinstalled" | "reinstalled with a later version" | "rebooted" | "away";
  readonly node: string;
  /** Once this many steps have followed the fault, their run is killed. */
  readonly killsAfter?: number;
  /** The next fault follows after one run, and not after the repair. */
  readonly isOverlapped?: true;
}

export interface Story {
  readonly kind: KindName;
  readonly seed: number;
  readonly members: readonly string[];
  readonly spare?: string;
  readonly isBuiltByHand: boolean;
  /** The settings that the config has before the edit, and those that only the members' files have. */
  readonly inConfig: readonly string[];
  readonly inFiles: readonly string[];
  readonly namesVersion: boolean;
  readonly edits: readonly Edit[];
  readonly hold: Hold;
  readonly faults: readonly Fault[];
  /** From the edit on, the runs keep the state directory, begin a new one, or have a new one each. */
  readonly state: "kept" | "new" | "none";
  /** A run has seen the edit before the first fault. */
  readonly isEditSeen: boolean;
}

/** The nodes of a story: its members, and three others. */
export const nodesOf = ({ members }: Pick<Story, "members">): readonly string[] => names(members.length + 3);
const names = (count: number): readonly string[] => Array.from({ length: count }, (_, at) => `n${at + 1}`);

function one<T>(random: Random, list: readonly T[]): T {
  const picked = random.pick(list);
  if (picked === undefined) throw new RangeError("Cannot pick from an empty list");
  return picked;
}

/** `count` neighbours in the list, from a random position. */
function some(random: Random, list: readonly string[], count: number): readonly string[] {
  const first = random.int(0, list.length - 1);
  return [...list, ...list].slice(first, first + count);
}

export function storyOf(name: KindName, seed: number): Story {
  const random = new Random(seed);
  const kind: Kind = kinds[name];
  const members = names(one(random, [3, 3, 5]));
  const spare = random.percent(35) ? nodesOf({ members }).at(-1) : undefined;
  const settings = kind.settings.map(({ name }) => name);
  const inConfig = kind.hasNoSettingsOption ? [] : settings.filter(() => random.percent(50));
  const by = one(
    random,
    ["allow", "allow", "allow", "window", "window", "approval", "notNow", "S10"] as const,
  );
  const edits: readonly Edit[] = by === "S10"
    ? [{ do: "remove", nodes: some(random, members, members.length - one(random, [1, 2, 2])) }]
    : editsOf(random, kind, members, spare);
  return {
    kind: name,
    seed,
    members,
    ...spare !== undefined && { spare },
    isBuiltByHand: random.percent(30),
    inConfig,
    inFiles: settings.filter((name) => !inConfig.includes(name) && random.percent(40)),
    namesVersion: kind.versions !== undefined && random.percent(50),
    edits,
    hold: by === "allow" ? { by, without: withheld(random, edits) } : { by },
    faults: Array.from({ length: one(random, [1, 1, 2, 3]) }, () => faultOf(random, kind, members, edits)),
    state: one(random, ["kept", "kept", "new", "none"] as const),
    isEditSeen: random.percent(70),
  };
}

function editsOf(random: Random, kind: Kind, members: readonly string[], spare?: string): readonly Edit[] {
  const free = nodesOf({ members }).slice(members.length, -1);
  const node = one(random, members);
  const ofMembers: readonly Edit[] = [
    { do: "add", nodes: free.slice(0, random.int(1, 2)) },
    { do: "replace", node, by: one(random, free) },
    ...members.length > 3 ? [{ do: "remove", nodes: some(random, members, random.int(1, 2)) } as const] : [],
    ...spare === undefined ? [] : [{ do: "swap", node, by: spare } as const],
  ];
  const settings = kind.hasNoSettingsOption || random.percent(50) ? [] : kind.settings;
  const edits: readonly Edit[] = [
    ...random.percent(50) ? [one(random, ofMembers)] : [],
    ...settings.filter(() => random.percent(50)).map(({ name }): Edit => ({ do: "set", name })),
    ...kind.versions !== undefined && random.percent(25) ? [{ do: "upgrade" } as const] : [],
  ];
  return edits.length > 0 ? edits : editsOf(random, kind, members, spare);
}

/** The kinds of work that `policy.allow` lacks: all but the repairs, or just enough to hold back each edit. */
function withheld(random: Random, edits: readonly Edit[]): readonly WorkKind[] {
  if (random.percent(50)) return workKinds.filter((kind) => !["restart", "rejoin", "spare"].includes(kind));
  return [
    ...new Set(edits.map((edit): WorkKind => {
      if (edit.do === "replace" || edit.do === "swap") return one(random, ["add", "remove"] as const);
      return edit.do === "set" ? "settings" : edit.do;
    })),
  ];
}

/** The members that these edits take out of the cluster. */
export const leaving = (edits: readonly Edit[]): readonly string[] =>
  edits.flatMap((edit) => {
    if (edit.do === "remove") return edit.nodes;
    return "node" in edit ? [edit.node] : [];
  });

/** The nodes that these edits make members. */
export const joining = (edits: readonly Edit[]): readonly string[] =>
  edits.flatMap((edit) => {
    if (edit.do === "add") return edit.nodes;
    return "by" in edit ? [edit.by] : [];
  });

function faultOf(random: Random, kind: Kind, members: readonly string[], edits: readonly Edit[]): Fault {
  const is = one(random, [
    ...["crashed", "crashed", "wiped", "wiped", "reinstalled", "reinstalled", "rebooted", "away"] as const,
    ...kind.versions === undefined ? [] : ["reinstalled with a later version"] as const,
  ]);
  const aimed = random.percent(40) ? random.pick(leaving(edits)) : undefined;
  return {
    is,
    node: aimed ?? one(random, members),
    ...random.percent(35) && { killsAfter: random.int(1, 12) },
    ...random.percent(15) && { isOverlapped: true },
  };
}

/** The stories that differ from this one by one simplification. */
export function simpler(story: Story): readonly Story[] {
  const { edits, faults, inConfig, inFiles, spare: _, ...rest } = story;
  const withoutOne = <T>(list: readonly T[]): readonly (readonly T[])[] =>
    list.map((_, at) => list.toSpliced(at, 1));
  const plainer = ({ killsAfter, isOverlapped, ...fault }: Fault): readonly Fault[] => [
    { ...fault, ...isOverlapped && { isOverlapped } },
    { ...fault, ...killsAfter !== undefined && { killsAfter } },
  ];
  const changes: readonly Partial<Story>[] = [
    ...withoutOne(faults).map((faults) => ({ faults })),
    ...withoutOne(edits).filter(({ length }) => length > 0).map((edits) => ({ edits })),
    ...faults.flatMap((fault, at) => plainer(fault).map((plain) => ({ faults: faults.with(at, plain) }))),
    { inConfig: [] },
    { inFiles: [] },
    { state: "kept" },
    { isEditSeen: true },
    { isBuiltByHand: false },
    { namesVersion: false },
  ];
  const withoutSpare = edits.some((edit) => edit.do === "swap")
    ? []
    : [{ ...rest, edits, faults, inConfig, inFiles }];
  return [...changes.map((change) => ({ ...story, ...change })), ...withoutSpare]
    .filter((other) => textOf(other) !== textOf(story));
}

function editText(edit: Edit): string {
  if ("nodes" in edit) return `${edit.do} ${edit.nodes.join(" ")}`;
  if ("by" in edit) return `${edit.do} ${edit.node}→${edit.by}`;
  return edit.do === "set" ? `set ${edit.name}` : edit.do;
}

const faultText = ({ is, node, killsAfter, isOverlapped }: Fault): string =>
  [
    `${node} ${is}`,
    ...killsAfter === undefined ? [] : [`run killed after step ${killsAfter}`],
    ...isOverlapped ? ["no pause"] : [],
  ].join(", ");

export function textOf(story: Story): string {
  const { members, spare, inConfig, inFiles, hold } = story;
  const listed = (label: string, list: readonly string[]): string | false =>
    list.length > 0 && `${label} ${list.join(" ")}`;
  const cluster = [
    `${members.length} members`,
    spare !== undefined && `spare ${spare}`,
    story.isBuiltByHand && "built by hand",
    story.namesVersion && "with `version:`",
    listed("config has", inConfig),
    listed("files have", inFiles),
    story.state !== "kept" && `state directory: ${story.state}`,
    !story.isEditSeen && "no run before the fault",
  ];
  const lacking = hold.by === "allow" && (hold.without.length > 4 ? "only repairs" : `no ${hold.without}`);
  return [
    cluster.filter(Boolean).join(", "),
    `edit: ${story.edits.map(editText).join(", ")}`,
    `held by ${hold.by}${lacking ? ` (${lacking})` : ""}`,
    story.faults.map(faultText).join("; ") || "no fault",
  ].join(" | ");
}
