/**
 * Simulates etcd. A member starts as `new` or `existing`, according to its settings, and `etcdctl` changes the member
 * list.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import type { Commands } from "../model.ts";
import { type Disk, diskWith, emptyLog, type SimulatedPeer, votersOf } from "../peer.ts";
import { idOf } from "../random.ts";
import type { World } from "../world.ts";
import { commandsOf } from "./commands.ts";
import { changeByHand, form } from "./operator.ts";
import { newVoter, RaftCluster, realmOf } from "../raft/cluster.ts";
import { EtcdPrograms } from "./programs.ts";
import { endsOn, minorOf, type SimulatedUpgrade, tooOld, upgrades, usersDiffer } from "./versions.ts";
import { detailsOf, viewOf } from "./view.ts";
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";

const TOO_OLD = "incompatible with current running cluster";

export class Etcd extends RaftCluster {
  readonly called = "etcd";
  readonly notifies: boolean = true;
  readonly handsOver = true;
  readonly exitsWhenRemoved = true;
  /** The version that operators install in place of the first one, and the hosts on which they have done so. */
  upgrade: SimulatedUpgrade | undefined;
  readonly upgraded = new Set<string>();
  readonly programs: EtcdPrograms;

  /** `version`: the initial version on all hosts. */
  constructor(world: World, version: string, readonly passwords: boolean) {
    super(world);
    this.upgrade = world.random.pick(upgrades[version] ?? []);
    this.programs = new EtcdPrograms(version);
  }

  // ---- versions ----------------------------------------------------------------------------------------------------

  /** Why the version `next` cannot run on this host, whether the host joins or continues as a member with its data. */
  override unsuited(host: Host, next = this.installed(host)): string | undefined {
    this.catchUp();
    const leader = this.world.leaders()[0];
    if (leader === undefined) return undefined;
    const { disk } = host.volume;
    // A founder that has formed an empty cluster by mistake has the same member id in that cluster.
    const own =
      disk?.realm === leader.disk.realm && leader.members.some((member) => member.id === disk.memberId)
        ? disk
        : undefined;
    const others = [...this.peers].filter((peer) =>
      peer.host !== host.name && peer.disk.realm === leader.disk.realm
    )
      .map((peer) => this.programs.of(peer));
    if (own === undefined ? tooOld(next, others) : this.programs.unfit(own.realm, next)) return TOO_OLD;
    if (own === undefined && others.some((version) => minorOf(next) > minorOf(version) + 1)) {
      return "etcd does not support a member that is two minor versions ahead";
    }
    return this.passwords && usersDiffer(next, others)
      ? "members would come to differ in their users"
      : endsOn(
        next,
        own === undefined ? this.#oldest(leader.disk.realm) : this.#served(own),
        own?.log ?? emptyLog,
      );
  }
  /** The version that last ran on this data. For new data, it is the oldest version among the members. */
  #served(disk: Disk): string {
    return this.programs.lastOn(disk) ?? this.#oldest(disk.realm);
  }
  #oldest(realm: string): string {
    const all = [...this.peers].filter((peer) => peer.disk.realm === realm).map((peer) =>
      this.programs.of(peer)
    );
    return all.toSorted((one, other) => minorOf(one) - minorOf(other))[0] ?? this.programs.first;
  }
  /** The leader learns the version of each voter. Called for each write, and for each read of the cluster version. */
  agree(leader: SimulatedPeer): void {
    const voters = votersOf(leader.electorate);
    const up = [...this.peers].filter((peer) =>
      peer.disk.realm === leader.disk.realm && peer.ready && voters.some((member) => member.id === peer.id) &&
      (peer === leader || this.world.linked(peer.host, leader.host))
    );
    if (up.length === voters.length) this.programs.agree(leader.disk.realm, up);
  }

  // ---- callbacks of the protocol ----------------------------------------------------------------------------------------------

  override nameOf(name: string): Pick<RecordedMember, "name" | "clientUrls"> {
    const host = this.world.host(name);
    return {
      name: host.told?.get("ETCD_NAME") ?? name,
      clientUrls: [
        host.peer?.disk.pristine ? "http://localhost:2379" : this.world.model.clientUrl(host.node),
      ],
    };
  }

  // ---- processes ---------------------------------------------------------------------------------------------------

  override write(leader: SimulatedPeer): boolean {
    this.agree(leader);
    return this.consensus.propose(leader);
  }
  open(host: Host): Disk | string {
    const found = host.volume.disk ?? this.#firstStart(host);
    if (typeof found === "string") return found;
    host.volume.disk = found;
    if (!found.pristine && this.programs.unfit(found.realm, this.installed(host))) return TOO_OLD;
    const ends = found.pristine ? undefined : endsOn(this.installed(host), this.#served(found), found.log);
    if (ends !== undefined) return ends;
    // A leader that remembers the member's log sends it a commit index beyond the end of its empty log. Any other leader
    // counts the member's vote, although it has no data.
    const knows = (peer: SimulatedPeer) =>
      peer.leads && peer.disk.realm === found.realm && peer.followers.has(found.memberId) &&
      this.world.linked(host.name, peer.host);
    return found.log === emptyLog && [...this.peers].some(knows)
      ? "panic: tocommit is out of range [lastIndex(0)]"
      : found;
  }

  /**
   * A start without data. The member starts as `new` or `existing`, as its settings say. Without settings, it starts as the
   * package's default cluster.
   */
  #firstStart(host: Host): Disk | string {
    if (host.marks.has("guard")) return "the data directory has no data, so this member must not start";
    const env = host.told ?? host.env;
    const own = env.get("ETCD_INITIAL_ADVERTISE_PEER_URLS");
    const urls = initialUrls(env);
    if (own === undefined || urls.length === 0) return packageDefault(host);
    if (!urls.includes(own)) return "couldn't find local name in the initial cluster configuration";
    const { world } = this;
    const others = [...this.peers].filter((peer) =>
      peer.host !== host.name && !peer.disk.pristine && peer.listensAt <= world.time.now &&
      world.connects(host.name, peer.host) &&
      urls.includes(world.model.peerUrl(world.host(peer.host).node))
    );
    if (env.get("ETCD_INITIAL_CLUSTER_STATE") === "existing") {
      const isDowngrading = (peer: SimulatedPeer): boolean =>
        this.programs.goesBackTo(peer.disk.realm) !== undefined;
      // The leader ends a finished downgrade within seconds, also if nobody writes.
      for (const leader of others.filter((peer) => peer.reigns && isDowngrading(peer))) this.agree(leader);
      if (others.some(isDowngrading)) return TOO_OLD;
      return tooOld(this.installed(host), others.map((peer) => this.programs.of(peer)))
        ? TOO_OLD
        : join(urls, own, others);
    }
    const members = initialMembers(env);
    const realm = realmOf(members);
    const memberId = members.find((member) => member.peerUrls.includes(own))?.id ?? "";
    const known = others.find((peer) => peer.disk.realm === realm)?.members.find((member) =>
      member.id === memberId
    );
    if (known !== undefined && known.name !== "") return `member ${memberId} has already been bootstrapped`;
    return this.founderDisk(members, memberId);
  }

  /** The cluster that a host's settings would form as `new`. Its ids follow from the peer URLs and the token. */
  realmTold(host: Host): string {
    return realmOf(initialMembers(host.env));
  }

  // ---- checks and commands -----------------------------------------------------------------------------

  view(host: Host): ServiceView {
    return viewOf(this, host.peer);
  }
  /** The settings of the running process. An edit of the file applies only at the next start. */
  settings({ process, env, told }: Host): Readonly<Record<string, string>> {
    if (!process || told === undefined) return Object.fromEntries(env);
    return Object.fromEntries([...env].flatMap(([key, value]) => {
      const now = key.startsWith("ETCD_INITIAL_") ? value : told.get(key);
      return now === undefined ? [] : [[key, now]];
    }));
  }
  details(host: Host): EtcdDetails {
    return detailsOf(this, host);
  }
  commands(host: Host, by: RunHistory): Commands {
    return commandsOf(this, host, by);
  }
  form(nodes: readonly HostNode[]): void {
    form(this.world, nodes);
  }
  override advised(host: Host, command: string): (() => void) | undefined {
    return /^rm \S+\.quorate-failed'?$/.test(command)
      ? () => this.programs.failed.delete(host.name)
      : undefined;
  }
  edit(host: Host): boolean {
    if (!host.env.has("ETCD_LISTEN_CLIENT_URLS")) return false;
    host.env.set("ETCD_LISTEN_CLIENT_URLS", "http://192.0.2.1:2379");
    return true;
  }
  changeByHand(host: Host, mayLose: () => boolean): Promise<void> {
    return changeByHand(this, host, mayLose);
  }
}

function join(urls: readonly string[], own: string, others: readonly SimulatedPeer[]): Disk | string {
  const remote = others.find((peer) => peer.members.length > 0);
  if (remote === undefined) return "cannot fetch cluster info from peer urls";
  const theirs = remote.members.flatMap((member) => member.peerUrls);
  if (theirs.length !== urls.length) return "error validating peerURLs: member count is unequal";
  const me = remote.members.find((member) => member.peerUrls.includes(own));
  if (me === undefined || !theirs.every((u) => urls.includes(u))) {
    return "error validating peerURLs: unmatched";
  }
  return diskWith(emptyLog, remote.disk.clusterId, me.id, remote.disk.realm);
}

function packageDefault(host: Host): Disk {
  const member = newVoter("8e9e05c52164694d", "http://localhost:2380");
  const log = { term: 1, index: 1, prev: undefined, config: [member] };
  return { ...diskWith(log, "cdf818194e3a8c32", member.id, `default on ${host.name}`), pristine: true };
}

type Env = ReadonlyMap<string, string>;
const initialUrls = (env: Env): readonly string[] =>
  (env.get("ETCD_INITIAL_CLUSTER") ?? "").split(",").filter((peer) => peer !== "")
    .map((peer) => peer.slice(peer.indexOf("=") + 1));
const initialMembers = (env: Env): readonly RecordedMember[] =>
  initialUrls(env).map((url) =>
    newVoter(idOf(`${url} ${env.get("ETCD_INITIAL_CLUSTER_TOKEN") ?? "etcd-cluster"}`), url)
  );
