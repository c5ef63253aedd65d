/**
 * A ZooKeeper ensemble that others built, and ZooKeeper's own shell as a witness.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  byTls,
  type Lab,
  labUp,
  loggedIn,
  until,
  zkShellAtEachWith,
  zkShellWith,
  type ZooKeeperVersion,
} from "../../lab/mod.ts";
import { type Adoption, Theirs, THREE } from "./adopt_kit.ts";

/** The first apply writes the name of the ensemble into it, and beside the data. */
export const FIRST: Adoption = {
  effects: ["nothing", "latches", "latches", "latches"],
  written: /^(\/var\/lib\/quorate\/.*|\/\S+\/quorate-(ensemble|log) .*)\n/gm,
};

interface Way {
  readonly zookeeper?: ZooKeeperVersion;
  readonly clientPort?: number;
  /** Clients need TLS: a PEM file with key, certificate and CA, on the hosts and below the lab's folder. */
  readonly clientPem?: string;
  /** Clients must log in with SASL: a JAAS file below the lab's folder. */
  readonly clientJaas?: string;
  /** Where a host is for the others. @default its address in the lab */
  readonly at?: (lab: Lab, host: string) => string;
}

export class TheirZooKeeper extends Theirs {
  readonly plugin = "zookeeper";
  protected readonly trace =
    "pgrep -af '[Q]uorumPeerMain'; find /etc /root /usr/local /opt /srv /var/lib/zookeeper /var/lib/quorate -xdev " +
    "-type f -newer /etc/hostname -not -path '*/version-2/*' -not -path '*/logs/*' -printf '%p %T@ %s\\n' 2>/dev/null | sort";

  private constructor(lab: Lab, readonly way: Way) {
    super(lab);
  }

  static async up(name: string, hosts: number, way: Way = {}): Promise<TheirZooKeeper> {
    const site = new TheirZooKeeper(
      await labUp({ name, hosts, zookeeper: way.zookeeper ?? "3.8" }),
      way,
    );
    await site.home();
    return site;
  }

  override address(host: string): string {
    return this.way.at?.(this.lab, host) ?? super.address(host);
  }
  get #port(): number {
    return this.way.clientPort ?? 2181;
  }
  #server(host: string): string {
    return `${inUrl(this.address(host))}:${this.#port}`;
  }

  /** Java's flags for ZooKeeper's shell. */
  get #flags(): string {
    const { clientPem, clientJaas } = this.way;
    return [
      ...(clientPem === undefined ? [] : [byTls(`${this.lab.dir}${clientPem}`)]),
      ...(clientJaas === undefined ? [] : [loggedIn(`${this.lab.dir}${clientJaas}`)]),
    ].join(" ");
  }

  shell(host: string, ...lines: readonly string[]): Promise<string> {
    return zkShellWith(this.#flags, this.lab, [this.#server(host)], ...lines);
  }

  protected override async members(host: string): Promise<string> {
    return [...(await this.shell(host, "config")).matchAll(/^server\..*$/gm)].join("\n");
  }

  /** By `conf`: a leader of a static ensemble may show another list in /zookeeper/config. */
  async #listed(host: string): Promise<readonly string[]> {
    const { clientPem: pem } = this.way;
    const ask = pem === undefined
      ? `bash -c 'exec 3<>/dev/tcp/${this.address(host)}/${this.#port}; printf conf >&3; cat <&3'`
      : `printf conf | openssl s_client -quiet -connect 127.0.0.1:${this.#port} -cert ${pem} -key ${pem} -CAfile ${pem}`;
    const said = await this.lab.must(host, ask);
    const servers = [...said.matchAll(/^server\.\d+=(\[[^\]]+\]|[^:]+):\d+:\d+:(\w+)/gm)];
    return servers.map(([, at = "", role]) => `${plain(at)} ${role}`).sort();
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    const voters = hosts.map((h) => `${plain(inUrl(this.address(h)))} participant`).sort();
    for (const host of hosts) assert.deepEqual(await this.#listed(host), voters, host);
    const told = await zkShellAtEachWith(
      this.#flags,
      this.lab,
      hosts.map((h) => this.#server(h)),
      "sync /",
      "get /kept",
    );
    for (const said of told) assert.match(said, /^from the start$/m);
  }
}

const inUrl = (address: string): string => address.includes(":") ? `[${address}]` : address;
/** IPv6 addresses have many spellings, and Java's is another than most people's. */
const plain = (host: string): string => new URL(`http://${host}`).hostname;

/** Starts what was set up on the first three hosts, and writes the znode that must be there at the end. */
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
