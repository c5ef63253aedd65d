/**
 * The test driver for etcd. It queries with `etcdctl`, and writes with clients/etcd.ts.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Running } from "../hosts/mod.ts";
import {
  type Access,
  type Answer,
  clientFile,
  Driver,
  hostsRunning,
  type Judge,
  type Ran,
  type Serving,
} from "./driver.ts";

export interface EtcdAccess extends Access {
  /** @default "http" */
  readonly scheme?: "http" | "https";
  /** The flags of `etcdctl` on a host. @default only the member's endpoint */
  readonly flags?: (host: string) => string;
  /** The members are not named after their hosts, so their peer URLs identify them. */
  readonly hasOwnNames?: true;
}

/** A line of `etcdctl member list`. */
export interface Listed {
  readonly id: string;
  readonly name: string;
  readonly peerUrl: string;
  readonly learner: boolean;
  readonly started: boolean;
}

const parseMembers = (list: string): readonly Listed[] =>
  list.trim().split("\n").map((line) => {
    const [id = "", status = "", name = "", peerUrl = "", , learner = ""] = line.split(", ");
    return { id, name, peerUrl, learner: learner === "true", started: status === "started" };
  });

const peerAddress = ({ peerUrl }: Listed): string => peerUrl.replace(/^.*\/\/\[?|\]?:\d+$/g, "");

/** Extracts an id with a regular expression, because etcd's 64-bit ids are too large for `JSON.parse`. */
const idIn = (json: string, field: string): string | undefined =>
  new RegExp(`"${field}":(\\d+)`).exec(json)?.[1];

export class EtcdDriver extends Driver<EtcdAccess> implements Judge {
  readonly resumeMs = 20_000;

  url(host: string): string {
    return `${this.access.scheme ?? "http"}://${this.address(host)}:2379`;
  }

  /** Runs the host's own `etcdctl`. A set-up that must not have one on its PATH keeps it in /opt/witness. */
  async etcdctl(host: string, command: string, timeoutMs: number = 60_000): Promise<Ran> {
    const flags = this.access.flags?.(host) ?? `--endpoints=${this.url(host)}`;
    const script = `PATH=$PATH:/opt/witness ETCDCTL_API=3 etcdctl ${flags} --command-timeout=5s ${command}`;
    const { code, stdout, stderr } = await this.lab.on(host, script, { timeoutMs });
    return { code, out: stdout, err: stderr };
  }

  /** The output of a command that must succeed. */
  async must(host: string, command: string): Promise<string> {
    const { code, out, err } = await this.etcdctl(host, command);
    assert.equal(code, 0, `etcdctl ${command} on ${host}: ${err}`);
    return out;
  }

  /** The output of a command, or undefined if it fails. */
  protected async attempt(host: string, command: string): Promise<string | undefined> {
    const ran = await this.etcdctl(host, command).catch(() => undefined);
    return ran?.code === 0 ? ran.out : undefined;
  }

  async members(host: string): Promise<readonly Listed[]> {
    // etcd 3.4 lists what this member knows, which is current only after a linearizable read.
    await this.etcdctl(host, "get witness");
    return parseMembers(await this.must(host, "member list"));
  }

  /** Returns the cluster id of the host's member, and whether it leads. This query needs no quorum. */
  async #status(host: string): Promise<{ readonly cluster: string; readonly leads: boolean } | undefined> {
    const json = await this.attempt(host, "endpoint status -w json") ?? "";
    const cluster = idIn(json, "cluster_id");
    return cluster === undefined
      ? undefined
      : { cluster, leads: idIn(json, "member_id") === idIn(json, "leader") };
  }

  async ask(host: string): Promise<Answer | undefined> {
    if (await this.attempt(host, "get witness") === undefined) return undefined;
    const [status, list] = await Promise.all([this.#status(host), this.attempt(host, "member list")]);
    if (status === undefined || list === undefined) return undefined;
    const hostAt = (peer: string): string =>
      this.lab.hosts.find(({ name, address }) => [this.address(name), address].includes(peer))?.name ?? peer;
    const members = parseMembers(list).map((member) => ({
      host: hostAt(peerAddress(member)),
      voter: !member.learner,
    }));
    return { ...status, members };
  }

  async mustBe(hosts: readonly string[]): Promise<void> {
    const listed = await this.members(hosts[0] ?? "");
    const [found, expected] = this.access.hasOwnNames
      ? [listed.map(peerAddress), hosts.map((host) => this.address(host))]
      : [listed.map(({ name }) => name), hosts];
    assert.deepEqual(found.toSorted(), expected.toSorted(), "members");
    assert.deepEqual(
      listed.filter(({ learner, started }) => learner || !started),
      [],
      "all are started voters",
    );
    const clusters = new Set<string>();
    for (const host of hosts) {
      clusters.add(idIn(await this.must(host, "get witness -w json"), "cluster_id") ?? host);
    }
    assert.equal(clusters.size, 1, "one cluster");
  }

  async findLeader(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) if ((await this.#status(host))?.leads) return host;
  }

  running(): Promise<readonly Serving[]> {
    // The process states after `-r` exclude zombies.
    return hostsRunning(
      this.lab,
      "-x -r R,S,D,T,t etcd",
      async (host) => (await this.#status(host))?.cluster,
    );
  }

  async note(host: string, key: string): Promise<boolean> {
    return (await this.etcdctl(host, `put noted/${key} x --command-timeout=2s`)).code === 0;
  }

  async unnote(host: string, key: string): Promise<boolean> {
    return (await this.etcdctl(host, `del noted/${key} --command-timeout=2s`)).code === 0;
  }

  protected async readNotes(host: string): Promise<Iterable<string> | undefined> {
    const listed = await this.attempt(host, "get noted/ --prefix --keys-only");
    return listed?.matchAll(/^noted\/(.+)$/gm).map(([, key = ""]) => key);
  }

  /** Returns the writer's keys. A key counts only if it has the right value, which is the key's number. */
  async keys(host: string): Promise<ReadonlySet<string> | undefined> {
    const listed = await this.attempt(host, "get writer/ --prefix --command-timeout=10s");
    return listed === undefined ? undefined : new Set(listed.match(/^writer\/(\d+)(?=\n\1$)/gm));
  }

  async load(host: string, kib: number): Promise<void> {
    const valueKib = Math.min(kib, 900);
    for (let left = kib; left > 0; left -= valueKib) {
      const value = `$(head -c ${valueKib * 768} /dev/urandom | base64 -w 0)`;
      if (await this.attempt(host, `put load/${left} <<E\n${value}\nE`) === undefined) return;
    }
  }

  /**
   * Returns the environment variables and additional Deno flags for clients/etcd.ts. By default, the client
   * uses the first host's certificates from test/hosts/tls.ts.
   */
  protected writerSettings(): {
    readonly env: Record<string, string>;
    readonly denoFlags?: readonly string[];
  } {
    const folder = `${this.lab.dir}/tls/${this.lab.hosts[0]?.name}`;
    return { env: this.access.scheme === "https" ? { WRITER_TLS: folder } : {} };
  }

  protected startWriter(pauseMs: number): Running {
    const { env, denoFlags = [] } = this.writerSettings();
    const program = [Deno.execPath(), "run", "-qA", "--no-config", ...denoFlags, clientFile("etcd.ts")];
    const urls = this.lab.hosts.map(({ name }) => this.url(name));
    return this.spawn([...program, `${pauseMs}`, ...urls], { env: { NO_PROXY: "*", ...env } });
  }
}
