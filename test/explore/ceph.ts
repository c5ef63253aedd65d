/**
 * Ceph monitors that an operator has deployed by hand, with librados as the client.
 *
 * @module
 */
import { startMonitors } from "../hosts/ceph/by_hand.ts";
import { dataOf } from "../hosts/ceph/witness.ts";
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { CephDriver } from "../drivers/ceph.ts";
import { THREE } from "../drivers/driver.ts";
import { write } from "../fleets/files.ts";
import type { Answer, Cluster, Scenario, Service } from "./types.ts";

/** Lines of ceph.conf. */
const SECURITY: Readonly<Record<string, readonly string[]>> = {
  cephx: [],
  none: ["cluster", "service", "client"].map((side) => `auth_${side}_required = none`),
};

/** By default Ceph reports a skew for up to 5 minutes after the clock was corrected, which a scenario would have to wait for. */
const COMPARE_CLOCKS = "mon_timecheck_interval = 30";

export const ceph: Service = {
  share: 4,
  dimensions: { version: ["16.2", "18.2"], disks: ["root", "data"], security: Object.keys(SECURITY) },
  traits: () => [],
  async up(needs, setUp) {
    const lab = await labUp({
      ...needs,
      ceph: true,
      ...(setUp.version === "18.2" && { base: "trixie" }),
      ...(setUp.disks === "data" && { disks: ["/var/lib/ceph/mon"] }),
    });
    const fleet = { way: "", unit: "", dataDir: dataOf("@NAME@"), prepare: "chown ceph: /var/lib/ceph/mon" };
    await write(lab, "ceph-manual", fleet, "ceph");
    return new Monitors(lab, setUp, await lab.clientSide());
  },
};

class Monitors extends CephDriver implements Cluster {
  readonly name = "ceph-mon";
  readonly process = "ceph-mon";
  readonly user = "ceph";
  /** The death of a monitor stops the writes for 15 s, and its return for 5 s more. */
  readonly slowness = 3;
  readonly initOptions = [];
  /**
   * Quorate manages no setting of a running monitor, so the harmless edit is a policy key. With port 22,
   * which sshd uses, no new monitor can start.
   */
  readonly settings = { valid: ["policy.repairTries", 4], fatal: ["options.port", 22] } as const;
  #key = "none";

  constructor(lab: Lab, readonly setUp: Scenario["setUp"], spawn: Lab["spawn"]) {
    super(lab, { spawn });
  }

  unit = (host: string): string => `ceph-mon@${this.monitorName(host)}.service`;
  dataDirs = (host: string): readonly string[] => [dataOf(this.monitorName(host))];
  files = (
    host: string,
  ): readonly string[] => ["/etc/ceph/ceph.conf", `/var/log/ceph/ceph-mon.${this.monitorName(host)}.log`];

  async start(): Promise<void> {
    const { lab } = this;
    const hosts = lab.hosts.map(({ name }) => name);
    await startMonitors(lab, THREE, { conf: [COMPARE_CLOCKS, ...SECURITY[this.setUp.security ?? ""] ?? []] });
    // Copy ceph.conf to the other hosts, as docs/ceph-mon.md advises for a new node.
    const conf = await lab.must("n1", "cat /etc/ceph/ceph.conf");
    for (const host of hosts.slice(THREE.length)) {
      await lab.must(host, "cat >/etc/ceph/ceph.conf", { stdin: `${conf}\n` });
    }
    if (this.setUp.security !== "none") {
      this.#key = await lab.must("n1", "sed -n 's/^.key = //p' /etc/ceph/ceph.client.admin.keyring");
    }
    for (const host of THREE) {
      await until(`${host} is in the quorum`, async () => await this.ask(host) !== undefined, 180_000);
    }
    await lab.flush(...hosts);
  }

  /** A query for a host without a monitor would wait for its timeout. */
  override async ask(host: string): Promise<Answer | undefined> {
    const search = await this.lab.on(host, "pgrep -x ceph-mon").catch(() => undefined);
    return search?.code === 1 ? undefined : await super.ask(host);
  }

  protected override login(): Promise<readonly [string, string]> {
    return Promise.resolve(["client.admin", this.#key]);
  }

  /** Asks over the network, because a fault of the host may prevent a copy of its store. */
  override async keys(host: string): Promise<ReadonlySet<string> | undefined> {
    const text = await this.query("keys", host);
    return text === undefined ? undefined : new Set<string>(JSON.parse(text));
  }
}
