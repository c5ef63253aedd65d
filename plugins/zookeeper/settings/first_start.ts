/**
 * What Quorate writes for ZooKeeper on a node: the settings of a first start, and a unit where there is none.
 *
 * @module
 */
import { type Observation, text, unitCommand } from "quorate";
import { NO_NEW_FOLDERS, ownSettings } from "./drift.ts";
import { flagValue } from "./java_flags.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { RESTART, SERVERS } from "../static/server_list.ts";

/** What of a drift is a key of zoo.cfg. */
export const keysOf = (
  { [SERVERS]: _list, [RESTART]: _due, ...keys }: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> => keys;

/** `KEY=value` words, for zoo.cfg. */
export const settingWords = (settings: Readonly<Record<string, string>>) =>
  Object.entries(keysOf(settings)).map(([key, value]) => text`${key}=${value}`);

/** Where the data of a server is. */
export const placeSettings = (
  { dataDir, dataLogDir }: ZooKeeperOptions,
): Readonly<Record<string, string>> => ({
  dataDir,
  ...(dataLogDir === undefined ? {} : { dataLogDir, ...NO_NEW_FOLDERS }),
});
export const ownWords = (options: ZooKeeperOptions) =>
  settingWords({ ...placeSettings(options), ...ownSettings(options) });

/**
 * Leaders send whole snapshots: what they take for the latest changes may lack the rest where they once were observers
 * (`lacksHistory` in check/identity.ts), and every new server begins as one.
 */
export const FORCE_SNAPSHOTS = "-Dzookeeper.forceSnapshotSync=true";
/**
 * In an election a server says its vote again after so many milliseconds, if the others did not count it. That happens if it notices
 * first that the leader is gone, and mostly if they have just been restarted. ZooKeeper's 200 ms make every second such election
 * half as long again.
 */
const REPEAT_VOTES = "-Dzookeeper.fastleader.minNotificationInterval=50";
/** Allows the digests that the servers' data is compared by. A whitelist in `jvm` or in zoo.cfg overrides it. */
const ALLOW_HASH = "-Dzookeeper.4lw.commands.whitelist=srvr,hash";
/** The flags of Java that each unit of ours has. */
export const OWN_FLAGS: readonly string[] = [FORCE_SNAPSHOTS, REPEAT_VOTES, ALLOW_HASH];

/** `digestAlg`, where it is set in zoo.cfg or by a flag of Java, and another than the default. */
export function digestOf({ settings, jvm }: ZooKeeperOptions): string | undefined {
  const key = "DigestAuthenticationProvider.digestAlg";
  const algorithm = settings[key] ?? flagValue(jvm.split(" "), key);
  return algorithm === "SHA1" ? undefined : algorithm;
}

/** Znodes may expire here, by the options or by what some server has. */
const mayExpire = ({ settings, jvm }: ZooKeeperOptions, { nodes }: Pick<Observation, "nodes">): boolean =>
  [settings, ...Object.values(nodes).map((f) => f.settings)].some((s) => isTrue(s?.extendedTypesEnabled)) ||
  isTrue(flagValue(jvm.split(" "), "extendedTypesEnabled"));

/** The last id that a server may have: one less where znodes may expire (`EphemeralType.validateServerId`). */
export const lastId = (options: ZooKeeperOptions, seen: Pick<Observation, "nodes">): number =>
  mayExpire(options, seen) ? 254 : 255;

/** For a server that joins or begins again: one that does not know of znodes that expire deletes them as soon as it leads. */
export const keepingExpiring = (
  options: ZooKeeperOptions,
  seen: Pick<Observation, "nodes">,
): ZooKeeperOptions =>
  mayExpire(options, seen)
    ? { ...options, settings: { extendedTypesEnabled: "true", ...options.settings } }
    : options;

/**
 * Debian's package has no unit. Java ends with 143 when it is told to stop; any other exit code is not restarted: that is
 * for `repairCrashed` to judge.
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
