/** On real hosts, backups survive a recreated cluster, and clients notice every restore. */
import assert from "node:assert/strict";
import { until, zkWord } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { cluster, DIR } from "./certs_etcd_kit.ts";
import { setIssue, THREE } from "./certs_kit.ts";
import { Site } from "./kit.ts";
import type { Managed } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const onAll = (site: Managed, command: (host: string) => string) =>
  Promise.all(site.lab.hosts.map(({ name }) => site.lab.must(name, command(name))));

/** Deletes every trace of the cluster from all hosts and from the state directory. */
async function loseAll(site: Managed, more = ""): Promise<void> {
  await onAll(
    site,
    (host) =>
      `systemctl disable --now ${site.unitOn(host)}; rm -rf ${site.dataOn(host)} ${
        site.dataOn(host)
      }.* /var/lib/quorate ${more} /etc/systemd/system/*.d/zz-quorate-guard.conf; systemctl daemon-reload`,
  );
  site.forget();
}

async function copiesIn({ lab }: Managed): Promise<string> {
  await Deno.mkdir(`${lab.dir}/copies`);
  await Deno.writeTextFile(`${lab.dir}/copies/.quorate-copies`, "");
  return `${lab.dir}/copies`;
}

const RESTORE = "--yes-lose-writes";

furtherTest("etcd with issued certificates comes back after a total loss, and not empty", async (test) => {
  await using etcd = await cluster("3.5", 3);
  const { site, config, run, ctl } = etcd;
  const copies = await copiesIn(site);
  const pki = `${site.lab.dir}/pki`;
  await run(`ca init ${pki}`);
  setIssue(config, { ca: pki }, {
    policy: { stabilize: "0s", deadAfter: "0s", backup: { every: "6h", copyTo: [copies] } },
  });
  await run("apply");
  await ctl("n1", "put kept yes");
  await run("backup metadata");
  await loseAll(site, DIR);

  await test.step("restore issues the certificates, and names its file", async () => {
    const { out, err } = await run("restore metadata --dry-run");
    assert.match(err, /snapshot +\S+copies\/metadata\/manual-\S+\.zst, .* old/);
    assert.match(out, /issue \S+server\.crt on n1/);
    await site.lab.must("n1", `test ! -e ${DIR}`);
    await run(`restore metadata ${RESTORE}`);
    assert.match(await ctl("n3", "get kept"), /yes/);
  });
  await loseAll(site);
  let word = "";
  await test.step("no run forms a cluster beside the copies, or while they cannot be listed", async () => {
    await Deno.rename(copies, `${copies}.away`);
    await Deno.mkdir(copies);
    try {
      assert.match((await run("apply", 3)).err, /copies may have backups, and cannot be listed/);
    } finally {
      await Deno.remove(copies, { recursive: true });
      await Deno.rename(`${copies}.away`, copies);
    }
    assert.match((await run("apply -v", 3)).err, /S1 .*the newest is manual-[^]*quorate restore metadata/);
    assert.match((await run("status --check", 3)).out, /the newest is manual-[^]*copy +\d+\w old/);
    await run("bootstrap metadata --despite yes", 64);
    word = /--despite (\S+)/.exec((await run("bootstrap metadata", 64)).err)?.[1] ?? "";
    assert.deepEqual(await site.running(), []);
  });
  await test.step("a confirmed empty cluster does not become the default of restore", async () => {
    await run(`bootstrap metadata --despite ${word}`);
    assert.equal(await ctl("n1", "get kept"), "");
    assert.match(
      (await run("restore metadata --dry-run", 3)).err,
      new RegExp(`before that, add --snapshot ${word} `),
    );
    await run(`bootstrap metadata --despite ${word}`, 3);
  });
});

for (const version of ["3.4", "3.5", "3.7"] as const) {
  furtherTest(`clients of etcd ${version} notice a second restore of the same backup`, async () => {
    await using site = await Site.up("rerestore", { hosts: 2, ...version !== "3.4" && { etcd: version } });
    const config = site.config(["n1", "n2"], {
      policy: { deadAfter: "0s", backup: { copyTo: [await copiesIn(site)] } },
    });
    const revision = async (): Promise<bigint> =>
      BigInt(/"revision":(\d+)/.exec((await site.etcdctl("n2", "get kept -w json")).out)?.[1] ?? -1);
    await site.apply(config);
    await site.put("n1", "kept", "yes");
    await site.exits(config, 0, "backup metadata");
    for (let round = 0; round < 2; round++) {
      await site.put("n1", "lost", "yes");
      const seen = await revision();
      await loseAll(site);
      await site.exits(config, 0, `restore metadata ${RESTORE}`);
      assert.ok(await revision() > seen, `${await revision()} after ${seen}`);
      const watch = await site.etcdctl("n2", `watch --rev ${seen + 1n} lost`);
      assert.match(watch.err + watch.out, /required revision has been compacted/);
      assert.deepEqual([await site.get("n2", "kept"), await site.get("n2", "lost")], ["yes", ""]);
    }
    await site.put("n2", "later", "yes");
    assert.match((await site.exits(config, 0, "backup metadata -v")).err, /verified: 2 keys/);
    await site.mustBeSteady(config);
  });
}

furtherTest(
  "etcd that is rebuilt with the same id, or emptied, expires no backup of the old data",
  async (test) => {
    await using site = await Site.up("rebuilt", { hosts: 1, etcd: "3.5" });
    const { lab } = site;
    const target = `ssh://root@${lab.hosts[0]?.address}/srv/share`;
    const backup = {
      every: "1s",
      retain: { last: 1, daily: 0, weekly: 0 },
      copyTo: [target],
      encryptTo: "none",
    };
    const config = site.config(["n1"], { policy: { deadAfter: "0s", backup } });
    const [client, peer] = [site.url("n1"), site.url("n1").replace(":2379", ":2380")];
    const rebuild = async (): Promise<void> => {
      await loseAll(site);
      await lab.must(
        "n1",
        `printf 'ETCD_%s\\n' NAME=n1 LISTEN_CLIENT_URLS=${client},http://127.0.0.1:2379 ADVERTISE_CLIENT_URLS=${client} ` +
          `LISTEN_PEER_URLS=${peer} INITIAL_ADVERTISE_PEER_URLS=${peer} >/etc/default/etcd; systemctl enable --now etcd`,
      );
    };
    const fill = (prefix: string, count: number) =>
      lab.must("n1", `for i in $(seq ${count}); do etcdctl put ${prefix}/$i x; done`);
    const copies = async () =>
      (await lab.must("n1", "ls /srv/share/metadata/*.json 2>/dev/null || :")).split("\n").filter(Boolean);
    const backUp = async (): Promise<string> => {
      const before = (await copies()).at(-1);
      await until(
        "a backup is taken",
        async () => (await site.apply(config), (await copies()).at(-1) !== before),
        60_000,
      );
      return (await copies()).at(-1) ?? "";
    };
    await rebuild();
    await fill("old", 20);
    const old = await backUp();
    await test.step(
      "rebuilt, with more writes than the old cluster had, and a new state directory",
      async () => {
        await rebuild();
        await fill("new", 30);
        for (let i = 0; i < 3; i++) await backUp();
        assert.equal(
          (await lab.must("n1", "grep -h clusterId /srv/share/metadata/*.json | sort -u | wc -l")).trim(),
          "1",
        );
        assert.deepEqual([(await copies())[0], (await copies()).length], [old, 3]);
        assert.match(
          (await site.exits(config, 3, "restore metadata --dry-run")).err,
          /was rebuilt.*20 keys.*30 keys/s,
        );
      },
    );
    await test.step("all keys are deleted", async () => {
      const full = (await copies()).at(-1) ?? "";
      await lab.must("n1", "etcdctl del --prefix new/");
      for (let i = 0; i < 2; i++) await backUp();
      assert.ok((await copies()).includes(full));
    });
    await test.step("a share of the SSH target is not mounted", async () => {
      await lab.must("n1", "echo 'nas:/b /srv/share nfs noauto 0 0' >>/etc/fstab");
      assert.match(
        (await site.exits(config, 1, "backup metadata")).err,
        /\/srv\/share is in \/etc\/fstab, but is not mounted/,
      );
    });
  },
);

/**
 * Opens a ZooKeeper session with a timeout of 20 s, or resumes a session. Returns its id and password as
 * printf escapes, or undefined if it has expired.
 */
async function session({ lab }: Ensemble, resumed = `${"\\0".repeat(11)}\\020${"\\0".repeat(16)}`) {
  const hello = `\\0\\0\\0\\055${"\\0".repeat(12)}\\0\\0\\116\\040${resumed}\\0`;
  const said = await lab.must(
    "n1",
    `timeout 10 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf "${hello}" >&3; head -c 40 <&3' | od -An -v -to1`,
  );
  const bytes = said.trim().split(/\s+/);
  assert.equal(bytes.length, 40, said);
  return bytes.slice(8, 12).every((byte) => byte === "000")
    ? undefined
    : bytes.slice(12).map((b) => `\\${b}`).join("");
}

furtherTest("clients of ZooKeeper notice a second restore of the same backup", async (test) => {
  await using site = await Ensemble.up("zkrerestore", 3);
  const config = site.config(THREE, {
    policy: { deadAfter: "0s", backup: { copyTo: [await copiesIn(site)] } },
  });
  const zxid = async () => BigInt(/^Zxid: (\w+)/m.exec(await zkWord(site.lab, "n1", "srvr"))?.[1] ?? -1);
  await site.apply(config);
  assert.ok(await site.note("n1", "kept"));
  const open = await session(site);
  assert.equal(await session(site, open), open);
  const { err } = await site.exits(config, 0, "backup coordination");
  await test.step("the manifest has the number of znodes, and when the ensemble was created", async () => {
    const { entries, landmarks } = JSON.parse(
      await Deno.readTextFile(`${/(\S+)\.snapshot$/m.exec(err)?.[1]}.json`),
    );
    const created = Number.parseInt(landmarks.origin.digest, 16);
    assert.equal(entries, 2);
    assert.ok(
      (await site.shell(["n1"], "stat /quorate")).includes(
        `ctime = ${new Date(created).toDateString().slice(0, 10)}`,
      ),
    );
  });
  for (let round = 1; round <= 2; round++) {
    await test.step(`restore ${round}`, async () => {
      const seen = await zxid();
      await loseAll(site, "/etc/zookeeper/quorate");
      await site.exits(config, 0, `restore coordination ${RESTORE}`);
      assert.ok(await zxid() >> 32n > seen >> 32n, `${await zxid()} after ${seen}`);
      assert.deepEqual([...await site.noted("n3")], ["kept"]);
      assert.equal(await session(site, open), undefined);
    });
  }
  await test.step("no ensemble is formed beside the copy", async () => {
    await site.exits(config, 0, "backup coordination");
    await loseAll(site, "/etc/zookeeper/quorate");
    assert.match((await site.apply(config, 3)).err, /S1 .*it has 2 backups/);
    await site.exits(config, 0, "restore coordination --dry-run");
  });
});

furtherTest(
  "Ceph's monitor map is newer after each restore, and no cluster is formed beside a copy",
  async () => {
    await using site = await Monitors.up("monrerestore", 1);
    const config = site.config(["n1"], {
      policy: { deadAfter: "0s", backup: { copyTo: [await copiesIn(site)] } },
    });
    const epoch = async (): Promise<number> =>
      JSON.parse(await site.lab.must("n1", "ceph daemon mon.n1 mon_status")).monmap.epoch;
    await site.apply(config);
    assert.ok(await site.note("n1", "kept"));
    await site.exits(config, 0, "backup storage");
    for (let round = 0; round < 2; round++) {
      const seen = await epoch();
      await loseAll(site);
      assert.match((await site.apply(config, 3)).err, /S1 .*it has 1 backup/);
      await site.exits(config, 0, `restore storage ${RESTORE}`);
      assert.ok(await epoch() > seen, `${await epoch()} after ${seen}`);
      assert.ok((await site.noted("n1")).has("kept"));
    }
  },
);

furtherTest(
  "recover and restore find a missing tool before any ZooKeeper server is stopped",
  async (test) => {
    await using site = await Ensemble.up("zktools", 3);
    const { lab } = site;
    const config = site.config(THREE, { policy: { deadAfter: "0s" } });
    await site.apply(config);
    await site.exits(config, 0, "backup coordination");
    // Moving the jars does not affect the running server, which keeps its open files.
    await lab.must("n1", "mkdir /root/jars && mv /usr/share/java/slf4j-api*.jar /root/jars/");
    await test.step("while the ensemble serves", async () => {
      const { err } = await site.exits(config, 3, "restore coordination --dry-run");
      assert.match(err, /restore would fail on n1: .*lacks jars[^]*the quorum is held[^]*policy\.paused/);
    });
    await test.step("after the quorum is lost", async () => {
      await lab.each(["n2", "n3"], `systemctl stop zookeeper; rm -rf ${site.data}/*`);
      await until("n1 has no leader", async () => await site.mode("n1") === undefined, 60_000);
      for (const command of ["recover", "restore"]) {
        const { err } = await site.quorate(config, command, "coordination", RESTORE);
        assert.equal((await lab.on("n1", "systemctl is-active zookeeper")).code, 0, err);
        assert.match(err, new RegExp(`${command} would fail on n1`));
      }
    });
    await test.step("once the tool is back", async () => {
      await lab.must("n1", "mv /root/jars/* /usr/share/java/");
      await site.exits(config, 0, `restore coordination --from n2 ${RESTORE}`);
      await site.mustBe(...THREE);
    });
  },
);
