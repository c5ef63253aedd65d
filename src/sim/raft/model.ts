/**
 * The default model: a Raft service for a plugin that has no model of its own. It has no safeguards, so that only the
 * playbook and the safety rules protect it: it accepts a change that costs the quorum, and a removed member keeps running.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import type { PluginDetails } from "../../playbook/contract/details.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { preflight, setKeys } from "../commands.ts";
import { failed, ok, type Program, type ShellResult } from "../shell.ts";
import type { Host } from "../host.ts";
import { type Commands, type Feature, type Model, noAnswer } from "../model.ts";
import { type Disk, diskWith, emptyLog, type Entry, type SimulatedPeer, votersOf } from "../peer.ts";
import { Programs } from "../programs.ts";
import { idOf } from "../random.ts";
import type { World } from "../world.ts";
import { newVoter, RaftCluster, realmOf, successorOf } from "./cluster.ts";

export const urlOf = (node: HostNode): string => `raft://${node.name}`;

/** Whether the service has a command that transfers leadership, and one that registers a learner. */
interface Abilities {
  readonly handsOver: boolean;
  readonly registers: boolean;
}

/** Adds the plugin's details about the files on a host, which its node check would read. */
export type FileDetails = (host: Host) => object;

export const defaultModel = (
  service: Service,
  abilities: Abilities,
  lacks: readonly Feature[],
  fileDetails?: FileDetails,
): Model => ({
  versions: ["1.0"],
  peerUrl: urlOf,
  clientUrl: urlOf,
  lacks,
  isIdeal: true,
  members: (world, version) => new DefaultRaft(world, new Programs(version), abilities, service, fileDetails),
});

/**
 * A file in the data directory that allows a first start, and is lost with the data. It reads `new TOKEN NODE…`, `registered`, `same`
 * for a wiped member that keeps its id, or the role that the member takes by its start alone: `learner` or `voter`.
 */
const FIRST_START = "first start";
const TIMEOUT = failed("the request timed out");

/** The data of a member that has copied it before it votes. */
const copyOf = ({ disk }: SimulatedPeer, memberId: string): Disk => ({ ...disk, memberId });

class DefaultRaft extends RaftCluster {
  readonly called = "the service";
  readonly notifies = false;
  readonly exitsWhenRemoved = false;
  readonly handsOver: boolean;
  readonly #registers: boolean;
  override readonly listsRunningLearners: boolean;
  /**
   * Fetching the data is fast here. The start does not wait for the data, and a join whose time is used up waits only one
   * second for it (S8).
   */
  protected override fetchMs = (): number => 300;

  constructor(
    world: World,
    readonly programs: Programs,
    { handsOver, registers }: Abilities,
    readonly service: Service,
    readonly fileDetails?: FileDetails,
  ) {
    super(world);
    this.handsOver = handsOver;
    this.#registers = registers;
    this.listsRunningLearners = !registers;
  }

  open(host: Host): Disk | string {
    const disk = host.volume.disk ?? this.#firstStart(host);
    if (typeof disk !== "string") host.volume.disk = disk;
    return disk;
  }
  #firstStart(host: Host): Disk | string {
    const [as] = host.volume.files.get(FIRST_START)?.split(" ") ?? [];
    if (as === undefined) return "there is no data";
    const isOwn = (member: RecordedMember): boolean =>
      this.world.nodeOf(member) === host.node && !this.started(member);
    const founders = this.#founders(host);
    const founder = founders.find((member) => this.world.nodeOf(member) === host.node);
    if (founder !== undefined) return this.founderDisk(founders, founder.id);
    const leader = this.#leaderFrom(host);
    if (leader === undefined) return "no leader answers";
    const former = leader.members.find((member) => this.world.nodeOf(member) === host.node);
    if (as === "same" && former !== undefined) return copyOf(leader, former.id);
    if (as === "voter" && !leader.members.some(isOwn)) return this.#joinAsVoter(host, leader);
    if (as === "learner" && !leader.members.some(isOwn)) this.#joinAsLearner(host, leader);
    const own = leader.members.find(isOwn);
    return own ? diskWith(emptyLog, leader.disk.clusterId, own.id) : "no cluster expects this member";
  }
  /** The process copies the data, and then asks to become a voter until it has been one. */
  #joinAsVoter(host: Host, source: SimulatedPeer): Disk {
    const member: RecordedMember = { ...this.#newLearner(host), ...this.nameOf(host.name), role: "voter" };
    const disk = copyOf(source, member.id);
    const ask = (): void => {
      const leader = host.peer && this.#leaderFrom(host);
      if (host.own.disk !== disk || leader?.members.some((m) => m.id === member.id)) return;
      if (leader && this.reconfigure(leader, [...leader.members, member], `${host.name} joins`, undefined)) {
        return;
      }
      this.world.time.after(1_000, ask);
    };
    this.world.time.after(100, ask);
    return disk;
  }
  /** No command has registered this learner, so it leaves the list when its process exits. */
  #joinAsLearner(host: Host, leader: SimulatedPeer): void {
    const learner = this.#newLearner(host);
    const others = leader.members.filter((member) =>
      member.role !== "learner" || this.world.nodeOf(member) !== host.node
    );
    this.reconfigure(leader, [...others, learner], `${host.name} joins`, undefined);
    const check = (): void => {
      const [now] = this.world.leaders();
      const own = now?.members.find((member) => member.id === learner.id);
      if (now !== undefined && own?.role !== "learner") return;
      if (now !== undefined && host.peer?.id !== learner.id) {
        this.reconfigure(
          now,
          now.members.filter((member) => member !== own),
          `${host.name} is gone`,
          undefined,
        );
      }
      this.world.time.after(1_000, check);
    };
    this.world.time.after(1_000, check);
  }
  #newLearner({ node }: Host): RecordedMember {
    return { ...newVoter(this.world.random.hex(16), urlOf(node)), role: "learner" };
  }
  #founders({ volume }: Host): readonly RecordedMember[] {
    const [, token, ...names] = volume.files.get(FIRST_START)?.split(" ") ?? [];
    // If learners are not registered, the member list cannot show that a member has never started.
    const isNamed = !this.#registers && this.service.joinsAs !== "voter";
    return names.map((name) => ({
      ...newVoter(idOf(`${name} ${token}`), urlOf(this.world.host(name).node)),
      ...isNamed && this.nameOf(name),
    }));
  }
  realmTold(host: Host): string {
    return realmOf(this.#founders(host));
  }
  /** The leader that a client on this host reaches through any member. */
  #leaderFrom(host: Host): SimulatedPeer | undefined {
    return [...this.peers].filter((peer) => this.world.connects(host.name, peer.host))
      .map((peer) => this.leaderOf(peer)).find((leader) => leader !== undefined);
  }

  view({ peer }: Host): ServiceView {
    if (peer?.ready) return this.servingView(peer);
    const isLeaderless = peer !== undefined && peer.listensAt <= this.world.time.now && !peer.hearing;
    return { ...noAnswer, ...isLeaderless && { leaderless: "yes" }, trouble: "it does not serve yet" };
  }
  /** The settings of the running process, or else those of the next start. */
  settings({ env, told, process, peer }: Host): Readonly<Record<string, string>> {
    const files = process ? told ?? env : env;
    return { ...this.service.sampleSettings?.(peer?.members ?? []), ...Object.fromEntries(files) };
  }
  details(host: Host): PluginDetails {
    return { ...this.service.sampleDetails?.(host.peer?.members ?? []), ...this.fileDetails?.(host) };
  }
  /** No step declares that it writes a file, so each file that is fetched is a snapshot of the host's data. */
  override fileOn({ volume }: Host): Entry | undefined {
    return volume.disk?.commit;
  }

  /** The commands that `declared_effects.ts` puts in the place of the plugin's own. */
  commands(host: Host, by: RunHistory | undefined): Commands {
    const { world } = this;
    const viaLeader =
      (act: (leader: SimulatedPeer, ...args: string[]) => ShellResult): Program => async ([, ...args]) => {
        await world.time.sleep(world.random.int(10, 30));
        const leader = this.#leaderFrom(host);
        if (leader !== undefined) return act(leader, ...args);
        await world.time.sleep(5_000);
        return TIMEOUT;
      };
    // A leader that removes itself commits that, and then steps down.
    const change = (leader: SimulatedPeer, what: string, next: readonly RecordedMember[]): ShellResult =>
      this.reconfigure(leader, next, what, by) || leader.members === next ? ok : TIMEOUT;
    const remove = (leader: SimulatedPeer, id?: string): ShellResult =>
      leader.members.some((member) => member.id === id)
        ? change(leader, `remove ${id}`, leader.members.filter((member) => member.id !== id))
        : ok;
    const learnerOn = ({ members }: SimulatedPeer, name: string): RecordedMember | undefined =>
      members.find((member) => member.role === "learner" && world.nodeOf(member)?.name === name);
    return {
      raft_preflight: () => preflight(world, host),
      raft_set: ([, ...lines]) => setKeys(host, lines),
      raft_install: ([, version = ""]) => {
        this.programs.install(host.name, version);
        return ok;
      },
      raft_first_start: ([, as = "", ...founders]) => {
        if (as === "voter") by?.addsVoter();
        const token = host.marks.get("intent")?.get("token") ?? "";
        host.volume.files.set(FIRST_START, [as, token, ...founders].join(" "));
        return ok;
      },
      raft_register: viaLeader((leader, name) => {
        if (learnerOn(leader, name) !== undefined) return ok;
        if (leader.members.some((member) => member.role === "learner")) {
          return failed("another learner is joining");
        }
        const added = this.#newLearner(world.host(name));
        if (by !== undefined) world.registered.add(added.id);
        return change(leader, `register ${name}`, [...leader.members, added]);
      }),
      raft_promote: viaLeader((leader, name) => {
        const learner = learnerOn(leader, name);
        if (learner === undefined) return failed(`${name} is not a learner`);
        const next = leader.members.map((member): RecordedMember =>
          member === learner ? { ...member, role: "voter" } : member
        );
        return change(leader, `promote ${name}`, next);
      }),
      raft_unregister: viaLeader((leader, name) => remove(leader, learnerOn(leader, name)?.id)),
      raft_remove: viaLeader(remove),
      raft_transfer: viaLeader((leader, from) => {
        if (leader.id !== from) return ok;
        // The effect does not name the next leader. The voters take turns, so that `move-leader NODE` eventually reaches its
        // node.
        const all = votersOf(leader.members);
        const at = all.findIndex((member) => member.id === from);
        const others = [...all.slice(at), ...all.slice(0, at)].filter((member) => member.id !== from);
        const [heir] = others.flatMap((member) => this.inSync(leader, member.id) ?? []);
        if (heir === undefined) return failed("no other voter is in sync");
        this.consensus.handOver(leader, heir);
        return ok;
      }),
      raft_prepare_successor: ([, ...former]) => {
        const { disk } = host.volume;
        // An earlier try has prepared the data, or has put it in place.
        if (host.next !== undefined || (disk !== undefined && !former.includes(disk.clusterId))) return ok;
        const log = world.restored ?? (disk?.damage === undefined ? disk?.log : undefined);
        if (log === undefined) return failed("there is no usable data");
        host.next = { ...successorOf(log, urlOf(host.node), world.random.hex(16)), gaps: disk?.gaps };
        return ok;
      },
    };
  }

  form(nodes: readonly HostNode[]): void {
    for (const host of nodes.map((node) => this.world.host(node.name))) {
      host.volume.files.set(FIRST_START, ["new", "by-hand", ...nodes.map((node) => node.name)].join(" "));
      host.unit.enabled = true;
      this.world.start(host);
    }
  }
  edit(): boolean {
    return false;
  }
  async changeByHand(host: Host, mayLose: () => boolean): Promise<void> {
    const { world } = this;
    const record = world.record();
    const [leader] = world.leaders();
    const own = record?.find((member) => world.nodeOf(member) === host.node);
    if (!record || !leader || (!own && !this.#registers)) return;
    const mayLeave = own?.role === "learner" ||
      (votersOf(record).length > 2 && own?.id !== leader.id && mayLose());
    const chooseCommand = (): readonly [string, string] => {
      if (own === undefined) return ["register", host.name];
      return mayLeave ? ["remove", own.id] : ["transfer", leader.id];
    };
    const [verb, subject] = chooseCommand();
    world.fault("hand", `${verb} ${subject}`, `another hand: ${verb}`);
    await this.commands(world.host(leader.host), undefined)[`raft_${verb}`]?.([verb, subject], new Map());
  }
}
