/**
 * A fleet whose members connect only if they trust each other. An open connection outlasts an expiry, and ends with its process.
 *
 * @module
 */
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Certificates, Leaf } from "../../../src/playbook/contract/capabilities/certificates.ts";
import { filesOf } from "../../../src/playbook/certificates.ts";
import type { Host } from "../../../src/sim/host.ts";
import type { Cluster, Model } from "../../../src/sim/model.ts";
import { votersOf } from "../../../src/sim/peer.ts";
import type { Random } from "../../../src/sim/random.ts";
import { World } from "../../../src/sim/world.ts";
import { type Issued, START_MS } from "./authorities.ts";

interface PemFile {
  readonly certificates: readonly Issued[];
  /**
   * The number of the private key in the file. `certifies` is the number of the key that its certificate is
   * for.
   */
  readonly key?: number | undefined;
  readonly certifies?: number | undefined;
}

/** The certificate that a member presents, and the CAs that it trusts. */
export interface Credentials {
  readonly own: Issued | undefined;
  readonly cas: readonly Issued[];
}

/** The TLS side of one host. */
export class Pki {
  readonly files = new Map<string, PemFile>();
  /** The staged files: PATH.quorate-next, PATH.quorate-previous, and the key that has no certificate yet. */
  readonly staged = new Map<string, PemFile>();
  readonly previous = new Map<string, PemFile | undefined>();
  newKey: number | undefined;
  /** The credentials that the process read at its start. */
  loaded: Credentials = { own: undefined, cas: [] };
  starts = 0;
  /** The number of files that still fit on the disk. */
  room = Infinity;
  clockBehindMs = 0;
}

/** The general invariants that are suspended when no order of restarts can keep the quorum. */
const OF_QUORUM = [
  "no action of ours costs the quorum",
  "no safety is spent while a voter is out of order",
  "the leader hands over first",
];

export class TrustWorld extends World {
  readonly #pki = new Map<string, Pki>();
  /** For each connected pair of hosts, the start counts of the two processes when they connected. */
  readonly #connections = new Map<string, number>();
  /** How far the calendar is ahead of the simulated time. Days pass in one step, during which no run is active. */
  skippedMs = 0;
  /** An outage is allowed until this time. */
  outageUntil = -Infinity;
  readonly leaf: Leaf;

  constructor(
    random: Random,
    nodes: readonly HostNode[],
    model: Model,
    dataDir: string,
    readonly certificates: Certificates,
  ) {
    super(random, nodes, model, model.versions.at(-1) ?? "", dataDir);
    const [leaf] = certificates.leaves;
    if (leaf === undefined) throw new TypeError("The simulated service has no certificate");
    this.leaf = leaf;
  }

  pki(host: string): Pki {
    const pki = this.#pki.get(host) ?? new Pki();
    this.#pki.set(host, pki);
    return pki;
  }
  get wallMs(): number {
    return START_MS + this.skippedMs + this.time.now;
  }

  onDisk(host: string): Credentials {
    const { files } = this.pki(host);
    const own = this.cannotStart(host) === undefined ? files.get(this.leaf.cert)?.certificates[0] : undefined;
    return { own, cas: files.get(this.leaf.ca)?.certificates ?? [] };
  }
  inUse(host: string): Credentials {
    const { loaded } = this.pki(host);
    return this.certificates.reloads ? { own: this.onDisk(host).own, cas: loaded.cas } : loaded;
  }
  cannotStart(host: string): string | undefined {
    const { files } = this.pki(host);
    const { cert, key, ca } = this.leaf;
    if (!files.has(ca) || !files.has(cert) || !files.has(key)) {
      return `open ${filesOf(this.certificates).find((path) => !files.has(path))}: no such file`;
    }
    return files.get(cert)?.certifies === files.get(key)?.key ? undefined : "the key does not match";
  }

  /** Whether a host with the first credentials accepts the certificate of the second credentials. */
  accepts(host: string, { cas }: Credentials, { own }: Credentials): boolean {
    const nowMs = this.wallMs - this.pki(host).clockBehindMs;
    return own !== undefined && own.from <= nowMs && nowMs < own.until &&
      cas.some(({ ca, until }) => ca === own.ca && nowMs < until);
  }
  /** Whether these credentials are complete, and none of their certificates has expired. */
  isValid(credentials: Credentials): boolean {
    return this.accepts("a correct clock", credentials, credentials);
  }
  handshake(first: string, second: string, ofA = this.inUse(first), ofB = this.inUse(second)): boolean {
    return this.accepts(first, ofA, ofB) && this.accepts(second, ofB, ofA);
  }

  override linked(first: string, second: string): boolean {
    if (!super.linked(first, second)) return false;
    const [one, other] = [this.hosts.get(first)?.peer, this.hosts.get(second)?.peer];
    if (first === second || one === undefined || other === undefined) return true;
    const pair = first < second ? `${first} ${second}` : `${second} ${first}`;
    const starts = this.pki(first).starts + this.pki(second).starts;
    // ZooKeeper's followers connect to each new leader.
    const lasts = this.certificates.reloads || one.leads || other.leads;
    if (this.handshake(first, second)) this.#connections.set(pair, starts);
    else if (!lasts) this.#connections.delete(pair);
    return this.#connections.get(pair) === starts;
  }
  /** A test of the network opens no TLS connection. */
  override connects(from: string, to: string): boolean {
    return super.linked(from, to);
  }

  override start(host: Host): boolean {
    const wasRunning = host.process;
    const started = super.start(host);
    const pki = this.pki(host.name);
    if (started && !wasRunning) {
      pki.loaded = this.onDisk(host.name);
      pki.starts++;
      host.broken = this.cannotStart(host.name);
    }
    return started;
  }

  /** Changes the files of a host. */
  changeFiles(host: Host, change: (pki: Pki) => void): void {
    this.cluster.change(() => change(this.pki(host.name)));
    host.broken = this.cannotStart(host.name);
  }

  skip(ms: number): void {
    this.cluster.change(() => this.skippedMs += ms);
    for (const host of this.hosts.values()) host.clockMs = this.skippedMs;
  }

  /** The hosts of the voters, by the newest member list on any disk. */
  voters(): readonly Host[] {
    const newest = [...this.hosts.values()].flatMap(({ own }) => own.disk?.commit ?? [])
      .toSorted((a, b) => b.index - a.index)[0];
    return votersOf(newest?.config ?? []).flatMap((m) => this.hosts.get(this.nodeOf(m)?.name ?? "") ?? []);
  }

  override violate(invariant: string, story: string): void {
    if (this.time.now > this.outageUntil || !OF_QUORUM.includes(invariant)) super.violate(invariant, story);
  }
}

/** Returns the model with additional commands on its hosts. */
export const withCommands = (model: Model, more: Cluster["commands"]): Model => ({
  ...model,
  members(world, version) {
    const cluster = model.members(world, version);
    const own = cluster.commands.bind(cluster);
    cluster.commands = (host, by) => ({ ...own(host, by), ...more(host, by) });
    return cluster;
  },
});
