/** The users of ZooKeeper, Kafka and Ceph plant programs and links. Root runs and follows none of them. Only with `--long`. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { links, mark, marker, Planted, SECRET, VICTIM } from "./service_user_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const policy = { deadAfter: "0s" };

const keeps = (site: Managed): Promise<void> =>
  until("a write is acknowledged", () => site.note("n1", "kept"));

/** Stops these members, and deletes their data. */
const wipe = (site: Managed, hosts: readonly string[]): Promise<unknown> =>
  Promise.all(
    hosts.map((host) =>
      site.lab.must(host, `systemctl stop ${site.unitOn(host)} && rm -rf ${site.dataOn(host)}/*`)
    ),
  );

async function mustBeWhole(site: Managed, config: string): Promise<void> {
  await site.converges(config, ...THREE);
  assert.ok((await site.noted("n3")).has("kept"));
}

for (const { owner, user } of [{ owner: "zookeeper", user: "zookeeper" }, { owner: "1500", user: "root" }]) {
  furtherTest(
    `ZooKeeper runs as ${user}, and root runs nothing that the user ${owner} has planted`,
    async (test) => {
      // Java belongs to root, and records which user runs it. The other user owns only the first folder of
      // the class path.
      const java = "/usr/local/bin/java";
      const classes = "/opt/classes";
      const classPath =
        `${classes}:/etc/zookeeper/conf:/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar`;
      await using site = await Ensemble.up("service-user", 3, "dynamic", "3.8", { java, classPath, user });
      const { lab, data } = site;
      const planted = await Planted.on(site, owner);
      const names =
        'case "$*" in *ZooKeeperMain*) n=shell ;; *dry-run*) n=dry-run ;; */self/cwd* | */restored/* | */replay/*) n=copy ;; *) n=server ;; esac';
      await lab.each(
        THREE,
        `printf '%s\\n' '#!/bin/sh' '${names}' '${
          mark("$n")
        }' 'exec /usr/bin/java "$@"' >${java} && chmod 755 ${java} &&
      install -d -o ${owner} ${classes}`,
      );
      const ofUnit = user === "root" ? ["server"] : [];
      const config = await site.formed(THREE, { policy });
      await keeps(site);
      await planted.mustBeHarmless(["shell"], ofUnit);
      const plantLinks = async (): Promise<void> => {
        if (user !== owner) return;
        await lab.each(THREE, `chown ${owner} ${data}/..`);
        await planted.plant(links(VICTIM, `${data}.quorate-new`, `${data}.quorate-next`));
      };

      await test.step("readiness, and a backup with its test restore", async () => {
        await site.exits(config, 0, "status --check");
        assert.match(await site.prints(config, 0, "backup coordination"), /verified: /);
        await planted.mustBeHarmless(["dry-run", "copy"], ofUnit);
      });
      await test.step("a member is rebuilt", async () => {
        await plantLinks();
        await site.exits(config, 0, `rebuild coordination ${await site.follower()}`);
        await planted.mustBeHarmless([], ofUnit);
      });
      await test.step("a lost quorum is recovered", async () => {
        await wipe(site, ["n2", "n3"]);
        await plantLinks();
        if (user === owner) {
          const epoch = `${data}/version-2/acceptedEpoch`;
          await lab.must("n1", "systemctl stop zookeeper");
          await planted.plant(`mv ${epoch} ${epoch}.own && ${links(SECRET, epoch)}`, ["n1"]);
          const refused = await site.quorate(config, "recover", "coordination", "--yes-lose-writes");
          await planted.mustBeHarmless([]);
          assert.match(refused.err, /through the link \S+acceptedEpoch/);
          await planted.plant(`mv ${epoch}.own ${epoch}`, ["n1"]);
        }
        await site.exits(config, 0, "recover coordination --yes-lose-writes");
        await mustBeWhole(site, config);
        await planted.mustBeHarmless(["copy", "shell"], ofUnit);
      });
      await test.step("a snapshot is restored", async () => {
        await wipe(site, THREE);
        await site.exits(config, 0, "restore coordination --yes-lose-writes");
        await mustBeWhole(site, config);
        await planted.mustBeHarmless(["copy", "shell"], ofUnit);
      });
    },
  );
}

for (const user of ["kafka", "root"]) {
  const owner = "1500";
  furtherTest(
    `Kafka runs as ${user}, and root runs nothing that the owner of its tools has planted`,
    async (test) => {
      await using site = await Controllers.up("service-user", 3, "4.4");
      const { lab, properties } = site;
      const planted = await Planted.on(site, owner);
      await lab.each(
        THREE,
        `${user === "root" ? ":" : `useradd -U -u ${owner} ${user}`} && chown -R ${owner} /opt/kafka/bin`,
      );
      const tools = ["kafka-storage.sh", "kafka-dump-log.sh"];
      await planted.plant(tools.map((name) => `sed -i '1a ${mark(name)}' /opt/kafka/bin/${name}`).join("\n"));
      const config = await site.formed(THREE, { policy, options: { user, unofficialRecovery: true } });
      await keeps(site);
      await planted.mustBeHarmless(["kafka-storage.sh"]);

      await test.step("a repair does not copy the target of a link in place of the properties", async () => {
        const host = await site.follower();
        const folder = properties.replace(/\/[^/]*$/, "");
        await lab.each(THREE, `chown -R ${owner} ${folder}`);
        await wipe(site, [host]);
        await planted.plant(`mv ${properties} ${properties}.own && ${links(SECRET, properties)}`, [host]);
        const refused = await site.quorate(config, "apply");
        assert.match(refused.err, /does not read \S+secret through the link/);
        await planted.mustBeHarmless([]);
        await planted.plant(`mv ${properties}.own ${properties}`, [host]);
        await mustBeWhole(site, config);
        await planted.mustBeHarmless(["kafka-storage.sh"]);
      });
      await test.step("a lost quorum is recovered", async () => {
        await wipe(site, ["n2", "n3"]);
        await site.exits(config, 0, "recover metadata --yes-lose-writes");
        await mustBeWhole(site, config);
        await planted.mustBeHarmless(tools);
      });
    },
  );
}

furtherTest(
  "root runs no program of Ceph with the settings of the user ceph, and follows none of its links",
  async (test) => {
    await using site = await Monitors.up("service-user", 3);
    const { lab } = site;
    const config = await site.formed(THREE, { policy });
    const planted = await Planted.on(site, "ceph");
    await keeps(site);
    // ceph-ansible gives /etc/ceph to the user ceph. The recording wrapper belongs to root, and comes first
    // on the PATH.
    await lab.each(
      THREE,
      `chown -R ceph: /etc/ceph && ${marker("/usr/local/bin/ceph-conf", "/usr/bin/ceph-conf")}`,
    );
    await planted.plant(
      `printf '%s\\n' [global] log_file=${VICTIM}/log log_to_file=true debug_monc=10 >>/etc/ceph/ceph.conf`,
    );
    const plantLinks = (): Promise<unknown> =>
      Promise.all(THREE.map((host) => {
        const dir = site.dataOn(host);
        return planted.plant(
          `${links(VICTIM, `${dir}.quorate-new`, `${dir}.quorate-next`, `${dir}.quorate-half`)} && ${
            links(SECRET, `${dir}.quorate-half.map`, `${dir}.quorate-trial.said`)
          }`,
          [host],
        );
      }));

    await test.step("readiness, and a backup with its test restore", async () => {
      await site.exits(config, 0, "status --check");
      assert.match(await site.prints(config, 0, "backup storage"), /verified: /);
      await planted.mustBeHarmless([]);
    });
    await test.step("a link in the store does not bring a file of root into a backup", async () => {
      const link = (host: string): string => `${site.dataOn(host)}/done`;
      for (const host of THREE) await planted.plant(links(SECRET, link(host)), [host]);
      assert.match(
        await site.prints(config, 1, "backup storage"),
        /does not read \S+secret through the link/,
      );
      for (const host of THREE) await planted.plant(`rm ${link(host)}`, [host]);
    });
    await test.step("a wiped monitor is repaired", async () => {
      await plantLinks();
      await wipe(site, ["n3"]);
      await mustBeWhole(site, config);
      await planted.mustBeHarmless(["ceph-conf"]);
    });
    await test.step("a lost quorum is recovered", async () => {
      await plantLinks();
      await wipe(site, ["n2", "n3"]);
      const status = "ceph -c /dev/null --admin-daemon /run/ceph/ceph-mon.n1.asok mon_status";
      await lab.awaits("n1", `${status} | grep -qE '"state": "(probing|electing)"'`, 60_000);
      await site.exits(config, 0, "recover storage --yes-lose-writes");
      await mustBeWhole(site, config);
      await planted.mustBeHarmless([]);
    });
  },
);
