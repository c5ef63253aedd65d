/**
 * The simulated fleet: hosts, the network between them, and the service's processes on them.
 *
 * @module
 */
import type { HostNode, RecordedMember } from "../model/facts/node.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { judgeBoot } from "./checks/copies.ts";
import { startsOwnCluster } from "./faults/own_cluster.ts";
import { Host } from "./host.ts";
import type { Cluster, Feature, Model } from "./model.ts";
import { type Entry, holds, type SimulatedPeer } from "./peer.ts";
import type { Random } from "./random.ts";
import { Time } from "./time.ts";

/** The error of a service whose data is damaged. A fault of the host can cause it too. */
export const DAMAGE_ERROR = "checksum mismatch";

export class World {
  readonly cluster: Cluster;
  readonly hosts: ReadonlyMap<string, Host>;
  readonly trace: string[] = [];
  violation: { readonly invariant: string; readonly story: string } | undefined;
  /** The network paths that are cut, each in one direction as "a>b", with the time of the cut. */
  readonly #cut = new Map<string, number>();
  /** The newest entry that was acknowledged to a client. */
  acknowledged: Entry | undefined;
  acknowledgedIn: string | undefined;
  /** A test has put older data on the disks. Only then may a manager report a rollback (S32). */
  wasRolledBack = false;
  /** The clusters that an operator has replaced by a recovery. */
  readonly givenUp = new Set<string>();
  /** The last entry of each downloaded snapshot, the newest last; and that of the snapshot which is restored. */
  readonly snapshots: Entry[] = [];
  restored: Entry | undefined;
  writes = 0;
  /** The ids of the members whose latch any check has found. */
  readonly latched = new Set<string>();
  /** Peer URLs that were ever recorded. */
  readonly recorded = new Set<string>();
  /** The ids of the members that managers have registered. */
  readonly registered = new Set<string>();
  /** A function for each active fault, which ends that fault. */
  readonly reversals = new Set<() => void>();
  /** The times of the last fault of a host, the last end of a fault, the last fault of a manager, and the last election. */
  lastFault = -Infinity;
  lastRepair = -Infinity;
  lastCut = -Infinity;
  lastElection = -Infinity;
  /** Is called when a step with an effect begins. */
  begins: ((host: Host, effect: Effect) => void) | undefined;

  constructor(
    readonly random: Random,
    readonly nodes: readonly HostNode[],
    readonly model: Model,
    version: string,
    readonly dataDir: string,
    /** Worlds that exist side by side share it. */
    readonly time = new Time(),
  ) {
    this.hosts = new Map(nodes.map((node, i) => [node.name, new Host(node, `f5${i}`)]));
    this.cluster = model.members(this, version);
  }

  host(name: string): Host {
    const host = this.hosts.get(name);
    if (host === undefined) throw new TypeError(`Cannot find the simulated host ${name}`);
    return host;
  }
  /** The node at the peer URL of a member. */
  nodeOf(member: RecordedMember): HostNode | undefined {
    return this.nodes.find((node) => member.peerUrls.includes(this.model.peerUrl(node)));
  }
  /** The former address of a host's data, until the member list has that member at the new one. */
  staleAddressOn({ moved, volume: { disk }, node }: Host): string | undefined {
    if (disk === undefined || moved?.disk !== disk) return undefined;
    const member = this.record()?.find(({ id }) => id === disk.memberId);
    return member !== undefined && this.nodeOf(member) === node ? undefined : moved.from;
  }
  lacks(feature: Feature): boolean {
    return this.model.lacks?.includes(feature) === true;
  }
  tell(who: string, what: string): void {
    this.trace.push(`${(this.time.now / 1000).toFixed(3).padStart(9)} ${who.padEnd(8)} ${what}`);
  }
  violate(invariant: string, story: string): void {
    this.tell("!", `${invariant}: ${story}`);
    this.violation ??= { invariant, story };
  }
  /** Traces and counts a fault that may have cost a vote. */
  fault(who: string, what: string, kind: string): void {
    this.tell(who, what);
    this.count(kind);
    this.lastFault = this.time.now;
  }

  /** Lets time pass until `over` says so or an invariant is violated; false if neither happens within `ms`. */
  pass(ms: number, over: () => boolean): Promise<boolean> {
    return this.time.pass(() => over() || this.violation !== undefined, this.time.now + ms);
  }
  /** Lets `ms` pass; false once an invariant is violated. */
  async settle(ms: number): Promise<boolean> {
    const at = this.time.now + ms;
    await this.pass(ms, () => this.time.now >= at);
    return this.violation === undefined;
  }

  // ---- network -----------------------------------------------------------------------------------------------------

  /** Whether the path from one host or manager to another is open in this direction. */
  open(from: string, to: string): boolean {
    return from === to || !this.#cut.has(`${from}>${to}`);
  }
  cut(from: string, to: string, closed: boolean): void {
    this.cluster.change(() => {
      if (closed) this.#cut.set(`${from}>${to}`, this.time.now);
      else this.#cut.delete(`${from}>${to}`);
    });
  }
  /** A client writes through one of these processes; an acknowledged write must never be lost. */
  write(through: Iterable<SimulatedPeer> = this.cluster.peers): void {
    const peer = this.random.pick(
      [...through].filter((peer) => peer.ready && !peer.disk.pristine && this.awake(peer.host)),
    );
    const leader = peer === undefined ? undefined : this.cluster.leaderOf(peer);
    if (leader === undefined || !this.cluster.write(leader)) return;
    const { log, realm } = leader.disk;
    if (this.acknowledgedIn !== undefined && realm !== this.acknowledgedIn) {
      this.violate("never two clusters", `a client wrote to ${this.acknowledgedIn}, and now to ${realm}`);
    }
    this.acknowledged = log;
    this.acknowledgedIn = realm;
    this.writes++;
    for (const host of this.hosts.values()) {
      if (!host.process && host.volume.disk === undefined) host.wasServedWithout = true;
    }
  }
  /** How often each kind of fault has happened. */
  readonly faults = new Map<string, number>();
  count(fault: string): void {
    this.faults.set(fault, (this.faults.get(fault) ?? 0) + 1);
  }
  /** Whether the host or the manager is running, whatever the state of the service's process. */
  responds(name: string): boolean {
    return this.hosts.get(name)?.awake ?? true;
  }
  awake(name: string): boolean {
    const host = this.hosts.get(name);
    return host === undefined || (host.awake && !host.suspended);
  }
  /** Whether two hosts can exchange messages, because one of them can connect to the other. */
  linked(first: string, second: string): boolean {
    const isSsh = !this.hosts.has(first) || !this.hosts.has(second);
    const bothWork = isSsh
      ? this.responds(first) && this.responds(second)
      : this.awake(first) && this.awake(second);
    return bothWork && this.open(first, second) && this.open(second, first) &&
      (first === second || !this.#isClosed(first) || !this.#isClosed(second));
  }
  /** Whether one host can open a connection to a port of the service on the other. */
  connects(from: string, to: string): boolean {
    return this.linked(from, to) && (from === to || !this.#isClosed(to));
  }
  /** Since when the network has not allowed such a connection; Infinity if it does. */
  blockedSince(from: string, to: string): number {
    const since = [this.#cut.get(`${from}>${to}`), this.#cut.get(`${to}>${from}`), this.host(to).closedSince];
    return Math.min(...since.map((at) => at ?? Infinity));
  }
  #isClosed(name: string): boolean {
    return this.hosts.get(name)?.closedSince !== undefined;
  }

  // ---- what the members report ---------------------------------------------------------------------------------------

  elected(peer: SimulatedPeer): void {
    this.tell(peer.host, `leads ${peer.disk.realm} in term ${peer.disk.term}`);
    this.lastElection = this.time.now;
    if (peer.disk.pristine) return;
    peer.members.forEach((member) => member.peerUrls.forEach((url) => this.recorded.add(url)));
    const other = this.leaders().find((l) => l.disk.realm !== peer.disk.realm);
    if (other !== undefined) {
      this.violate(
        "never two clusters",
        `${peer.host} leads ${peer.disk.realm}, ${other.host} ${other.disk.realm}`,
      );
    }
    const safe = this.acknowledged;
    if (safe === undefined || this.acknowledgedIn !== peer.disk.realm) return;
    if (!this.isCopy(this.host(peer.host))) {
      this.violate(
        "no acknowledged write is lost",
        `${peer.host} leads without the write at index ${safe.index} of term ${safe.term}`,
      );
    }
  }
  /** Whether the host's disk holds every acknowledged write. */
  isCopy(host: Host): boolean {
    const { disk } = host.volume;
    const safe = this.acknowledged;
    if (disk === undefined || disk.pristine || disk.damage !== undefined) return false;
    return safe === undefined || holds(disk.log, safe);
  }

  // ---- processes ---------------------------------------------------------------------------------------------------

  /** Starts the unit, as systemd would. */
  start(host: Host): boolean {
    if (host.fence || !host.unit.loaded || !host.up) return false;
    if (host.process) return true;
    const turn = ++host.turn;
    host.unit = { ...host.unit, active: "activating", result: "success" };
    // systemd reads the environment file before the process is there.
    host.told = new Map([...host.env, ...host.marks.get("first") ?? []]);
    host.startedAt = this.time.now;
    host.lastError = undefined;
    const tookMs = this.random.int(60, 260) + host.loadsMs;
    host.loadedAt = this.time.now + host.loadsMs;
    this.#limit(host);
    if (tookMs === Infinity) return true;
    this.time.after(tookMs, () => {
      if (host.turn === turn && host.up) this.#boot(host);
    });
    return true;
  }

  /** If the service reports its readiness, systemd kills a start that exceeds the unit's current time limit. */
  #limit(host: Host): void {
    if (!this.cluster.notifies) return;
    const { turn } = host;
    this.time.after(Math.max(1_000, host.startedAt + host.limitMs - this.time.now), () => {
      this.cluster.catchUp();
      if (host.turn !== turn || !host.up || host.peer?.ready || host.servesAlone) return;
      if (host.frozen || this.time.now - host.startedAt < host.limitMs) return this.#limit(host);
      this.tell(host.name, "its start is ended: it takes too long");
      this.lastFault = this.time.now;
      this.end(host, "timeout");
    });
  }

  /** Ends the process, and records the result that systemd reports for it. */
  end(host: Host, result: "success" | "exit-code" | "signal" | "timeout"): void {
    const turn = ++host.turn;
    this.cluster.change(() => {
      if (host.peer !== undefined) this.cluster.gone(host.peer);
      host.peer = undefined;
      host.suspended = false;
    });
    host.unit = { ...host.unit, active: result === "success" ? "inactive" : "failed", result };
    if (!host.returns) return;
    this.time.after(this.cluster.restartDelayMs?.(host) ?? 1_000, () => {
      if (host.turn !== turn) return;
      host.restarts++;
      this.start(host);
    });
  }

  /** A member has learned of its removal, and its process exits. */
  expel(peer: SimulatedPeer, called: string): void {
    const host = this.host(peer.host);
    this.tell(peer.host, `${called} was removed, its process ends`);
    host.peer = undefined;
    host.turn++;
    host.unit = { ...host.unit, active: "inactive", result: "success" };
  }

  #boot(host: Host): void {
    if (host.full) return this.#exits(host, "no space left on device");
    if (host.broken !== undefined) return this.#exits(host, host.broken);
    if (this.staleAddressOn(host) !== undefined) return this.#exits(host, "cannot assign requested address");
    const damage = host.volume.disk?.damage;
    if (damage !== undefined) return this.#exits(host, damage.proof === "none" ? "panic" : DAMAGE_ERROR);
    const wasEmpty = host.volume.disk === undefined || this.cluster.blank(host.volume.disk);
    const found = this.cluster.open(host);
    if (typeof found === "string") return this.#exits(host, found);
    if (startsOwnCluster(this, host, found, wasEmpty)) return;
    this.tell(host.name, `runs as member ${found.memberId} of ${found.realm}`);
    judgeBoot(this, host, found);
    host.wasServedWithout = false;
    this.cluster.change(() => {
      host.peer = this.cluster.run(host, found);
      host.unit = { ...host.unit, active: "activating" };
    });
  }
  #exits(host: Host, why: string): void {
    this.tell(host.name, `exits: ${why}`);
    this.end(host, "exit-code");
    host.lastError = why;
  }

  /** The running leaders that have a majority, without the default instances of packages. */
  leaders(): readonly SimulatedPeer[] {
    return [...this.cluster.peers].filter((peer) =>
      peer.reigns && !peer.disk.pristine && this.awake(peer.host)
    );
  }
  /** The member list, as the most advanced leader has it. */
  record(): readonly RecordedMember[] | undefined {
    this.cluster.catchUp();
    return [...this.leaders()].sort((first, second) => second.disk.term - first.disk.term)[0]?.members;
  }
}
