/**
 * Finds the settings in etcd's environment file that differ from the desired settings.
 *
 * @module
 */
import {
  type Drift,
  type HostNode,
  isLoopbackAddress,
  type Member,
  type NodeFacts,
  parseVersion,
} from "quorate";
import { type EtcdOptions, peerUrl, withScheme } from "../options.ts";
import {
  configFileOf,
  type EtcdSettings,
  flagged,
  IN_UNIT,
  isOn,
  keyOf,
  overriding,
  shadowed,
  UNGUARDED,
  UNHEARD,
  UNREAD,
} from "./sources.ts";
import { FORCE_OFF, isWritable } from "./force_new_cluster.ts";
import { boundTo, clientHosts, listenedHosts } from "./listen_address.ts";
import { hasTrait } from "./table.ts";
import { namedForVersion, otherName } from "../versions/settings.ts";
import {
  ADVERTISE_CLIENT,
  INITIAL_CLUSTER,
  INITIAL_STATE,
  LISTEN_CLIENT,
  LISTEN_PEER,
  ownSettings,
  sealed,
} from "./desired_settings.ts";

/**
 * The settings to write on a member. Its name and `ETCD_INITIAL_*` matter only before its first start, so
 * they are not compared, unless the start guard has no effect. The data directory is not compared either,
 * because a member that restarts on another directory has lost its data (S3).
 *
 * Two kinds of missing keys are added only if `isDue`: a switch with the value false, and any key of a member that flags configure.
 * `isDue` says that the process differs from a value that the config orders, so an upgrade of Quorate alone restarts no member.
 */
export function etcdDrift(
  options: EtcdOptions,
  facts: Pick<NodeFacts, "settings"> & Partial<Pick<NodeFacts, "installed" | "view">>,
  node: HostNode,
  member: Pick<Member, "peerUrls">,
  isDue: (key: string, wanted: string) => boolean = () => false,
): Drift {
  const present = facts.settings;
  if (present === undefined || !options.configureMembers || configFileOf(present) !== undefined) {
    return { settings: {} };
  }
  const wantedPeer = peerUrl(node, options);
  const lost = hasLostSettings(present, member, wantedPeer);
  const firstStart = {
    ...protectionFromEmptyStart(present, options, node, lost),
    // `etcd_set_keys` disables a variable when it is given the value of its flag.
    ...Object.fromEntries(shadowed(present).map((key) => [key, flagged(present, key) ?? ""])),
    ...isWritable(present, options) && FORCE_OFF,
  };
  const withoutRestart = Object.keys(firstStart).length > 0 ? { firstStart } : {};
  // If the unit does not read the environment file, a restart would change nothing.
  if (present[UNREAD] !== undefined) return { settings: {}, ...withoutRestart };

  // If the file has no listening address, flags configure the member, unless the host has lost its settings.
  const isManagedFile = inFile(present) || lost;
  const env = namedForVersion(options.env, parseVersion(facts.view?.version ?? facts.installed), present);
  // If the unit has all variables itself, an operator changes them there, and the file must not override that.
  const mayAdd = (key: string): boolean =>
    !valueInFile(present, key) && overriding(present, key) === undefined &&
    (isManagedFile || present[IN_UNIT + key] === undefined);
  const differing = Object.entries(ownSettings({ ...options, env }, node))
    .filter(([key, wanted]) =>
      differs(present, key, wanted, isManagedFile) || (wanted !== "" && mayAdd(key) && isDue(key, wanted))
    )
    .map((
      [key, wanted],
    ) => [key, keepingAddresses(key, present[key], likeOtherListener(present, key, wanted))]);
  const fixedListener = overriding(present, LISTEN_PEER);
  const willListen = fixedListener === undefined || sameSetting(LISTEN_PEER, fixedListener, wantedPeer);
  const movesPeerUrl = isManagedFile && willListen && !sameSet(member.peerUrls, [wantedPeer]);
  return {
    settings: Object.fromEntries(differing),
    ...movesPeerUrl && { peerUrl: wantedPeer },
    ...withoutRestart,
  };
}

/** A listen URL that the file has lost gets the addresses of the other one, in place of a wildcard. */
function likeOtherListener(present: EtcdSettings, key: string, wanted: string): string {
  if (listenedHosts(present[key]).length > 0) return wanted;
  if (key === LISTEN_PEER) {
    return boundTo(wanted, listenedHosts(present[LISTEN_CLIENT]).filter((host) => !isLoopbackAddress(host)));
  }
  if (key !== LISTEN_CLIENT) return wanted;
  return boundTo(wanted, clientHosts(listenedHosts(present[LISTEN_PEER]), undefined));
}

/** A renamed variable counts under its old name. Otherwise every member would restart after a manual upgrade. */
const valueInFile = (present: EtcdSettings, key: string): string | undefined =>
  present[key] ?? present[otherName(key) ?? ""];

function differs(present: EtcdSettings, key: string, wanted: string, isManagedFile: boolean): boolean {
  // A flag, or a file that the unit reads later, is left as it is (sources.ts).
  if (overriding(present, key) !== undefined) return false;
  const value = valueInFile(present, key);
  return value === undefined ? isManagedFile && !isDefault(wanted) : !sameSetting(key, value, wanted);
}

/** The start guard keeps the unit from starting without its data. Where it has no effect, these settings take its place. */
function protectionFromEmptyStart(
  present: EtcdSettings,
  options: EtcdOptions,
  node: HostNode,
  lost: boolean,
): Readonly<Record<string, string>> {
  const isGuarded = present[UNGUARDED] === undefined && !lost;
  if (isGuarded) return {};
  if (hasForeignList(present)) return resetStateToNew(present);
  const needsProtection = lost || (inFile(present) && startsEmpty(present));
  return needsProtection ? settingsAgainstEmptyStart(present, options, node, lost) : {};
}

/** Whether the host has lost its settings: etcd listens on no address, and the other members expect it at `wantedPeer`. */
const hasLostSettings = (
  present: EtcdSettings,
  { peerUrls }: Pick<Member, "peerUrls">,
  wantedPeer: string,
): boolean => present[UNHEARD] !== undefined && sameSet(peerUrls, [wantedPeer]) && !isLocal(wantedPeer);

/** Whether the environment file has the listen addresses, which Quorate maintains. */
export const inFile = (present: EtcdSettings): boolean => LISTEN_PEER in present || LISTEN_CLIENT in present;

/**
 * A member list may come from outside the environment file and the flags: from a variable of the unit, from discovery, or from a
 * setting of the first start that Quorate does not know.
 */
const hasForeignList = (present: EtcdSettings): boolean =>
  Object.entries(present).some(([name, value]) => {
    const key = name.startsWith("--") ? keyOf(name) : name.replace(IN_UNIT, "");
    if (value === "") return false;
    const unitListsOthers = name === IN_UNIT + INITIAL_CLUSTER && value.includes(",");
    return unitListsOthers || hasTrait(key, "mayListMembers");
  });

/**
 * Resets the initial cluster state to `new`. With `existing` and a list of the other members, etcd starts on
 * an empty disk under its former id, with its vote (seen on 3.5). With `new`, it asks the others first, and
 * exits.
 */
const resetStateToNew = (present: EtcdSettings): Readonly<Record<string, string>> =>
  present[INITIAL_STATE] === "existing" && flagged(present, INITIAL_STATE) === undefined
    ? { [INITIAL_STATE]: "new" }
    : {};

/**
 * The settings that keep etcd from starting on an empty disk, as far as they can be written. They also work
 * where the start guard does not, such as for a start outside the unit. If no initial cluster is set, etcd
 * lists only the member itself, so no list is added.
 *
 * Nothing is written if a flag sets the state `new`, because with only itself in the list, etcd would create
 * a new cluster. And `existing` is not written if a flag lists other members.
 */
function settingsAgainstEmptyStart(
  present: EtcdSettings,
  options: EtcdOptions,
  node: HostNode,
  lost: boolean,
): Readonly<Record<string, string>> {
  if ((flagged(present, INITIAL_STATE) ?? "existing") !== "existing") return {};
  if (flagged(present, INITIAL_CLUSTER)?.includes(",") === true) return {};
  const writable = Object.entries(sealed(options, node)).filter(([key]) =>
    flagged(present, key) === undefined && (key !== INITIAL_CLUSTER || lost || INITIAL_CLUSTER in present)
  );
  return Object.fromEntries(writable.filter(([key, value]) => present[key] !== value));
}

/** Whether a member's settings would let it start after the loss of its disk. */
export function startsEmpty(present: EtcdSettings): boolean {
  const list = flagged(present, INITIAL_CLUSTER) ?? present[INITIAL_CLUSTER];
  const state = flagged(present, INITIAL_STATE) ?? present[INITIAL_STATE];
  const startsAsNew = state === undefined ? list !== undefined : state !== "existing";
  const listsOthers = list?.includes(",") === true;
  return startsAsNew || listsOthers || hasForeignList(present);
}

/** A missing boolean is false, and etcd ignores an empty variable. */
export const isDefault = (wanted: string): boolean => wanted === "false" || wanted === "";

export function sameSetting(key: string, value: string, wanted: string): boolean {
  if (wanted === "true" || wanted === "false") return isOn(value) === isOn(wanted);
  if (!key.endsWith("_URLS")) return value === wanted;
  const urls = value.split(",").map((url) => url.trim().replace(/\/$/, ""));
  if (sameSet(urls, wanted.split(","))) return true;
  return key !== ADVERTISE_CLIENT && coversListeners(urls, wanted);
}

const withHost = (url: string, host: string): string => url.replace(/\/\/(\[.*\]|[^:]*):/, `//${host}:`);

/** A wildcard listener covers the wanted address, and listeners on loopback make no difference. */
function coversListeners(urls: readonly string[], wanted: string): boolean {
  const [first = "", second = ""] = wanted.split(",");
  const servesBothSchemes = withScheme(first, "http") === second;
  const needed = servesBothSchemes ? [first, second] : [first];
  const found = urls.filter((url) => needed.includes(url) || !isLocal(url));
  // For a host name, the config does not say on which of the host's addresses to listen.
  if (first.includes("//0.0.0.0:")) {
    const schemeAndPort = (url: string): string => withHost(url, "");
    return sameSet(found.map(schemeAndPort), needed.map(schemeAndPort));
  }
  const isCovered = (url: string): boolean =>
    [url, withHost(url, "0.0.0.0"), withHost(url, "[::]")].some((listener) => found.includes(listener));
  return found.length === needed.length && needed.every(isCovered);
}

/**
 * If only the schemes of a listener change, it keeps its addresses: clients may use any of them. If `wanted` has a wildcard, it
 * also keeps them on a new port.
 */
export function keepingAddresses(key: string, value: string | undefined, wanted: string): string {
  if (value === undefined || (key !== LISTEN_CLIENT && key !== LISTEN_PEER)) return wanted;
  const schemes = new Set(wanted.split(",").map((url) => url.slice(0, url.indexOf(":"))));
  const urls = value.split(",").flatMap((url) =>
    [...schemes].map((scheme) => withScheme(url.trim(), scheme))
  );
  const kept = [...new Set(urls)].join(",");
  return sameSetting(key, kept, wanted) ? kept : boundTo(wanted, listenedHosts(value));
}
const isLocal = (url: string): boolean => /\/\/(127\.|localhost:|\[::1\]:)/.test(url);
const sameSet = (first: readonly string[], second: readonly string[]): boolean =>
  new Set(first).symmetricDifference(new Set(second)).size === 0;
