/**
 * A host fault that makes a service log data damage must not cost any data. Really damaged data stays until
 * the unit is proven to start without it.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { write, ZEROED } from "./etcd_field_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { DATA, Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { OPTIONS } from "./zookeeper_field_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

/**
 * The path of a drop-in whose edits Quorate ignores when it expires the last error. So it can simulate a
 * fault of the host.
 */
const dropIn = (site: Managed, host: string): string =>
  `/etc/systemd/system/${site.unitOn(host).replace(/\.service$/, "")}.service.d/site-quorate.conf`;

/** Stops a member, runs `script`, gives the unit this line, and waits until its start has failed. */
async function fail(site: Managed, host: string, line: string, script = ":"): Promise<void> {
  const unit = site.unitOn(host);
  const file = dropIn(site, host);
  await site.lab.must(
    host,
    `systemctl stop ${unit} && cd ${site.dataOn(host)} && ${script} && mkdir -p $(dirname ${file}) &&
    printf '%s\\n' [Service] Restart=no "${line}" >${file} && systemctl daemon-reload && systemctl start --no-block ${unit}`,
  );
  await site.lab.awaits(host, `systemctl is-failed -q ${unit}`, 60_000);
}

const endFault = (site: Managed, host: string): Promise<string> =>
  site.lab.must(host, `rm ${dropIn(site, host)} && systemctl daemon-reload`);

/** Lists the files that Quorate has put beside the data directory. */
const beside = (site: Managed, host: string): Promise<string> =>
  site.lab.must(host, `ls -d ${site.dataOn(host)}.quorate-* 2>/dev/null || :`);

/**
 * Asserts that `apply` reports this finding and advises `rebuild`, and that it neither fences the member nor
 * leaves a file.
 */
async function leavesData(site: Managed, config: string, host: string, finding: RegExp): Promise<void> {
  let said = "";
  // The other members need some seconds to notice that this member is gone.
  await until("apply tests the data", async () => {
    const { code, err } = await site.quorate(config, "apply", "-v");
    assert.notEqual(code, 0, err);
    said = err.replaceAll(/\s+/g, " ");
    return said.includes("stays in place");
  }, 120_000).catch(() => assert.fail(said));
  assert.match(said, finding);
  assert.match(said, new RegExp(`quorate rebuild ${site.service} ${host}`));
  assert.equal(await beside(site, host), "");
  await site.lab.must(host, `test ! -e /var/lib/quorate/${site.service}/fenced`);
}

/** `fault` is a line of the unit with which intact data looks damaged. `damage` is a script that really damages it. */
async function play(
  test: Deno.TestContext,
  site: Managed,
  { fault, damage, prepare }: { readonly fault: string; readonly damage: string; readonly prepare?: string },
): Promise<void> {
  const config = await site.formed(THREE);
  const host = await site.follower();
  const id = await site.memberId(host);
  await until("a write is acknowledged", () => site.note(host, "kept"));

  await test.step("intact data stays, and the member returns with it when the fault ends", async () => {
    await fail(site, host, fault, prepare);
    await leavesData(site, config, host, /a copy of the data is intact/);
    await endFault(site, host);
    await site.exits(config, 0, "apply --retry");
    await site.mustBe(...THREE);
    assert.deepEqual([await site.memberId(host), await beside(site, host)], [id, ""]);
  });

  await test.step(
    "damaged data stays while the unit cannot start on empty data, and is then replaced",
    async () => {
      await fail(site, host, "", damage);
      await site.lab.must(host, `echo LimitAS=8M >>${dropIn(site, host)} && systemctl daemon-reload`);
      await leavesData(
        site,
        config,
        host,
        /the data is damaged, but a test start on empty data has not succeeded/,
      );
      await endFault(site, host);
      await site.exits(config, 0, "apply --retry");
      await site.mustBe(...THREE);
      assert.match(await beside(site, host), /^\S+\.quorate-\d{8}T\S+$/);
      assert.ok((await site.noted(host)).has("kept"));
    },
  );
}

/** A unit line that makes the service see an empty file instead of this file. */
const hidden = (file: string): string => `BindReadOnlyPaths=/root/empty:$PWD/${file}`;
const EMPTY = ": >/root/empty && chmod 644 /root/empty";

/** bbolt calls a file of zeros an invalid database. */
const OTHER_DATABASE = {
  prepare: "head -c 32768 /dev/zero >/root/zeros && chown etcd /root/zeros",
  fault: "BindPaths=/root/zeros:$PWD/member/snap/db",
};

Deno.test("etcd that cannot see its database keeps its data", async (test) => {
  await using site = await Site.up("false-etcd", { hosts: 3, etcd: "3.5" });
  await play(test, site, { ...OTHER_DATABASE, damage: `cd member && ${ZEROED}` });
});

furtherTest("etcd under a limit on file size keeps its data", async () => {
  await using site = await Site.up("false-limit", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE);
  const members = await site.members("n1");
  await fail(site, "n3", "LimitFSIZE=4096");
  assert.match((await site.apply(config, 1)).err, /file too large/);
  await endFault(site, "n3");
  await site.lab.must("n3", "systemctl start etcd");
  await site.mustBe(...THREE);
  assert.deepEqual([await site.members("n1"), await beside(site, "n3")], [members, ""]);
});

furtherTest(
  "a majority of etcd that has logged damage is started again when the fault has ended",
  async () => {
    await using site = await Site.up("false-most", { hosts: 3, etcd: "3.5" });
    const config = await site.formed(THREE);
    const members = await site.members("n1");
    for (const host of ["n2", "n3"]) await fail(site, host, OTHER_DATABASE.fault, OTHER_DATABASE.prepare);
    assert.match((await site.quorate(config, "status")).out, /damaged\?[^]*invalid database/);
    for (const host of ["n2", "n3"]) await endFault(site, host);
    await site.reaches(config, ...THREE);
    assert.deepEqual(await site.members("n1"), members);
  },
);

furtherTest("the last disk of etcd has only logged damage, and the advice recovers from it", async () => {
  await using site = await Site.up("false-last", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE);
  const { lab } = site;
  await until("a write is acknowledged", () => site.note("n3", "kept"));
  await fail(site, "n3", OTHER_DATABASE.fault, OTHER_DATABASE.prepare);
  await lab.each(["n1", "n2"], `systemctl stop etcd && rm -r ${DATA}/member`);
  const said = (await site.quorate(config, "status")).out.replaceAll(/\s+/g, " ");
  const [, start = ""] = /Check the data on n3, .*? run `(.*?)` on that host/.exec(said) ?? assert.fail(said);
  assert.match(
    await site.prints(config, 3, "recover", site.service, "--dry-run"),
    /first check the data on n3/i,
  );
  await lab.must("n3", `rm ${dropIn(site, "n3")}; ${start}`);
  await lab.awaits("n3", "ss -Hltn sport = :2380 | grep -q .");
  await site.exits(config, 0, "recover", site.service, "--yes-lose-writes");
  await site.mustBe(...THREE);
  assert.ok((await site.noted("n1")).has("kept"));
});

furtherTest("etcd that has lost acknowledged writes is not started to regain the quorum", async () => {
  await using site = await Site.up("false-lost", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE);
  const { lab } = site;
  await lab.must("n2", `systemctl stop etcd && cp -a ${DATA}/member /root/old && systemctl start etcd`);
  await site.lead("n1", THREE);
  await write(site, "n2", "later", 5);
  await fail(site, "n2", "", "rm -r member && mv /root/old member");
  await lab.must("n1", "systemctl mask --now etcd");
  assert.match(await site.prints(config, 4, "apply"), /tocommit/);
  await lab.must("n2", "systemctl is-failed -q etcd");
});

furtherTest("etcd with damaged data is rebuilt while systemd keeps restarting it", async () => {
  await using site = await Site.up("false-loop", { hosts: 3, etcd: "3.6" });
  const config = await site.formed(THREE);
  const file = dropIn(site, "n3");
  await site.lab.must(
    "n3",
    `systemctl stop etcd && cd ${DATA}/member && ${ZEROED} && mkdir -p $(dirname ${file}) &&
    printf '%s\\n' [Unit] StartLimitIntervalSec=0 [Service] Restart=always RestartSec=200ms >${file} &&
    systemctl daemon-reload && systemctl start --no-block etcd`,
  );
  await site.converges(config, ...THREE);
  assert.notEqual(await beside(site, "n3"), "");
});

furtherTest("ZooKeeper that cannot see its epoch keeps its data", async (test) => {
  await using site = await Ensemble.up("false-zk", 3, "dynamic", "3.8", OPTIONS);
  const file = "version-2/currentEpoch";
  await play(test, site, { prepare: EMPTY, fault: hidden(file), damage: `: >${file}` });
});

furtherTest("a Ceph monitor that cannot see a file of its store keeps its data", async (test) => {
  await using site = await Monitors.up("false-ceph", 3);
  const file = "store.db/CURRENT";
  await play(test, site, { prepare: EMPTY, fault: hidden(file), damage: `: >$(ls store.db/MANIFEST-*)` });
});

furtherTest("a Kafka controller that cannot see its quorum state keeps its data", async (test) => {
  await using site = await Controllers.up("false-kafka", 3, "4.4");
  const file = "__cluster_metadata-0/quorum-state";
  await play(test, site, { prepare: EMPTY, fault: hidden(file), damage: `printf '{"leaderId":' >${file}` });
});
