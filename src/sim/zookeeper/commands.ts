/**
 * Simulates the shell functions of the ZooKeeper plugin. They reach the ensemble through the host's own server.
 *
 * @module
 */
import { delayed, loadUnit, pairs, preflight, setKeys, stage, startNew } from "../commands.ts";
import { heldNow, systemctl } from "../systemd.ts";
import { failed, ok, type ShellResult } from "../shell.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import type { Commands } from "../model.ts";
import { type Disk, diskWith, type Entry, following } from "../peer.ts";
import { readNote, readServer, SERVERS, writeList, writeServer } from "./list.ts";
import { judgeWrittenList, lacksLog, listCommands, restart } from "./list_commands.ts";
import type { ZooKeeper } from "./model.ts";
import { reconfigure, type Wish } from "./reconfig.ts";
import { type List, zxidOf } from "./zab.ts";
import { session } from "./view.ts";

const TRIES = 60;
/** `zk_ready` skips this many ids and epochs, which the lost servers may have used. */
const IDS_LEFT_OUT = 10;
const EPOCHS_LEFT_OUT = 1_000;

export function commandsOf(zk: ZooKeeper, host: Host, by: RunHistory): Commands {
  const { world, consensus: zab } = zk;
  const pause = (low: number, high: number) => world.time.sleep(world.random.int(low, high));
  const soon = delayed(world);
  const leader = () => session(zk, host)?.leader;
  /** `zk_record`: reads the list in a new session. */
  const record = async (): Promise<List | undefined> => {
    await pause(20, 80);
    return leader()?.list;
  };
  /** `zk_role`: reads the list with retries; undefined if that fails. */
  const role = async (id: string): Promise<"participant" | "observer" | "" | undefined> => {
    for (let tries = 0; tries < TRIES && host.up; tries++) {
      const list = await record();
      const found = list?.find((member) => member.id === id);
      if (found !== undefined) return found.role === "voter" ? "participant" : "observer";
      if (list !== undefined) return "";
      await world.time.sleep(250);
    }
    return undefined;
  };
  const reconfig = (wish: Wish) => reconfigure(zk, host, wish, by);
  /** `set` and `create` of /quorate, through the leader. */
  const note = async (text: string): Promise<boolean> => {
    await pause(200, 600);
    const to = leader();
    return to !== undefined && zab.propose(to, { note: text });
  };
  /** Simulates `zk_over`, which ends the upgrade on this host. */
  const over = (version: string): void => {
    const { programs, back } = zk;
    const failed = version !== programs.former(host.name)
      ? undefined
      : back.get(host.name) ?? programs.failed.get(host.name);
    programs.clean(host.name);
    back.delete(host.name);
    if (failed !== undefined) programs.failed.set(host.name, failed);
  };
  const keepId = async (ensemble: string, id: string): Promise<ShellResult> => {
    const highest = () => Number(readNote(leader()?.disk.commit.note)?.highest ?? 0);
    if (await role("0") === undefined) return failed("the record cannot be read back");
    if (highest() >= Number(id)) return ok;
    await note(`${ensemble} ${id}`);
    return highest() >= Number(id) ? ok : failed("its id was not written down");
  };
  const begins = (next: Disk | undefined, lines: readonly string[]): ShellResult => {
    if (next === undefined) return failed("all 255 ids of servers were given");
    host.next = {
      ...next,
      brings: new Map([...pairs(lines), [SERVERS, writeList(next.log.config, zxidOf(next.log))]]),
    };
    return ok;
  };

  const name = async (text: string): Promise<ShellResult> => {
    if (leader()?.disk.log.note === undefined) await note(text);
    if (await role("0") === undefined) return failed("the record cannot be read back");
    const own = readNote(text)?.name;
    return readNote(leader()?.disk.commit.note)?.name === own ? ok : failed("KeeperErrorCode = NodeExists");
  };
  const configure = soon(([, , , , , myid = "", ensemble = "", servers = "", ...lines]) => {
    if (!/^\d+$/.test(myid)) return failed("no id was given to this server");
    setKeys(host, lines);
    host.env.set(SERVERS, servers.split(" ").join("\n"));
    // If the server already has data, these files get the content that they had before.
    host.volume.files.set("quorate-ensemble", ensemble);
    host.volume.files.set("myid", myid);
    // The data directory now exists again. If the server has lost its log, the rest of its data is useless.
    if (host.volume.disk?.torn === true) host.volume.disk = undefined;
    host.volume.files.delete("initialize");
    return ok;
  });

  const saveSnapshot = async (file: string): Promise<ShellResult> => {
    const list = await record();
    const server = zk.on(host);
    if (list === undefined || server === undefined) return failed("the server here serves no read");
    host.files.set(file, server.disk.commit);
    return ok;
  };
  return {
    ...listCommands(zk, host, by, { leader, role, note }),
    zk_unit: soon(() => loadUnit(host)),
    zk_super: () => ok,
    zk_stage: soon(() => {
      host.marks.delete("restart");
      return stage(host);
    }),
    zk_try: () => preflight(world, host),
    zk_displace: soon(() => leader() === undefined ? failed("the server here does not serve") : ok),
    zk_can_tls: () => ok,
    zk_has_netty: () => ok,
    zk_defaults: soon(([, , ...lines]) => {
      pairs(lines).forEach((value, key) => host.env.has(key) || host.env.set(key, value));
      return ok;
    }),
    zk_first_start: ([, , , ...lines]) => {
      host.marks.set("first", pairs(lines));
      return ok;
    },
    zk_configure: configure,
    zk_configure_static: async (...args) => {
      const said = await configure(...args);
      if (said.code === 0 && world.record() !== undefined) judgeWrittenList(zk, host);
      return said;
    },
    zk_start: soon(async () => {
      const { disk } = host.volume;
      disk?.brings?.forEach((value, key) => host.env.set(key, value));
      if (disk !== undefined) disk.brings = undefined;
      const lost = lacksLog(host);
      if (lost !== undefined) return lost;
      host.unit.enabled = true;
      return await systemctl(world, host, ["start"]);
    }),
    zk_ready_disk: soon(async ([, , , , , , , , spec = "", token = "", known = "0", ...lines]) => {
      if (host.process) return failed("the unit is not stopped");
      const { disk } = host.volume;
      if (disk === undefined) return failed("there is no data");
      host.next = undefined;
      await pause(2_000, 20_000);
      if (disk.damage !== undefined) return failed("ZooKeeper does not start on a copy of the data");
      const next = successorOf(disk.log, disk.term, spec, token, Number(known), zk.fixed);
      return begins(next && { ...next, gaps: disk.gaps }, lines);
    }),
    zk_ready_snapshot: soon(
      async ([, file = "", , , , , , , , spec = "", token = "", known = "0", ...lines]) => {
        if (host.process) return failed("the unit is not stopped");
        const kept = host.files.get(file);
        if (kept === undefined) return failed("cannot unpack the snapshot");
        host.next = undefined;
        await pause(2_000, 20_000);
        const term = Math.max(kept.term, host.volume.disk?.term ?? 0);
        return begins(successorOf(kept, term, spec, token, Number(known), zk.fixed), lines);
      },
    ),
    zk_start_new: soon(async () => {
      host.volume.files.set("initialize", "");
      const said = await startNew(world, host);
      if (said.code !== 0) host.volume.files.delete("initialize");
      return said;
    }),
    zk_set: soon(([, , , ...lines]) => {
      host.marks.set("restart", new Map());
      return setKeys(host, lines);
    }),
    zk_take_back: soon(([, , ...words]) => {
      words.forEach((word) => host.env.delete(word));
      return setKeys(host, words.filter((word) => word.includes("=")));
    }),
    zk_restart: ([, , , at]) => restart(zk, host, at?.includes(":") === true),
    zk_install: soon(async ([, , , , version = ""]) => {
      await pause(200, 3_000);
      zk.programs.exchange(host.name, version);
      return ok;
    }),
    zk_install_for_join: soon(async ([, , , , version = ""]) => {
      await pause(200, 3_000);
      zk.programs.install(host.name, version);
      return ok;
    }),
    zk_put_back: soon(async ([, , , , , program = ""]) => {
      const former = zk.programs.former(host.name);
      if (former === undefined) return failed("no other version was installed here");
      zk.back.set(host.name, program);
      await pause(200, 3_000);
      zk.programs.install(host.name, former);
      const said = lacksLog(host) ?? heldNow(host) ?? await systemctl(world, host, ["restart"]);
      if (said.code === 0) over(former);
      return said;
    }),
    zk_settle: soon(async ([, , , , , version = ""]) => {
      if (zk.programs.on(host.name) !== version) {
        const own = zk.on(host);
        if (own === undefined || zk.programs.of(own) !== version) return failed("it runs another version");
        await pause(200, 3_000);
        zk.programs.install(host.name, version);
        if (zk.on(host) !== own) return failed("it restarted during the installation");
      }
      over(version);
      return ok;
    }),
    zk_named: soon(([, , ensemble = "", myid]) => {
      const { disk } = host.volume;
      if (disk === undefined || disk.clusterId !== "") return ok;
      if (disk.memberId !== myid) return failed("it holds the data of another server");
      disk.clusterId = ensemble;
      return ok;
    }),
    zk_with: soon(() => ok),
    zk_name: ([, ensemble = "", highest = ""]) => name(`${ensemble} ${highest}`),
    zk_name_static: ([, ensemble = ""]) => {
      const list = leader()?.list ?? [];
      return name(
        [`0|${ensemble}`, Math.max(...list.map((member) => Number(member.id))), ...list.map(writeServer)]
          .join(" "),
      );
    },
    zk_adopt: async ([, ensemble = "", highest = ""]) =>
      await record() === undefined
        ? failed("the server here serves no read")
        : await name(`${ensemble} ${highest}`),
    zk_register: async ([, ensemble = "", id = "", spec = "", version = ""]) => {
      await note(`${ensemble} ${id}`);
      const said = await reconfig({ version, add: `server.${id}=${spec}` });
      if (await role(id) !== "observer") {
        return said.code === 0 ? failed("the record cannot be read back") : said;
      }
      return leader()?.disk.commit.note === `${ensemble} ${id}` ? ok : failed("its id was not written down");
    },
    zk_promote: async ([, id = "", spec = "", version = ""]) => {
      const add = `server.${id}=${spec}`;
      let said = await reconfig({ version, add });
      if (said.err?.startsWith("No quorum of new config")) {
        // A server that is in no list still follows the leader, and then counts for the majority of the new list. So its
        // entry as an observer is removed first.
        said = await reconfig({ version, remove: id });
        if (said.err?.includes("is not valid") || await role(id) !== "") return said;
        const list = said.out === undefined ? await record() : undefined;
        const made = said.out ?? (list && zab.versionOf(list).toString(16));
        if (made === undefined) return said;
        for (let tries = 0; tries < 8; tries++) {
          said = await reconfig({ version: made, add });
          if (await role(id) === "participant") return ok;
          if (said.err?.includes("is not valid")) break;
          await world.time.sleep(500);
        }
      }
      return await role(id) === "participant" ? ok : { ...said, code: 1 };
    },
    zk_keep_id: async ([, ensemble = "", id = ""]) => await keepId(ensemble, id),
    zk_remove: async ([, ensemble = "", id = "", version = ""]) => {
      const kept = await keepId(ensemble, id);
      if (kept.code !== 0) return kept;
      const said = await reconfig({ version, remove: id });
      return await role(id) === "" ? ok : { ...said, code: 1 };
    },
    zk_backup: ([, , file = ""]) => saveSnapshot(file),
    zk_noted_backup: ([, , , file = ""]) => saveSnapshot(file),
  };
}

/** Turns a history into the data of a single-server ensemble, with an id that no former server knows. */
function successorOf(
  log: Entry,
  term: number,
  spec: string,
  token: string,
  known: number,
  fixed: boolean,
): Disk | undefined {
  const given = Math.max(known, Number(readNote(log.note)?.highest ?? 0));
  const memberId = `${Math.min(given + IDS_LEFT_OUT, 255)}`;
  const server = readServer(`server.${memberId}=${spec}`);
  if (server === undefined || Number(memberId) <= given) return undefined;
  const note = fixed ? `0|${token} ${memberId} ${writeServer(server)}` : `${token} ${memberId}`;
  return diskWith(following(log, term + EPOCHS_LEFT_OUT, [server], note), token, memberId);
}
