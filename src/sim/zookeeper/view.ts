/**
 * What a node check reads of a simulated ZooKeeper. It uses `srvr`, and opens its own session, which counts as a write.
 *
 * @module
 */
import type { Fingerprint, ServiceView } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import { countOf } from "../inspections.ts";
import { ageOf } from "../programs.ts";
import { readList, readNote, SERVERS, voterText } from "./list.ts";
import type { ZooKeeper } from "./model.ts";
import { type Server, SILENT_MS, zxidOf } from "./zab.ts";
import { noAnswer } from "../model.ts";
import type { ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";

const silent: ServiceView = { ...noAnswer, trouble: "ZooKeeper does not listen yet" };

/** The server on a host and its leader, if it serves. */
export function session(zk: ZooKeeper, host: Host): Record<"server" | "leader", Server> | undefined {
  const server = zk.on(host);
  const leader = server === undefined || server.listensAt > zk.world.time.now
    ? undefined
    : zk.leaderOf(server);
  return server === undefined || leader === undefined ? undefined : { server, leader };
}

/** The content of `/quorate`, which a playbook has written. */
const noteOf = ({ disk }: Server) => readNote(disk.commit.note);

/** The name from the options, while neither `/quorate` nor this host has one. */
function nameToGet(
  { options: { ensemble } }: ZooKeeper,
  { marks }: Host,
  server: Server,
): string | undefined {
  const had = noteOf(server) !== undefined || server.disk.clusterId !== "" || marks.has("latch") ||
    marks.has("intent");
  return had ? undefined : readNote(ensemble)?.name;
}

/**
 * Each check opens a session, which advances the zxid. So a server reports the same zxid only as the servers that are
 * checked right before and after it. Usually other writes come in between, and the count of znodes is only approximate. The
 * simulator assumes that at every second write.
 */
function fingerprintsOf({ world }: ZooKeeper, { host, disk }: Server): readonly Fingerprint[] {
  const [at, is] = [`zxid ${zxidOf(disk.commit)}`, `${countOf(disk)} znodes`];
  if (disk.commit.index % 2 === 1) return [{ at, is, approximate: true }];
  const turn = world.nodes.findIndex((node) => node.name === host);
  return [turn, turn + 1].map((session) => ({ at: `${at}+${session}`, is }));
}

export function viewOf(zk: ZooKeeper, host: Host): ServiceView {
  const server = zk.on(host);
  if (server === undefined || server.listensAt > zk.world.time.now) return silent;
  const at = session(zk, host);
  const follows = server.leads
    ? server.established
    : server.hearing || zk.world.time.now - server.heard < SILENT_MS;
  if (at === undefined && (!server.ready || !follows)) {
    return { ...silent, linearizable: "no", leaderless: "yes", trouble: "ZooKeeper finds no majority" };
  }
  const observes = server.list.some((member) => member.id === server.id && member.role !== "voter");
  const zxid = BigInt(zxidOf(server.disk.commit));
  const common = {
    ...silent,
    local: "yes",
    leaderless: "no",
    role: observes ? "learner" : "voter",
    term: zxid >> 32n,
    index: zxid,
    version: zk.programs.of(server),
  } as const;
  // It has not noticed the loss of the quorum yet, so a new session hangs.
  if (at === undefined) return { ...common, trouble: "no session could be opened in time" };
  const note = noteOf(server);
  const clusterId = note?.name ?? (server.disk.clusterId || (nameToGet(zk, host, server) ?? ""));
  // A follower needs the list to name its leader.
  const listed = (at.leader === server ? at.leader.list : server.members)
    .find((member) => member.id === at.leader.id && member.role === "voter");
  const leader = zk.fixed
    ? listed
    : at.leader.list.find((member) => member.id === at.leader.id && member.role === "voter");
  return {
    ...common,
    identity: clusterId === "" ? undefined : { clusterId, memberId: server.id },
    linearizable: "yes",
    members: server.members,
    committed: { zxid: String(zxidOf(at.leader.disk.commit)) },
    fingerprints: fingerprintsOf(zk, server),
    leaderId: observes ? undefined : leader?.id,
    trouble: clusterId === "" ? "the ensemble has no name yet: give it one" : undefined,
  };
}

export function detailsOf(zk: ZooKeeper, host: Host): ZooKeeperDetails {
  const at = session(zk, host);
  const ids = readList(host.env.get(SERVERS) ?? "").map(({ id }) => Number(id));
  return {
    listed: ids.length === 0 ? undefined : String(Math.max(...ids)),
    restartDue: host.marks.has("restart") || undefined,
    ...(zk.fixed
      ? listsOf(host, at?.server)
      : { listVersion: at && zk.consensus.versionOf(at.server.list).toString(16) }),
    former: zk.programs.former(host.name),
    age: isUpgraded(zk, host) ? ageOf(zk.programs, host, zk.world.time.now) : undefined,
    back: zk.back.get(host.name),
    failed: zk.programs.failed.get(host.name),
    highest: at && noteOf(at.server)?.highest,
    unnamed: (at && nameToGet(zk, host, at.server) !== undefined) || undefined,
  };
}

/** Whether the server has restarted since another version was installed, or a rollback has begun. */
function isUpgraded(zk: ZooKeeper, host: Host): boolean {
  const server = zk.on(host);
  return zk.back.has(host.name) || server === undefined ||
    zk.programs.of(server) !== zk.programs.former(host.name);
}

/** The lists of a static server: the running one, and those in its files and in `/quorate`. */
function listsOf({ env }: Host, server: Server | undefined): ZooKeeperDetails {
  const written = readList(env.get(SERVERS) ?? "");
  const note = server && noteOf(server);
  return {
    written: written.length === 0 ? undefined : voterText(written),
    running: server && voterText(server.list),
    listVersion: server && String(note?.version ?? 0),
    servers: note?.list && voterText(note.list),
  };
}
