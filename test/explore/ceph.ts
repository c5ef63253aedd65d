/**
 * Ceph monitors that an operator has deployed by hand, with librados as the client.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { startMonitors } from "../../lab/ceph/by_hand.ts";
import { dataOf } from "../../lab/ceph/witness.ts";
import { type Lab, labUp, type Running, until } from "../../lab/mod.ts";
import { write } from "../fleets/files.ts";
import { Session } from "./clients/session.ts";
import type { Answer, Cluster, Scenario, Service } from "./types.ts";

const FIRST = ["n1", "n2", "n3"];
const CLIENT = ["/usr/bin/python3", "-B", fileURLToPath(new URL("./clients/ceph.py", import.meta.url))];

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

interface QuorumStatus {
  readonly quorum_names: readonly string[];
  readonly quorum_leader_name: string;
  readonly monmap: {
    readonly fsid: string;
    readonly created: string;
    readonly mons: readonly { readonly name: string }[];
  };
}

class Monitors implements Cluster {
  readonly name = "ceph-mon";
  readonly process = "ceph-mon";
  readonly user = "ceph";
  /** The death of a monitor stops the writes for 15 s, and its return for 5 s more. */
  readonly slowness = 3;
  readonly initOptions = [];
  /** Quorate manages no setting of a running monitor. sshd has the port, so no new monitor can start. */
  readonly settings = { valid: ["policy.repairTries", 4], fatal: ["options.port", 22] } as const;
  #key = "none";
  #session: Session | undefined;

  constructor(readonly lab: Lab, readonly setUp: Scenario["setUp"], readonly spawn: Lab["spawn"]) {}

  unit = (host: string): string => `ceph-mon@${host}.service`;
  dataDirs = (host: string): readonly string[] => [dataOf(host)];
  files = (host: string): readonly string[] => ["/etc/ceph/ceph.conf", `/var/log/ceph/ceph-mon.${host}.log`];
  address = (host: string): string => this.lab.hosts.find(({ name }) => name === host)?.address ?? host;

  async start(): Promise<void> {
    const { lab } = this;
    const hosts = lab.hosts.map(({ name }) => name);
    await startMonitors(lab, FIRST, { conf: [COMPARE_CLOCKS, ...SECURITY[this.setUp.security ?? ""] ?? []] });
    // As docs/ceph.md asks for a new node.
    const conf = await lab.must("n1", "cat /etc/ceph/ceph.conf");
    for (const host of hosts.slice(FIRST.length)) {
      await lab.must(host, "cat >/etc/ceph/ceph.conf", { stdin: `${conf}\n` });
    }
    if (this.setUp.security !== "none") {
      this.#key = await lab.must("n1", "sed -n 's/^.key = //p' /etc/ceph/ceph.client.admin.keyring");
    }
    this.#session = new Session(this.spawn, [...CLIENT, this.#key, "answer"]);
    for (const host of FIRST) {
      await until(`${host} is in the quorum`, async () => await this.ask(host) !== undefined, 180_000);
    }
    await lab.flush(...hosts);
  }

  async ask(host: string): Promise<Answer | undefined> {
    const text = await this.#session?.ask("status", this.address(host));
    if (text === undefined) return undefined;
    const { quorum_names: present, quorum_leader_name: leader, monmap }: QuorumStatus = JSON.parse(text);
    if (!present.includes(host)) return undefined;
    return {
      // A recovery keeps the fsid, and creates another first map.
      cluster: `${monmap.fsid} of ${monmap.created}`,
      leads: leader === host,
      members: monmap.mons.map(({ name }) => ({ host: name, voter: true })),
    };
  }

  writer(): Running {
    return this.spawn([...CLIENT, this.#key, "write", ...this.lab.hosts.map(({ address }) => address)]);
  }

  async keys(host: string): Promise<ReadonlySet<string> | undefined> {
    const text = await this.#session?.ask("keys", this.address(host));
    return text === undefined ? undefined : new Set<string>(JSON.parse(text));
  }

  async load(host: string, kib: number): Promise<void> {
    await this.#session?.ask("load", this.address(host), kib);
  }
}
