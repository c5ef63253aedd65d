/**
 * What Quorate writes for etcd on a node: the settings of a first start, and a unit where there is only the binary.
 *
 * @module
 */
import { type Arg, type Command, type HostNode, sh, text, unitCommand, unitFilePath } from "quorate";
import type { Context } from "../context.ts";
import { sealed } from "./desired_settings.ts";
import { needsMore } from "./join_wrapper.ts";
import { flagged } from "./sources.ts";
import { type Cluster, nameToJoin, peerUrlsToJoin, settingsToJoin } from "./member_settings.ts";
import type { EtcdOptions } from "../options.ts";

/**
 * `KEY=value` words for a node's first start. `cluster` is the initial-cluster list, known now or late. `program` is the version
 * that will start: some variables have other names in other versions.
 */
export const initialSettings = (
  node: HostNode,
  c: Cluster,
  state: "new" | "existing",
  cluster: string | Extract<Arg, { readonly late: string }>,
  program: string | undefined,
): readonly Arg[] => [
  text`ETCD_NAME=${nameToJoin(node, c)}`,
  text`ETCD_DATA_DIR=${c.options.dataDir}`,
  ...(c.options.walDir === undefined ? [] : [text`ETCD_WAL_DIR=${c.options.walDir}`]),
  text`ETCD_INITIAL_ADVERTISE_PEER_URLS=${peerUrlsToJoin(node, c).join(",")}`,
  text`ETCD_INITIAL_CLUSTER=${cluster}`,
  text`ETCD_INITIAL_CLUSTER_STATE=${state}`,
  ...settingWords(settingsToJoin(node, c, program)),
];

/** `KEY=value` words for the environment file. */
export const settingWords = (settings: Readonly<Record<string, string>>): readonly Arg[] =>
  Object.entries(settings).map(([key, value]) => text`${key}=${value}`);

/** Keeps etcd from starting on an empty disk. If no flag sets these keys, the command need not search the unit for one. */
export function sealCommand(node: HostNode, { seen, options: o }: Context): Command {
  const keys = sealed(o, node);
  const settings = seen.nodes[node.name]?.settings;
  return settings !== undefined && !needsMore(settings) &&
      Object.keys(keys).every((key) => flagged(settings, key) === undefined)
    ? sh`quorate_set_keys ${o.envFile} ${settingWords(keys)}`
    : sh`etcd_set_keys ${o.unit} ${o.envFile} ${text`ETCD_DATA_DIR=${o.dataDir}`} ${settingWords(keys)}`;
}

/** The unit of a node that has only the binary. An exit code is not restarted: that is for `repairCrashed` to judge. */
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
