/**
 * On real hosts, Quorate first sees each service while it is down. An operator built the cluster, so there is
 * no config, no latch and no state directory. The test runs the commands that `audit --from` shows, and edits
 * no file.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { exists } from "../hosts/place.ts";
import type { Outage } from "../../src/model/problems/audit.ts";
import type { AssessmentJson } from "../../src/report/assessment_json.ts";
import { commandsOf } from "../../src/report/next_action.ts";
import { Manager } from "../explore/manager.ts";
import { programAt } from "../explore/program.ts";
import { scenarioOf, simplest } from "../explore/scenario.ts";
import { services } from "../explore/services.ts";
import { furtherTest } from "../lab/scope.ts";

const HOSTS = ["n1", "n2", "n3"];
const LIMIT_MS = 300_000;

for (const [name, service] of Object.entries(services)) {
  for (const fault of ["all stopped", "majority lost"] as const) {
    furtherTest(`${name}, ${fault}: three commands lead from no config to accepted writes`, async () => {
      const cluster = await service.up({ name: "first-contact", hosts: 3 }, simplest(name).setUp);
      await using lab = cluster.lab;
      await cluster.start();
      const before = await acknowledged();
      const stop = (host: string) => lab.must(host, `systemctl stop ${cluster.unit(host)}`);
      if (fault === "all stopped") await Promise.all(HOSTS.map(stop));
      else {
        // n1 must have the last write.
        await until("n1 has every write", () => hasKeys("n1"), LIMIT_MS);
        await Promise.all([stop("n2"), lab.kill("n3")]);
        await lab.must("n2", `find ${cluster.dataDirs("n2").join(" ")} -mindepth 1 -delete`);
        await until("the quorum is lost", async () => await cluster.ask("n1") === undefined, LIMIT_MS);
      }

      using manager = new Manager(lab, await programAt(), cluster.name, console.log);
      const audit = await manager.run("audit", "--from", "n1");
      assert.equal(audit.code, 4);
      assert.ok(audit.out.trimEnd().split("\n").length <= 30, "it fits a screen");
      assert.equal(await lab.must("n1", "ls /var/lib/quorate 2>/dev/null || :"), "");
      assert.ok(!exists(manager.config));
      const { outage: { copies }, assessment: { ways } }: { outage: Outage; assessment: AssessmentJson } =
        JSON.parse((await manager.run("audit", "--from", "n1", "-o", "json")).out)
          .services[0];
      if (fault === "majority lost") {
        assert.deepEqual(copies.map(({ state }) => state).sort(), ["newest", "none", "unknown"]);
      }
      assert.equal(ways[0]?.rung, "start", "the way without a loss comes first");
      // If n3 is gone for good, the operator cannot meet the precondition of the first way out, and takes the
      // second.
      const way = ways[fault === "all stopped" ? 0 : 1] ?? assert.fail("too few ways");
      const commands = commandsOf(cluster.name, way, { search: "--from n1" });
      assert.equal(commands.length, 2);
      const shown = fault === "all stopped" ? audit : await manager.run("audit", "--from", "n1", "-v");
      for (const command of commands) {
        assert.ok(shown.out.includes(command));
        const [, ...args] = command.split(" ");
        // On a terminal, `recover` asks for this confirmation.
        await manager.run(...args, ...args[0] === "recover" ? ["--yes-lose-writes"] : []);
      }

      for (const host of fault === "all stopped" ? HOSTS : ["n1"]) {
        await until(`${host} serves every write`, () => hasKeys(host), LIMIT_MS);
      }
      await acknowledged();

      async function acknowledged(): Promise<readonly string[]> {
        const { running: writer } = await cluster.writer();
        const keys = () => writer.stdout().match(/^(?!- )\S+(?= \d+\n)/gm) ?? [];
        await until("writes are accepted", () => Promise.resolve(keys().length >= 3), LIMIT_MS)
          .finally(() => writer.kill("SIGKILL"));
        return keys();
      }
      async function hasKeys(host: string): Promise<boolean> {
        const kept = await cluster.keys(host);
        return kept !== undefined && before.every((key) => kept.has(key));
      }
    });
  }
}

furtherTest(
  "etcd, partial evidence: it never leads to a bootstrap, or to data being given up",
  async (test) => {
    const { setUp } = scenarioOf("etcd tls=mutual");
    const cluster = await (services.etcd ?? assert.fail()).up({ name: "first-contact", hosts: 3 }, setUp);
    await using lab = cluster.lab;
    await cluster.start();
    using manager = new Manager(lab, await programAt(), cluster.name, console.log);
    const [data = ""] = cluster.dataDirs("n1");
    const unit = cluster.unit("n1");
    const adopts = async (): Promise<void> => {
      if (exists(manager.config)) Deno.removeSync(manager.config);
      await manager.run("init", "--from", "n1");
      assert.deepEqual([manager.get("members"), manager.get("existing")], [HOSTS, true]);
    };

    await test.step("members whose certificates have expired are adopted", async () => {
      for (const host of HOSTS) await (cluster.reissue ?? assert.fail()).call(cluster, host, -60);
      await lab.each(HOSTS, `systemctl stop ${unit}; systemctl start --no-block ${unit}`);
      await adopts();
    });

    await lab.each(HOSTS, `systemctl stop ${unit}; mv ${data}/member /var/tmp/`);
    await test.step("a cluster without any data is not bootstrapped", async () => {
      await adopts();
      assert.match((await manager.runOnce()).text, /^refused: S1 etcd is expected to exist/);
      assert.deepEqual(await lab.each(HOSTS, `ls -A ${data}`), ["", "", ""]);
    });

    await test.step("a disk that is not mounted is not taken for a wiped one", async () => {
      await lab.must("n1", `mv /var/tmp/member ${data}/`);
      await lab.must("n2", `echo 'UUID=0 ${data} ext4 nofail 0 0' >>/etc/fstab`);
      await adopts();
      const { code, err } = await manager.run("recover", "etcd", "--dry-run");
      assert.equal(code, 3);
      assert.match(err, /the data on n2 cannot be read, and may be newer .* is not mounted/s);
    });
  },
);
