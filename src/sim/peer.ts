/**
 * A simulated member: its log, its disk and its process. Every service has the same kind of log: entries are ordered by
 * term (ZooKeeper: epoch) and index, and the newest one has the member list.
 *
 * @module
 */
import type { RecordedMember } from "../model/facts/node.ts";
import type { Random } from "./random.ts";

export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly prev: Entry | undefined;
  readonly config: readonly RecordedMember[];
  /** Data that a playbook itself has stored in the service, such as ZooKeeper's znode `/quorate`. */
  readonly note?: string;
}
export const emptyLog: Entry = { term: 0, index: 0, prev: undefined, config: [] };

/** The next entry of a log. It keeps the previous entry's `note`, unless it has its own. */
export const following = (prev: Entry, term: number, config = prev.config, note = prev.note): Entry => ({
  term,
  index: prev.index + 1,
  prev,
  config,
  ...(note === undefined ? {} : { note }),
});

/** Whether `log` contains `entry`, and so all entries before it. */
export function holds(log: Entry, entry: Entry): boolean {
  let at: Entry | undefined = log;
  while (at !== undefined && at.index > entry.index) at = at.prev;
  return at === entry || entry === emptyLog;
}

/** Acknowledged writes that are missing in a member's data, although its log goes on after them. A copy of the data lacks them too. */
export interface Gap {
  readonly name: string;
  readonly since: number;
  /** An ordinary check can see the gap, without a hash of all data. */
  readonly shows: boolean;
}

/** Why the service cannot use its data. */
export interface Damage {
  /** Where an error proves the damage: in the log of a failed start, in every check, or nowhere. */
  readonly proof: "start" | "check" | "none";
  /** The data no longer shows which member it belongs to. */
  readonly nameless: boolean;
}

/** What a member has written to its disk. */
export interface Disk {
  /** Empty if no file names its cluster. */
  clusterId: string;
  readonly memberId: string;
  /**
   * Identifies the disk's history. Members of one realm can communicate. Cluster ids are not enough for that, because a
   * package's default has the same ids on every host.
   */
  realm: string;
  term: number;
  log: Entry;
  commit: Entry;
  /** Settings that are stored with the data, and apply from its first start. */
  brings?: ReadonlyMap<string, string> | undefined;
  /** Log and data were on two disks, and one of these is lost. */
  readonly torn?: true;
  gaps?: readonly Gap[] | undefined;
  damage?: Damage | undefined;
  /** The data is a package's default: one member on localhost, to which no client has ever written. */
  readonly pristine: boolean;
}

/** The data of a member that has committed all of this log. */
export function diskWith(log: Entry, clusterId: string, memberId: string, realm = clusterId): Disk {
  return { clusterId, memberId, realm, term: log.term, log, commit: log, pristine: false };
}

/** How long a joining member needs to fetch the leader's data. */
export const drawFetchMs = (random: Random): number =>
  random.weighted([[6, 300], [2, 2_000], [1, 9_000]]) ?? 0;

/** A running process of the service. */
export class SimulatedPeer {
  leads = false;
  /** As a follower, the process answers requests, but stores no entry. */
  cannotLog = false;
  /** The leader that it follows, by id. */
  leader: string | undefined;
  hearing = false;
  heard: number;
  lostSince: number | undefined;
  fetchedAt: number | undefined;
  /** The followers that have reported the end of their logs to this leader. */
  readonly followers = new Set<string>();
  /** The process has known a leader at least once, so systemd reports its unit as active. */
  ready = false;
  /** For each other member: since when this process has had a connection to it, and since when that member has been silent. */
  readonly contacts = new Map<string, { readonly since: number; silent: number | undefined }>();

  constructor(
    readonly host: string,
    readonly disk: Disk,
    /** The time from which it accepts connections. */
    readonly listensAt: number,
    /** The time at which an empty member has fetched the data, if it reaches the leader. */
    readonly fetchMs: number,
    public patience: number,
  ) {
    this.heard = listensAt;
  }
  /** Whether this process leads, and has a majority. */
  get reigns(): boolean {
    return this.leads && this.lostSince === undefined;
  }
  get id(): string {
    return this.disk.memberId;
  }
  get members(): readonly RecordedMember[] {
    return this.disk.commit.config;
  }
  /** The members whose votes this process counts: the member list, unless each process has its own list. */
  get electorate(): readonly RecordedMember[] {
    return this.members;
  }
}

export const votersOf = (config: readonly RecordedMember[]): readonly RecordedMember[] =>
  config.filter((member) => member.role === "voter");
export const isVoter = (config: readonly RecordedMember[], id: string): boolean =>
  config.some((member) => member.id === id && member.role === "voter");
export const majority = (config: readonly RecordedMember[], of: readonly SimulatedPeer[]): boolean =>
  of.filter((peer) => isVoter(config, peer.id)).length > votersOf(config).length / 2;
/** Whether the log that ends at `one` is more advanced than the log that ends at `other`. */
export const newer = (one: Entry, other: Entry): boolean =>
  one.term > other.term || (one.term === other.term && one.index > other.index);
