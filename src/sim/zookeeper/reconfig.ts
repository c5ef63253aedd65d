/**
 * Simulates `reconfig` in ZooKeeper's shell. The list of servers changes as a whole, once a majority of the new list follows
 * the leader and is in sync. ZooKeeper does not check whether an added server is running.
 *
 * @module
 */
import type { RunHistory } from "../checks/invariants.ts";
import { judgeMemberChange } from "../checks/member_changes.ts";
import type { Host } from "../host.ts";
import { failed, type ShellResult } from "../shell.ts";
import type { ZooKeeper } from "./model.ts";
import { readServer, writeServer } from "./list.ts";
import type { List, Server } from "./zab.ts";

export interface Wish {
  /** `-v`: the version that the current list must have. Left out, or -1: any version. */
  readonly version?: string;
  /** The line `server.ID=…` to add. It replaces a line with the same id. */
  readonly add?: string;
  /** The id of the server to remove. */
  readonly remove?: string;
}

/** Reconfigures through the server on a host, and prints the new version of the list. `by` is undefined for an operator. */
export async function reconfigure(
  zk: ZooKeeper,
  host: Host,
  wish: Wish,
  by: RunHistory | undefined,
): Promise<ShellResult> {
  const { world } = zk;
  await world.time.sleep(world.random.int(200, 700));
  const server = zk.on(host);
  const leader = server === undefined ? undefined : zk.leaderOf(server);
  if (server === undefined || leader === undefined) {
    // A leader without a majority still accepts the request, and may commit it much later.
    if (server?.leads && server.established) propose(zk, server, wish, by);
    await world.time.sleep(world.random.int(3_000, 10_000));
    return failed("KeeperErrorCode = ConnectionLoss");
  }
  const said = propose(zk, leader, wish, by);
  await world.time.sleep(world.random.int(20, 100));
  return said;
}

/** The leader's checks of a reconfiguration, as in ZooKeeper's PrepRequestProcessor (OpCode.reconfig). */
function propose(zk: ZooKeeper, leader: Server, wish: Wish, by: RunHistory | undefined): ShellResult {
  const { world, consensus: zab } = zk;
  const { list } = leader;
  if (zab.changing(leader)) return failed("Another reconfiguration is in progress");
  if (
    wish.version !== undefined && wish.version !== "-1" && wish.version !== zab.versionOf(list).toString(16)
  ) {
    return failed("version No is not valid : /zookeeper/config");
  }
  const added = wish.add === undefined ? undefined : readServer(wish.add);
  if (wish.add !== undefined && added === undefined) return failed("Arguments are not valid");
  const left = list.filter((member) => member.id !== wish.remove && member.id !== added?.id);
  if (left.some((member) => member.peerUrls[0] === added?.peerUrls[0])) {
    return failed("Arguments are not valid");
  }
  const next = added === undefined ? left : [...left, added];
  if (!next.some((member) => member.role === "voter")) return failed("Arguments are not valid");
  if (!zab.inSync(leader, next)) {
    return failed(
      "No quorum of new config is connected and up-to-date with the leader of last commmitted config",
    );
  }
  const what = `reconfig ${wish.remove === undefined ? `-add ${wish.add}` : `-remove ${wish.remove}`}`;
  world.tell(leader.host, `${what}: ${told(next)}`);
  next.forEach((member) => member.peerUrls.forEach((url) => world.recorded.add(url)));
  const comes = added !== undefined && list.every((member) => member.id !== added.id);
  if (comes && by !== undefined) world.registered.add(added.id);
  if (by !== undefined) {
    if (zk.changed.by !== by && zk.changed.at > by.checkedAt) {
      world.violate("the list is changed only as it was seen", `${what}, and another has changed it since`);
    }
    if (comes) judgeId(zk, leader, added.id, added.peerUrls[0]);
    judgeMemberChange(world, by, what, leader, list, next);
  }
  zk.changed = { at: world.time.now, by };
  const done = zab.propose(leader, { list: next });
  // The leader is no longer a voter, so it closes its connections before it answers.
  return done && leader.leads
    ? { code: 0, out: zab.versionOf(next).toString(16) }
    : failed("KeeperErrorCode = ConnectionLoss");
}

const told = (list: List): string =>
  list.map((member) => `${writeServer(member).split(":")[0]}${member.role === "voter" ? "" : "*"}`).join(" ");

/** Checks that a new server's id is unused. If a former server's data has that id, the id could vote twice. */
export function judgeId(
  { world }: ZooKeeper,
  leader: Server,
  id: string,
  address: string | undefined,
): void {
  const other = [...world.hosts.values()].find((host) =>
    host.own.disk?.memberId === id && host.own.disk.realm === leader.disk.realm &&
    world.model.peerUrl(host.node) !== address
  );
  if (other !== undefined) world.violate("an id is given once", `${other.name} holds data of server ${id}`);
}
