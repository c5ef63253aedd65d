/**
 * Sets up a cluster of Ceph monitors as an operator would by hand, without Quorate.
 *
 * @module
 */
import type { Lab } from "../mod.ts";
import { dataOf, mustBeInQuorum, type Quorum } from "./witness.ts";

const ALL = "--cap mon 'allow *' --cap osd 'allow *' --cap mds 'allow *' --cap mgr 'allow *'";

/**
 * A script that creates the files that all members share: the monitor map, the monitors' keyring with the
 * admin key, and the files of /etc/ceph.
 */
const MADE = `set -e
  umask 077; dir=$(mktemp -d); cd $dir
  ceph-authtool --create-keyring ceph.client.admin.keyring --gen-key -n client.admin $KEYS ${ALL} >&2
  ceph-authtool --create-keyring keyring --gen-key -n mon. $KEYS --cap mon 'allow *' >&2
  ceph-authtool keyring --import-keyring ceph.client.admin.keyring >&2
  cat >ceph.conf
  monmaptool --create --fsid $FSID $CIPHERS $MEMBERS map >&2
  tar -c . | base64
  rm -rf $dir`;

/**
 * A script that creates and starts one monitor. Note that `--mkfs` reads its input as Ceph's user, and exits
 * with 0 even if it has done nothing.
 */
const START = `set -e
  dir=$(mktemp -d); cd $dir; base64 -d | tar -x
  install -m 644 ceph.conf /etc/ceph/; install -m 600 ceph.client.admin.keyring /etc/ceph/
  chown -R ceph:ceph $dir
  ceph-mon --mkfs -i $ID --monmap map --keyring keyring --setuser ceph --setgroup ceph
  [ -d $DATA/store.db ]
  rm -rf $dir
  systemctl enable --now ceph-mon@$ID`;

/** How the cluster differs from the default set-up. */
export interface Variant {
  /** The monitors' addresses, by host. @default those of the hosts */
  readonly addresses?: Readonly<Record<string, string>>;
  /** More lines for `[global]` in ceph.conf. */
  readonly conf?: readonly string[];
  /**
   * Creates the keys and the map in their old formats, like those of a cluster that was upgraded to 20.2.4.
   * This option needs that release.
   */
  readonly oldKeys?: boolean;
}

const OLD_KEYS = "KEYS='--key-type aes' " +
  "CIPHERS='--auth-allowed-ciphers aes,aes256k --auth-service-cipher aes --auth-preferred-cipher aes'";

/**
 * Makes a new cluster of the monitors of these hosts, and waits until all of them are in its quorum. Each host gets
 * `/etc/ceph/ceph.conf` and the operator's key, so that a bare `ceph -s` works there.
 */
export async function monitorsByHand(
  lab: Lab,
  members: readonly string[],
  variant: Variant = {},
): Promise<Quorum> {
  await startMonitors(lab, members, variant);
  return await mustBeInQuorum(lab, members);
}

/** Like `monitorsByHand`, but does not wait for the quorum. */
export async function startMonitors(
  lab: Lab,
  members: readonly string[],
  variant: Variant = {},
): Promise<void> {
  const hosts = lab.hosts.filter(({ name }) => members.includes(name))
    .map(({ name, address }) => ({ name, address: variant.addresses?.[name] ?? address }));
  const fsid = crypto.randomUUID();
  const map = hosts.map(({ name, address: at }) => `--addv ${name} [v2:${at}:3300,v1:${at}:6789]`).join(" ");
  const conf = `[global]\nfsid = ${fsid}\nmon_host = ${hosts.map(({ address }) => address).join(",")}\n` +
    (variant.conf ?? []).map((line) => `${line}\n`).join("");
  const [first = ""] = members;
  const files = await lab.must(
    first,
    `FSID=${fsid} MEMBERS='${map}' ${variant.oldKeys ? OLD_KEYS : ""}; ${MADE}`,
    { stdin: conf },
  );
  await Promise.all(
    members.map((id) => lab.must(id, `ID=${id} DATA=${dataOf(id)}; ${START}`, { stdin: files })),
  );
}
