/**
 * The files that Quorate writes for ZooKeeper on a node: the settings of a first start, and a unit if there
 * is none.
 *
 * @module
 */
import { type Observation, text, unitCommand } from "quorate";
import { NO_NEW_FOLDERS } from "./drift.ts";
import { valueOn } from "./given.ts";
import { flagValue } from "./java_flags.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { RESTART, SERVERS } from "../static/server_list.ts";

/** The part of a drift that consists of keys of zoo.cfg. */
export const keysOf = (
  { [SERVERS]: _list, [RESTART]: _due, ...keys }: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> => keys;

/** `KEY=value` words, for zoo.cfg. */
export const settingWords = (settings: Readonly<Record<string, string>>) =>
  Object.entries(keysOf(settings)).map(([key, value]) => text`${key}=${value}`);

/** The settings for a server's data and log directories. */
export const placeSettings = (
  { dataDir, dataLogDir }: ZooKeeperOptions,
): Readonly<Record<string, string>> => ({
  dataDir,
  ...(dataLogDir === undefined ? {} : { dataLogDir, ...NO_NEW_FOLDERS }),
});

/**
 * Makes a server repeat its vote after 50 ms if the others have not counted it. That happens if it is the
 * first to notice the loss of the leader, mostly after restarts. With ZooKeeper's default of 200 ms, half of
 * these elections take 50 % longer.
 */
const REPEAT_VOTES = "-Dzookeeper.fastleader.minNotificationInterval=50";
/** Allows the digests that the servers' data is compared by. A whitelist in `jvm` or in zoo.cfg overrides it. */
const ALLOW_HASH = "-Dzookeeper.4lw.commands.whitelist=srvr,hash";
/** The Java flags of each unit that Quorate writes. */
export const OWN_FLAGS: readonly string[] = [REPEAT_VOTES, ALLOW_HASH];

/** `digestAlg` from zoo.cfg or a Java flag, unless it is the default. */
export function digestOf({ settings, jvm }: ZooKeeperOptions): string | undefined {
  const key = "DigestAuthenticationProvider.digestAlg";
  const algorithm = settings[key] ?? flagValue(jvm.split(" "), key);
  return algorithm === "SHA1" ? undefined : algorithm;
}

export const TTL = "extendedTypesEnabled";

/** Whether znodes with a TTL are enabled: in the options, or in the process, the zoo.cfg or the unit of any server. */
const mayExpire = ({ settings, jvm }: ZooKeeperOptions, { nodes }: Pick<Observation, "nodes">): boolean =>
  [settings[TTL], flagValue(jvm.split(" "), TTL), ...Object.values(nodes).map((facts) => valueOn(facts, TTL))]
    .some(isTrue);

/**
 * The highest valid server id, which is one lower if znodes with a TTL are enabled
 * (`EphemeralType.validateServerId`).
 */
export const lastId = (options: ZooKeeperOptions, seen: Pick<Observation, "nodes">): number =>
  mayExpire(options, seen) ? 254 : 255;

/**
 * Enables znodes with a TTL on a new server if the other servers have them enabled. Otherwise the new server
 * would delete those znodes as soon as it leads.
 */
export const keepingExpiring = (
  options: ZooKeeperOptions,
  seen: Pick<Observation, "nodes">,
): ZooKeeperOptions =>
  mayExpire(options, seen) ? { ...options, settings: { [TTL]: "true", ...options.settings } } : options;

/**
 * The unit for a node that has none, as with Debian's package. Java exits with 143 on SIGTERM. After any
 * other exit code, `repairCrashed` decides about the restart.
 */
export const unitFile = (options: ZooKeeperOptions, service: string): string =>
  `[Unit]
Description=ZooKeeper (kept by Quorate)
Wants=network-online.target
After=network-online.target

[Service]
User=${options.user}
EnvironmentFile=-/var/lib/quorate/${service}/java.env
ExecStart=${unitCommand([options.java])} ${OWN_FLAGS.join(" ")} ${
    options.jvm === "" ? "" : `${options.jvm} `
  }-cp ${options.classPath} \\
  ${unitCommand(["org.apache.zookeeper.server.quorum.QuorumPeerMain", options.config])}
SuccessExitStatus=143
Restart=on-abnormal
RestartSec=1
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`;
