/**
 * etcd, simulated: members that start as `new` or `existing`, as their settings say, and change who they are by
 * `etcdctl`.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/node.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import type { Commands } from "../model.ts";
import { type Disk, diskWith, emptyLog, type Peer, votersOf } from "../peer.ts";
import { idOf } from "../random.ts";
import type { World } from "../world.ts";
import { commandsOf } from "./commands.ts";
import { changeByHand, form } from "./operator.ts";
import { newVoter, RaftCluster, realmOf } from "../raft/cluster.ts";
import { EtcdPrograms } from "./programs.ts";
import { endsOn, minorOf, tooOld, type Upgrade, upgrades, usersDiffer } from "./versions.ts";
import { detailsOf, viewOf } from "./view.ts";
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";

const TOO_OLD = "incompatible with current running cluster";

export class Etcd extends RaftCluster {
  readonly called = "etcd";
  readonly notifies: boolean = true;
  readonly handsOver = true;
  readonly exitsWhenRemoved = true;
  /** What people install in place of the first version, and the hosts where they have done so. */
  upgrade: Upgrade | undefined;
  readonly upgraded = new Set<string>();
  readonly programs: EtcdPrograms;

  /** `version`: of all hosts at first. */
  constructor(world: World, version: string, readonly passwords: boolean) {
    super(world);
    this.upgrade = world.random.pick(upgrades[version] ?? []);
    this.programs = new EtcdPrograms(version);
  }

  // ---- versions ----------------------------------------------------------------------------------------------------

  /** It joins, or goes on as a member with the data that it has. */
  override unsuited(host: Host, next = this.installed(host)): string | undefined {
    this.catchUp();
    const leader = this.world.leaders()[0];
    if (leader === undefined) return undefined;
    const { disk } = host.volume;
    // A founder that formed an empty cluster has the same member id there.
    const own = disk?.realm === leader.disk.realm && leader.members.some((m) => m.id === disk.memberId)
      ? disk
      : undefined;
    const others = [...this.peers].filter((p) => p.host !== host.name && p.disk.realm === leader.disk.realm)
      .map((p) => this.programs.of(p));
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
  /** The version that ran on this data last; for new data, the oldest of the members. */
  #served(disk: Disk): string {
    return this.programs.lastOn(disk) ?? this.#oldest(disk.realm);
  }
  #oldest(realm: string): string {
    const all = [...this.peers].filter((p) => p.disk.realm === realm).map((p) => this.programs.of(p));
    return all.toSorted((a, b) => minorOf(a) - minorOf(b))[0] ?? this.programs.first;
  }
  /** The leader learns the version of each voter. Called for each write, and for each read of the cluster version. */
  agree(leader: Peer): void {
    const voters = votersOf(leader.electorate);
    const up = [...this.peers].filter((p) =>
      p.disk.realm === leader.disk.realm && p.ready && voters.some((m) => m.id === p.id) &&
      (p === leader || this.world.linked(p.host, leader.host))
    );
    if (up.length === voters.length) this.programs.agree(leader.disk.realm, up);
  }

  // ---- what Raft asks ----------------------------------------------------------------------------------------------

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

  override write(leader: Peer): boolean {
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
    // A leader that knows how far its log went tells it to commit that; another one takes its vote, and it knows nothing.
    const knows = (peer: Peer) =>
      peer.leads && peer.disk.realm === found.realm && peer.followers.has(found.memberId) &&
      this.world.linked(host.name, peer.host);
    return found.log === emptyLog && [...this.peers].some(knows)
      ? "panic: tocommit is out of range [lastIndex(0)]"
      : found;
  }

  /** No data: as `new` or `existing`, as the settings say; without any, a package's default. */
  #firstStart(host: Host): Disk | string {
    if (host.marks.has("guard")) return "the data directory has no data, so this member must not start";
    const env = host.told ?? host.env;
    const own = env.get("ETCD_INITIAL_ADVERTISE_PEER_URLS");
    const urls = initialUrls(env);
    if (own === undefined || urls.length === 0) return packageDefault(host);
    if (!urls.includes(own)) return "couldn't find local name in the initial cluster configuration";
    const { world } = this;
    const others = [...this.peers].filter((p) =>
      p.host !== host.name && !p.disk.pristine && p.listensAt <= world.time.now &&
      world.connects(host.name, p.host) &&
      urls.includes(world.model.peerUrl(world.host(p.host).node))
    );
    if (env.get("ETCD_INITIAL_CLUSTER_STATE") === "existing") {
      const isDowngrading = (peer: Peer): boolean => this.programs.goesBackTo(peer.disk.realm) !== undefined;
      // The leader ends a finished downgrade within seconds, also if nobody writes.
      for (const leader of others.filter((p) => p.reigns && isDowngrading(p))) this.agree(leader);
      if (others.some(isDowngrading)) return TOO_OLD;
      return tooOld(this.installed(host), others.map((p) => this.programs.of(p)))
        ? TOO_OLD
        : join(urls, own, others);
    }
    const members = initialMembers(env);
    const realm = realmOf(members);
    const memberId = members.find((m) => m.peerUrls.includes(own))?.id ?? "";
    const known = others.find((p) => p.disk.realm === realm)?.members.find((m) => m.id === memberId);
    if (known !== undefined && known.name !== "") return `member ${memberId} has already been bootstrapped`;
    return this.founderDisk(members, memberId);
  }

  /** The cluster that a host's settings would make as `new`: its ids follow from the peer URLs and the token. */
  realmTold(host: Host): string {
    return realmOf(initialMembers(host.env));
  }

  // ---- what is seen and done on a host -----------------------------------------------------------------------------

  view(host: Host): ServiceView {
    return viewOf(this, host.peer);
  }
  /** Those in effect: what the file says now is for the next start. */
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

function join(urls: readonly string[], own: string, others: readonly Peer[]): Disk | string {
  const remote = others.find((p) => p.members.length > 0);
  if (remote === undefined) return "cannot fetch cluster info from peer urls";
  const theirs = remote.members.flatMap((m) => m.peerUrls);
  if (theirs.length !== urls.length) return "error validating peerURLs: member count is unequal";
  const me = remote.members.find((m) => m.peerUrls.includes(own));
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
  (env.get("ETCD_INITIAL_CLUSTER") ?? "").split(",").filter((p) => p !== "")
    .map((p) => p.slice(p.indexOf("=") + 1));
const initialMembers = (env: Env): readonly RecordedMember[] =>
  initialUrls(env).map((url) =>
    newVoter(idOf(`${url} ${env.get("ETCD_INITIAL_CLUSTER_TOKEN") ?? "etcd-cluster"}`), url)
  );
