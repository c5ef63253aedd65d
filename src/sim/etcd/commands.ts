/**
 * What etcd's playbook runs on a host besides what every playbook does.
 *
 * @module
 */
import { delayed, loadUnit, pairs, preflight, programs, setKeys, stage, startNew } from "../commands.ts";
import { heldNow, systemctl } from "../systemd.ts";
import { failed, ok, type Said } from "../shell.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import type { Commands } from "../model.ts";
import { etcdctl } from "./ctl.ts";
import type { Etcd } from "./cluster.ts";
import { successorOf } from "../raft/cluster.ts";

/** `etcdctl`, and the functions of the plugin's shell text. */
export function commandsOf(etcd: Etcd, h: Host, by: RunHistory): Commands {
  const { world: w } = etcd;
  const soon = delayed(w);
  const putBack = async (program: string): Promise<Said> => {
    if (!etcd.programs.putBack(h.name)) return failed("there is no former program");
    const said = heldNow(h) ?? await systemctl(w, h, ["restart"]);
    if (said.code === 0) etcd.programs.failed.set(h.name, program);
    return said;
  };
  const install = soon(async ([, , , , version = ""]) => {
    await w.time.sleep(w.random.int(200, 3_000));
    etcd.programs.exchange(h.name, version);
    return ok;
  });
  return {
    etcdctl: async (words, env) => {
      const flag = words.find((x) => x.startsWith("--endpoints="))?.slice("--endpoints=".length);
      const endpoints = (flag ?? env.get("ETCDCTL_ENDPOINTS") ?? "").split(",");
      const verbs = words.slice(1).filter((x) => !/^--(endpoints|cacert|cert|key)=/.test(x));
      return await etcdctl(etcd, h.name, endpoints, verbs, by);
    },
    etcd_backup: ([, , , file = ""]) =>
      etcdctl(etcd, h.name, [w.model.clientUrl(h.node)], ["snapshot", "save", file], by),
    etcd_unit: soon(() => loadUnit(h)),
    etcd_stage: soon(() => stage(h)),
    etcd_try: () => preflight(w, h),
    etcd_set_keys: ([, , , ...lines]) => {
      if (pairs(lines).has("ETCD_NAME")) h.marks.delete("first");
      return setKeys(h, lines);
    },
    // A simulated unit never resets its start guard.
    etcd_seal_if_unguarded: () => ok,
    etcd_amend: ([, , , ...lines]) => setKeys(h, lines),
    etcd_first_start: ([, , , ...lines]) => {
      h.marks.set("first", pairs(lines));
      return ok;
    },
    etcd_install: install,
    etcd_install_by: install,
    // The simulated log has no place of its own.
    etcd_move_log: () => ok,
    etcd_put_back: soon(([, , , program = ""]) => putBack(program)),
    etcd_put_back_unless_up: soon(async ([, , , program = ""]) => {
      while (h.process && !h.peer?.ready && h.restarts === 0 && w.time.now - h.startedAt < 15_000) {
        await w.time.sleep(500);
      }
      return h.peer?.ready ? ok : await putBack(program);
    }),
    etcd_give_up: () => {
      etcd.programs.putBack(h.name);
      return ok;
    },
    etcd_works: () => {
      etcd.programs.works.add(h.name);
      return ok;
    },
    etcd_clean: () => {
      etcd.programs.clean(h.name);
      return ok;
    },
    // No client here uses the v2 API, and every cluster has writes: the check always passes.
    etcd_check_data: soon(() => ok),
    // A simulated learner never waits for the publish timeout.
    etcd_start_learner: ([, unit = ""], env) => programs(w, h, by, undefined)(["quorate_start", unit], env),
    etcd_start_new: soon(() => startNew(w, h)),
    // It prints no position, so the result of the survey stays.
    etcd_load: soon(() =>
      h.volume.disk !== undefined && h.volume.disk.damage === undefined
        ? ok
        : failed("etcd cannot load a copy of this data")
    ),
    etcd_rehearse: soon(async () => {
      if (h.volume.disk === undefined) return failed("there is no data");
      await w.time.sleep(w.random.int(500, 20_000));
      return h.volume.disk?.damage === undefined ? ok : failed("etcd does not start on a copy of the data");
    }),
    etcd_ready_disk: soon(async ([, , , , , url = "", token = ""]) => {
      if (h.process) return failed("the unit is not stopped");
      const disk = h.volume.disk;
      if (disk === undefined) return failed("there is no data");
      h.next = undefined;
      await w.time.sleep(w.random.int(500, 20_000));
      if (disk.damage !== undefined) return failed("etcd does not start on a copy of the data");
      h.next = { ...successorOf(disk.log, url, token), gaps: disk.gaps };
      etcd.programs.writes(h.name, h.next);
      return ok;
    }),
    etcd_ready_snapshot: soon(async ([, , , file = "", , url = "", token = ""]) => {
      const kept = h.files.get(file);
      if (kept === undefined) return failed("open: no such file or directory");
      h.next = undefined;
      await w.time.sleep(w.random.int(500, 5_000));
      h.next = successorOf(kept, url, token);
      return ok;
    }),
  };
}
