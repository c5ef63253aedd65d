/** S32 on real hosts: all disks return to an older image. `--filter` chooses a service. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import type { PositionRecord } from "../../src/model/history/position.ts";
import { fileStore } from "../../src/state/store.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, mustExit, runTool, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

interface Subject {
  readonly name: string;
  up(lab: string): Promise<Managed>;
  readonly options?: object;
  readonly hasBackups: boolean;
  /** The service's logs show a rollback even after the cluster has passed the recorded position. */
  readonly searchesLogs: boolean;
  /**
   * The number of writes after the image. Ceph commits several versions at each start, so it needs more
   * writes than that.
   */
  readonly lostWrites: number;
}

const subjects: readonly Subject[] = [
  {
    name: "etcd",
    up: (lab) => Site.up(lab, { hosts: 3, etcd: "3.5" }),
    hasBackups: true,
    searchesLogs: false,
    lostWrites: 1,
  },
  {
    name: "ZooKeeper",
    up: (lab) => Ensemble.up(lab, 3),
    hasBackups: true,
    searchesLogs: true,
    lostWrites: 1,
  },
  {
    name: "Ceph",
    up: (lab) => Monitors.up(lab, 3, {}),
    hasBackups: true,
    searchesLogs: false,
    lostWrites: 20,
  },
  {
    name: "Kafka",
    up: (lab) => Controllers.up(lab, 3, "4.4"),
    options: { unofficialRecovery: true },
    hasBackups: false,
    searchesLogs: true,
    lostWrites: 1,
  },
];

const PATIENCE_MS = 240_000;
const ROLLED_BACK = /data was rolled back/;

/** A cluster with several managers. Each has a name and its own state directory. */
class Scene {
  readonly config: string;
  readonly alerts: string;

  constructor(readonly site: Managed, { options = {}, hasBackups }: Pick<Subject, "options" | "hasBackups">) {
    const backup = { keep: 1, ...hasBackups && { every: "1d", retain: { last: 1, daily: 0, weekly: 0 } } };
    this.alerts = `${site.lab.dir}/alerts`;
    this.config = editConfig(
      site.config(THREE, { options, policy: { deadAfter: "1s", backup } }),
      (_service, all) => all.alerts = { command: ["/bin/sh", "-c", `cat >>${this.alerts}`] },
    );
  }

  stateOf(manager: string): string {
    return `${this.site.lab.dir}/${manager}`;
  }

  /** Runs a command as this manager, and returns the output. Without `code`, any exit code passes. */
  async run(manager: string, line: string, code?: number): Promise<string> {
    const [command = "", ...args] = line.split(" ");
    const place = ["-c", this.config, "--state", this.stateOf(manager)];
    const ran = await runTool(this.site.lab, [command, this.site.service, ...args, ...place]);
    mustExit(ran, code ?? ran.code, `${manager}: ${line}`);
    assert.ok(ran.code < 64, ran.err);
    return ran.out + ran.err;
  }

  async recordOf(manager: string): Promise<PositionRecord> {
    const { committed } = await fileStore(this.stateOf(manager), this.site.service).readMemory();
    return committed ?? assert.fail(`${manager} has recorded no position`);
  }

  /** Each manager applies until the cluster is as configured, and records a position but no rollback. */
  async mustBeQuiet(...managers: readonly string[]): Promise<void> {
    for (const manager of managers) {
      let output = "";
      await until(`${manager} converges`, async () => {
        output = await this.run(manager, "apply -o json");
        return ROLLED_BACK.test(output) || /"outcome":"(steady|converged)"/.test(output);
      }, PATIENCE_MS);
      assert.doesNotMatch(output, ROLLED_BACK);
      assert.notDeepEqual((await this.recordOf(manager)).position, {});
    }
  }

  write(key: string): Promise<void> {
    return until("a write is acknowledged", () => this.site.note("n1", key), PATIENCE_MS);
  }

  /** Runs a script on these hosts. The script can use `$unit` and `$data`. */
  async on(hosts: readonly string[], script: string): Promise<void> {
    const { site } = this;
    await Promise.all(
      hosts.map((host) =>
        site.lab.must(host, `set -e; unit=${site.unitOn(host)} data=${site.dataOn(host)}; ${script}`)
      ),
    );
  }

  wipe(hosts: readonly string[]): Promise<void> {
    return this.on(
      hosts,
      "systemctl kill -s KILL $unit; systemctl stop $unit; find $data -mindepth 1 -delete",
    );
  }

  /** Copies the data and the marks of the running members, as a snapshot of their disks would. */
  takeImage(): Promise<void> {
    return this.on(
      THREE,
      `systemctl kill -s STOP $unit; mkdir /root/image
      cp -a $data /root/image/data; cp -a /var/lib/quorate /root/image/marks; systemctl kill -s CONT $unit`,
    );
  }

  async rollBack(): Promise<void> {
    await this.wipe(THREE);
    await this.on(
      THREE,
      `cp -a /root/image/data/. $data; rm -r /var/lib/quorate; cp -a /root/image/marks /var/lib/quorate
      systemctl reset-failed $unit; systemctl start --no-block $unit`,
    );
    await this.site.leader(THREE);
    await until(
      "all members serve",
      () => this.site.mustBe(...THREE).then(() => true, () => false),
      PATIENCE_MS,
    );
  }

  /** Writes until a new manager reads a higher value of each counter. */
  async pass({ position }: PositionRecord): Promise<void> {
    await until("the cluster has passed the recorded position", async () => {
      for (const key of ["a", "b", "c"]) await this.write(`${key}${Date.now()}`);
      await this.mustBeQuiet("newcomer");
      const now = (await this.recordOf("newcomer")).position;
      return Object.entries(position).every(([name, value]) => BigInt(now[name] ?? 0) >= BigInt(value));
    }, PATIENCE_MS);
  }

  /** Adds a scheduled backup that the policy no longer keeps, and returns its path. */
  addExpiredBackup(manager: string): string {
    const folder = `${this.stateOf(manager)}/snapshots/${this.site.service}`;
    const manifests = [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) =>
      name.endsWith(".json")
    );
    const name = manifests[0]?.replace(".json", "") ?? assert.fail("no backup was taken");
    const older = name.replace(/\d{8}T/, "20200101T");
    Deno.copyFileSync(`${folder}/${name}.snapshot`, `${folder}/${older}.snapshot`);
    const manifest = Deno.readTextFileSync(`${folder}/${name}.json`);
    Deno.writeTextFileSync(`${folder}/${older}.json`, manifest.replaceAll(name, older));
    return `${folder}/${older}.snapshot`;
  }
}

for (const subject of subjects) {
  const rollbackTest = subject.name === "etcd" ? releaseTest : furtherTest;
  rollbackTest(
    `${subject.name}: a rollback of all disks is reported until an operator accepts it`,
    async (test) => {
      await using site = await subject.up(`back${Deno.pid}`);
      const scene = new Scene(site, subject);
      const oldData = `${site.dataOn("n1")}.quorate-20200101T000000Z-c1-m1`;
      await scene.mustBeQuiet("first");
      await scene.write("kept");
      await scene.takeImage();
      for (let count = 0; count < subject.lostWrites; count++) await scene.write(`lost${count}`);
      await scene.mustBeQuiet("first");
      for (const other of ["second", "late"]) {
        await site.lab.mustExec(["cp", "-a", scene.stateOf("first"), scene.stateOf(other)]);
      }
      const recorded = await scene.recordOf("first");
      const oldBackup = subject.hasBackups ? scene.addExpiredBackup("first") : undefined;
      await scene.rollBack();

      await test.step("the rollback is the first problem, and both managers alert", async () => {
        const screen = await scene.run("first", "status --check", 3);
        assert.match(screen, /^Problem +The cluster's data was rolled back/m);
        for (const manager of ["first", "second"]) {
          Deno.writeTextFileSync(scene.alerts, "");
          await scene.run(manager, "apply", 3);
          assert.match(Deno.readTextFileSync(scene.alerts), /rolled back.*The lost writes may be/s);
        }
        const keys = await site.noted("n1");
        assert.deepEqual([keys.has("kept"), keys.has("lost0")], [true, false]);
      });

      await test.step(
        "the rollback is still reported after the cluster has passed the recorded position",
        async () => {
          await scene.pass(recorded);
          assert.match(await scene.run("first", "apply", 3), ROLLED_BACK);
          if (subject.searchesLogs) assert.match(await scene.run("late", "apply", 3), /continued without it/);
        },
      );

      await test.step(
        "data and backups stay, while starts and the repair of an empty member continue",
        async () => {
          await scene.on(["n1"], `mkdir -p ${oldData}/member ${oldData.replace("0101", "0102")}/member`);
          const follower = await site.follower();
          assert.match(await scene.run("first", `rebuild ${follower}`, 3), ROLLED_BACK);
          await scene.on([follower], "systemctl stop $unit");
          assert.match(await scene.run("first", "apply -o json"), /"changeDone","case":"repairCrashed"/);
          await scene.wipe([follower]);
          assert.match(await scene.run("first", "apply -o json"), /"changeDone","case":"repairWiped"/);
          await scene.on(["n1"], `test -d ${oldData}`);
          if (oldBackup === undefined) return;
          await scene.run("first", "backup", 0);
          Deno.statSync(oldBackup);
        },
      );

      await test.step("one command accepts the rollback for all managers", async () => {
        await scene.run("first", "accept-rollback --dry-run");
        assert.match(await scene.run("second", "apply", 3), ROLLED_BACK);
        await scene.run("first", "accept-rollback", 0);
        await scene.mustBeQuiet("second", "late", "first");
        await scene.on(["n1"], `test ! -e ${oldData}`);
        if (oldBackup === undefined) return;
        await scene.run("first", "backup", 0);
        assert.throws(() => Deno.statSync(oldBackup), Deno.errors.NotFound);
      });
    },
  );

  furtherTest(
    `${subject.name}: ordinary events and recoveries are not reported as a rollback`,
    async (test) => {
      await using site = await subject.up(`back${Deno.pid}`);
      const scene = new Scene(site, subject);
      await scene.mustBeQuiet("first", "second");

      await test.step("a crash of the leader, and then of all members", async () => {
        for (const hosts of [[await site.leader(THREE)], THREE]) {
          await scene.on(hosts, "systemctl kill -s KILL $unit; systemctl stop $unit");
          await scene.mustBeQuiet("first");
        }
        await scene.mustBeQuiet("second");
      });

      await test.step("recover from a disk that is behind, also for a manager that did not run it", async () => {
        await scene.on(["n3"], "systemctl disable -q --now $unit");
        await scene.write("lost");
        for (const manager of ["first", "second"]) await scene.run(manager, "apply");
        await scene.wipe(["n1", "n2"]);
        await scene.on(["n3"], "systemctl enable -q $unit");
        await scene.run("first", "recover --yes-lose-writes", 0);
        await scene.mustBeQuiet("second", "first");
      });

      if (subject.hasBackups) {
        await test.step("restore, also for a manager that did not run it", async () => {
          await scene.run("first", "backup", 0);
          await scene.write("late");
          await scene.mustBeQuiet("first", "second");
          await scene.wipe(THREE);
          await scene.run("first", "restore --yes-lose-writes", 0);
          await scene.mustBeQuiet("second", "first");
        });
      }

      await test.step("a lost state directory", async () => {
        Deno.removeSync(scene.stateOf("first"), { recursive: true });
        await scene.mustBeQuiet("first");
      });
    },
  );
}

furtherTest("etcd: one command accepts a restore by hand that has changed the cluster id", async () => {
  await using site = await Site.up(`back${Deno.pid}`, { hosts: 3, etcd: "3.5" });
  const scene = new Scene(site, { hasBackups: true });
  await scene.mustBeQuiet("first");
  await scene.write("kept");
  await scene.on(THREE, "etcdctl get kept; etcdctl snapshot save /root/snapshot.db");
  await scene.write("lost");
  await scene.mustBeQuiet("first", "second");
  await scene.wipe(THREE);
  const members = THREE.map((host) => `${host}=http://${site.address(host)}:2380`).join();
  await scene.on(
    THREE,
    `. /etc/default/etcd
    etcdctl snapshot restore /root/snapshot.db --data-dir $data --name $ETCD_NAME --initial-cluster ${members} \\
      --initial-advertise-peer-urls $ETCD_INITIAL_ADVERTISE_PEER_URLS --initial-cluster-token restored
    chown -R etcd:etcd $data; systemctl start etcd`,
  );
  assert.match(
    await scene.run("first", "status --check", 3),
    /^Problem +The cluster's data was rolled back/m,
  );
  assert.match(await scene.run("second", "apply", 3), ROLLED_BACK);
  await scene.run("first", "accept-rollback", 0);
  for (const manager of ["second", "first"]) await scene.run(manager, "apply", 0);
});
