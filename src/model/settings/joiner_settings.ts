/**
 * Decides which values a joiner needs on the `equal` rows of its service's table; see docs/design/membership.md.
 *
 * The config overrides the peers' common value only while a peer's key is `ordered` (src/rules/policy/settings_to_apply.ts),
 * while Quorate is about to apply it to a peer, or if it gives the joiner another value than the peers. If the peers
 * disagree, it also decides with a value that one of them has. A manager without that record follows the peers, which
 * is always safe. So does one whose policy holds the edit back.
 *
 * Only `equal` rows are copied from a process, and never a secret. If no peer's settings can be read, the joiner gets
 * the config's values.
 *
 * @module
 */
import type { HostNode } from "../facts/node.ts";
import { type Observation, voters } from "../facts/observation.ts";
import type { Objection } from "../problems/refusal.ts";
import { type GivenSetting, type GivenSettings, isSecret, type Settings } from "./settings.ts";
import { defaultOf, type SettingsTable } from "./settings_table.ts";

/** The settings with which a node would join. All names are those of the table. */
export interface Joiner {
  readonly node: HostNode;
  /** What the config orders on this node. The join writes these settings. */
  readonly configured: Settings;
  /** What its next start would get from its present unit and files, if Quorate wrote nothing. */
  readonly found: GivenSettings;
  /** It has the settings file of a member, and not just the default file of a package. */
  readonly hasOwnFile: boolean;
  /** Its settings file, if Quorate may write no setting there. */
  readonly unwritable?: string | undefined;
  /** The version with which it would start. */
  readonly version?: string | undefined;
  /** Its differences from the peers that no row can express, such as another key in a file. They refuse a new member, but no repair. */
  readonly mismatch?: Objection | undefined;
}

/** A healthy voter whose settings were read. */
export interface RunningVoter {
  readonly node: string;
  readonly version?: string | undefined;
  readonly running: GivenSettings;
}

export const runningVoters = (seen: Observation): readonly RunningVoter[] =>
  voters(seen).flatMap(({ node = "", health, version }) => {
    const running = seen.nodes[node]?.running;
    return health === "healthy" && running !== undefined ? [{ node, version, running }] : [];
  });

/** The voters that a joiner has to match. One that the config no longer lists counts only if no other stays. */
function peersOf({ node }: Joiner, seen: Observation): readonly RunningVoter[] {
  const others = runningVoters(seen).filter((peer) => peer.node !== node.name);
  const staying = others.filter((peer) => seen.configured?.[peer.node] !== undefined);
  return staying.length > 0 ? staying : others;
}

/** A node whose version is unknown is compared on all rows. */
const canHave = (table: SettingsTable, name: string, version: string | undefined): boolean =>
  version === undefined || table.rowOf(name)?.isKnownTo?.(version) !== false;

/** The members whose version has the setting, grouped by their value. */
export function groupsByValue(
  table: SettingsTable,
  name: string,
  members: readonly RunningVoter[],
): readonly (readonly RunningVoter[])[] {
  const firstLike = ({ running }: RunningVoter): number =>
    members.findIndex((other) => table.isSame(name, other.running[name]?.value, running[name]?.value));
  return [...Map.groupBy(members.filter(({ version }) => canHave(table, name, version)), firstLike).values()];
}

/** The names on `equal` rows that occur in any of these settings. A secret cannot be compared, and is never copied. */
export function equalNames(table: SettingsTable, all: readonly GivenSettings[]): readonly string[] {
  return [...new Set(all.flatMap(Object.keys))].sort().filter((name) =>
    table.rowOf(name)?.kind === "equal" && !all.some((given) => isSecret(name, given[name]?.value))
  );
}

/** What a joiner needs for one setting. */
export interface Requirement {
  readonly name: string;
  /** The peers, grouped by their value. */
  readonly groups: readonly (readonly RunningVoter[])[];
  /** The right values, the preferred one first. Empty if the peers disagree, and the config does not decide. */
  readonly accepted: readonly string[];
}

/** What a joiner needs on each `equal` row that it, its peers or the config mention. `own` are the joiner's settings. */
export function requirementsOf(
  table: SettingsTable,
  joiner: Joiner,
  own: GivenSettings,
  seen: Observation,
): readonly Requirement[] {
  const peers = peersOf(joiner, seen);
  if (peers.length === 0) return [];
  const ofConfig = Object.entries(joiner.configured).map(([name, value]) => [name, { value, source: "" }]);
  const names = equalNames(table, [
    own,
    Object.fromEntries(ofConfig),
    ...peers.map(({ running }) => running),
  ]);
  return names.flatMap((name) => {
    const groups = groupsByValue(table, name, peers);
    if (groups.length === 0 || !canHave(table, name, joiner.version)) return [];
    const configured = joiner.configured[name];
    const isOrder = configured !== undefined && overridesPeers(name, joiner, peers, seen);
    if (groups.length > 1) {
      // A value that nobody has ordered, and that no peer has any more, is outdated.
      const isInUse = groups.flat().some(({ running }) =>
        table.isSame(name, configured, running[name]?.value)
      );
      return { name, groups, accepted: configured !== undefined && (isOrder || isInUse) ? [configured] : [] };
    }
    const common = groups[0]?.[0]?.running[name]?.value || defaultOf(table.rowOf(name));
    return { name, groups, accepted: isOrder ? [configured, common] : [common] };
  });
}

/**
 * Whether the config's value is an order, and not just what the peers once had. A peer that the config no longer lists has no
 * record, so the joiner's record stands for it.
 */
const overridesPeers = (
  name: string,
  joiner: Joiner,
  peers: readonly RunningVoter[],
  { configured = {}, settingsWait }: Observation,
): boolean =>
  peers.some(({ node }) => {
    const recorded = (configured[node] ?? configured[joiner.node.name])?.[name];
    if (recorded === undefined || recorded.value !== joiner.configured[name]) return true;
    if (settingsWait && joiner.found[name]?.value !== recorded.value) return false;
    return recorded.state === "ordered" || recorded.isDue === true;
  });

/** The setting with which the joiner starts whatever Quorate wants. Undefined if Quorate can write the setting. */
export function unalterable({ found, unwritable }: Joiner, name: string): GivenSetting | undefined {
  if (found[name]?.isFixed) return found[name];
  return unwritable === undefined ? undefined : found[name] ?? { value: "", source: unwritable };
}

/**
 * The settings that a join has to write, so that the joiner equals its peers. They override those of the config. An empty value
 * means that the setting has to be removed.
 */
export function settingsLikePeers(table: SettingsTable, joiner: Joiner, seen: Observation): Settings {
  const { configured, found } = joiner;
  const corrections = requirementsOf(table, joiner, found, seen).flatMap(({ name, accepted: [wanted] }) => {
    if (wanted === undefined || unalterable(joiner, name) !== undefined) return [];
    return table.isSame(name, configured[name] ?? found[name]?.value, wanted) ? [] : [[name, wanted]];
  });
  return Object.fromEntries(corrections);
}

/**
 * Whether a key of the config may be applied to a member whose file an operator may have edited: the key was edited or approved since
 * Quorate first saw it, or it has been in effect.
 */
export function isOrdered(seen: Pick<Observation, "configured">, node: string, name: string): boolean {
  const state = seen.configured?.[node]?.[name]?.state;
  return state === "ordered" || state === "inEffect";
}

/** A value in a message. */
export const valueText = (value: string | undefined): string => value || "not set";

/** The members' values of a setting in a message: "5 on n1, n2; not set on n3". */
export const groupsText = (name: string, groups: Requirement["groups"]): string =>
  groups.map((group) =>
    `${valueText(group[0]?.running[name]?.value)} on ${group.map(({ node }) => node).join(", ")}`
  ).join("; ");

/** Why the members must agree on a setting, as a sentence without its full stop. */
export const harmOf = (table: SettingsTable, name: string): string =>
  `It must be equal on all members: ${table.rowOf(name)?.why.replace(/\.$/, "")}`;
