/**
 * Ceph monitors as in Ceph's "Manual Deployment" and "Adding/Removing Monitors". The cluster begins with one monitor, which
 * `mon_initial_members` names from then on.
 *
 * @module
 */
import { dataOf, mustBeInQuorum } from "../../hosts/ceph/witness.ts";
import { type LabOptions, labUp } from "../../hosts/mod.ts";
import { Monitors } from "../ceph_kit.ts";
import { DOMAIN, Manual, STEP_MS, textOf } from "./manual.ts";

const CONF = "/etc/ceph/ceph.conf";
const ADMIN_KEYRING = "/etc/ceph/ceph.client.admin.keyring";
const FIRST = "n1";

const CREATE_KEYS = `
  ceph-authtool ${ADMIN_KEYRING} -C -g -n client.admin --cap mon 'allow *' --cap osd 'allow *' \\
    --cap mds 'allow *' --cap mgr 'allow *'
  ceph-authtool keyring -C -g -n mon. --cap mon 'allow *'
  ceph-authtool keyring --import-keyring ${ADMIN_KEYRING}`;

const FETCH_KEY_AND_MAP = "ceph auth get mon. -o keyring; ceph mon getmap -o map";

export class CephManual extends Manual<Monitors> {
  readonly #fsid = crypto.randomUUID();
  #listed: readonly string[] = [];
  #adminKeyring = "";

  static async up(name: string, hosts: number, options: Pick<LabOptions, "base">): Promise<CephManual> {
    return new CephManual(new Monitors(await labUp({ name, hosts, ceph: true, domain: DOMAIN, ...options })));
  }

  /** Ceph's packages have no ceph.conf. The operator copies the cluster's file and the admin key to each host. */
  async install(host: string): Promise<void> {
    await this.#writeConf(host);
    await this.lab.must(host, `umask 077; cat >${ADMIN_KEYRING}`, { stdin: `${this.#adminKeyring}\n` });
  }

  /** Writes these monitors into `mon_host`, on their own hosts and on the hosts of `also`. */
  async list(monitors: readonly string[], also: readonly string[] = []): Promise<void> {
    this.#listed = monitors;
    await Promise.all([...monitors, ...also].map((host) => this.#writeConf(host)));
  }

  async #writeConf(host: string): Promise<void> {
    const { lab } = this;
    const lines = [
      "[global]",
      `fsid = ${this.#fsid}`,
      `mon_initial_members = ${FIRST}`,
      `mon_host = ${this.#listed.map((monitor) => lab.dnsName(monitor)).join(", ")}`,
      `public_network = ${lab.address(FIRST).replace(/\d+$/, "0/24")}`,
      ...["cluster", "service", "client"].map((party) => `auth_${party}_required = cephx`),
    ];
    await lab.must(host, `cat >${CONF}`, { stdin: textOf(lines) });
  }

  protected async build(members: readonly string[]): Promise<void> {
    const { lab } = this;
    await this.list([FIRST]);
    const createMap = `monmaptool --create --add ${FIRST} ${lab.address(FIRST)} --fsid ${this.#fsid} map`;
    await this.#startMonitor(FIRST, `${CREATE_KEYS}; ${createMap}`);
    await lab.must(FIRST, "ceph mon enable-msgr2", { timeoutMs: STEP_MS });
    this.#adminKeyring = await lab.must(FIRST, `cat ${ADMIN_KEYRING}`);

    for (let count = 2; count <= members.length; count++) {
      const host = members[count - 1] ?? "";
      await this.install(host);
      await this.#startMonitor(host, FETCH_KEY_AND_MAP);
      await mustBeInQuorum(lab, members.slice(0, count));
    }
    await this.list(members);
  }

  /** `getFiles` is a script that creates the files `keyring` and `map`. */
  async #startMonitor(host: string, getFiles: string): Promise<void> {
    await this.lab.must(
      host,
      `set -e; cd $(mktemp -d)
      ${getFiles}
      chown -R ceph: .
      install -d -o ceph -g ceph ${dataOf(host)}
      runuser -u ceph -- ceph-mon --mkfs -i ${host} --monmap map --keyring keyring
      systemctl enable -q --now ceph-mon@${host}`,
      { timeoutMs: STEP_MS },
    );
  }
}
