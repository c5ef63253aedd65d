/**
 * The table of events: faults, config edits and requests.
 *
 * @module
 */
import type { Lab } from "../hosts/mod.ts";
import { isReadOnly } from "./conditions.ts";
import { flappingLink } from "./flapping_link.ts";
import { powerCut } from "./power_cut.ts";
import { type Fault, type Scene, type Setting, Skip, type Table, type Value } from "./types.ts";

/** A fault of one host. Without `remove`, only Quorate or an operator repairs it. */
const fault = (
  inject: (lab: Lab, host: string, scene: Scene) => Promise<unknown>,
  remove?: (lab: Lab, host: string) => Promise<void>,
  more: Omit<Fault, "hosts" | "remove"> = {},
): Value => ({
  aimed: true,
  async happen(scene, host) {
    scene.fault({ hosts: [host], ...more, ...remove && { remove: () => remove(scene.lab, host) } });
    await inject(scene.lab, host, scene);
  },
});

/** Runs a script in which `$unit` is the member's unit. A member that is frozen or hangs would delay a stop. */
const onUnit = (script: string) => (lab: Lab, host: string, { cluster }: Scene) =>
  lab.on(host, `unit=${cluster.unit(host)}; crash() { pkill -KILL -x ${cluster.process}; }\n${script}`, {
    timeoutMs: 180_000,
  });

const heal = (lab: Lab, host: string) => lab.heal(host);

async function powerOff(lab: Lab, host: string): Promise<void> {
  await (await isReadOnly(lab, host) ? lab.cutPower(host) : lab.kill(host));
}

async function reboot(lab: Lab, host: string): Promise<void> {
  if (!await isReadOnly(lab, host)) return await lab.reboot(host);
  await lab.cutPower(host);
  await lab.boot(host);
}

/** The member loses its data, and its unit starts again, as after a boot on a new volume. */
const wipe = fault(
  (lab, host, scene) => {
    const dirs = scene.cluster.dataDirs(host).map((dir) => `${dir}/`).join(" ");
    return onUnit(`crash; systemctl stop $unit; find ${dirs} -mindepth 1 ! -name lost+found -delete
      systemctl reset-failed $unit; systemctl start --no-block $unit`)(lab, host, scene);
  },
  undefined,
  { losesData: true },
);

const managed = (happen: (scene: Scene, host: string) => unknown, more: Partial<Value> = {}): Value => ({
  managed: true,
  ...more,
  happen: async (scene, host) => void await happen(scene, host),
});

/** `$service` and `$host` stand for their names. */
const request = (line: string, more: Partial<Value> = {}): Value =>
  managed(
    (scene, host) =>
      scene.request(...line.replace("$service", scene.cluster.name).replace("$host", host).split(" ")),
    { ...line.includes("$host") && { aimed: true }, ...more },
  );

/** An edit that the operator takes back when the faults are removed. */
const mistake = (
  settings: (scene: Scene, host: string) => readonly Setting[],
  more: Partial<Value> = {},
): Value =>
  managed((scene, host) => {
    const takeBack = scene.edit(...settings(scene, host));
    scene.fault({ hosts: [], remove: () => Promise.resolve(takeBack()) });
  }, more);

const without = (scene: Scene, host: string): readonly string[] => {
  if (!scene.members().includes(host)) throw new Skip(`${host} is not under members:`);
  return scene.members().filter((other) => other !== host);
};
const andFree = (hosts: readonly string[]): readonly string[] => {
  if (hosts.includes("n4")) throw new Skip("n4 is under members: already");
  return [...hosts, "n4"];
};
const replace = (scene: Scene, host: string) => scene.wish(...scene.asMembers(andFree(without(scene, host))));

/** ZooKeeper's logs are damaged, and the unit restarts the server without end (ZOOKEEPER-2561). */
export const crashLoop = fault(
  (lab, host, scene) => {
    const logs = scene.cluster.dataDirs(host).map((dir) => `${dir}/version-2/log.*`).join(" ");
    return onUnit(`crash; systemctl stop $unit; mkdir -p /etc/systemd/system/$unit.d
      printf '%s\\n' [Unit] StartLimitIntervalSec=0 [Service] Restart=always RestartSec=0 >/etc/systemd/system/$unit.d/loop.conf
      for log in ${logs}; do [ ! -f $log ] || printf torn 1<>$log; done
      systemctl daemon-reload; systemctl reset-failed $unit; systemctl start --no-block $unit`)(
      lab,
      host,
      scene,
    );
  },
  undefined,
  { losesData: true },
);

/** An address in the lab's own network that no host has. */
const unused = ({ lab }: Scene): string => lab.hosts[0]?.address.replace(/\d+$/, "200") ?? "";

/** Rolls the cluster back to a backup, as docs/recovery.md describes it. */
async function restore(scene: Scene): Promise<void> {
  const { lab, cluster } = scene;
  const began = Date.now();
  const hosts = lab.hosts.map(({ name }) => name).filter((host) => !scene.isDown(host));
  if (scene.members().some((host) => scene.isDown(host))) throw new Skip("a member's host is down");
  if ((await scene.request("backup", cluster.name)).code !== 0) throw new Skip("there is no backup");
  await scene.writesContinue();
  const resume = scene.edit(["policy.paused", true]);
  if (scene.scenario.mode === "watch") await scene.runOnce();
  scene.fault({ hosts: scene.members() });
  await Promise.all(
    hosts.map((host) => onUnit(`pkill -CONT -x ${cluster.process}; systemctl stop $unit`)(lab, host, scene)),
  );
  const { code } = await scene.request("restore", cluster.name, "--yes-lose-writes");
  if (code !== 3) scene.acceptLoss(began);
  resume();
}

export const events: Table = {
  "kill": fault(onUnit("crash")),
  "stop": fault(onUnit("crash; systemctl stop $unit; systemctl reset-failed $unit")),
  "power-off": fault(powerOff, (lab, host) => lab.boot(host), { hostsDown: true }),
  "power-cut": powerCut,
  "reboot": fault(reboot),
  "freeze": fault((lab, host) => lab.freeze(host), (lab, host) => lab.thaw(host), { hostsDown: true }),
  "cut-off": fault((lab, host) => lab.cut(host), heal),
  "isolate": fault((lab, host) => lab.isolate(host), heal),
  "cut-management": fault((lab, host) => lab.cutManagement(host), heal),
  "cut-pair": {
    aimed: true,
    async happen(scene, host) {
      const other = scene.host(host === scene.host("other") ? "follower" : "other");
      scene.fault({ hosts: [host, other], remove: () => scene.lab.heal(host) });
      await scene.lab.cutPair(host, other);
    },
  },
  "flapping-link": flappingLink,
  "wipe": wipe,
  "reinstall-host": {
    ...fault((lab, host) => lab.freshDisk(host), undefined, { losesData: true, needsReplacement: true }),
    fourthHost: "free",
  },
  "lose-host": {
    ...fault((lab, host) => lab.kill(host), undefined, {
      hostsDown: true,
      losesData: true,
      needsReplacement: true,
    }),
    fourthHost: "free",
  },
  "write-burst": {
    aimed: true,
    afterAdoption: true,
    happen: (scene, host) => scene.cluster.load(host, 4_000),
  },

  "add-member": managed((scene) => scene.wish(...scene.asMembers(andFree(scene.members()))), {
    fourthHost: "free",
  }),
  "remove-member": managed((scene, host) => {
    if (scene.members().length < 3) throw new Skip("too few members would be left");
    scene.wish(...scene.asMembers(without(scene, host)));
  }, { aimed: true }),
  "replace-member": managed(replace, { aimed: true, fourthHost: "free" }),
  "change-setting": managed((scene) => scene.wish(scene.cluster.settings.valid)),
  "upgrade": managed(async (scene) => scene.wish(...await scene.cluster.upgrade?.() ?? []), {
    needs: ["upgrade"],
  }),
  "fatal-setting": mistake(({ cluster }) => [cluster.settings.fatal]),
  "wrong-data-dir": mistake(() => [["options.dataDir", "/srv/elsewhere"]]),
  "wrong-address": mistake((scene, host) => [[`nodes.${host}.host`, unused(scene)]], { aimed: true }),
  "absent-replacement": mistake(
    (scene, host) => [["nodes.n9.host", unused(scene)], ["members", [...without(scene, host), "n9"]]],
    { aimed: true },
  ),
  "invalid-config": mistake(() => [["policy.stabilise", "1s"]]),

  "restart": request("restart $service"),
  "rebuild": request("rebuild $service $host"),
  "move-leader": request("move-leader $service", { needs: ["moveLeader"] }),
  "defrag": request("defrag $service", { needs: ["defrag"] }),
  "backup": request("backup $service"),
  "reboot-request": request("reboot $host"),
  "maintain": managed(async (scene, host) => {
    if ((await scene.request("maintain", host)).code === 3) return;
    const remove = async () => void await scene.quorate("maintain", host, "--done");
    scene.fault({ hosts: [host], byQuorate: true, remove });
  }, { aimed: true }),
  "restore": managed(restore, { alone: true }),

  "killed-in-repair": {
    aimed: true,
    afterAdoption: true,
    happen(scene, host) {
      if (scene.managed) scene.killManager();
      return wipe.happen(scene, host);
    },
  },
  "killed-in-replace": managed((scene, host) => {
    replace(scene, host);
    scene.killManager();
  }, { aimed: true, fourthHost: "free" }),
  "killed-in-restart": managed((scene) => {
    scene.killManager();
    return scene.request("restart", scene.cluster.name);
  }),
};
