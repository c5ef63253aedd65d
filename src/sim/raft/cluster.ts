/**
 * What every simulated Raft service has in common: etcd, and the default model of a custom plugin.
 *
 * @module
 */
import type { RecordedMember, ServiceView } from "../../model/facts/node.ts";
import { known } from "../../model/facts/tri.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { judgeMemberChange } from "../checks/member_changes.ts";
import type { Host } from "../host.ts";
import { countOf } from "../inspections.ts";
import { Cluster, noAnswer } from "../model.ts";
import {
  type Disk,
  diskWith,
  drawFetchMs,
  emptyLog,
  type Entry,
  following,
  isVoter,
  SimulatedPeer,
} from "../peer.ts";
import { idOf } from "../random.ts";
import { Raft, type RaftMedium } from "./protocol.ts";

export abstract class RaftCluster extends Cluster implements RaftMedium {
  readonly returnsEmpty = false;
  readonly consensus: Raft = new Raft(this);
  abstract readonly exitsWhenRemoved: boolean;
  protected fetchMs = drawFetchMs;
  /** The first entry of each cluster's log, which all of its founders share. */
  readonly #firstEntries = new Map<string, Entry>();

  nameOf(host: string): Pick<RecordedMember, "name" | "clientUrls"> {
    return { name: host, clientUrls: [this.world.model.clientUrl(this.world.host(host).node)] };
  }
  blank({ log }: Disk): boolean {
    return log === emptyLog;
  }
  votesEmpty(): boolean {
    return false;
  }
  stored(_: Host, { commit }: Disk): readonly RecordedMember[] {
    return commit.config;
  }
  started(member: RecordedMember): boolean {
    return member.name !== "";
  }
  protected launch(host: Host, disk: Disk): SimulatedPeer {
    const { random, time } = this.world;
    const patience = 1_000 + random.int(0, 1_000);
    return new SimulatedPeer(host.name, disk, time.now + 50, this.fetchMs(random), patience);
  }

  /** The data that a founding member of a new cluster creates at its first start. */
  protected founderDisk(founders: readonly RecordedMember[], memberId: string): Disk {
    const realm = realmOf(founders);
    const log = this.#firstEntries.get(realm) ??
      { term: 1, index: founders.length, prev: undefined, config: founders };
    this.#firstEntries.set(realm, log);
    return diskWith(log, realm, memberId);
  }

  /** What a member reports about itself once it has known a leader. */
  servingView(peer: SimulatedPeer): ServiceView {
    const { disk } = peer;
    const leader = this.leaderOf(peer);
    const follows = peer.leads || peer.hearing || this.world.time.now - peer.heard < 1_000;
    const readTimesOut = leader === undefined && follows;
    const readOfVoter = readTimesOut ? "unknown" : known(leader !== undefined);
    const role = isVoter(peer.members, peer.id) && disk.log !== emptyLog ? "voter" : "learner";
    return {
      ...noAnswer,
      identity: { clusterId: disk.clusterId, memberId: disk.memberId },
      linearizable: role === "learner" ? "no" : readOfVoter,
      local: known(follows),
      members: peer.members,
      leaderId: follows ? peer.leader : undefined,
      role,
      term: BigInt(disk.term),
      index: BigInt(disk.commit.index),
      ...leader && knowsCommit(leader.disk) && { committed: { index: String(leader.disk.commit.index) } },
      fingerprints: [{ at: `index ${disk.commit.index}`, is: `revision ${countOf(disk)}` }],
      version: this.programs.of(peer),
    };
  }

  /** Changes the member list; true once that is committed. The change is judged if a run (`by`) has asked for it. */
  reconfigure(
    leader: SimulatedPeer,
    next: readonly RecordedMember[],
    what: string,
    by: RunHistory | undefined,
  ): boolean {
    const { world } = this;
    next.forEach((member) => member.peerUrls.forEach((url) => world.recorded.add(url)));
    const names = next.map((member) => `${member.name || "?"}${member.role === "learner" ? "*" : ""}`);
    world.tell(leader.host, `${what}: ${names.join(" ")}`);
    if (by !== undefined) judgeMemberChange(world, by, what, leader, leader.members, next);
    return this.consensus.propose(leader, next);
  }

  /** The process of a member, if it has the leader's whole log and can reach the leader. */
  inSync(leader: SimulatedPeer, id: string | undefined): SimulatedPeer | undefined {
    const peer = [...this.peers].find((peer) => peer.id === id && peer.disk.realm === leader.disk.realm);
    return peer?.disk.log === leader.disk.log && this.linked(peer.host, leader.host) ? peer : undefined;
  }
}

/** The id of the cluster that these members would form. */
export const realmOf = (founders: readonly RecordedMember[]): string =>
  idOf(founders.map((member) => member.id).sort().join());

/** A voter that has not started yet, so that the member list lacks its name. */
export function newVoter(id: string, url: string): RecordedMember {
  return { id, name: "", role: "voter", peerUrls: [url], clientUrls: [] };
}

/** The data of a recovered cluster: the whole log is committed, and its only voter has new ids. */
export function successorOf(log: Entry, url: string, token: string): Disk {
  const memberId = idOf(`${url} ${token}`);
  return diskWith(following(log, log.term + 1, [newVoter(memberId, url)]), idOf(memberId), memberId);
}

/** A new leader learns what is committed only once it has committed an entry itself. Until then, it reports no position. */
const knowsCommit = ({ commit, log, term }: Disk): boolean => commit === log || commit.term === term;
