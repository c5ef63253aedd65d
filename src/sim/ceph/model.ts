/**
 * Simulates Ceph's monitors. A monitor needs a store that was created before, joins by starting, and exits when it is
 * removed.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import type { Settings } from "../../model/settings/settings.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { Cluster, type Commands, type Model } from "../model.ts";
import { type Disk, drawFetchMs, type Entry } from "../peer.ts";
import type { World } from "../world.ts";
import { commandsOf } from "./commands.ts";
import { changeByHand, form } from "./operator.ts";
import { judgeElection, judgeStart } from "./invariants.ts";
import { Mon, monitorAt } from "./monitor.ts";
import { Paxos, type PaxosMedium } from "./paxos.ts";
import { Releases, releases } from "./releases.ts";
import { optionsFrom } from "./settings.ts";
import { clusterOf, type MonMap, names, storeOf } from "./store.ts";
import { detailsOf, viewOf } from "./view.ts";
import type { MonitorDetails } from "../../../plugins/ceph-mon/details.ts";
import { wantedOf } from "../programs.ts";
import { addressesOf, type CephMonOptions, monitorOn } from "../../../plugins/ceph-mon/options.ts";

/** For this long after a removal, the other monitors may ignore a new monitor on the same host. */
const RECENTLY_MS = 60_000;
/** A join needs an election, which takes this long. */
const JOIN_MS = 5_000;

/** The model for monitors with the names and ports of these options. */
export function modelFor(options: CephMonOptions): Model {
  const monitorOf = (node: HostNode): RecordedMember =>
    monitorAt(monitorOn(node, options), addressesOf(node, options));
  const url = (node: HostNode): string => monitorOf(node).peerUrls[0] ?? "";
  return {
    peerUrl: url,
    clientUrl: url,
    versions: releases,
    wanted: wantedOf(options.archives),
    members: (world, version) => new Ceph(world, version, monitorOf),
  };
}

export class Ceph extends Cluster<Mon> implements PaxosMedium {
  readonly called = "the monitor";
  readonly notifies = false;
  override readonly namesMembers = true;
  readonly handsOver = false;
  readonly returnsEmpty = true;
  readonly paxos = new Paxos(this);
  protected readonly consensus = this.paxos;
  /** The monitors that have run since they were last removed. */
  readonly ran = new Set<string>();
  readonly removedAt = new Map<string, number>();
  readonly #ignoredUntil = new Map<string, number>();
  /** By host: the run that last sent a command there, and the time. */
  readonly lastBy = new Map<string, { readonly by: RunHistory; readonly at: number }>();
  /** By host: the monmap that the host has received to create its store. */
  readonly handed = new Map<string, MonMap>();
  /**
   * `seeds` has the first monmap of each bootstrap, by its text in the host's mark. `copies` has the monmap in each copy of
   * a store, by the copy's last write.
   */
  readonly seeds = new Map<string, MonMap>();
  readonly copies = new Map<Entry, MonMap>();
  readonly programs: Releases;
  /** An operator has installed an old release on a host. */
  outdated = false;

  constructor(
    world: World,
    readonly version: string,
    readonly monitorOf: (node: HostNode) => RecordedMember,
  ) {
    super(world);
    this.programs = new Releases(this, version);
  }

  override unsuited(host: Host, program = this.installed(host)): string | undefined {
    return this.programs.unsuited(host, program);
  }

  // ---- callbacks of the protocol -----------------------------------------------------------------------------------

  override elected(mon: Mon): void {
    judgeElection(this, mon);
    this.world.elected(mon);
  }
  expelled(mon: Mon): void {
    this.world.expel(mon, "the monitor");
    this.removedAt.set(mon.host, this.world.time.now);
  }

  // ---- processes ---------------------------------------------------------------------------------------------------

  stored(_: Host, disk: Disk): readonly RecordedMember[] {
    return storeOf(disk).map.members;
  }
  started({ id }: RecordedMember): boolean {
    return this.ran.has(id);
  }
  blank(disk: Disk): boolean {
    const { joined, map, memberId } = storeOf(disk);
    return !joined || !names(map, memberId);
  }
  /** Whether the monitor has a new, empty store, although the others still count its vote. */
  votesEmpty({ volume: { disk } }: Host): boolean {
    if (disk === undefined || storeOf(disk).joined) return false;
    const maps = [...this.world.hosts.values()].flatMap(({ own }) =>
      own.disk === undefined || !storeOf(own.disk).joined ? [] : [storeOf(own.disk).map]
    );
    const [newest] = maps.sort((one, other) => other.epoch - one.epoch);
    // With only two monitors, a quorum needs both, and the other one has every acknowledged write.
    return newest !== undefined && newest.members.length > 2 && names(newest, disk.memberId);
  }
  open(host: Host): Disk | string {
    const { disk } = host.volume;
    if (disk === undefined) return "unable to read magic from mon data: have you run 'mkfs'?";
    const why = this.programs.cannotRead(host, this.installed(host));
    if (why !== undefined) return why;
    const store = storeOf(disk);
    if (!store.knowsItself) return "error generating initial monmap";
    return store.joined && !names(store.map, store.memberId)
      ? "not in monmap and have been in a quorum before; must have been removed"
      : store;
  }
  protected launch(host: Host, disk: Disk): Mon {
    const { random, time } = this.world;
    const store = storeOf(disk);
    const fetch = drawFetchMs(random);
    const removedAt = this.removedAt.get(host.name) ?? -Infinity;
    const isShunned = !store.joined && time.now - removedAt < RECENTLY_MS && random.percent(30);
    const heededAt = this.unsuited(host) !== undefined
      ? Infinity
      : time.now + (isShunned ? random.int(6_000, 40_000) : 0);
    if (isShunned && heededAt !== Infinity) this.#ignoredUntil.set(host.name, heededAt);
    const mon = new Mon(host.name, store, time.now + random.int(100, 700), fetch, heededAt);
    this.ran.add(store.memberId);
    judgeStart(this, host, store);
    return mon;
  }
  override wasIgnored(host: Host): boolean {
    return this.world.time.now < (this.#ignoredUntil.get(host.name) ?? -Infinity) + JOIN_MS;
  }
  realmTold(host: Host): string {
    const map = this.seedOn(host);
    return map === undefined ? "" : clusterOf(map);
  }
  /** The first monmap of a new storage cluster. Its hosts keep that monmap until the cluster is formed. */
  seedOn({ marks }: Host): MonMap | undefined {
    return this.seeds.get(marks.get("seed")?.get("map") ?? "");
  }

  // ---- checks and commands -----------------------------------------------------------------------------

  view(host: Host): ServiceView {
    return viewOf(this, host);
  }
  settings(): Readonly<Record<string, string>> {
    return {};
  }
  override settingsFrom(files: ReadonlyMap<string, string>): Settings {
    return optionsFrom(files);
  }
  /** A monitor reports its options on its admin socket. */
  override running(host: Host): Settings | undefined {
    return (this.on(host)?.listensAt ?? Infinity) <= this.world.time.now ? super.running(host) : undefined;
  }
  details(host: Host): MonitorDetails {
    return detailsOf(this, host);
  }
  commands(host: Host, by: RunHistory): Commands {
    this.lastBy.set(host.name, { by, at: this.world.time.now });
    return commandsOf(this, host, by);
  }
  form(nodes: readonly HostNode[]): void {
    form(this, nodes);
  }
  /** Quorate corrects no option of a running monitor, so an edit would test nothing. */
  edit(): boolean {
    return false;
  }
  changeByHand(host: Host, mayLose: () => boolean): Promise<void> {
    return changeByHand(this, host, mayLose);
  }
}
