/**
 * Simulates the playbook's commands on a host of a static ensemble. They write the list of servers into `/quorate` and into
 * the host's own files, and a restart puts that list into effect.
 *
 * @module
 */
import { heldNow, systemctl } from "../systemd.ts";
import { failed, ok, type ShellResult } from "../shell.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { judgeMemberChange } from "../checks/member_changes.ts";
import { restarts } from "../checks/node_changes.ts";
import type { Commands } from "../model.ts";
import { isVoter, votersOf } from "../peer.ts";
import { readList, readNote, SERVERS, voterText } from "./list.ts";
import type { ZooKeeper } from "./model.ts";
import { judgeId } from "./reconfig.ts";
import type { List, Server } from "./zab.ts";

/** Simulates `zk_keeps_log`, which fails if the server has lost its log. */
export const lacksLog = ({ volume }: Host): ShellResult | undefined =>
  volume.disk?.torn === true
    ? failed("there is no log any more: the next run repairs this server")
    : undefined;

/** `zk_depose`: stops the server until another one leads. Returns whether one does. */
async function depose(zk: ZooKeeper, host: Host, own: Server, forMs: number): Promise<boolean> {
  const { world } = zk;
  await systemctl(world, host, ["stop"]);
  const led = () =>
    [...zk.peers].some((server) =>
      server.reigns && isVoter(own.list, server.id) && world.linked(host.name, server.host)
    );
  for (const until = world.time.now + forMs; world.time.now < until && !led() && host.up;) {
    await world.time.sleep(250);
    zk.catchUp();
  }
  return led();
}

/** Simulates `zk_restart`. `spared`: if this server leads, another server can take over. */
export async function restart(zk: ZooKeeper, host: Host, spared: boolean): Promise<ShellResult> {
  const not = lacksLog(host) ?? heldNow(host);
  if (not !== undefined) return not;
  const own = zk.on(host);
  const pauses = spared && own?.reigns === true && host.unit.enabled;
  if (pauses) {
    restarts(zk.world, host);
    await depose(zk, host, own, 3_000);
  }
  const said = await systemctl(zk.world, host, [pauses ? "start" : "restart"]);
  if (said.code === 0) host.marks.delete("restart");
  return said;
}

/** The requests that a host can make to its ensemble. */
interface Reach {
  readonly leader: () => Server | undefined;
  readonly role: (id: string) => Promise<string | undefined>;
  readonly note: (text: string) => Promise<boolean>;
}

export function listCommands(zk: ZooKeeper, host: Host, by: RunHistory, reach: Reach): Commands {
  const { world } = zk;
  return {
    zk_near: () => ok,
    zk_servers: async ([, , servers = ""]) => {
      await world.time.sleep(world.random.int(2, 15));
      host.env.set(SERVERS, servers.split(" ").join("\n"));
      judgeWrittenList(zk, host);
      return ok;
    },
    zk_note: async ([, version = "", text = ""]) => {
      await world.time.sleep(world.random.int(200, 700));
      const to = reach.leader();
      const said = to === undefined
        ? failed("KeeperErrorCode = ConnectionLoss")
        : write(zk, to, version, text, by);
      if (await reach.role("0") === undefined) return failed("the record cannot be read back");
      return reach.leader()?.disk.commit.note?.endsWith(`|${text}`) ? ok : { ...said, code: 1 };
    },
    zk_reload: async ([, , , id = "", servers = ""]) => {
      await world.time.sleep(world.random.int(50, 300));
      if (!host.process) return failed("the unit was stopped meanwhile");
      const own = zk.on(host);
      const stop = own === undefined || zk.leaderOf(own) === undefined
        ? undefined
        : notSpared(zk, own, id, readList(servers)) ?? notAlike(zk, own, readList(servers));
      return stop === undefined ? await restart(zk, host, true) : failed(`${stop}: not yet spared`);
    },
    zk_renew: async () => {
      await world.time.sleep(world.random.int(50, 300));
      if (!host.process) return failed("the unit was stopped meanwhile");
      const own = zk.on(host);
      if (own === undefined || voterText(own.list) !== voterText(readList(host.env.get(SERVERS) ?? ""))) {
        return await restart(zk, host, false);
      }
      host.marks.delete("restart");
      return ok;
    },
    zk_anew: async ([, , , seconds = "0"]) => {
      await world.time.sleep(1_000 * Number(seconds) + world.random.int(2, 15));
      zk.catchUp();
      const own = zk.on(host);
      return own !== undefined && zk.leaderOf(own) !== undefined ? ok : await restart(zk, host, false);
    },
    zk_yield: async () => {
      await world.time.sleep(world.random.int(20, 80));
      const own = zk.on(host);
      if (own === undefined || !own.reigns) return ok;
      const stop = notSpared(zk, own, own.id, own.list);
      if (stop !== undefined) return failed(`${stop}: not yet spared`);
      const lost = lacksLog(host);
      if (lost !== undefined) return lost;
      const other = await depose(zk, host, own, 15_000);
      const up = await systemctl(world, host, ["start"]);
      return up.code !== 0 || other ? up : failed("no other server came to lead");
    },
  };
}

/**
 * Why this server must not stop, if so: the other servers that it reaches must be a majority of the new list, and of each
 * list in use.
 */
function notSpared(zk: ZooKeeper, own: Server, id: string, next: List): string | undefined {
  const serves = (server: Server) =>
    server !== own && server.id !== id && zk.world.linked(own.host, server.host) &&
    zk.leaderOf(server) !== undefined;
  const up = [...zk.peers].filter((server) =>
    serves(server) && isVoter(server.list, server.id) &&
    [...own.list, ...next].some((member) =>
      member.id === server.id && member.peerUrls.includes(zk.addressOf(server.host))
    )
  );
  const leaver = up.find((server) => server.reigns && !isVoter(next, server.id));
  if (leaver !== undefined) return `server ${leaver.id} leads and is no member any more`;
  const held = (list: List) =>
    2 * up.filter((server) => isVoter(list, server.id)).length > votersOf(list).length;
  const stay = up.filter((server) => next.some((member) => member.id === server.id));
  return held(next) && stay.every((server) => held(server.list))
    ? undefined
    : `only ${up.map((server) => server.id).join(" ")} serve without it`;
}

/** Why this leader must not stop, if so: one of the servers that would elect its successor has another list. */
function notAlike(zk: ZooKeeper, own: Server, next: List): string | undefined {
  const ids = (list: List) => votersOf(list).map((member) => member.id).sort().join();
  const other = [...zk.peers].find((server) =>
    server !== own && zk.world.linked(own.host, server.host) && zk.leaderOf(server) !== undefined &&
    isVoter(next, server.id) &&
    ids(server.list) !== ids(next)
  );
  return own.reigns && other !== undefined
    ? `server ${own.id} leads, and server ${other.id} counts other servers`
    : undefined;
}

/** Simulates `set -v` on /quorate. */
function write(zk: ZooKeeper, leader: Server, version: string, text: string, by: RunHistory): ShellResult {
  const { world, consensus: zab } = zk;
  const was = readNote(leader.disk.log.note);
  if (was !== undefined && String(was.version) !== version) {
    return failed("version No is not valid : /quorate");
  }
  const before = was?.list ?? leader.list;
  const next = readNote(text)?.list ?? before;
  const what = `/quorate: ${voterText(next)}`;
  world.tell(leader.host, what);
  next.forEach((member) => member.peerUrls.forEach((url) => world.recorded.add(url)));
  const come = next.find((member) => before.every((other) => other.id !== member.id));
  if (come !== undefined) {
    world.registered.add(come.id);
    judgeId(zk, leader, come.id, come.peerUrls[0]);
  }
  judgeMemberChange(world, by, what, leader, before, next);
  // The registration of a learner gives no server another list. `judgeWrittenList` judges the list that the learner gets.
  if (voterText(before) !== voterText(next)) judgeLists(zk, what, before, next);
  const done = zab.propose(leader, { note: `${(was?.version ?? -1) + 1}|${text}` });
  return done && leader.leads ? ok : failed("KeeperErrorCode = ConnectionLoss");
}

/** Checks that the list which a host has just been given shares a quorum with each list in use. */
export function judgeWrittenList(zk: ZooKeeper, host: Host): void {
  const list = readList(host.env.get(SERVERS) ?? "");
  judgeLists(zk, `${host.name} gets ${voterText(list)}`, list, list);
}

/** Any majorities of two lists in use must share a server. A fenced server is in no majority. */
function judgeLists(zk: ZooKeeper, what: string, before: List, next: List): void {
  const gone = (member: List[number]) =>
    [...zk.world.hosts.values()].some((host) =>
      member.peerUrls.includes(zk.addressOf(host.name)) && host.fence && !host.process
    );
  for (const server of zk.peers) {
    // A server follows only a leader that is in its own list.
    if (!isVoter(before, server.id) || !isVoter(next, server.id)) continue;
    const [one, other] = [votersOf(server.list), votersOf(next)];
    const able = new Set([...one, ...other].filter((member) => !gone(member)).map((member) => member.id));
    if (Math.floor(one.length / 2) + Math.floor(other.length / 2) + 2 <= able.size) {
      zk.world.violate(
        "lists of servers share a quorum",
        `${what}, and ${server.host} works with ${voterText(server.list)}`,
      );
    }
  }
}
