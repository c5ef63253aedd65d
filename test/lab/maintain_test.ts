/** Planned work on real hosts: maintenance, reboots, restarts, leadership, and the addresses for clients. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { EtcdDriver } from "../drivers/etcd.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, policy, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";
import type { HostProblem, HostStatus } from "../../src/report/hosts_json.ts";

const commandsOf = (site: Managed, config: string) => (code: number, line: string, ...more: string[]) =>
  site.prints(config, code, line, ...more);

/** Counts the boots of each host from now on. */
async function bootCounter(site: Managed, hosts: readonly string[]) {
  const unit =
    '[Service]\\nType=oneshot\\nExecStart=/bin/sh -c "echo >>/root/boots"\\n[Install]\\nWantedBy=multi-user.target';
  const onAll = (command: string) => site.lab.each(hosts, command);
  await onAll(
    `printf '${unit}\\n' >/etc/systemd/system/boots.service && systemctl -q enable boots && : >/root/boots`,
  );
  return async () => (await onAll("wc -l </root/boots")).map(Number);
}

furtherTest(
  "maintenance, reboots and leadership transfers keep the quorum of three etcd members",
  async (test) => {
    await using site = await Site.up("maintain", { hosts: 3 });
    const config = await site.formed(THREE);
    const must = commandsOf(site, config);
    const running = async () => (await site.running()).map(({ name }) => name);

    await test.step("leadership moves to the named node, and a reboot takes the leader last", async () => {
      await must(0, "move-leader", "metadata", "n3");
      await must(0, "move-leader", "metadata", "n1");
      assert.equal(await site.leader(THREE), "n1");
      assert.match(await must(0, "reboot", "--dry-run"), /n2, n3, n1/);
      const boots = await bootCounter(site, THREE);
      await site.lab.must("n1", "touch /run/reboot-required");
      await must(0, "reboot", "--if-needed");
      assert.deepEqual(await boots(), [1, 0, 0]);
      await site.mustBe(...THREE);
    });

    await test.step("a scheduled shutdown elsewhere, and Ceph OSDs, stop planned work", async () => {
      await site.lab.must(
        "n2",
        "mkdir -p /run/systemd/shutdown /var/lib/ceph/x/osd.1 && touch /run/systemd/shutdown/scheduled",
      );
      assert.match(await must(3, "maintain", "n1"), /a shutdown of n2 is scheduled/);
      assert.match(await must(3, "reboot"), /Ceph OSDs on n2/);
      await site.lab.must("n2", "rm -r /run/systemd/shutdown/scheduled /var/lib/ceph");
    });

    await test.step("a mark expires, and the member is started", async () => {
      await must(0, "maintain", "n3", "--for", "2s");
      await until("the mark expires", async () => /maintenance-expired on n3/.test(await must(0, "plan")));
      await site.reaches(config, ...THREE);
    });

    await test.step("a maintenance without --for becomes overdue, and its member stays stopped", async () => {
      await must(0, "maintain", "n3");
      await site.mustBeSteady(config);
      // Moves the time of the alert into the past.
      await site.lab.each(THREE, "sed -i -E 's/@[0-9]+ /@1 /' /var/lib/quorate/metadata/maintenance");
      assert.match(await must(3, "apply"), /n3 is still in maintenance/);
      assert.deepEqual(await running(), ["n1", "n2"]);
      await must(0, "maintain", "n3", "--done");
      await site.mustBeSteady(config);
    });

    await test.step("a command runs in between, and may reboot the host or fail", async () => {
      assert.match(await must(0, "maintain", "n1", "--", "systemctl is-active etcd || :"), /^inactive$/m);
      const before = await site.bootId("n1");
      await must(0, "maintain", "n1", "--", "systemctl", "reboot");
      assert.notEqual(await site.bootId("n1"), before);
      assert.match(await must(1, "maintain", "n1", "--", "sh", "-c", "exit 7"), /exit code 7/);
      await must(64, "maintain", "n1", "n2");
      await site.mustBe(...THREE);
    });

    await test.step("of five requests at once, from five managers, exactly one succeeds", async () => {
      const nodes = ["n1", "n2", "n3", "n1", "n2"];
      const ends = await Promise.all(
        nodes.map((node) => (site.forget(), site.start(config, "maintain", node).exited)),
      );
      assert.deepEqual(ends.map(({ code }) => code).sort(), [0, 3, 3, 3, 3]);
      assert.equal((await running()).length, 2);
      await must(0, "maintain", nodes[ends.findIndex(({ code }) => code === 0)]!, "--done");
    });

    await test.step("policy.reboot takes the hosts that ask for it, within its window and once", async () => {
      const boots = await bootCounter(site, THREE);
      const window = (hours: number) =>
        [hours - 1, hours + 1].map((h) => new Date(Date.now() + h * 3_600_000).toISOString().slice(11, 16))
          .join("-");
      const [later, now] = [
        site.config(THREE, { policy: { reboot: { window: window(6) } } }),
        site.config(THREE, { policy: { reboot: { window: window(0) } } }),
      ];
      for (const host of ["n1", "n3"]) await site.lab.must(host, "touch /run/reboot-required");
      await site.mustBeSteady(later);
      await until("both are rebooted", async () => {
        await site.apply(now);
        return (await Deno.readTextFile(`${site.state}/reboot-by-policy.json`)).includes('"pending":{}');
      }, 120_000);
      await must(0, "wait");
      await site.lab.must("n1", "touch /run/reboot-required");
      await site.mustBeSteady(now);
      assert.deepEqual(await boots(), [1, 0, 1]);
    });

    await test.step("hosts warns about automatic restarts", async () => {
      await site.lab.must(
        "n1",
        `mkdir -p /etc/needrestart/conf.d && echo "\\$nrconf{restart} = 'a';" >/etc/needrestart/needrestart.conf`,
      );
      await site.lab.must(
        "n2",
        `ln -s true /usr/bin/unattended-upgrade && echo 'Unattended-Upgrade::Automatic-Reboot "true"; APT::Periodic::Unattended-Upgrade "1";' >/etc/apt/apt.conf.d/50test`,
      );
      const codes = async (): Promise<HostProblem[][]> =>
        JSON.parse(await must(0, "hosts", "-o", "json")).hosts.map(({ notices }: HostStatus) =>
          notices.filter(({ code }) => code.startsWith("automatic"))
        );
      const found = await codes();
      assert.deepEqual(found.map((all) => all.map(({ code }) => code)), [["automaticRestart"], [
        "automaticReboot",
      ], []]);
      await site.lab.must(
        "n1",
        `echo '${/`(\$nr.*?)`/.exec(found[0]![0]!.unblock)?.[1]}' >/etc/needrestart/conf.d/quorate.conf`,
      );
      assert.deepEqual((await codes())[0], []);
    });

    await test.step("a reboot that is killed at each step reboots no host twice", async () => {
      const boots = await bootCounter(site, THREE);
      const STEP = /"event":"(?:stepStarted|stepDone|changeDone|runEnded)"/g;
      // Each run is killed one event later than the previous run, until the reboot of a host is finished.
      let kills = 0;
      for (let events = 1, finished = 0;; events++) {
        const run = site.start(config, "reboot", "-o", "json");
        const reached = run.says(new RegExp(`(?:${STEP.source}[^]*?){${events}}`), 120_000).then(
          () => true,
          () => false,
        );
        if (!await Promise.race([reached, run.exited.then(() => false)])) {
          assert.equal((await run.exited).code, 0);
          break;
        }
        run.kill("SIGKILL");
        await run.exited;
        kills++;
        const progress = await Deno.readTextFile(`${site.state}/reboot.json`).catch(() => undefined);
        if (progress === undefined) break;
        const now = 3 - Object.keys(JSON.parse(progress).pending).length;
        if (now > finished) [finished, events] = [now, 0];
      }
      console.log(`${kills} runs were killed`);
      assert.deepEqual(await boots(), [1, 1, 1]);
      await must(0, "wait");
    });

    await test.step("recover ends the maintenance of the only host that is left", async () => {
      await must(0, "maintain", "n2");
      for (const host of ["n1", "n3"]) await site.lab.kill(host);
      const alone = site.config(["n2"], { policy: { deadAfter: "1s" } });
      await site.exits(alone, 0, "recover metadata --gone n1 --gone n3 --yes-lose-writes");
      await site.mustBe("n2");
    });
  },
);

furtherTest("five hosts that share etcd and ZooKeeper are rebooted under writers", async () => {
  await using site = await Ensemble.up("reboots", 5);
  const five = site.lab.hosts.map(({ name }) => name);
  const config = await site.formed(five, { others: { metadata: { plugin: "etcd", members: five, policy } } });
  const must = commandsOf(site, config);
  assert.match(await must(3, "move-leader", "coordination"), /no command that transfers leadership/);
  assert.equal(
    await must(0, "endpoints", "coordination", "-o", "zookeeper"),
    `${five.map((h) => site.server(h))}\n`,
  );
  const boots = await bootCounter(site, five);
  const etcd = await new EtcdDriver(site.lab, {}).writer(100);
  const zookeeper = await site.driver.writer(100);
  const events = (await must(0, "reboot", "-o", "json")).split("\n").filter((l) => l.startsWith("{")).map((
    l,
  ) => JSON.parse(l));
  await Promise.all([etcd[Symbol.asyncDispose](), zookeeper[Symbol.asyncDispose]()]);
  assert.deepEqual(await boots(), [1, 1, 1, 1, 1]);
  const healthyAtStop = events.flatMap(({ event, service, subject }, at) =>
    event === "changeStarted" && subject.startsWith("maintain on")
      ? events.slice(0, at).findLast((e) => e.event === "observed" && e.service === service).quorum.healthy
      : []
  );
  assert.deepEqual(healthyAtStop, Array(10).fill(5), "each member is stopped while all five serve");
  for (const writer of [etcd, zookeeper]) assert.ok((await writer.judged(five)).acknowledged > 50);
  await site.mustBe(...five);
});

furtherTest("clients get the new addresses before a healthy member stops", async () => {
  await using site = await Site.up("publish", { hosts: 4 });
  const [file = "", log = "", broken = ""] = ["endpoints", "log", "broken"].map((name) =>
    `${site.lab.dir}/${name}`
  );
  const script = `[ ! -e ${broken} ] && { tr -d '\\n'; curl -s -m 2 ${
    site.url("n1")
  }/health; echo; } >>${log}`;
  const publish = [{ format: "etcdctl", file, command: ["/bin/sh", "-c", script] }];
  const configOf = (members: string[]) =>
    editConfig(site.config(members), (service) => service.publish = publish);
  const [before, after] = [configOf(THREE), configOf(["n2", "n3", "n4"])];
  await site.apply(before);
  await site.mustBeSteady(before);
  assert.equal(
    await Deno.readTextFile(file),
    await commandsOf(site, before)(0, "endpoints", "metadata", "-o", "etcdctl"),
  );

  await Deno.writeTextFile(broken, "");
  assert.match((await site.apply(after, 5)).err, /could not be published/);
  await site.mustBe("n1", "n2", "n3", "n4");
  await site.lab.must("n2", "systemctl kill -s KILL etcd; systemctl stop etcd");
  await site.apply(after, 5);
  await site.mustBe("n1", "n2", "n3", "n4");

  await Deno.remove(broken);
  await site.reaches(after, "n2", "n3", "n4");
  const lines = (await Deno.readTextFile(log)).trim().split("\n");
  assert.equal(lines.length, 2);
  assert.ok(lines[1]?.startsWith(`${["n2", "n3", "n4"].map((h) => site.url(h))}{"health":"true"`), lines[1]);
});
