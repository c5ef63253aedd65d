/**
 * The files that Quorate writes for etcd on a node: the settings of a first start, and a unit if the node has
 * only the binary.
 *
 * These settings of a host decide what etcd 3.4 to 3.7 does on an empty disk (etcdmain/etcd.go, embed/config.go,
 * etcdserver/bootstrap.go):
 *
 * - With `initial-cluster-state: new` it creates a cluster, and with `existing` and the old `initial-cluster` it takes
 *   the old id. `name` and `initial-advertise-peer-urls` select its entry in that list. Quorate overrides all four for
 *   the first start.
 * - `initial-cluster-token` goes only into the ids of a new cluster, so it is left alone.
 * - `force-new-cluster` has no effect then, but removes all other members at the next start (force_new_cluster.ts).
 * - With a `discovery` setting beside a member list it exits, and with `proxy` it starts as a proxy. Quorate refuses
 *   such a join.
 *
 * @module
 */
import { type Arg, type Command, type HostNode, sh, text, unitCommand, unitFilePath } from "quorate";
import type { Context } from "../context.ts";
import { sealed } from "./desired_settings.ts";
import { needsJoinWrapper } from "./join_wrapper.ts";
import { flagged } from "./sources.ts";
import { nameToJoin, peerUrlsToJoin, type SettingsContext, settingsToJoin } from "./member_settings.ts";
import type { EtcdOptions } from "../options.ts";

/**
 * The `KEY=value` settings for a node's first start. `cluster` is the initial-cluster list, or a placeholder that
 * is filled in when the step runs. `program` is the etcd version that will start, because the names of some
 * variables depend on it.
 */
export const initialSettings = (
  node: HostNode,
  context: SettingsContext,
  state: "new" | "existing",
  cluster: string | Extract<Arg, { readonly late: string }>,
  program: string | undefined,
): readonly Arg[] => [
  text`ETCD_NAME=${nameToJoin(node, context)}`,
  text`ETCD_DATA_DIR=${context.options.dataDir}`,
  ...(context.options.walDir === undefined ? [] : [text`ETCD_WAL_DIR=${context.options.walDir}`]),
  text`ETCD_INITIAL_ADVERTISE_PEER_URLS=${peerUrlsToJoin(node, context).join(",")}`,
  text`ETCD_INITIAL_CLUSTER=${cluster}`,
  text`ETCD_INITIAL_CLUSTER_STATE=${state}`,
  ...settingWords(settingsToJoin(node, context, program)),
];

/** `KEY=value` words for the environment file. */
export const settingWords = (settings: Readonly<Record<string, string>>): readonly Arg[] =>
  Object.entries(settings).map(([key, value]) => text`${key}=${value}`);

/** Keeps etcd from starting on an empty disk. If no flag sets these keys, the command need not search the unit for one. */
export function sealCommand(node: HostNode, { seen, options }: Context): Command {
  const keys = sealed(options, node);
  const settings = seen.nodes[node.name]?.settings;
  const envFileDecides = settings !== undefined && !needsJoinWrapper(settings) &&
    Object.keys(keys).every((key) => flagged(settings, key) === undefined);
  if (envFileDecides) return sh`quorate_set_keys ${options.envFile} ${settingWords(keys)}`;
  const words = settingWords({ ETCD_DATA_DIR: options.dataDir, ...keys });
  return sh`etcd_set_keys ${options.unit} ${options.envFile} ${words}`;
}

/** The unit of a node that has only the binary. systemd does not restart it after an error code; `repairCrashed` decides that. */
export const unitFile = (options: EtcdOptions): string =>
  `[Unit]
Description=etcd (kept by Quorate)
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
User=${options.user}
EnvironmentFile=-${unitFilePath(options.envFile)}
ExecStart=${unitCommand([options.binary])}
Restart=on-abnormal
RestartSec=1
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`;
