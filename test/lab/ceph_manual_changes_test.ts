/**
 * Tests Ceph monitors after manual changes: a location was set, a store was created by hand, another release
 * was installed, or a link was cut just before a change.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { ceph } from "../hosts/ceph/witness.ts";
import { cephMonShell } from "../../plugins/ceph-mon/shell.ts";
import type { Event } from "../../src/model/runs/event.ts";
import { Monitors } from "./ceph_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

/** A script that creates a store for n2 as an operator would, with the monitor map of the others. */
const BY_HAND = `
  dir=/var/lib/ceph/mon/ceph-n2
  rm -rf $dir && install -d -o ceph -g ceph -m 750 $dir &&
    ceph-mon --mkfs -i n2 --monmap /tmp/map --keyring /tmp/key --setuser ceph --setgroup ceph && test -s $dir/keyring`;

furtherTest(
  "Ceph monitors that somebody else has touched are repaired, and never removed from a quorum of two",
  async (test) => {
    await using site = await Monitors.up("ceph-hands", 3);
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { deadAfter: "0s" } });
    await site.mustBe(...THREE);
    /** Runs `apply`, and returns the changes that it made. */
    const changes = async (): Promise<readonly string[]> => {
      const { out } = await site.exits(config, 0, "apply -o json");
      await site.mustBe(...THREE);
      const events = out.trim().split("\n").map((line): Event => JSON.parse(line));
      return events.flatMap((e) => e.event === "changeStarted" ? [`${e.case} ${e.subject}`] : []);
    };
    const end = (host: string) =>
      lab.must(host, `systemctl kill -s KILL ${site.unitOn(host)}; systemctl stop ${site.unitOn(host)}`);
    const location = async () =>
      (await ceph(lab, "n2", "mon dump")).stdout.match(/mon\.n1;.*datacenter=a/)?.[0];

    await test.step("one with a location has crashed, and then loses its disk", async () => {
      assert.equal((await ceph(lab, "n2", "mon set_location n1 datacenter=a")).code, 0);
      assert.ok(await location());
      await end("n1");
      await until("the others serve without it", () => site.note("n2", "without-n1"), 60_000);
      assert.deepEqual(await changes(), ["repairCrashed n1"]);
      assert.equal(
        await lab.must("n1", "ls -d /var/lib/ceph/mon/*.quorate-* 2>/dev/null || :"),
        "",
        "its data stays",
      );
      await end("n1");
      await lab.wipe("n1", site.dataOn("n1"));
      await until("the others serve without it again", () => site.note("n2", "without-n1"), 60_000);
      assert.deepEqual(await changes(), ["repairWiped n1"]);
      assert.ok(await location());
    });

    await test.step("a store was made by hand, and its repair is killed", async () => {
      await ceph(lab, "n1", "mon getmap -o /tmp/map");
      const [map, key] = await Promise.all([
        lab.must("n1", "base64 -w 0 /tmp/map"),
        lab.must("n1", `base64 -w 0 ${site.dataOn("n1")}/keyring`),
      ]);
      await end("n2");
      await lab.must(
        "n2",
        `echo ${map} | base64 -d >/tmp/map; echo ${key} | base64 -d >/tmp/key; chmod 644 /tmp/map /tmp/key; ${BY_HAND}`,
      );
      // Wait for the election first. A run during the election would stop early, and leave the repair to the
      // next run.
      await until("the others serve without it", () => site.note("n1", "without-n2"), 60_000);
      await site.killApplyAt(config, /"event":"stepDone","step":\{"id":"stage:n2"/);
      assert.deepEqual(await changes(), ["repairWiped n2"]);
    });

    await test.step("another release was installed, and nobody has restarted the monitor", async () => {
      const exchange =
        "printf '#!/bin/sh\\necho ceph version 18.2.7\\n' >/usr/bin/other && chmod 755 /usr/bin/other";
      await lab.must(
        "n3",
        `${exchange} && cp -p /usr/bin/ceph-mon /root/ && mv /usr/bin/other /usr/bin/ceph-mon`,
      );
      const { out } = await site.quorate(config, "status");
      await lab.must("n3", "mv /root/ceph-mon /usr/bin/ceph-mon");
      assert.match(out, /n3: Ceph 16\.2\.\d+ runs, and 18\.2\.7 is installed: the next start is an upgrade/);
    });

    const two = site.config(["n1", "n3"], { policy: { deadAfter: "0s" } });
    const serves = async (key: string) => {
      await until("n1 and n2 serve", () => site.note("n1", key), 60_000);
      await lab.heal();
      await site.mustBe(...THREE);
    };
    for (const seconds of [2, 8]) {
      await test.step(`n3 was cut off ${seconds} s before n2 is to be removed`, async () => {
        await site.lead("n1", THREE);
        await lab.isolate("n3");
        // This delay is the test's parameter: how long the monitors have had to notice the cut.
        await new Promise((r) => setTimeout(r, seconds * 1_000));
        const { code } = await site.quorate(two, "apply");
        assert.notEqual(code, 0);
        await serves(`cut-${seconds}`);
      });
    }
    for (const event of ["changeStarted", "stepDone"]) {
      await test.step(`n3 is cut off while n2 is about to be removed: ${event}`, async () => {
        await site.lead("n1", THREE);
        const run = site.start(two, "apply", "-o", "json");
        await run.says(new RegExp(`"event":"${event}"`), 120_000);
        await lab.isolate("n3");
        assert.notEqual((await run.exited).code, 0);
        await serves(`cut-${event}`);
      });
    }
    await test.step("n2 is removed where nothing is cut off", async () => {
      await site.reaches(two, "n1", "n3");
    });
    await test.step("n2 loses power right after a lone monitor has recorded it", async () => {
      await site.formed(["n1"], { policy: { deadAfter: "0s" } });
      const pair = site.config(["n1", "n2"], { policy: { deadAfter: "0s" } });
      const run = site.start(pair, "apply");
      await lab.must(
        "n1",
        `${cephMonShell}\nuntil ceph_socket n1 mon_status | grep -q '"name": "n2"'; do sleep 0.02; done`,
        { timeoutMs: 180_000 },
      );
      await lab.kill("n2");
      run.kill("SIGKILL");
      await run.exited;
      await lab.boot("n2");
      await site.reaches(pair, "n1", "n2");
    });
  },
);
