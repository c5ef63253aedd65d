/**
 * What Quorate writes for etcd on a node: the settings of a first start, and a unit where there is only the binary.
 *
 * @module
 */
import { type Arg, type HostNode, parseVersion, text, unitCommand, unitFilePath } from "quorate";
import { ownSettings } from "./desired_settings.ts";
import { type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { named } from "../versions/settings.ts";

/**
 * `KEY=value` words for a node's first start. `cluster` is the initial-cluster list, known now or late. `program` is the version
 * that will start: some variables have other names in other versions.
 */
export const initialSettings = (
  n: HostNode,
  o: EtcdOptions,
  state: "new" | "existing",
  cluster: string | Extract<Arg, { readonly late: string }>,
  program: string | undefined,
): readonly Arg[] => [
  text`ETCD_NAME=${memberName(n.name, o)}`,
  text`ETCD_DATA_DIR=${o.dataDir}`,
  ...(o.walDir === undefined ? [] : [text`ETCD_WAL_DIR=${o.walDir}`]),
  text`ETCD_INITIAL_ADVERTISE_PEER_URLS=${peerUrl(n, o)}`,
  text`ETCD_INITIAL_CLUSTER=${cluster}`,
  text`ETCD_INITIAL_CLUSTER_STATE=${state}`,
  ...Object.entries(ownSettings({ ...o, env: named(o.env, parseVersion(program)) }, n)).map(([key, value]) =>
    text`${key}=${value}`
  ),
];

/** The unit of a node that has only the binary. An exit code is not restarted: that is for `repairCrashed` to judge. */
export const unitFile = (o: EtcdOptions): string =>
  `[Unit]
Description=etcd (kept by Quorate)
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
User=${o.user}
EnvironmentFile=-${unitFilePath(o.envFile)}
ExecStart=${unitCommand([o.binary])}
Restart=on-abnormal
RestartSec=1
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`;
