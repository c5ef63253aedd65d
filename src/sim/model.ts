/**
 * What has to be known of a service to simulate it: how its members start, elect a leader and change who they are, what
 * its programs do on a host, and what a node check sees of it. All else (hosts, units, disks, the network, managers, bad
 * luck, and who judges) is the same for every service.
 *
 * @module
 */
import type { HostNode, Identity, NodeFacts, RecordedMember, ServiceView } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Host } from "./host.ts";
import type { RunHistory } from "./checks/invariants.ts";
import type { Disk, Entry, Peer } from "./peer.ts";
import type { Program } from "./shell.ts";
import type { World } from "./world.ts";
import type { PluginDetails } from "../playbook/contract/details.ts";
import type { Programs } from "./programs.ts";
import type { Consensus } from "./consensus.ts";

/** The optional parts of a plugin that the invariants depend on. */
export type Feature = "preflight" | "ports" | "comparison" | "rebuild" | "recover";

/** A service that can be simulated. */
export interface Model {
  /** Versions that behave differently: chance picks one for each schedule. */
  readonly versions: readonly string[];
  /** Values that `version:` may get while managers work; left out: none. */
  readonly wanted?: readonly string[];
  /** As the record writes them. */
  readonly peerUrl: (node: HostNode) => string;
  readonly clientUrl: (node: HostNode) => string;
  /** With fewer members the service stops for a moment when another one joins, so the change is refused. @default 1 */
  readonly fewest?: number;
  /** What the plugin lacks, so that no run is expected to do it. */
  readonly lacks?: readonly Feature[];
  /** The service has no quirk that makes a step fail, so a change that keeps failing after the faults is a bug of the playbook. */
  readonly isIdeal?: true;
  /** Its members in a world, of which there are none at first. */
  members(world: World, version: string): Cluster;
}

/** The commands of a host, by name: each takes its own words, its name first. */
export type Commands = Readonly<Record<string, Program>>;

/** The members of a service in one world: those that run, and what of them lies on disks. */
export abstract class Cluster<P extends Peer = Peer> {
  /** As messages call it. */
  abstract readonly called: string;
  /** Its unit is up once it serves (`Type=notify`), not as soon as a process is there. */
  abstract readonly notifies: boolean;
  /** Member ids are names, and can be given again. */
  readonly namesMembers?: true;
  /** A learner is listed only because it runs, and for a moment afterwards. */
  readonly listsRunningLearners?: boolean;
  /** Leadership is handed over by a command, before a leader is touched (S11). */
  abstract readonly handsOver: boolean;
  /** A member that has lost its data starts again with its old id, and empty. */
  abstract readonly returnsEmpty: boolean;
  /** Its log has its own disk, so that either disk can be lost alone. */
  readonly twoDisks?: boolean;
  /** Quorate refuses to bootstrap it. */
  readonly isFormedByOperator?: true;
  abstract readonly programs: Programs;
  protected abstract readonly consensus: Consensus<P>;

  constructor(readonly world: World) {}

  /** The version of the program that lies on a host: the next start runs it. */
  installed(host: Host): string {
    return this.programs.on(host.name);
  }
  /**
   * Why the installed program cannot run in the present cluster, or would do harm there; undefined if it can. `program`:
   * judge this version instead of the installed one.
   */
  unsuited?(host: Host, program?: string): string | undefined;
  /** The members ignore the new member on this host for a while, and have done so until a moment ago. */
  wasIgnored?(host: Host): boolean;
  /** The config allows the restart of this host's member to stop the service. */
  mayPause?(host: Host): boolean;

  // ---- processes ---------------------------------------------------------------------------------------------------

  get peers(): ReadonlySet<P> {
    return this.consensus.peers;
  }
  on(host: Host): P | undefined {
    return [...this.peers].find((p) => p.host === host.name);
  }
  /** Lets all happen that was due before now. */
  catchUp(): void {
    this.consensus.catchUp();
  }
  /** Something in the world changes now. */
  change(happen: () => void): void {
    this.consensus.change(happen);
  }
  /** Who leads this peer and still has a majority, as far as the peer can hear it. */
  leaderOf(peer: P): P | undefined {
    return this.consensus.leaderOf(peer);
  }
  /** A client's write through a leader: true when a majority holds it. */
  write(leader: P): boolean {
    const still = this.leaderOf(leader);
    return still !== undefined && this.consensus.propose(still);
  }
  /** Both directions between two hosts are open, and both are awake. */
  linked(a: string, b: string): boolean {
    return this.world.linked(a, b);
  }
  elected(peer: P): void {
    this.world.elected(peer);
  }
  /** How long its supervisor waits before it restarts a process that has exited. Left out: a second. */
  restartDelayMs?(host: Host): number;
  /** The data that a process finds or makes when it starts, which lies in the volume from then on; or why it exits. */
  abstract open(host: Host): Disk | string;
  /** A process on this data, from within `change`. */
  run(host: Host, disk: Disk): P {
    const peer = this.launch(host, disk);
    this.programs.starts(peer);
    this.consensus.peers.add(peer);
    return peer;
  }
  protected abstract launch(host: Host, disk: Disk): P;
  /** It is gone, from within `change`. */
  gone(peer: P): void {
    this.consensus.peers.delete(peer);
  }
  /** The cluster that a host would make or join by its settings, if nothing of any lies there. */
  abstract realmTold(host: Host): string;
  /** The disk tells that it has the ids of a member, and nothing else. */
  abstract blank(disk: Disk): boolean;
  /** What starts on a host has no data, and a vote all the same. */
  abstract votesEmpty(host: Host): boolean;
  /** Whose votes a host's process counts once it is started, where its files say that and not its history. */
  goesBy?(host: Host): readonly RecordedMember[];
  /** The member list that `recover` reads on a host with this data. */
  abstract stored(host: Host, disk: Disk): readonly RecordedMember[];
  /** It has run once, so its vote can count. */
  abstract started(member: RecordedMember): boolean;

  // ---- what is seen and done on a host -----------------------------------------------------------------------------

  /** What the process on a host says; a host without one is not asked. */
  abstract view(host: Host): ServiceView;
  abstract settings(host: Host): Readonly<Record<string, string>>;
  abstract details(host: Host): PluginDetails;
  /** Whose data lies there, as far as a check can tell; undefined where it cannot. */
  identity(host: Host, _view?: ServiceView): Identity | undefined {
    return host.volume.disk;
  }
  /** The data on a latched host is that of a cluster of its own. It counts as blank even while it runs. */
  isImpostor?(host: Host): boolean;
  /** Adds what only this service's check finds. */
  amend?(host: Host, facts: NodeFacts): NodeFacts;
  /** What the runs should have done by the end of a schedule, and have not. */
  leftUndone?(isSteady: boolean): string | undefined;
  /** The newest entry of the snapshot in a file. */
  fileOn(host: Host, path: string): Entry | undefined {
    return host.files.get(path);
  }
  /** Its own programs and shell functions; `by`: the run that calls them. */
  abstract commands(host: Host, by: RunHistory): Commands;

  // ---- other hands -------------------------------------------------------------------------------------------------

  /** A person builds one by hand, never seen by a manager. */
  abstract form(nodes: readonly HostNode[]): void;
  /** What a shell command that a refusal names does on a host; undefined if it is not simulated. */
  advised?(host: Host, command: string): (() => void) | undefined;
  /** The steps by hand that a refusal of the plugin describes; undefined if they are not simulated. */
  manualTask?(refusal: Refusal): ManualTask | undefined;
  /** A person edits its settings on a host; false where there is nothing to edit. */
  abstract edit(host: Host): boolean;
  /** A person changes the members, or who leads; `mayLose`: what this host holds is not needed. */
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
