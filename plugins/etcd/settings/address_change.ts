/**
 * Handles a host whose address has changed. Its member is still configured to listen on the old address, so
 * it cannot start. The other members also know it by the old address, which only a quorum or a recovery can
 * change.
 *
 * Quorate replaces the old address in the environment file, and in the config file of a joining node. For any
 * other place, a refusal names that place and the new values.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  adviseAll,
  adviseOn,
  type Asks,
  canonicalIp,
  type Change,
  configures,
  given,
  type HostNode,
  isLoopbackAddress,
  node as onNode,
  type Observation,
  type RecordedMember,
  type Refusal,
  run,
  type Settings,
  sh,
  step,
  text,
} from "quorate";
import { type EtcdOptions, hostIn, isIp, optionsOn } from "../options.ts";
import { inEffect, placeOf, type Setting } from "./effective.ts";
import { addressesOfName, atHost } from "./listen_address.ts";
import { writableConfigFile } from "./member_settings.ts";
import { settingsWith } from "./table.ts";
import { type EtcdSettings, OVERRULED, RESOLVED, STALE, UNREAD } from "./sources.ts";
import { startOf } from "../versions/rules.ts";

const LISTEN = settingsWith("listener");
const ADVERTISE = settingsWith("advertised");

const urlsOf = (setting: Setting | undefined): readonly string[] =>
  setting?.value.split(",").map((url) => url.trim()) ?? [];

interface Stale {
  /**
   * The member's addresses that the host does not have. If there are any, the list also includes the node's
   * configured address if the host lacks that too.
   */
  readonly all: readonly string[];
  /** The stale address by which the other members know this member, if any. */
  readonly recorded: string | undefined;
}

/** Addresses that every host can bind to: `127.0.0.1`, `::1`, `0.0.0.0` and `::`. */
const LOOPBACK_OR_WILDCARD = /^(127\.|0\.0\.0\.0$|::1?$)/;

/** Reads the answer `addresses` of a check. `own`: the member as its own database lists it. */
export function readStale(
  { addresses }: Asks,
  settings: EtcdSettings,
  node: HostNode,
  own: RecordedMember | undefined,
): Stale {
  if (addresses?.code !== 0) return { all: [], recorded: undefined };
  const lines = addresses.out.split("\n");
  const local = new Set(lines.flatMap((line) => canonicalIp(line) ?? []));
  const isGone = (host: string): boolean =>
    local.size > 0 && isIp(host) && !local.has(host) && !LOOPBACK_OR_WILDCARD.test(host);
  const hostsOf = (keys: readonly string[]) =>
    keys.flatMap((key) => urlsOf(inEffect(settings, key))).flatMap((url) => hostIn(url) ?? []);
  // The address in the config is never stale, because behind NAT a host does not have the address by which
  // others reach it.
  const address = canonicalIp(node.address) ?? node.address;
  const peers = own?.peerUrls.flatMap((url) => hostIn(url) ?? []) ?? [];
  const recorded = peers.every((host) => host !== address && isGone(host)) ? peers[0] : undefined;
  // `nonlocal`: the kernel lets a process bind to an address that the host does not have.
  const listens = lines.includes("nonlocal") ? [] : hostsOf(LISTEN).filter(isGone);
  const found = recorded === undefined ? listens : [recorded, ...listens];
  return { all: [...new Set(found.length > 0 && isGone(address) ? [...found, address] : found)], recorded };
}

/** The keys that a check adds to the settings of a node with stale addresses. */
export function staleKeys(asks: Asks, { all }: Stale): EtcdSettings {
  if (all.length === 0) return {};
  const listed = (
    name: string,
  ): readonly string[] => [
    ...new Set((asks[name]?.out.match(/^\S+/gm) ?? []).flatMap((word) => canonicalIp(word) ?? [])),
  ];
  const local = listed("addresses").filter((ip) => !isLoopbackAddress(ip) && !ip.startsWith("fe80:"));
  const resolved = listed("own-name");
  const named = resolved.filter((ip) => local.includes(ip));
  const [own] = addressesOfName({ all: local, named, loopback: resolved.filter(isLoopbackAddress) });
  return { [STALE]: all.join(","), ...own && { [RESOLVED]: own } };
}

interface Correction extends Setting {
  readonly key: string;
  /**
   * The corrected value, or undefined if the config does not say which of the host's addresses to listen on.
   */
  readonly wanted: string | undefined;
}

/**
 * Returns the address to listen on. etcd binds only to IP addresses, and a wildcard instead of the old
 * address would expose the member more than before.
 */
function addressToBind(settings: EtcdSettings, node: HostNode, options: EtcdOptions): string | undefined {
  const address = canonicalIp(optionsOn(node.name, options).listenAddress ?? node.address);
  if (address === undefined) return options.configureMembers ? settings[RESOLVED] : undefined;
  return settings[STALE]?.split(",").includes(address) ? undefined : address;
}

/** The settings that name an address that the host no longer has. */
function correctionsOf(settings: EtcdSettings, node: HostNode, options: EtcdOptions): readonly Correction[] {
  const stale = settings[STALE]?.split(",") ?? [];
  const address = canonicalIp(node.address);
  const bind = addressToBind(settings, node, options);
  return [...LISTEN, ...ADVERTISE].flatMap((key) => {
    const setting = inEffect(settings, key);
    const to = LISTEN.includes(key) ? bind : address ?? node.address;
    const isStale = (url: string): boolean => stale.includes(hostIn(url) ?? "") && hostIn(url) !== to;
    if (setting === undefined || !urlsOf(setting).some(isStale)) return [];
    const moved = urlsOf(setting).map((url) => isStale(url) ? atHost(url, to ?? "") : url);
    // A listener on all addresses cannot share its port with another listener.
    const wildcard = moved.find((url) => hostIn(url) === "0.0.0.0");
    const port = (url: string): string => url.slice(url.lastIndexOf(":"));
    const kept = moved.filter((url) =>
      wildcard === undefined || url === wildcard || port(url) !== port(wildcard)
    );
    return [{ ...setting, key, wanted: to && [...new Set(kept)].join(",") }];
  });
}

/** The new values of those settings, as far as they are known. */
export const withNewAddress = (settings: EtcdSettings, node: HostNode, options: EtcdOptions): Settings =>
  Object.fromEntries(
    correctionsOf(settings, node, options).flatMap(({ key, wanted }) => wanted ? [[key, wanted]] : []),
  );

const isWritable = ({ by, wanted }: Correction, settings: EtcdSettings): boolean =>
  wanted !== undefined && settings[UNREAD] === undefined && settings[OVERRULED] === undefined &&
  (by === "envFile" || by === "unit");

/**
 * The corrections that only an operator can make. The initial peer URL is not among them: a member with data
 * ignores it, and Quorate writes it for a joining member.
 */
const manualCorrections = (
  settings: EtcdSettings,
  node: HostNode,
  options: EtcdOptions,
): readonly Correction[] =>
  correctionsOf(settings, node, options).filter((correction) =>
    !isWritable(correction, settings) && !correction.key.startsWith("ETCD_INITIAL_")
  );

/**
 * Returns a stale address that Quorate cannot correct, and that would keep the member from serving after a
 * start.
 */
export const lastingAddress = (
  stale: Stale,
  settings: EtcdSettings,
  node: HostNode,
  options: EtcdOptions,
): string | undefined =>
  stale.recorded ??
    (!options.configureMembers || manualCorrections(settings, node, options).length > 0
      ? stale.all[0]
      : undefined);

/** The member listens on an address that its host has lost, and Quorate replaces all such settings before it starts the member. */
export const correctsAtStart = (settings: EtcdSettings, host: HostNode, options: EtcdOptions): boolean =>
  options.configureMembers && manualCorrections(settings, host, options).length === 0 &&
  correctionsOf(settings, host, options).some(({ key }) => LISTEN.includes(key));

/** Writes the node's address in place of those that its host no longer has. No steps if there are none. */
export function readdress(node: HostNode, seen: Observation, options: EtcdOptions) {
  const settings = seen.nodes[node.name]?.settings ?? {};
  const writable = correctionsOf(settings, node, options).filter((correction) =>
    isWritable(correction, settings)
  );
  const words = writable.map(({ key, wanted = "" }) => text`${key}=${wanted}`);
  return given(words.length > 0, () => [
    step(`readdress:${node.name}`, run(sh`etcd_set_keys ${options.unit} ${options.envFile} ${words}`), {
      title: `write the new address of ${node.name}, ${node.address}, into ${options.envFile}`,
      on: onNode(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);
}

/**
 * Runs `readdress` before an existing member is started, but only if Quorate manages its settings. The old
 * address may be missing only temporarily.
 */
export const updateOwnAddress = (node: HostNode, seen: Observation, options: EtcdOptions) =>
  options.configureMembers ? readdress(node, seen, options) : [];

/** Refuses to start a new member, or a new cluster, on a node with an old address that Quorate cannot replace. */
export function staleSettings(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  const nodes = nodesToStart(change).map((node) => {
    const settings = seen.nodes[node.name]?.settings ?? {};
    const isRewritten = startOf(change)?.how === "join" &&
      writableConfigFile(node, { seen, nodes: [node], options }) !== undefined;
    const corrections = manualCorrections(settings, node, options)
      .filter(({ wanted }) => !isRewritten || wanted === undefined);
    return { node, settings, corrections };
  });
  const [first] = nodes;
  if (first === undefined || first.corrections.length === 0) return undefined;
  // List the edits for all nodes, because the other nodes join next and the operator can edit all of them at
  // once.
  const edits = nodes.flatMap(({ node, settings, corrections }) => {
    const byPlace = Map.groupBy(corrections, (correction) => placeOf(correction, settings, options));
    return [...byPlace].map(([place, group]) =>
      adviseOn(`${node.name}, in ${place}`, editText(node, group), ":")
    );
  });
  const editsUnit = nodes.some(({ corrections }) =>
    corrections.some(({ by }) => by === "flag" || by === "unit")
  );

  const rerun = advise(
    editsUnit && { once: "you have edited a unit", shell: "systemctl daemon-reload" },
    "then",
    { again: "this command" },
  );
  const { name } = first.node;
  const addresses = first.settings[STALE]?.replaceAll(",", " and ");
  return {
    rule: "node",
    evidence: `etcd on ${name} is configured with ${addresses}, but the host has no such address`,
    unblock: adviseAll([...edits, rerun], "\n"),
    reason: { kind: "unsupported", what: "staleAddress", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: "listen-peer-urls" }],
  };
}

function nodesToStart(change: Change): readonly HostNode[] {
  if (change.case === "recover" || change.case === "restore") return [change.node, ...change.others];
  const start = startOf(change);
  return start?.how === "join" ? [start.node] : [];
}

function editText(node: HostNode, corrections: readonly Correction[]): AdviceText {
  if (corrections.every(({ wanted }) => wanted !== undefined)) {
    return advise({ set: corrections.map(({ name, wanted }) => `${name} to ${wanted}`).join(", ") });
  }
  return advise(
    { set: "an address of the host", in: corrections.map(({ name }) => name).join(", ") },
    ";",
    {
      if: `${node.address} is no longer the host's address`,
      correct: `nodes.${node.name} in the config instead`,
    },
  );
}
