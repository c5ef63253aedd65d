/**
 * Simulates the commands of the etcd plugin.
 *
 * @module
 */
import { delayed, loadUnit, pairs, preflight, programs, setKeys, stage, startNew } from "../commands.ts";
import { heldNow, systemctl } from "../systemd.ts";
import { failed, ok, type ShellResult } from "../shell.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import type { Commands } from "../model.ts";
import { etcdctl } from "./ctl.ts";
import type { Etcd } from "./cluster.ts";
import { successorOf } from "../raft/cluster.ts";

/** `etcdctl`, and the functions of the plugin's shell text. */
export function commandsOf(etcd: Etcd, host: Host, by: RunHistory): Commands {
  const { world } = etcd;
  const soon = delayed(world);
  const putBack = async (program: string): Promise<ShellResult> => {
    if (!etcd.programs.putBack(host.name)) return failed("there is no former program");
    const said = heldNow(host) ?? await systemctl(world, host, ["restart"]);
    if (said.code === 0) etcd.programs.failed.set(host.name, program);
    return said;
  };
  const install = soon(async ([, , , , version = ""]) => {
    await world.time.sleep(world.random.int(200, 3_000));
    etcd.programs.exchange(host.name, version);
    return ok;
  });
  return {
    etcdctl: async (words, env) => {
      const flag = words.find((x) => x.startsWith("--endpoints="))?.slice("--endpoints=".length);
      const endpoints = (flag ?? env.get("ETCDCTL_ENDPOINTS") ?? "").split(",");
      const verbs = words.slice(1).filter((x) => !/^--(endpoints|cacert|cert|key)=/.test(x));
      return await etcdctl(etcd, host.name, endpoints, verbs, by);
    },
    etcd_backup: ([, , , file = ""]) =>
      etcdctl(etcd, host.name, [world.model.clientUrl(host.node)], ["snapshot", "save", file], by),
    etcd_unit: soon(() => loadUnit(host)),
    etcd_stage: soon(() => stage(host)),
    etcd_try: () => preflight(world, host),
    etcd_set_keys: ([, , , ...lines]) => {
      if (pairs(lines).has("ETCD_NAME")) host.marks.delete("first");
      return setKeys(host, lines);
    },
    // A simulated unit never resets its start guard.
    etcd_seal_if_unguarded: () => ok,
    etcd_amend: ([, , , ...lines]) => setKeys(host, lines),
    etcd_first_start: ([, , , ...lines]) => {
      host.marks.set("first", pairs(lines));
      return ok;
    },
    etcd_install: install,
    etcd_install_by: install,
    // A simulated member has no separate directory for its log, so there is nothing to move.
    etcd_move_log: () => ok,
    etcd_put_back: soon(([, , , program = ""]) => putBack(program)),
    etcd_put_back_unless_up: soon(async ([, , , program = ""]) => {
      while (
        host.process && !host.peer?.ready && host.restarts === 0 && world.time.now - host.startedAt < 15_000
      ) {
        await world.time.sleep(500);
      }
      return host.peer?.ready ? ok : await putBack(program);
    }),
    etcd_give_up: () => {
      etcd.programs.putBack(host.name);
      return ok;
    },
    etcd_works: () => {
      etcd.programs.works.add(host.name);
      return ok;
    },
    etcd_clean: () => {
      etcd.programs.clean(host.name);
      return ok;
    },
    // This check always passes, because no simulated client uses the v2 API, and every cluster has writes.
    etcd_check_data: soon(() => ok),
    // A simulated learner never waits for the publish timeout.
    etcd_start_learner: ([, unit = ""], env) =>
      programs(world, host, by, undefined)(["quorate_start", unit], env),
    etcd_start_new: soon(() => startNew(world, host)),
    // This command prints no log position, so the survey's estimate is kept.
    etcd_load: soon(() =>
      host.volume.disk !== undefined && host.volume.disk.damage === undefined
        ? ok
        : failed("etcd cannot load a copy of this data")
    ),
    etcd_rehearse: soon(async () => {
      if (host.volume.disk === undefined) return failed("there is no data");
      await world.time.sleep(world.random.int(500, 20_000));
      return host.volume.disk?.damage === undefined
        ? ok
        : failed("etcd does not start on a copy of the data");
    }),
    etcd_ready_disk: soon(async ([, , , , , url = "", token = ""]) => {
      if (host.process) return failed("the unit is not stopped");
      const disk = host.volume.disk;
      if (disk === undefined) return failed("there is no data");
      host.next = undefined;
      await world.time.sleep(world.random.int(500, 20_000));
      if (disk.damage !== undefined) return failed("etcd does not start on a copy of the data");
      host.next = { ...successorOf(disk.log, url, token), gaps: disk.gaps };
      etcd.programs.writes(host.name, host.next);
      return ok;
    }),
    etcd_ready_snapshot: soon(async ([, , , file = "", , url = "", token = ""]) => {
      const kept = host.files.get(file);
      if (kept === undefined) return failed("open: no such file or directory");
      host.next = undefined;
      await world.time.sleep(world.random.int(500, 5_000));
      host.next = successorOf(kept, url, token);
      return ok;
    }),
  };
}
