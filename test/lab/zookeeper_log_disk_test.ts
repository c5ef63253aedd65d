/**
 * Tests ZooKeeper with its transaction log on a separate disk, as its guide recommends. If either disk is
 * lost, the server counts as wiped, because it has forgotten writes that it acknowledged. The other servers
 * then bring it up to date.
 */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { furtherStep, long, variants } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const LOG = "/srv/txnlog";
const all = ["n1", "n2", "n3"] as const;
const spare = "n4";

/** Shell functions for a host: `disk FILE DIR` mounts a new disk at DIR, and `gone FILE DIR` removes it. */
const DISK = `disk() {
  [ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237
  truncate -s 200M $1 && device=$(losetup -f) && { [ -e $device ] || mknod $device b 7 \${device#/dev/loop}; }
  losetup $device $1 && mkfs.ext4 -q $device && mkdir -p $2 && mount $device $2
}
gone() { umount $2; losetup -j $1 -n -O NAME | xargs -r losetup -d; rm -f $1; }
`;

for (const [membership, test] of variants([], ["dynamic", "static"] as const)) {
  test(`a ${membership} ensemble with a separate log disk is repaired after the loss of either disk`, async (test) => {
    await provide({ e2fsprogs: "ext4 on disks of the hosts" });
    await using site = await Ensemble.up(`zklog-${membership}`, long ? 4 : 3, membership);
    const { lab } = site;
    const on = (host: string, command: string) => lab.must(host, `${DISK}\n${command}`);
    const config = (...members: readonly string[]) =>
      site.config(members, { options: { dataLogDir: LOG }, policy: { deadAfter: "0s" } });
    const become = async (...members: readonly string[]): Promise<void> => {
      await site.reaches(config(...members), ...members);
    };
    const followers = async (among: readonly string[]): Promise<readonly string[]> => {
      const leader = await site.leader(among);
      return among.filter((h) => h !== leader);
    };
    const crash = "systemctl kill -s KILL zookeeper; systemctl stop zookeeper";
    let members: readonly string[] = all;
    try {
      for (const { name } of lab.hosts) await on(name, `disk /log.img ${LOG}`);
      await become(...all);
      await using writer = await site.driver.writer();
      await writer.goesOn("at first");
      const [one = "", other = ""] = await followers(all);

      await test.step(
        "a server that has lost its log disk is not started, and gets its data from the others",
        async () => {
          await on(one, `${crash}; umount ${LOG}`);
          const { out, err } = await site.quorate(config(...all), "plan");
          assert.match(
            out + err,
            new RegExp(`what was mounted at ${LOG} is no longer mounted`),
          );
          // The start guard refuses, too.
          await on(
            one,
            `gone /log.img ${LOG} 2>/dev/null; disk /log.img ${LOG}; ! systemctl start zookeeper`,
          );
          await on(one, "until systemctl is-failed -q zookeeper; do sleep 0.2; done");
          const { err: said } = await site.apply(config(...all));
          assert.match(said, new RegExp(`set-aside:${one}`));
          await site.mustBe(...all);
          await on(one, `ls -d ${DATA}.quorate-*/version-2/snapshot.* && ls -d ${LOG}/version-2/log.*`);
        },
      );

      await furtherStep(test, "a server that has lost its data disk is repaired", async () => {
        await on(other, `${crash}; rm -rf ${DATA}/*`);
        await become(...all);
        await on(other, `ls -d ${LOG}/.quorate-*/version-2/log.* && ls -d ${DATA}/version-2/snapshot.*`);
      });

      await furtherStep(
        test,
        "a member gives way to another host: both parts are set aside under one name",
        async () => {
          const [leaves = ""] = await followers(all);
          members = [...all.filter((h) => h !== leaves), spare];
          await become(...members);
          const newest = async (paths: string) =>
            (await on(leaves, `ls -d ${paths} | tail -n 1`)).replace(/^.*quorate-/, "");
          assert.equal(await newest(`${DATA}.quorate-*`), await newest(`${LOG}/.quorate-*`));
          await writer.goesOn("with another");
        },
      );

      await test.step("no acknowledged write was lost", async () => {
        await writer.goesOn("after all of it");
        await writer.judged(members);
      });

      if (membership === "static") return;
      await furtherStep(
        test,
        "after the loss of two hosts, the ensemble is recovered, and then restored from a snapshot",
        async () => {
          const [left = ""] = await followers(members);
          const gone = members.filter((h) => h !== left);
          await site.shell([left], "create /late x");
          await Promise.all(gone.map((host) => lab.kill(host)));
          const args = ["--yes-lose-writes", ...gone.flatMap((host) => ["--gone", host])];
          await site.exits(config(left), 0, "recover coordination", ...args);
          await site.mustBe(left);
          assert.match(await site.shell([left], "ls /"), /late/);
          await on(left, `ls -d ${LOG}/version-2/log.*; ! ls -d ${DATA}/version-2/log.*`);
          await on(left, "systemctl stop zookeeper");
          const [next = ""] = lab.hosts.map((h) => h.name).filter((h) => !members.includes(h));
          await site.exits(
            config(next),
            0,
            "restore coordination --yes-lose-writes",
            ...gone.flatMap((host) => ["--gone", host]),
          );
          await site.mustBe(next);
          await on(next, `ls -d ${LOG}/version-2/log.* && ! ls -d ${DATA}/version-2/log.*`);
        },
      );
    } finally {
      for (const { name } of lab.hosts) {
        await lab.on(name, `${DISK}\nsystemctl stop zookeeper; gone /log.img ${LOG}`).catch(() => {});
      }
    }
  });
}
