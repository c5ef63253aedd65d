/**
 * Runs the same lifecycle test on each set-up: the cluster is built without Quorate, adopted, and then
 * repaired and changed. Each folder here is a set-up. Its `fleet.yaml` describes it, and `root` has the files
 * for each host (see files.ts).
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { exists } from "../hosts/place.ts";
import { THREE } from "../lab/adopt_kit.ts";
import { auditUntouched } from "./audit.ts";
import { type CephFleet, setUpCeph } from "./ceph.ts";
import { type EtcdFleet, setUpEtcd } from "./etcd.ts";
import { filled, folder, readFleet } from "./files.ts";
import { type KafkaFleet, liveKafka } from "./kafka.ts";
import { setUpZooKeeper, type ZooKeeperFleet } from "./zookeeper.ts";

/** Set-ups by their folders' names. */
export const fleets: readonly string[] = [...Deno.readDirSync(folder)].filter((e) =>
  e.isDirectory && exists(new URL(`${e.name}/fleet.yaml`, folder).pathname)
).map((e) => e.name)
  // The kubeadm set-up has a task of its own, because it needs programs from conda-forge.
  .filter((name) => name !== "kubeadm").sort();

/** Runs the lifecycle test of one set-up. If `whole` is false, it stops before the membership changes. */
export async function live(
  name: string,
  step: (title: string, run: () => Promise<void>) => Promise<unknown>,
  whole = true,
  onlyAudit = false,
): Promise<void> {
  const fleet: EtcdFleet | ZooKeeperFleet | CephFleet | KafkaFleet = readFleet(name);
  if ("kafka" in fleet) return await liveKafka(name, fleet, step, onlyAudit);
  const { noted = ":" } = fleet;
  const hosts = onlyAudit && fleet.network === undefined ? 3 : 5;
  const setUp = () => {
    if ("etcd" in fleet) return setUpEtcd(name, fleet, hosts);
    return "zookeeper" in fleet ? setUpZooKeeper(name, fleet, hosts) : setUpCeph(name, fleet, hosts);
  };
  const { site, begin, adoption, follow } = await setUp();
  await using _ = site;
  const { lab } = site;
  const unitOn = (host: string) => filled(fleet.unit, host, lab);
  const serves = (hosts: readonly string[]) =>
    until("all serve", () => site.mustBe(...hosts).then(() => true, () => false), 120_000);

  const must = async (...args: readonly string[]): Promise<string> => {
    const { code, out, err } = await site.quorate(...args, "-v", "-c", site.config);
    assert.equal(code, 0, `${args.join(" ")}: ${err}\n${out}`);
    return err;
  };

  await begin();
  await step("the audit finds its traps, and changes no file", async () => {
    const data = THREE.map((host) => RegExp.escape(`${host}:${filled(fleet.dataDir, host, lab)}/`)).join("|");
    const busy = new RegExp(`^(${data})|/(member|version-2|logs)/|\\.wal |/hsperfdata_[^/]+/\\d`);
    const traps = await auditUntouched(site, busy, adoption.more);
    if (fleet.traps !== undefined) assert.deepEqual(traps, fleet.traps);
    if (onlyAudit) console.log(`${name}: ${traps.join(", ") || "no traps"}`);
  });
  if (onlyAudit) return;
  if (fleet.readOnly !== undefined) {
    const reason = new RegExp(fleet.readOnly, "s");
    await step("the cluster is observed and backed up, and never changed", async () => {
      const before = await site.traces(THREE);
      const made = await site.exits(0, "init --from n1");
      assert.match(made.err, reason);
      assert.match((await site.quorate("status", "-c", site.config)).out, /3 of 3 voters healthy/);
      await site.edit("n1", "n2");
      await site.exits(3, "apply -c", site.config);
      await site.edit(...THREE);
      assert.equal(await site.traces(THREE), before);
      assert.match(await must("backup", site.plugin), /verified: /);
    });
    return;
  }
  await step("the cluster is adopted unchanged", async () => {
    await site.adopted(adoption);
    await Promise.all(lab.hosts.map((h) => lab.must(h.name, `set -e\n${filled(noted, h.name, lab)}`)));
    await follow?.();
    await must("status", "--check");
  });
  await step("each member starts again, one by one and all at once", async () => {
    for (const host of THREE) {
      await lab.must(host, `timeout 60 systemctl restart ${unitOn(host)}`);
      await serves(THREE);
    }
    await Promise.all(THREE.map((host) => lab.must(host, `timeout 60 systemctl restart ${unitOn(host)}`)));
    await serves(THREE);
  });
  await site.edit(...THREE);
  const startOn = (host: string) => lab.must(host, `systemctl show -p InvocationID ${unitOn(host)}`);
  if (whole && !fleet.fixedMembers) {
    await step("each member can come back, and is restarted in turn", async () => {
      const before = await Promise.all(THREE.map(startOn));
      const said = await must("restart", site.plugin);
      await serves(THREE);
      assert.deepEqual((await Promise.all(THREE.map(startOn))).filter((one) => before.includes(one)), []);
      // The test hosts cannot give their IPv6 addresses to a private network.
      const hasTestStart = fleet.container === undefined && !fleet.at?.includes(":") &&
        !/initScript: true/.test(await Deno.readTextFile(site.config));
      assert.equal(!/warning: whether .* is not known/.test(said), hasTestStart, said);
    });
  }
  if (whole) {
    await step("a member that is frozen is restarted", async () => {
      const text = await Deno.readTextFile(site.config);
      const before = await startOn("n2");
      await Deno.writeTextFile(site.config, text.replace("policy: {", "policy: { restartAfter: 1s,"));
      await lab.must("n2", "kill -STOP $(pgrep -x 'etcd|java|ceph-mon')");
      await until("n2 is restarted", async () => {
        await site.quorate("apply", "-c", site.config);
        return await startOn("n2") !== before;
      }, 240_000);
      await serves(THREE);
      await Deno.writeTextFile(site.config, text);
    });
  }
  await step("a member that crashed is started", async () => {
    const unit = unitOn("n2");
    await lab.must(
      "n2",
      fleet.crash ??
        `systemctl kill -s KILL ${unit}; systemctl stop ${unit}; systemctl reset-failed ${unit}; true`,
    );
    await site.apply();
    await serves(THREE);
  });
  if (fleet.container !== undefined && "etcd" in fleet) {
    await step("a container that has outlived its unit is fenced", async () => {
      const unit = unitOn("n1");
      await lab.must("n1", `systemctl kill --kill-who=main -s KILL ${unit}; pgrep -x etcd`);
      await site.edit("n2", "n3");
      await site.apply();
      assert.equal((await lab.on("n1", "pgrep -x etcd")).code, 1);
      await site.edit(...THREE);
      await site.apply();
      await serves(THREE);
    });
  }
  await step("a member that was wiped comes back, and starts again by itself", async () => {
    const [unit, dataDir] = [unitOn("n3"), filled(fleet.dataDir, "n3", lab)];
    await lab.must("n3", `systemctl stop ${unit} && find ${dataDir}/ -mindepth 1 -delete`);
    await site.apply();
    await serves(THREE);
    if (fleet.secret !== undefined) {
      assert.ok((await lab.must("n3", "cat /proc/$(pgrep -x etcd)/environ")).includes(fleet.secret));
      const shown = await lab.must("n3", `ps -ewwo args; systemctl show ${unit}`);
      assert.deepEqual(shown.split("\n").filter((line) => line.includes(fleet.secret ?? "")), []);
    }
    await lab.must("n3", `timeout 60 systemctl restart ${unit}`);
    await serves(THREE);
  });
  if (fleet.fixedMembers) {
    await step("the cluster is backed up, and a change of its members is refused", async () => {
      assert.match(await must("backup", site.plugin), /verified: /);
      await site.edit(...THREE, "n4");
      const { code, err } = await site.quorate("apply", "-c", site.config);
      assert.deepEqual([code, /\(add\) is not verified/.test(err)], [3, true], err);
    });
    return;
  }
  if (whole) await step("a member is added, one is replaced, and one is removed", () => site.lives());
  if (!whole) return;
  const lose = (host: string) =>
    lab.must(
      host,
      `systemctl stop ${unitOn(host)} && find ${filled(fleet.dataDir, host, lab)}/ -mindepth 1 -delete`,
    );
  if (fleet.disasters) {
    await step("a backup is taken and verified", async () => {
      assert.match(await must("backup", site.plugin), /verified: /);
      if ("etcd" in fleet) await must("defrag", site.plugin);
    });
    await step("the last member recovers alone", async () => {
      await Promise.all(["n3", "n4"].map(lose));
      await site.edit("n5");
      await must("recover", site.plugin, "--yes-lose-writes");
      await serves(["n5"]);
    });
    await step("the cluster is restored after the loss of its last member", async () => {
      await lose("n5");
      await must("restore", site.plugin, "--yes-lose-writes");
      await serves(["n5"]);
    });
  }
}
