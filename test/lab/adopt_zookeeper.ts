/**
 * A ZooKeeper ensemble that was built without Quorate.
 *
 * @module
 */
import assert from "node:assert/strict";
import { byTls, type Lab, labUp, loggedIn, until, type ZooKeeperVersion } from "../hosts/mod.ts";
import { ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { type Adoption, Theirs, THREE } from "./adopt_kit.ts";

/** The first `apply` writes the ensemble's name into `/quorate`, and beside the data. */
export const FIRST: Adoption = {
  effects: ["nothing", "latches", "latches", "latches"],
  written: /^(\/var\/lib\/quorate\/.*|\/\S+\/quorate-(ensemble|log) .*)\n/gm,
};

interface Way {
  readonly zookeeper?: ZooKeeperVersion;
  readonly clientPort?: number;
  /**
   * If clients need TLS: a PEM file with the key, the certificate and the CA, on the hosts and below the
   * lab's folder.
   */
  readonly clientPem?: string;
  /** If clients must log in with SASL: a JAAS file below the lab's folder. */
  readonly clientJaas?: string;
  /** The address by which the other servers reach a host. @default its address in the lab */
  readonly at?: (lab: Lab, host: string) => string;
}

export class TheirZooKeeper extends Theirs {
  readonly plugin = "zookeeper";
  protected readonly trace =
    "pgrep -af '[Q]uorumPeerMain'; find /etc /root /usr/local /opt /srv /var/lib/zookeeper /var/lib/quorate -xdev " +
    "-type f -newer /etc/hostname -not -path '*/version-2/*' -not -path '*/logs/*' -printf '%p %T@ %s\\n' 2>/dev/null | sort";

  readonly driver: ZooKeeperDriver;

  private constructor(lab: Lab, { at, clientPort: port, clientPem, clientJaas }: Way) {
    super(lab, at);
    const tls = clientPem === undefined ? "" : byTls(`${lab.dir}${clientPem}`);
    const login = clientJaas === undefined ? "" : loggedIn(`${lab.dir}${clientJaas}`);
    const flags = `${tls} ${login}`.trim();
    this.driver = new ZooKeeperDriver(lab, { address: (host) => this.address(host), port, flags });
  }

  static async up(name: string, hosts: number, way: Way = {}): Promise<TheirZooKeeper> {
    return new TheirZooKeeper(await labUp({ name, hosts, zookeeper: way.zookeeper ?? "3.8" }), way);
  }

  shell(host: string, ...lines: readonly string[]): Promise<string> {
    return this.driver.shell([host], ...lines);
  }

  protected override async members(host: string): Promise<string> {
    return [...(await this.shell(host, "config")).matchAll(/^server\..*$/gm)].join("\n");
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.driver.mustBe(hosts);
    for (const host of hosts) assert.equal(await this.driver.get(host, "/kept"), "from the start", host);
  }
}

/** Starts the unit on the first three hosts, and writes the znode that must still exist at the end. */
export async function beginZooKeeper(site: TheirZooKeeper, unit: string): Promise<void> {
  await Promise.all(
    THREE.map((host) =>
      site.lab.must(host, `systemctl enable -q ${unit} && systemctl start ${unit}`.replaceAll("@NAME@", host))
    ),
  );
  await until(
    "the ensemble serves",
    async () =>
      (await site.shell("n1", 'create /kept "from the start"', "get /kept")).includes("\nfrom the start"),
    120_000,
  );
}
