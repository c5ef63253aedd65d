/**
 * The keys of zoo.cfg that Quorate keeps, and what of them differs on a node.
 *
 * @module
 */
import type { Drift, HostNode, Member, NodeFacts, Observation } from "quorate";
import { withConf, WORDS } from "../manual_advice.ts";
import { flagValue } from "./java_flags.ts";
import { isStatic, peerAddress, type ZooKeeperOptions } from "../options.ts";
import { atThisMoment } from "./quorum_tls.ts";
import { listText, RESTART, SERVERS } from "../static/server_list.ts";
import { detailsOf, type ZooKeeperDetails } from "../details.ts";

/** What a server that is configured anew has in zoo.cfg, whatever was there before. */
export const ownSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> => ({
  reconfigEnabled: String(!isStatic(options)),
  // Where the list is in zoo.cfg, so is the port; one that takes only TLS always is.
  ...(options.clientTls
    ? {
      secureClientPort: String(options.clientPort),
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    }
    : isStatic(options)
    ? { clientPort: String(options.clientPort) }
    : {}),
  // A server that once stood alone would serve without a quorum, and cannot be joined.
  standaloneEnabled: "false",
  // A server without data has no vote before a leader has brought it up to date, however it came to be started: a voter
  // that was wiped could elect itself together with one that is behind. Only a bootstrap lets one vote, by a file.
  "db.autocreate": "false",
  ...options.settings,
  ...amendedSettings(options),
});

/** A server whose log disk was lost would start with its snapshots alone, and vote without knowing what it has acknowledged. */
export const NO_NEW_FOLDERS = { "datadir.autocreate": "false" } as const;

/**
 * What Quorate writes in place of configured values that would defeat it; `init --from` copies such values from zoo.cfg. A
 * static ensemble cannot change its members without `conf`. No server is restarted only for this difference.
 */
function amendedSettings(options: ZooKeeperOptions): Readonly<Record<string, string>> {
  const words = options.settings[WORDS];
  const lacksConf = isStatic(options) && words?.split(",").every((word) => word !== "conf" && word !== "*");
  return {
    ...(lacksConf ? { [WORDS]: withConf([words]) } : {}),
    ...(options.dataLogDir !== undefined && "datadir.autocreate" in options.settings ? NO_NEW_FOLDERS : {}),
  };
}

/** The values of ZooKeeper's own sample. */
export const SAMPLE: Readonly<Record<string, string>> = { tickTime: "2000", initLimit: "10", syncLimit: "5" };

/** The four-letter words that `options.jvm` allows. */
export const wordsByFlag = ({ jvm }: ZooKeeperOptions): string | undefined =>
  flagValue(jvm.split(" "), WORDS);

/** What it has where zoo.cfg says nothing else: a member that has lost its data keeps what a person wrote there. */
export const defaultSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries({
      ...SAMPLE,
      // `conf` reports the list that a server works with, and `hash` its digests. The key overrides a flag of Java.
      ...(isStatic(options) ? { [WORDS]: withConf([wordsByFlag(options) ?? "srvr,conf,hash"]) } : {}),
    }).filter(([key]) => options.settings[key] === undefined),
  );

/** All of a server that has no zoo.cfg. */
export const firstSettings = (options: ZooKeeperOptions): Readonly<Record<string, string>> => ({
  ...defaultSettings(options),
  ...ownSettings(options),
});

/**
 * What differs. The server reads zoo.cfg when it starts and writes it itself when members change, so neither the file nor
 * its age tells what is in effect: a mark that is taken away after the restart does.
 *
 * Of the rest of zoo.cfg nothing is compared: an ensemble that others built is not switched over to anything else by a
 * restart that nobody asked for.
 */
export function zookeeperDrift(
  options: ZooKeeperOptions,
  facts: Pick<NodeFacts, "settings" | "details">,
  seen: Pick<Observation, "members" | "nodes">,
  list = listText(seen.members),
): Drift {
  const there = facts.settings;
  if (there === undefined) return { settings: {} };
  const servers = isStatic(options) ? serversDrift(detailsOf(facts), seen, list) : {};
  // While one goes by another list than the rest, who has left is counted, and who stays cannot be latched.
  const shared = servers[SERVERS] === undefined
    ? {}
    : { shared: true, found: { [SERVERS]: otherList(detailsOf(facts), list) } } as const;
  if (!options.configureMembers) return { settings: servers, ...shared };
  const due = detailsOf(facts).restartDue;
  const amended = amendedSettings(options);
  const differs = Object.entries(atThisMoment(options, facts, seen).settings)
    .filter(([key, value]) => due || (there[key] !== value && there[key] !== (amended[key] ?? value)))
    .map(([key, value]) => [key, amended[key] ?? value] as const);
  const restart = due && differs.length === 0 ? { [RESTART]: "due" } : {};
  return { ...shared, settings: { ...servers, ...restart, ...Object.fromEntries(differs) } };
}

/**
 * The server that runs on this node is recorded at the address of another one, as where two gave the same id at once. A
 * static ensemble's list is on its way then, and has its own rules.
 */
export const isElsewhere = (
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  node: HostNode,
  member: Pick<Member, "peerUrls">,
): boolean =>
  !isStatic(options) &&
  nodes.some((n) => n.name !== node.name && member.peerUrls.includes(peerAddress(n, options)));

/**
 * A change of the list has not come to this server yet, or its zoo.cfg would have it start with another list. Nothing is
 * known to differ where `/quorate` has no list, and the servers' own ones are the record; nor where a plan looks ahead.
 */
function serversDrift(
  there: ZooKeeperDetails,
  { members, nodes }: Pick<Observation, "members" | "nodes">,
  list: string,
): Readonly<Record<string, string>> {
  const recorded = listText(members);
  if (Object.values(nodes).every((f) => detailsOf(f).servers !== recorded)) return {};
  // One that serves nothing does not tell with which list.
  const running = there.running ?? (there.restartDue === undefined ? list : undefined);
  return running === list && (there.written ?? list) === list ? {} : { [SERVERS]: list };
}

const otherList = ({ written, running }: ZooKeeperDetails, list: string): string =>
  [written, running].find((one) => one !== undefined && one !== list) ?? "";
