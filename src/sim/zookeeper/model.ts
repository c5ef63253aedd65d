/**
 * Simulates ZooKeeper. A server gets its id from `myid`, and its list from the file beside zoo.cfg; a reconfiguration
 * replaces that list. Only the list and the data distinguish two ensembles.
 *
 * @module
 */
import type { HostNode, Identity, NodeFacts, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Settings } from "../../model/settings/settings.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { Cluster, type Commands, type ManualTask, type Model } from "../model.ts";
import { type Disk, diskWith, drawFetchMs, emptyLog } from "../peer.ts";
import { Programs, wantedOf } from "../programs.ts";
import type { World } from "../world.ts";
import { commandsOf } from "./commands.ts";
import { changeByHand, finishingOfList, form, removalOfObserver } from "./operator.ts";
import { readList, readNote, SERVERS, versionIn, voterText, writeList } from "./list.ts";
import { detailsOf, viewOf } from "./view.ts";
import { Server, Zab, type ZabMedium } from "./zab.ts";
import type { ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";
import {
  clientAddress,
  isStatic,
  peerAddress,
  type ZooKeeperOptions,
} from "../../../plugins/zookeeper/options.ts";

/** The model of ZooKeeper with these options. */
export const modelFor = (options: ZooKeeperOptions, on: (node: string) => ZooKeeperOptions): Model => ({
  peerUrl: (node) => peerAddress(node, on(node.name)),
  clientUrl: (node) => clientAddress(node, on(node.name)),
  versions: ["3.8.0", "3.9.3"],
  wanted: wantedOf(options.archives),
  ...(isStatic(options) ? { fewest: 3 } : {}),
  members: (world, version) =>
    new ZooKeeper(
      world,
      version,
      isStatic(options),
      options,
      options.dataLogDir !== undefined,
      options.allowPause === true,
    ),
});

export class ZooKeeper extends Cluster<Server> implements ZabMedium {
  readonly called = "java";
  readonly notifies = false;
  readonly handsOver = false;
  readonly returnsEmpty = true;
  readonly consensus: Zab;
  readonly programs: Programs;
  /** By host: the version that is being rolled back. */
  readonly back = new Map<string, string>();
  /** The ids and addresses of the servers that have been in sync at least once. */
  readonly #ran = new Set<string>();

  /** The run that last changed the list, and the time. `by` is undefined if an operator changed it. */
  changed: { readonly at: number; readonly by: RunHistory | undefined } = { at: -Infinity, by: undefined };

  constructor(
    world: World,
    version: string,
    /** The ensemble is static: each server reads the list of servers from its own files. */
    readonly fixed: boolean,
    /** The options give a name to an ensemble that was built by hand, unless its operators have named it. */
    public options: ZooKeeperOptions,
    override readonly twoDisks: boolean,
    readonly allowPause: boolean,
  ) {
    super(world);
    this.programs = new Programs(version);
    this.consensus = new Zab(this, fixed);
    if (fixed) this.goesBy = ({ env }) => readList(env.get(SERVERS) ?? "");
  }

  // ---- callbacks of the protocol ------------------------------------------------------------------------------

  override linked(one: string, other: string): boolean {
    return this.world.linked(one, other) && this.#reaches(one, other) && this.#reaches(other, one);
  }
  /** Whether the TLS settings with which the two processes were started allow a connection between them. */
  #reaches(from: string, to: string): boolean {
    const told = (host: string, key: string): boolean => this.world.host(host).told?.get(key) === "true";
    return told(to, "portUnification") || told(from, "sslQuorum") === told(to, "sslQuorum");
  }
  addressOf(host: string): string {
    return this.world.model.peerUrl(this.world.host(host).node);
  }
  listed(server: Server): void {
    this.world.host(server.host).env.set(
      SERVERS,
      writeList(server.list, this.consensus.versionOf(server.list)),
    );
  }
  synced(server: Server): void {
    this.world.host(server.host).volume.disk = server.disk;
    this.#ran.add(`${server.id} ${this.world.model.peerUrl(this.world.host(server.host).node)}`);
  }
  overwritten(server: Server, leader: Server): void {
    this.world.violate(
      "data of another cluster stays",
      `${server.host} follows ${leader.host}, and throws the data of ${server.disk.realm} away for that of ${leader.disk.realm}`,
    );
  }

  // ---- processes ---------------------------------------------------------------------------------------------------

  stored({ env }: Host): readonly RecordedMember[] {
    return readList(env.get(SERVERS) ?? "");
  }
  /** `options.allowPause` covers only the restarts that bring another list of a static ensemble into effect. */
  override mayPause(host: Host): boolean {
    return this.allowPause && this.fixed &&
      voterText(this.on(host)?.list ?? []) !== voterText(this.stored(host));
  }
  /** A list may name a server that has never been in sync. */
  started({ id, peerUrls }: RecordedMember): boolean {
    return this.#ran.has(`${id} ${peerUrls[0]}`);
  }
  blank({ torn }: Disk): boolean {
    return torn === true;
  }
  /**
   * A server without data creates an empty database and votes with it, unless `db.autocreate` is off
   * (FileTxnSnapLog.restore).
   */
  votesEmpty({ env, marks, volume: { disk, files } }: Host): boolean {
    return disk === undefined && files.has("myid") && !marks.has("guard") &&
      ((marks.get("first") ?? env).get("db.autocreate") !== "false" || files.has("initialize"));
  }
  override amend({ env, node, volume }: Host, facts: NodeFacts): NodeFacts {
    const myid = volume.disk?.memberId ?? volume.files.get("myid");
    const [own, other] = readList(env.get(SERVERS) ?? "").filter(({ peerUrls }) =>
      peerUrls[0]?.startsWith(`${node.address}:`)
    );
    if (myid === undefined || own === undefined || other !== undefined) return facts;
    return {
      ...facts,
      statedIds: [
        { of: "member", id: myid, place: "myid", kind: "setting" },
        { of: "member", id: own.id, place: "its line in the list of servers", kind: "list" },
      ],
    };
  }
  open(host: Host): Disk | string {
    const { env, volume } = host;
    // With datadir.autocreate=false, a server that has lost one of its directories does not start.
    if (volume.disk?.torn === true) return "Missing data directory";
    const myid = volume.disk?.memberId ?? volume.files.get("myid");
    // The process read zoo.cfg when it started, however long it has been loading since.
    if ((host.told ?? env).get("dataDir") === undefined) return "zoo.cfg is missing, or names no dataDir";
    if (myid === undefined) return "myid file is missing";
    if (!readList(env.get(SERVERS) ?? "").some((member) => member.id === myid)) {
      return `My id ${myid} not in the peer list`;
    }
    const votes = this.votesEmpty(host);
    volume.files.delete("initialize");
    const disk = volume.disk ??
      diskWith(emptyLog, volume.files.get("quorate-ensemble") ?? "", myid, this.realmTold(host));
    // A server without a vote has no data until a leader has brought it up to date.
    if (votes) volume.disk = disk;
    return disk;
  }
  protected launch(host: Host, disk: Disk): Server {
    const { random, time } = this.world;
    const patience = 1_000 + random.int(0, 1_000);
    const fetch = drawFetchMs(random);
    const text = host.env.get(SERVERS) ?? "";
    const list = this.consensus.read(readList(text), versionIn(text));
    return new Server(
      host.name,
      disk,
      time.now + random.int(300, 1_500),
      fetch,
      patience,
      list,
      (own) => this.fixed ? readNote(own.disk.commit.note)?.list : undefined,
      host.volume.disk === disk,
    );
  }
  /** The ensemble's name in the file beside the data. An ensemble that was built by hand is identified by its first servers. */
  realmTold({ volume: { files } }: Host): string {
    return files.get("quorate-ensemble") ?? files.get("built by hand") ?? "";
  }

  // ---- checks and commands -----------------------------------------------------------------------------

  view(host: Host): ServiceView {
    return viewOf(this, host);
  }
  /** An adopted ensemble has no name beside its data. It comes from the running server, or else from the options. */
  override identity({ name, marks, volume: { disk } }: Host, view?: ServiceView): Identity | undefined {
    if (disk?.clusterId !== "") return disk;
    const { memberId } = disk;
    const clusterId = readNote(this.options.ensemble)?.name;
    if (view?.identity?.memberId === memberId) return view.identity;
    const isGiven = this.options.unnamedData?.[name] === memberId && !marks.has("latch");
    return isGiven && clusterId !== undefined ? { clusterId, memberId } : undefined;
  }
  settings(host: Host): Readonly<Record<string, string>> {
    return Object.fromEntries([...host.env].filter(([key]) => key !== SERVERS));
  }
  /** ZooKeeper does not report the file that it has started with, so a check can only read the present one. */
  override running(host: Host): Settings {
    return this.settings(host);
  }
  details(host: Host): ZooKeeperDetails {
    return detailsOf(this, host);
  }
  commands(host: Host, by: RunHistory): Commands {
    return commandsOf(this, host, by);
  }
  form(nodes: readonly HostNode[]): void {
    form(this, nodes);
  }
  edit(host: Host): boolean {
    if (!host.env.has("tickTime")) return false;
    host.env.set("tickTime", "9999");
    return true;
  }
  override manualTask(refusal: Refusal): ManualTask | undefined {
    return finishingOfList(this, refusal.unblock) ?? removalOfObserver(this, refusal);
  }
  changeByHand(host: Host, mayLose: () => boolean): Promise<void> {
    return changeByHand(this, host, mayLose);
  }
}
