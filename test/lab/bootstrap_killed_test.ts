/**
 * The next run finishes a bootstrap that was killed after one of its starts. A node that was started as a new
 * member, and has lost its disk since, is never started as new again.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const HOSTS = ["n1", "n2", "n3"];

/** A wrapper for systemctl, whose `start` does its work but does not return while /run/hang exists. */
const HANGING = `#!/bin/sh
/usr/bin/systemctl "$@" || exit
case $1 in start) while [ -e /run/hang ]; do sleep 0.05; done ;; esac
`;

furtherTest("a bootstrap that was killed is finished by the next run", async (test) => {
  await using site = await Site.up("killed", { hosts: 3 });
  const { lab } = site;
  const three = site.config(HOSTS);

  /**
   * Kills a bootstrap when etcd has been started on exactly these hosts. The start on the last host never
   * reports back.
   */
  async function killedAfter(...started: readonly string[]): Promise<void> {
    const host = started.at(-1) ?? "";
    const others = HOSTS.filter((h) => !started.includes(h));
    // Block the start on the other hosts, by putting a folder where the mark `started` must be written.
    const way = "/var/lib/quorate/metadata/started.quorate-new";
    for (const other of others) await lab.must(other, `mkdir -p ${way}`);
    await lab.shadow(host, "systemctl", HANGING);
    await lab.must(host, "touch /run/hang");
    await using tool = site.start(three, "apply", "-o", "json");
    for (const other of others) await tool.says(new RegExp(`"stepFailed".*"start-new:${other}"`), 60_000);
    await tool.says(new RegExp(`"stepStarted".*"start-new:${host}"`), 60_000);
    for (const one of started) {
      // Ask systemd for the pid, because the node check also runs `etcd --version`, which `pgrep` would find.
      const pid = "systemctl show -p MainPID --value etcd";
      await until(`etcd runs on ${one}`, async () => Number(await lab.must(one, pid)) > 0, 60_000);
    }
    tool.kill("SIGKILL");
    assert.equal((await tool.exited).signal, "SIGKILL");
    for (const other of others) await lab.must(other, `rmdir ${way}; ! pidof etcd`);
    await lab.must(host, "rm /run/hang /usr/local/bin/systemctl");
    const intents = await Promise.all(
      HOSTS.map((h) => lab.on(h, "test -e /var/lib/quorate/metadata/intent")),
    );
    assert.deepEqual(intents.map((i) => i.code), [0, 0, 0], "it was not finished");
    // Wait for the node locks, because an earlier run would yield to the killed run.
    const free = "! [ -e /run/quorate/etcd.service.lock ] || flock -n /run/quorate/etcd.service.lock true";
    for (const one of HOSTS) {
      await lab.awaits(one, free);
    }
  }

  /**
   * Asserts that all hosts form one cluster, that no mark of the bootstrap remains, and that each host has a
   * latch.
   */
  async function isFormed(): Promise<void> {
    await site.mustBe(...HOSTS);
    for (const host of HOSTS) {
      await lab.must(host, "cd /var/lib/quorate/metadata && test -s latch && test ! -e intent");
    }
    await site.mustBeSteady(three);
  }

  const idOf = async (host: string) => (await site.members("n2")).find((m) => m.name === host)?.id;
  /** How often etcd has been started with the state `new` on this disk, according to its log. */
  const startedAsNew = async (host: string) =>
    Number(
      await lab.must(host, "journalctl -q -o cat -u etcd | grep -c ETCD_INITIAL_CLUSTER_STATE=new; true"),
    );

  async function killedWithAKey(...started: readonly string[]): Promise<void> {
    await killedAfter(...started);
    await site.serving("n2");
    await site.put("n2", "early", "bird");
  }

  await test.step("killed after the first start", async () => {
    await killedAfter("n1");
    await site.apply(three);
    await isFormed();
  });

  for (const started of [["n1", "n2"], HOSTS]) {
    await test.step(
      `killed after the start of ${started.join(", ")}: keys that were written are kept`,
      async () => {
        await site.reset();
        await killedWithAKey(...started);
        await site.apply(three);
        await isFormed();
        assert.equal(await site.get("n3", "early"), "bird");
      },
    );
  }

  await test.step("killed after the first start, whose data is wiped since", async () => {
    await site.reset();
    await killedAfter("n1");
    await lab.must("n1", "systemctl stop etcd");
    await lab.wipe("n1", DATA);
    assert.equal(await startedAsNew("n1"), 1);
    await site.apply(three);
    await isFormed();
    assert.equal(await startedAsNew("n1"), 1, "not again");
  });

  await test.step("killed after the second start, and the first node's data is wiped since", async () => {
    await site.reset();
    await killedWithAKey("n1", "n2");
    const id = await idOf("n1");
    await lab.must("n1", "systemctl stop etcd");
    await lab.wipe("n1", DATA);
    await site.apply(three);
    await isFormed();
    assert.equal(await startedAsNew("n1"), 1, "not again");
    assert.notEqual(await idOf("n1"), id, "it joined under a new id");
    assert.equal(await site.get("n1", "early"), "bird");
  });

  await test.step("killed after the second start, and both nodes' data is wiped since", async () => {
    await site.reset();
    await killedWithAKey("n1", "n2");
    for (const host of ["n1", "n2"]) {
      await lab.must(host, "systemctl stop etcd");
      await lab.wipe(host, DATA);
    }
    await site.refuses(three, "S1", /unfinished bootstrap started the service on n1, n2,/);
  });

  await test.step("killed after the second start, and the first node has a new disk since", async () => {
    await site.reset();
    await killedWithAKey("n1", "n2");
    const id = await idOf("n1");
    await lab.freshDisk("n1");
    // The run finishes the other members. Only an operator can know that the disk of n1 is not merely
    // somewhere else.
    const { err } = await site.apply(three, 5);
    assert.match(err, /S3 .*the data of member \S+ is not found on n1/);
    await site.refuses(three, "S3", /the data of member \S+ is not found on n1/);
    await lab.must("n1", "! pidof etcd && test ! -e /var/lib/quorate");
    await site.formed(["n2", "n3"]);
    await site.apply(three);
    await isFormed();
    assert.equal(await startedAsNew("n1"), 0, "not again");
    assert.notEqual(await idOf("n1"), id, "it joined under a new id");
    assert.equal(await site.get("n1", "early"), "bird");
  });
});
