/**
 * A model of ZooKeeper's atomic broadcast. Servers without a leader elect one, each with its own newest list. A new leader
 * copies its history to its followers. An entry commits on a majority, and during a reconfiguration on majorities of both
 * lists. Unreachable, frozen and dead servers take no part. Messages are not modelled: a follower has its leader's log.
 * Also left out: `zoo.cfg.dynamic.next` of a server that has lost its data.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import {
  type Disk,
  emptyLog,
  type Entry,
  following,
  isVoter,
  majority,
  newer,
  SimulatedPeer,
} from "../peer.ts";
import { type BaseMedium, Elections } from "../consensus.ts";

export type List = readonly RecordedMember[];

/** What the protocol needs from the simulated service. */
export interface ZabMedium extends BaseMedium {
  /** The list that a server has received. It is stored beside the config, not with the data. */
  listed(server: Server): void;
  /** Is called when a server has all of its leader's data for the first time since its start. */
  synced(server: Server): void;
  /** The address of a host, as the lists of servers have it. */
  addressOf(host: string): string;
  /** Is called when a server discards the history of another ensemble, and takes the leader's. */
  overwritten(server: Server, leader: Server): void;
}

/** How long a server follows a silent leader, and how long a leader continues without a majority. */
export const SILENT_MS = 2_000;
/** `syncLimit` ticks: a silent follower counts as in sync for this long. */
const SYNC_MS = 10_000;

/** A running server. */
export class Server extends SimulatedPeer {
  /** This leader has copied its history to a majority since its election. */
  established = false;
  follows: Server | undefined;

  constructor(
    host: string,
    disk: Disk,
    listensAt: number,
    fetchMs: number,
    patience: number,
    /** The newest committed list that it knows. A static server keeps the list that it started with. */
    public list: List,
    /** The list in `/quorate`, according to this server's history. */
    readonly recorded: (own: Server) => List | undefined,
    /** The server had data when it was started, or may create an empty database. */
    readonly made: boolean,
  ) {
    super(host, disk, listensAt, fetchMs, patience);
  }
  /** FastLeaderElection ignores a server that reports no database. */
  get votes(): boolean {
    return this.made || this.disk.log !== emptyLog;
  }
  override get members(): List {
    return this.recorded(this) ?? this.list;
  }
  override get electorate(): List {
    return this.list;
  }
  override get reigns(): boolean {
    return super.reigns && this.established;
  }
}

export class Zab extends Elections<Server, ZabMedium> {
  protected readonly timeoutMs = SILENT_MS;
  /** The version of each list: the transaction that introduced it. A list that was only ever in a file has no version. */
  readonly #versions = new WeakMap<List, number>();

  /** `fixed`: the lists are static, so the servers do not exchange them. */
  constructor(medium: ZabMedium, readonly fixed = false) {
    super(medium);
  }

  versionOf(list: List): number {
    return this.#versions.get(list) ?? 0;
  }
  /** Registers a list that was read from a file, with its version. */
  read(list: List, version: number): List {
    if (version > 0) this.#versions.set(list, version);
    return list;
  }

  /** The leader of this server, if the server reaches it and it has a majority. */
  leaderOf(peer: SimulatedPeer): Server | undefined {
    this.catchUp();
    const server = [...this.peers].find((other) => other === peer);
    if (server === undefined || !(server.leads || server.hearing)) return undefined;
    const leader = server.leads ? server : server.follows;
    return leader?.reigns && server.disk.log === leader.disk.log ? leader : undefined;
  }

  /** Appends an entry to a leader's history. True if a majority holds the entry. */
  propose(leader: Server, next: { readonly list?: List; readonly note?: string } = {}): boolean {
    const { disk } = leader;
    const entry = following(disk.log, disk.term, next.list ?? disk.log.config, next.note);
    if (next.list !== undefined) this.#versions.set(next.list, zxidOf(entry));
    this.change(() => {
      disk.log = entry;
    });
    return disk.commit.index >= entry.index;
  }

  /** Whether a reconfiguration is in progress. A second one has to wait for it. */
  changing(leader: Server): boolean {
    return this.versionOf(leader.disk.log.config) > this.versionOf(leader.list);
  }

  /** Leader.isQuorumSynced: a majority of these voters follows and is in sync; observers do not count, silent ones do. */
  inSync(leader: Server, list: List): boolean {
    const { now } = this.medium.world.time;
    const observes = (server: Server) =>
      leader.list.some((member) => member.id === server.id && member.role !== "voter");
    const able = [...this.peers].filter((server) =>
      server === leader ||
      (server.follows === leader && !observes(server) && server.disk.log === leader.disk.log &&
        (this.linked(server, leader) || now - server.heard < SYNC_MS))
    );
    return majority(list, able);
  }

  /** The lists in each of which a server needs a majority: the list in force, and the one that was proposed last. */
  #views(server: Server): readonly List[] {
    const { config } = server.disk.log;
    if (this.fixed) return [server.list];
    return this.versionOf(config) > this.versionOf(server.list) ? [server.list, config] : [server.list];
  }
  /** A static server that its own list makes an observer neither votes nor acknowledges, whatever other lists say. */
  #holdsMajority(list: List, servers: readonly Server[]): boolean {
    return majority(list, this.fixed ? servers.filter((server) => isVoter(server.list, server.id)) : servers);
  }
  #counts(server: Server, id: string): boolean {
    return this.#views(server).some((list) => isVoter(list, id));
  }
  /** Whether the server reaches the leader. It connects to the address that its own list has for that leader. */
  #reaches(server: Server, leader: Server): boolean {
    return !this.fixed ||
      server.list.some((member) =>
        member.id === leader.id && member.peerUrls.includes(this.medium.addressOf(leader.host))
      );
  }
  #takes(server: Server, list: List): void {
    if (this.fixed || this.versionOf(list) <= this.versionOf(server.list)) return;
    server.list = list;
    this.medium.listed(server);
  }

  protected stir(now: number): void {
    const { medium } = this;
    for (;;) {
      const up = [...this.peers].filter((server) =>
        server.listensAt <= now && medium.world.awake(server.host)
      );
      for (const server of this.peers) server.hearing = false;
      const leaders = up.filter((server) => server.leads).sort((one, other) =>
        other.disk.term - one.disk.term
      );
      this.#gossip(up, now);
      for (const server of up) {
        if (!server.leads) server.follows = this.#leaderFor(server, leaders) ?? server.follows;
      }
      if (leaders.some((candidate) => this.#lead(candidate, up, now))) continue;
      const candidate = up.find((server) =>
        !server.leads && !server.hearing && now >= server.heard + server.patience && this.mayStand(server)
      );
      if (candidate === undefined) break;
      if (!this.#stand(candidate, up, now)) {
        candidate.patience = now - candidate.heard + medium.world.random.int(300, 900);
      }
    }
    this.due = this.nextDue(now);
  }

  /**
   * A server keeps its leader as long as it hears it. Else it follows the newest server that is a voter in its own list and
   * that a majority of this list follows (FastLeaderElection). It does not follow a leader whose epoch is older than the one
   * that it has accepted (Learner.registerWithLeader).
   */
  #leaderFor(server: Server, leaders: readonly Server[]): Server | undefined {
    const near = leaders.filter((candidate) => this.linked(server, candidate));
    return near.find((candidate) => candidate === server.follows) ??
      near.find((candidate) =>
        this.#counts(server, candidate.id) && this.#reaches(server, candidate) &&
        candidate.disk.term >= server.disk.term &&
        this.#holdsMajority(
          server.list,
          [...this.peers].filter((other) => other === candidate || other.follows === candidate),
        )
      );
  }

  /** During an election, newer lists spread in both directions. */
  #gossip(up: readonly Server[], now: number): void {
    if (this.fixed) return;
    const looking = up.filter((server) => !server.leads && now - server.heard >= SILENT_MS / 2);
    for (let heard = true; heard;) {
      heard = false;
      for (const server of looking) {
        const told = up.filter((other) =>
          other !== server && this.linked(server, other) &&
          (this.#counts(server, other.id) || this.#counts(other, server.id)) &&
          this.versionOf(other.list) > this.versionOf(server.list)
        );
        for (const other of told) this.#takes(server, other.list);
        heard ||= told.length > 0;
      }
    }
  }

  /** One round of a leader; true if another round is needed. */
  #lead(leader: Server, up: readonly Server[], now: number): boolean {
    const { disk } = leader;
    const group = up.filter((server) =>
      server === leader || (!server.leads && server.follows === leader && this.linked(server, leader))
    );
    const views = this.#views(leader);
    if (!views.every((list) => this.#holdsMajority(list, group))) return this.givesUp(leader, now);
    leader.lostSince = undefined;
    for (const server of group) {
      server.hearing = true;
      server.leader = leader.id;
      // Reset the server's timeout, because the length of its last search for a leader says nothing about the next one.
      server.patience = Math.min(server.patience, SILENT_MS + 1_000);
      if (server === leader) continue;
      server.disk.term = disk.term;
      if (server.cannotLog || this.fetches(server, now)) continue;
      if (server.disk.realm !== disk.realm) {
        if (server.disk.log !== emptyLog) this.medium.overwritten(server, leader);
        server.disk.realm = disk.realm;
      }
      if (server.disk.log === emptyLog) server.disk.gaps = disk.gaps;
      server.disk.log = disk.log;
    }
    const holders = group.filter((server) => server.disk.log === disk.log);
    if (!views.every((list) => this.#holdsMajority(list, holders))) return false;
    for (const server of holders) {
      server.disk.commit = disk.log;
      if (!server.ready) this.medium.synced(server);
      server.ready = true;
      this.#takes(server, disk.log.config);
    }
    if (!leader.established) {
      leader.established = true;
      this.medium.elected(leader);
    }
    if (isVoter(leader.list, leader.id)) return false;
    this.#giveWay(leader, holders, now);
    return true;
  }

  /** The committed list no longer has the leader as a voter, so its synchronized voters elect another. */
  #giveWay(leader: Server, holders: readonly Server[], now: number): void {
    this.stepDown(leader, now);
    const heir = holders.find((server) => isVoter(server.list, server.id));
    for (const server of holders) {
      if (server === leader) continue;
      server.hearing = false;
      server.follows = undefined;
      server.heard = now - SILENT_MS;
      server.patience = SILENT_MS + this.medium.world.random.int(200, 900) + (server === heir ? 0 : 1_000);
    }
  }

  /**
   * As in FastLeaderElection, a server votes for the newest history, and then for the highest id, among the servers in its
   * own list.
   */
  #stand(server: Server, up: readonly Server[], now: number): boolean {
    const looking = up.filter((other) =>
      other === server ||
      (!other.leads && !other.hearing && other.votes && now - other.heard >= SILENT_MS / 2)
    );
    const near = (one: Server) =>
      looking.filter((other) =>
        other === one ||
        (this.linked(one, other) && this.#counts(one, other.id) && this.#counts(other, one.id))
      );
    const votesFor = (one: Server) =>
      near(one).filter((other) => isVoter(other.list, other.id)).reduce(
        (best, other) => better(other, best) ? other : best,
        server,
      );
    const supporters = near(server).filter((other) => votesFor(other) === server);
    if (
      votesFor(server) !== server ||
      !this.#views(server).every((list) => this.#holdsMajority(list, supporters))
    ) {
      return false;
    }
    const { disk } = server;
    disk.term = Math.max(...supporters.map((other) => other.disk.term)) + 1;
    const newest = !this.fixed && this.versionOf(disk.log.config) > this.versionOf(server.list);
    const list = newest ? disk.log.config : server.list;
    disk.log = following(disk.log, disk.term, list);
    if (!this.fixed && this.versionOf(list) === 0) this.#versions.set(list, zxidOf(disk.log));
    server.leads = true;
    server.established = false;
    server.lostSince = undefined;
    server.follows = undefined;
    for (const other of supporters) {
      if (other === server || !this.#reaches(other, server)) continue;
      other.follows = server;
      other.disk.term = disk.term;
    }
    return true;
  }

  protected mayStand(server: Server): boolean {
    return server.votes && isVoter(server.list, server.id);
  }
}

/** The zxid of an entry: its epoch in the high 32 bits, and its index in the low ones. */
export const zxidOf = (entry: Entry): number => entry.term * 2 ** 32 + entry.index;

const better = (one: Server, other: Server): boolean =>
  newer(one.disk.log, other.disk.log) ||
  (!newer(other.disk.log, one.disk.log) && Number(one.id) > Number(other.id));
