/**
 * The keys of zoo.cfg that Quorate maintains, and their drift on a node.
 *
 * @module
 */
import type { Drift, HostNode, Member, NodeFacts, Observation } from "quorate";
import { allowsConf, withConf, WORDS } from "../manual_advice.ts";
import { flagValue } from "./java_flags.ts";
import { isDecidedByJoin } from "./observer.ts";
import { isStatic, peerAddress, type ZooKeeperOptions } from "../options.ts";
import { optionsForTlsRound } from "./quorum_tls.ts";
import { listText, RESTART, SERVERS } from "../static/server_list.ts";
import { detailsOf, type ZooKeeperDetails } from "../details.ts";

/**
 * The client port settings for zoo.cfg. A dynamic ensemble has the port in its server list instead, unless
 * the port uses TLS.
 */
function clientPortSettings(options: ZooKeeperOptions): Readonly<Record<string, string>> {
  const port = String(options.clientPort);
  if (options.clientTls) {
    return {
      secureClientPort: port,
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    };
  }
  return isStatic(options) ? { clientPort: port } : {};
}

/** The settings that a newly configured server gets, whatever its zoo.cfg had before. */
export const ownSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> => ({
  reconfigEnabled: String(!isStatic(options)),
  ...clientPortSettings(options),
  // A standalone server would serve without a quorum, and no other could join it.
  standaloneEnabled: "false",
  // With this setting, an empty server has no vote until a leader has synchronized it. Otherwise a wiped
  // voter and a lagging voter could elect a leader. Only a bootstrap overrides it, with the file
  // `initialize`.
  "db.autocreate": "false",
  ...options.settings,
  ...amendedSettings(options),
});

/** A server whose log disk was lost would start with its snapshots alone, and vote without knowing what it has acknowledged. */
export const NO_NEW_FOLDERS = { "datadir.autocreate": "false" } as const;

/**
 * The values that Quorate writes instead of configured values that would block it. `init --from` copies such
 * values from zoo.cfg. For example, a static ensemble cannot change its members without `conf`. No server is
 * restarted only for this difference.
 */
function amendedSettings(options: ZooKeeperOptions): Readonly<Record<string, string>> {
  const words = options.settings[WORDS];
  const lacksConf = isStatic(options) && words !== undefined && !allowsConf(words);
  return {
    ...(lacksConf ? { [WORDS]: withConf([words]) } : {}),
    ...(options.dataLogDir !== undefined && "datadir.autocreate" in options.settings ? NO_NEW_FOLDERS : {}),
  };
}

/** The settings that the config orders on each server, without those for which Quorate writes another value. */
export function configuredSettings(options: ZooKeeperOptions): Readonly<Record<string, string>> {
  const amended = amendedSettings(options);
  return Object.fromEntries(
    Object.entries(options.settings).filter(([key]) => !(key in amended) && !isDecidedByJoin(key, options)),
  );
}

/** The default values, from ZooKeeper's sample zoo.cfg. */
export const SAMPLE: Readonly<Record<string, string>> = { tickTime: "2000", initLimit: "10", syncLimit: "5" };

/** The four-letter words that `options.jvm` allows. */
export const wordsByFlag = ({ jvm }: ZooKeeperOptions): string | undefined =>
  flagValue(jvm.split(" "), WORDS);

/** Written only if zoo.cfg lacks them, so that a repaired member keeps an operator's values. */
export const defaultSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries({
      ...SAMPLE,
      // `conf` reports the list that a server works with, and `hash` its digests. The key overrides a flag of Java.
      ...(isStatic(options) ? { [WORDS]: withConf([wordsByFlag(options) ?? "srvr,conf,hash"]) } : {}),
    }).filter(([key]) => options.settings[key] === undefined),
  );

/**
 * Safer defaults than ZooKeeper's, which only the first servers of a new ensemble get. Later servers copy them from their peers
 * (like_peers.ts), so an ensemble that lacks them never gets them.
 */
const OF_NEW_ENSEMBLE: Readonly<Record<string, string>> = {
  // All servers log the same writes, so without a purge their disks fill at the same time.
  "autopurge.purgeInterval": "1",
  // The AdminServer has no login, and reports what the whitelist of four-letter words withholds.
  "admin.serverAddress": "127.0.0.1",
};

/** The defaults of a new ensemble. A key of zoo.cfg would override an operator's flag, so `byFlags` is left out. */
export const newEnsembleSettings = (
  options: ZooKeeperOptions,
  byFlags: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(OF_NEW_ENSEMBLE).filter(([key]) =>
      !(key in byFlags) && flagValue(options.jvm.split(" "), key) === undefined
    ),
  );

/** All settings of the first server of a restored ensemble, if it has no zoo.cfg. */
export const firstSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> => ({
  ...newEnsembleSettings(options),
  ...defaultSettings(options),
  ...ownSettings(options),
});

/**
 * The drift of a server. ZooKeeper reads zoo.cfg at its start, and rewrites it when members change. So neither the
 * file nor its age shows what is in effect. So Quorate leaves a mark (`restartDue`), which the restart removes.
 *
 * Only the keys of `options.settings` are compared, so that an adopted ensemble gets no unrequested restart.
 */
export function zookeeperDrift(
  options: ZooKeeperOptions,
  facts: Pick<NodeFacts, "settings" | "details">,
  seen: Pick<Observation, "members" | "nodes">,
  list = listText(seen.members),
): Drift {
  const present = facts.settings;
  if (present === undefined) return { settings: {} };
  const servers = isStatic(options) ? serversDrift(detailsOf(facts), seen, list) : {};
  // While one server has an older list, it counts former members, and the latches cannot be updated.
  const shared = servers[SERVERS] === undefined
    ? {}
    : { shared: true, found: { [SERVERS]: otherList(detailsOf(facts), list) } } as const;
  if (!options.configureMembers) return { settings: servers, ...shared };
  const isRestartDue = detailsOf(facts).restartDue;
  const amended = amendedSettings(options);
  const isWritten = (key: string, value: string): boolean =>
    present[key] === value || present[key] === (amended[key] ?? value);
  const pending = Object.entries(optionsForTlsRound(options, facts, seen).settings)
    .filter(([key, value]) => !isDecidedByJoin(key, options) && (isRestartDue || !isWritten(key, value)))
    .map(([key, value]) => [key, amended[key] ?? value] as const);
  const restart = isRestartDue && pending.length === 0 ? { [RESTART]: "due" } : {};
  return { ...shared, settings: { ...servers, ...restart, ...Object.fromEntries(pending) } };
}

/**
 * Whether this node's server is recorded at another node's address, as after two managers assigned the same
 * id. In a static ensemble that means an unfinished list change, which has its own rules.
 */
export const isElsewhere = (
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  node: HostNode,
  member: Pick<Member, "peerUrls">,
): boolean =>
  !isStatic(options) &&
  nodes.some((host) => host.name !== node.name && member.peerUrls.includes(peerAddress(host, options)));

/**
 * The drift of a server that runs with another list, or would start with one. There is none if `/quorate` has no
 * list, or if a plan predicts the members.
 */
function serversDrift(
  present: ZooKeeperDetails,
  { members, nodes }: Pick<Observation, "members" | "nodes">,
  list: string,
): Readonly<Record<string, string>> {
  const recorded = listText(members);
  if (Object.values(nodes).every((f) => detailsOf(f).servers !== recorded)) return {};
  // A server that does not serve does not report its list.
  const running = present.running ?? (present.restartDue === undefined ? list : undefined);
  return running === list && (present.written ?? list) === list ? {} : { [SERVERS]: list };
}

/** The list in zoo.cfg, or else the running one, if it differs from `list`. Empty if neither is known to differ. */
const otherList = ({ written, running }: ZooKeeperDetails, list: string): string =>
  [written, running].find((found) => found !== undefined && found !== list) ?? "";
