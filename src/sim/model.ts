/**
 * The interface of a simulated service: how its members start, elect a leader and change the member list, what its
 * commands do, and what a node check reports. Hosts, units, disks, the network, managers, faults and invariants are the
 * same for every service.
 *
 * @module
 */
import type { HostNode, Identity, NodeFacts, RecordedMember, ServiceView } from "../model/facts/node.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Settings } from "../model/settings/settings.ts";
import type { Host } from "./host.ts";
import type { RunHistory } from "./checks/invariants.ts";
import type { Disk, Entry, SimulatedPeer } from "./peer.ts";
import type { Program } from "./shell.ts";
import type { World } from "./world.ts";
import type { PluginDetails } from "../playbook/contract/details.ts";
import type { Programs } from "./programs.ts";
import type { Consensus } from "./consensus.ts";

/** The optional parts of a plugin that the invariants depend on. */
export type Feature = "preflight" | "ports" | "comparison" | "rebuild" | "recover";

/** A service that can be simulated. */
export interface Model {
  /** The versions that behave differently. Each schedule picks one at random. */
  readonly versions: readonly string[];
  /** Values that `version:` may get while managers work. Default: none. */
  readonly wanted?: readonly string[];
  /** The URLs as the member list has them. */
  readonly peerUrl: (node: HostNode) => string;
  readonly clientUrl: (node: HostNode) => string;
  /**
   * The fewest members that a cluster needs to grow. With fewer, a join would interrupt the service, so it is refused.
   * @default 1
   */
  readonly fewest?: number;
  /** What the plugin lacks, so that no run is expected to do it. */
  readonly lacks?: readonly Feature[];
  /** The service has no quirk that makes a step fail, so a change that keeps failing after the faults is a bug of the playbook. */
  readonly isIdeal?: true;
  /** Creates the cluster of a world, without members. */
  members(world: World, version: string): Cluster;
}

/** The commands of a host, by name: each takes its own words, its name first. */
export type Commands = Readonly<Record<string, Program>>;

/** The members of a service in one world: their processes and their disks. */
export abstract class Cluster<P extends SimulatedPeer = SimulatedPeer> {
  /** The name of the service in messages. */
  abstract readonly called: string;
  /** The unit becomes active only when the member serves (`Type=notify`), not as soon as its process exists. */
  abstract readonly notifies: boolean;
  /** Member ids are names, which can be reused. */
  readonly namesMembers?: true;
  /** A learner is in the member list only while it runs, and for a moment afterwards. */
  readonly listsRunningLearners?: boolean;
  /** A command transfers leadership before the leader is stopped (S11). */
  abstract readonly handsOver: boolean;
  /** A member that has lost its data starts again under its old id, on an empty disk. */
  abstract readonly returnsEmpty: boolean;
  /** The service's log is on a separate disk, so either disk can be lost alone. */
  readonly twoDisks?: boolean;
  /** Only an operator can create the cluster. Quorate refuses to bootstrap it. */
  readonly isFormedByOperator?: true;
  abstract readonly programs: Programs;
  protected abstract readonly consensus: Consensus<P>;

  constructor(readonly world: World) {}

  /** The version that is installed on a host, which the next start runs. */
  installed(host: Host): string {
    return this.programs.on(host.name);
  }
  /**
   * Why the installed program cannot run in the present cluster, or would do harm there; undefined if it can. `program`:
   * judge this version instead of the installed one.
   */
  unsuited?(host: Host, program?: string): string | undefined;
  /** Whether the other members were ignoring the new member on this host until a moment ago. */
  wasIgnored?(host: Host): boolean;
  /** The config allows the restart of this host's member to stop the service. */
  mayPause?(host: Host): boolean;

  // ---- processes ---------------------------------------------------------------------------------------------------

  get peers(): ReadonlySet<P> {
    return this.consensus.peers;
  }
  on(host: Host): P | undefined {
    return [...this.peers].find((peer) => peer.host === host.name);
  }
  /** Runs the rounds of the protocol that are overdue. */
  catchUp(): void {
    this.consensus.catchUp();
  }
  /** Makes a change of the world, and lets the protocol react. */
  change(happen: () => void): void {
    this.consensus.change(happen);
  }
  /** The leader of this peer, if the peer reaches it and it has a majority. */
  leaderOf(peer: P): P | undefined {
    return this.consensus.leaderOf(peer);
  }
  /** Makes a client's write through a leader. True if a majority holds the write. */
  write(leader: P): boolean {
    const still = this.leaderOf(leader);
    return still !== undefined && this.consensus.propose(still);
  }
  /** Whether two hosts can exchange messages: the path is open in both directions, and both are running. */
  linked(one: string, other: string): boolean {
    return this.world.linked(one, other);
  }
  elected(peer: P): void {
    this.world.elected(peer);
  }
  /** How long its supervisor waits before it restarts a process that has exited. Default: a second. */
  restartDelayMs?(host: Host): number;
  /** The data that a starting process finds or creates in the host's volume, or the error with which it exits. */
  abstract open(host: Host): Disk | string;
  /** Creates a process for this data. Called inside `change`. */
  run(host: Host, disk: Disk): P {
    const peer = this.launch(host, disk);
    this.programs.starts(peer);
    this.consensus.peers.add(peer);
    return peer;
  }
  protected abstract launch(host: Host, disk: Disk): P;
  /** Removes a process. Called inside `change`. */
  gone(peer: P): void {
    this.consensus.peers.delete(peer);
  }
  /** The cluster that the settings of an empty host would form or join. */
  abstract realmTold(host: Host): string;
  /** Whether the disk has the ids of a member, but no data. */
  abstract blank(disk: Disk): boolean;
  /** Whether a process on this host would vote although it has no data. */
  abstract votesEmpty(host: Host): boolean;
  /** The voters of a host's next process, if they come from its config files instead of its log. */
  goesBy?(host: Host): readonly RecordedMember[];
  /** The member list that `recover` reads on a host with this data. */
  abstract stored(host: Host, disk: Disk): readonly RecordedMember[];
  /** Whether the member has run at least once, so that its vote can count. */
  abstract started(member: RecordedMember): boolean;

  // ---- checks and commands -----------------------------------------------------------------------------

  /** What the process on a host reports. Only called for a host that has one. */
  abstract view(host: Host): ServiceView;
  abstract settings(host: Host): Readonly<Record<string, string>>;
  /** The settings of a process that starts with these files: `Host.told` for the running one, `Host.env` for the next. */
  settingsFrom(files: ReadonlyMap<string, string>): Settings {
    return Object.fromEntries([...files].filter(([, value]) => value !== ""));
  }
  /** The settings of the process on a host, as far as a check can read them. Only called for a host that has one. */
  running(host: Host): Settings | undefined {
    return host.told && this.settingsFrom(host.told);
  }
  abstract details(host: Host): PluginDetails;
  /** The owner of the host's data; undefined if a check cannot read it. */
  identity(host: Host, _view?: ServiceView): Identity | undefined {
    return host.volume.disk;
  }
  /** Whether a latched host has started a cluster of its own. Its data then counts as blank even while the process runs. */
  isImpostor?(host: Host): boolean;
  /** Adds what only this service's check finds. */
  amend?(host: Host, facts: NodeFacts): NodeFacts;
  /** What the runs should have done by the end of a schedule, and have not. */
  leftUndone?(isSteady: boolean): string | undefined;
  /** The newest entry of the snapshot in a file. */
  fileOn(host: Host, path: string): Entry | undefined {
    return host.files.get(path);
  }
  /** The service's own programs and shell functions. `by` is the run that calls them. */
  abstract commands(host: Host, by: RunHistory): Commands;

  // ---- manual changes -------------------------------------------------------------------------------------------------

  /** An operator builds a cluster that no manager has seen. */
  abstract form(nodes: readonly HostNode[]): void;
  /** Carries out a shell command that a refusal advises. Undefined if the command is not simulated. */
  advised?(host: Host, command: string): (() => void) | undefined;
  /** The manual steps that a refusal of the plugin describes. Undefined if they are not simulated. */
  manualTask?(refusal: Refusal): ManualTask | undefined;
  /** An operator edits the service's settings on a host. False if there is nothing to edit. */
  abstract edit(host: Host): boolean;
  /** An operator changes the members or the leader. `mayLose`: the data of this host is not needed. */
  abstract changeByHand(host: Host, mayLose: () => boolean): Promise<void>;
}

/** What an operator does about advice that is neither one command nor one edit of the config. */
export interface ManualTask {
  readonly name: string;
  readonly work: () => unknown;
}

/** The view of a process that does not answer. */
export const noAnswer: ServiceView = {
  identity: undefined,
  linearizable: "unknown",
  local: "no",
  members: undefined,
  leaderId: undefined,
  role: undefined,
  term: undefined,
  index: undefined,
  version: undefined,
  alarms: [],
  pristine: "no",
  trouble: undefined,
};
