/**
 * The test driver for Ceph monitors. It queries them with Ceph's tools on the hosts, and with librados in
 * clients/ceph.py, which also writes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { ceph, keysIn, mustBeInQuorum, nameOn, quorumOf, withHostNames } from "../hosts/ceph/witness.ts";
import type { Running } from "../hosts/mod.ts";
import { type Answer, clientFile, Driver, hostsRunning, type Judge, type Serving } from "./driver.ts";

const CLIENT_SOURCE = Deno.readTextFileSync(clientFile("ceph.py"));

interface MonitorMap {
  readonly fsid: string;
  readonly created: string;
  readonly mons: readonly { readonly name: string }[];
}

/**
 * A recovery keeps the fsid but creates a new first monitor map, so the map's creation time is part of the
 * cluster's identity.
 */
const clusterOf = ({ fsid, created }: MonitorMap): string => `${fsid} of ${created}`;

export class CephDriver extends Driver implements Judge {
  /** The death of a monitor stops the writes for 15 s, and its return for 5 s more. */
  readonly resumeMs = 90_000;
  override readonly lagMs = 60_000;
  readonly #names = new Map<string, string>();

  /** The client uses Python and librados of the hosts' release, because an older Ceph cannot decode newer keys. */
  get #client(): readonly string[] {
    return ["chroot", this.lab.systemFolder, "/usr/bin/python3", "-B", "-c", CLIENT_SOURCE];
  }

  /** The name under which `ask` has last seen this host's monitor in the quorum. */
  monitorName(host: string): string {
    return this.#names.get(host) ?? host;
  }

  /** Returns the user and the key with which clients/ceph.py logs in. */
  protected async login(member: string): Promise<readonly [user: string, key: string]> {
    const { code, stdout, stderr } = await ceph(
      this.lab,
      member,
      "auth get-or-create-key client.writer mon 'allow *'",
    );
    assert.equal(code, 0, stderr);
    return ["client.writer", stdout.trim()];
  }

  protected async query(
    verb: string,
    host: string,
    ...words: readonly number[]
  ): Promise<string | undefined> {
    const login = await this.login(host).catch(() => undefined);
    return login && await this.session([...this.#client, ...login]).ask(verb, this.address(host), ...words);
  }

  async ask(host: string): Promise<Answer | undefined> {
    const text = await this.query("status", host) ?? "null";
    const status = JSON.parse(withHostNames(text));
    if (!status?.quorum_names.includes(host)) return undefined;
    for (const name of JSON.parse(text).quorum_names) this.#names.set(withHostNames(name), name);
    const map: MonitorMap = status.monmap;
    const members = map.mons.map(({ name }) => ({ host: name, voter: true }));
    return { cluster: clusterOf(map), leads: status.quorum_leader_name === host, members };
  }

  async mustBe(hosts: readonly string[]): Promise<void> {
    await mustBeInQuorum(this.lab, hosts);
  }

  async findLeader(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) {
      const quorum = await quorumOf(this.lab, host);
      if (quorum !== undefined) return quorum.leader;
    }
  }

  running(): Promise<readonly Serving[]> {
    return hostsRunning(this.lab, "-x ceph-mon", async (host) => {
      const { code, stdout } = await this.lab.on(
        host,
        `timeout 10 ceph -c /dev/null daemon mon.${nameOn(host)} mon_status`,
      );
      if (code !== 0) return undefined;
      const { state, monmap } = JSON.parse(stdout);
      return state === "leader" || state === "peon" ? clusterOf(monmap) : undefined;
    });
  }

  async note(host: string, key: string): Promise<boolean> {
    return (await ceph(this.lab, host, `config-key set noted/${key} x`).catch(() => undefined))?.code === 0;
  }

  async unnote(host: string, key: string): Promise<boolean> {
    return (await ceph(this.lab, host, `config-key rm noted/${key}`).catch(() => undefined))?.code === 0;
  }

  protected async readNotes(host: string): Promise<Iterable<string> | undefined> {
    const { code, stdout } = await ceph(this.lab, host, "config-key ls -f json", 60);
    return code === 0 ? stdout.matchAll(/"noted\/([^"]+)"/g).map(([, key = ""]) => key) : undefined;
  }

  /** Reads the member's own store, whatever the other members have. */
  keys(host: string): Promise<ReadonlySet<string> | undefined> {
    return keysIn(this.lab, host);
  }

  async load(host: string, kib: number): Promise<void> {
    await this.query("load", host, kib);
  }

  protected async startWriter(pauseMs: number, member: string): Promise<Running> {
    const addresses = this.lab.hosts.map(({ name }) => this.address(name));
    return this.spawn([...this.#client, ...await this.login(member), "write", `${pauseMs}`, ...addresses]);
  }
}
