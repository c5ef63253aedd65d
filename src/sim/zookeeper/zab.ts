/**
 * ZooKeeper's atomic broadcast, as far as servers of an ensemble can feel it: leaders that are elected by those who find
 * no leader, each by the newest list of servers that it has itself; histories that a new leader brings to all who follow
 * it; entries that count once a majority holds them, of the old list and of the new one while a list is changed. What is
 * unreachable, frozen or dead takes no part. Messages are not modelled: whoever follows a leader has what the leader has.
 *
 * Left out: `zoo.cfg.dynamic.next` of a server that has lost its data.
 *
 * @module
 */
import type { RecordedMember } from "../../model/node.ts";
import { type Disk, emptyLog, type Entry, following, isVoter, majority, newer, Peer } from "../peer.ts";
import { type BaseMedium, Elections } from "../consensus.ts";

export type List = readonly RecordedMember[];

/** What an ensemble asks of the world, and tells it. */
export interface Medium extends BaseMedium {
  /** The list that a server has been told, which it keeps beside its configuration, not with its data. */
  listed(server: Server): void;
  /** It has all that its leader has, for the first time since it was started. */
  synced(server: Server): void;
  /** As lists name it. */
  addressOf(host: string): string;
  /** Its history was of another ensemble, and is thrown away for the leader's. */
  overwritten(server: Server, leader: Server): void;
}

/** How long a silent leader is followed, or a leader without a majority goes on. */
export const SILENT_MS = 2_000;
/** `syncLimit` ticks: so long a follower that says nothing counts as in sync with its leader. */
const SYNC_MS = 10_000;

/** A running server. */
export class Server extends Peer {
  /** While it leads: it has brought its history to a majority since it was elected. */
  established = false;
  follows: Server | undefined;

  constructor(
    host: string,
    disk: Disk,
    listensAt: number,
    fetchMs: number,
    patience: number,
    /** The newest list in force that it has heard of; where lists are fixed, the one that it was started with. */
    public list: List,
    /** What its ensemble has written down as its list, where it does that: by the history that it has. */
    readonly recorded: (own: Server) => List | undefined,
    /** It had data when it was started, or may make an empty database of its own. */
    readonly made: boolean,
  ) {
    super(host, disk, listensAt, fetchMs, patience);
  }
  /** FastLeaderElection leaves out whoever says that it has nothing at all. */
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

export class Zab extends Elections<Server, Medium> {
  protected readonly timeoutMs = SILENT_MS;
  /** The transaction that brought a list; a list that was only ever in a file has none. */
  readonly #versions = new WeakMap<List, number>();

  /** `fixed`: each server goes by the list that it was started with, and none travels. */
  constructor(medium: Medium, readonly fixed = false) {
    super(medium);
  }

  versionOf(list: List): number {
    return this.#versions.get(list) ?? 0;
  }
  /** A list from a file. */
  read(list: List, version: number): List {
    if (version > 0) this.#versions.set(list, version);
    return list;
  }

  /** Who leads this server, and still has a majority, as far as it can hear it. */
  leaderOf(peer: Peer): Server | undefined {
    this.catchUp();
    const s = [...this.peers].find((x) => x === peer);
    const leader = s?.leads ? s : s?.hearing ? s.follows : undefined;
    return leader?.reigns && (leader === s || s?.disk.log === leader.disk.log) ? leader : undefined;
  }

  /** Appends to a leader's history: true when a majority holds it. */
  propose(leader: Server, next: { readonly list?: List; readonly note?: string } = {}): boolean {
    const { disk } = leader;
    const entry = following(disk.log, disk.term, next.list ?? disk.log.config, next.note);
    if (next.list !== undefined) this.#versions.set(next.list, zxidOf(entry));
    this.change(() => {
      disk.log = entry;
    });
    return disk.commit.index >= entry.index;
  }

  /** A list is being changed already: a second change has to wait. */
  changing(leader: Server): boolean {
    return this.versionOf(leader.disk.log.config) > this.versionOf(leader.list);
  }

  /** Leader.isQuorumSynced: a majority of these voters follows and is in sync; observers do not count, silent ones do. */
  inSync(leader: Server, list: List): boolean {
    const { now } = this.medium.world.time;
    const observes = (server: Server) => leader.list.some((m) => m.id === server.id && m.role !== "voter");
    const able = [...this.peers].filter((s) =>
      s === leader || (s.follows === leader && !observes(s) && s.disk.log === leader.disk.log &&
        (this.linked(s, leader) || now - s.heard < SYNC_MS))
    );
    return majority(list, able);
  }

  /** The lists by which it counts a majority: the one in force, and the one that was proposed last. */
  #views(server: Server): readonly List[] {
    const { config } = server.disk.log;
    if (this.fixed) return [server.list];
    return this.versionOf(config) > this.versionOf(server.list) ? [server.list, config] : [server.list];
  }
  /** A static server that its own list makes an observer neither votes nor acknowledges, whatever other lists say. */
  #holdsMajority(list: List, servers: readonly Server[]): boolean {
    return majority(list, this.fixed ? servers.filter((s) => isVoter(s.list, s.id)) : servers);
  }
  #counts(server: Server, id: string): boolean {
    return this.#views(server).some((list) => isVoter(list, id));
  }
  /** A leader is reached at the address that one's own list has for it. */
  #reaches(server: Server, leader: Server): boolean {
    return !this.fixed ||
      server.list.some((m) => m.id === leader.id && m.peerUrls.includes(this.medium.addressOf(leader.host)));
  }
  #takes(server: Server, list: List): void {
    if (this.fixed || this.versionOf(list) <= this.versionOf(server.list)) return;
    server.list = list;
    this.medium.listed(server);
  }

  protected stir(now: number): void {
    const { medium } = this;
    for (;;) {
      const up = [...this.peers].filter((s) => s.listensAt <= now && medium.world.awake(s.host));
      for (const s of this.peers) s.hearing = false;
      const leaders = up.filter((s) => s.leads).sort((a, b) => b.disk.term - a.disk.term);
      this.#gossip(up, now);
      for (const s of up) if (!s.leads) s.follows = this.#leaderFor(s, leaders) ?? s.follows;
      if (leaders.some((l) => this.#lead(l, up, now))) continue;
      const candidate = up.find((s) =>
        !s.leads && !s.hearing && now >= s.heard + s.patience && this.mayStand(s)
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
    const near = leaders.filter((l) => this.linked(server, l));
    return near.find((l) => l === server.follows) ??
      near.find((l) =>
        this.#counts(server, l.id) && this.#reaches(server, l) && l.disk.term >= server.disk.term &&
        this.#holdsMajority(server.list, [...this.peers].filter((q) => q === l || q.follows === l))
      );
  }

  /** Who looks for a leader hears of newer lists from those that it asks, and from those that ask it. */
  #gossip(up: readonly Server[], now: number): void {
    if (this.fixed) return;
    const looking = up.filter((s) => !s.leads && now - s.heard >= SILENT_MS / 2);
    for (let heard = true; heard;) {
      heard = false;
      for (const s of looking) {
        const told = up.filter((q) =>
          q !== s && this.linked(s, q) && (this.#counts(s, q.id) || this.#counts(q, s.id)) &&
          this.versionOf(q.list) > this.versionOf(s.list)
        );
        for (const q of told) this.#takes(s, q.list);
        heard ||= told.length > 0;
      }
    }
  }

  /** One round of a leader; true when the world is to be looked at anew. */
  #lead(leader: Server, up: readonly Server[], now: number): boolean {
    const { disk } = leader;
    const group = up.filter((s) =>
      s === leader || (!s.leads && s.follows === leader && this.linked(s, leader))
    );
    const views = this.#views(leader);
    if (!views.every((list) => this.#holdsMajority(list, group))) return this.givesUp(leader, now);
    leader.lostSince = undefined;
    for (const s of group) {
      s.hearing = true;
      s.leader = leader.id;
      // How long it looked for a leader before says nothing about the next time.
      s.patience = Math.min(s.patience, SILENT_MS + 1_000);
      if (s === leader) continue;
      s.disk.term = disk.term;
      if (s.cannotLog || this.fetches(s, now)) continue;
      if (s.disk.realm !== disk.realm) {
        if (s.disk.log !== emptyLog) this.medium.overwritten(s, leader);
        s.disk.realm = disk.realm;
      }
      if (s.disk.log === emptyLog) s.disk.gaps = disk.gaps;
      s.disk.log = disk.log;
    }
    const holders = group.filter((s) => s.disk.log === disk.log);
    if (!views.every((list) => this.#holdsMajority(list, holders))) return false;
    for (const s of holders) {
      s.disk.commit = disk.log;
      if (!s.ready) this.medium.synced(s);
      s.ready = true;
      this.#takes(s, disk.log.config);
    }
    if (!leader.established) {
      leader.established = true;
      this.medium.elected(leader);
    }
    if (isVoter(leader.list, leader.id)) return false;
    this.#giveWay(leader, holders, now);
    return true;
  }

  /** The list that is in force now does not name the leader as a voter: those of it who are in sync elect another. */
  #giveWay(leader: Server, holders: readonly Server[], now: number): void {
    this.stepDown(leader, now);
    const heir = holders.find((s) => isVoter(s.list, s.id));
    for (const s of holders) {
      if (s === leader) continue;
      s.hearing = false;
      s.follows = undefined;
      s.heard = now - SILENT_MS;
      s.patience = SILENT_MS + this.medium.world.random.int(200, 900) + (s === heir ? 0 : 1_000);
    }
  }

  /** FastLeaderElection: votes go to the newest history, then to the highest id, among those whom the voter's list knows. */
  #stand(server: Server, up: readonly Server[], now: number): boolean {
    const looking = up.filter((q) =>
      q === server || (!q.leads && !q.hearing && q.votes && now - q.heard >= SILENT_MS / 2)
    );
    const near = (a: Server) =>
      looking.filter((b) => b === a || (this.linked(a, b) && this.#counts(a, b.id) && this.#counts(b, a.id)));
    const votesFor = (a: Server) =>
      near(a).filter((b) => isVoter(b.list, b.id)).reduce((best, b) => better(b, best) ? b : best, server);
    const supporters = near(server).filter((q) => votesFor(q) === server);
    if (
      votesFor(server) !== server ||
      !this.#views(server).every((list) => this.#holdsMajority(list, supporters))
    ) {
      return false;
    }
    const { disk } = server;
    disk.term = Math.max(...supporters.map((q) => q.disk.term)) + 1;
    const newest = !this.fixed && this.versionOf(disk.log.config) > this.versionOf(server.list);
    const list = newest ? disk.log.config : server.list;
    disk.log = following(disk.log, disk.term, list);
    if (!this.fixed && this.versionOf(list) === 0) this.#versions.set(list, zxidOf(disk.log));
    server.leads = true;
    server.established = false;
    server.lostSince = undefined;
    server.follows = undefined;
    for (const q of supporters) {
      if (q === server || !this.#reaches(q, server)) continue;
      q.follows = server;
      q.disk.term = disk.term;
    }
    return true;
  }

  protected mayStand(server: Server): boolean {
    return server.votes && isVoter(server.list, server.id);
  }
}

/** A transaction's id: its epoch, and its place. */
export const zxidOf = (entry: Entry): number => entry.term * 2 ** 32 + entry.index;

const better = (a: Server, b: Server): boolean =>
  newer(a.disk.log, b.disk.log) || (!newer(b.disk.log, a.disk.log) && Number(a.id) > Number(b.id));
