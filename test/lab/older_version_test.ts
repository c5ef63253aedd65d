/**
 * The state directory, history, former hosts, backups and nodes that the last release left work with the current code. Sources: the section
 * Upgrade of docs/install.md, and the sections Upgrading and Rolling back of CHANGELOG.md.
 */
import assert from "node:assert/strict";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { until } from "../hosts/mod.ts";
import type { Incident } from "../../src/features/history/types.ts";
import { Monitors } from "./ceph_kit.ts";
import { tls } from "./certs_etcd_kit.ts";
import { Site } from "./kit.ts";
import { isRetired } from "./machines/kit.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { CONFIG, executables, ManagementHost, manualCommands, starts, wipe } from "./older_version_kit.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const REPAIRED = '"changeDone","case":"repairWiped"';
const SNAPSHOTS = "/var/lib/quorate/snapshots";
const JOURNAL = "/var/lib/quorate/journal.jsonl";
const HISTORY = "/var/lib/quorate/history/metadata.jsonl";
const MEMORY = "/var/lib/quorate/memory/metadata.json";
const UNREADABLE = /damaged|cannot be read|Cannot read/;
/** A duration in a sentence, which the two versions write and round differently. */
const DURATION = /\b[\d.]+ ?(ms|s|min|m)\b( [\d.]+ ?s\b)?/g;
const IS_GUARDED = "systemctl show -p DropInPaths etcd | grep -q zz-quorate-guard.conf";

async function wipeAll(site: Managed): Promise<void> {
  await Promise.all(THREE.map((host) => wipe(site, host)));
}

furtherTest("etcd under watch is upgraded from the older version, and rolled back", async (test) => {
  const { older, current } = await executables();
  await using site = await Site.up("older-etcd", { hosts: 5, etcd: "3.5" });
  const { lab } = site;
  const identity = await generateIdentity();
  // Later in the test, n3 replaces n5 in the config.
  const config = site.config(["n1", "n2", "n5"], {
    nodes: ["n1", "n2", "n4", "n5"],
    spares: ["n4"],
    options: { tls: { ...tls, issue: { ca: "pki" } } },
    // `stabilize` is not 0s, because Quorate would then remember no outage.
    policy: { deadAfter: "0s", stabilize: "1s", backup: undefined },
  });
  const mg = await ManagementHost.up(site, older, config);
  const ctl = (host: string, line: string): Promise<string> =>
    lab.must(
      host,
      `etcdctl --endpoints=https://${
        site.address(host)
      }:2379 --cacert=${tls.ca} --cert=${tls.cert} --key=${tls.key} ${line}`,
    );
  const allHave = async (value: string): Promise<void> => {
    for (const host of THREE) assert.equal(await ctl(host, "get --print-value-only key"), value, host);
    assert.equal((await ctl("n1", "member list")).match(/, started, n[123], .*false$/gm)?.length, 3);
  };
  const repairs = async (host: string): Promise<void> => {
    await mg.journals(REPAIRED, () => wipe(site, host));
    await mg.run("quorate apply --wait");
  };
  /** The files of the running `watch` are in a folder that is named after its build. */
  const watchBuild = async (): Promise<string> => {
    const exe = "readlink /proc/$(systemctl show --value -p MainPID quorate-watch)/exe";
    await mg.awaits(`${exe} | grep -q /var/cache/quorate/`);
    return await mg.run(exe);
  };
  /** What the installed version reports of an incident; by default, of the newest. */
  const incident = async (wanted?: string): Promise<Partial<Incident>> => {
    const newest = async () => /^# Incident (\S+)/.exec(await mg.run("quorate journal -o markdown"))?.[1];
    const { id, fromMs, toMs, ongoing, cause, reducedMs, entries }: Incident = JSON.parse(
      await mg.run(`quorate journal ${wanted ?? await newest()} -o json`),
    );
    const shown = entries.map((entry) => ({ ...entry, text: entry.text.replaceAll(DURATION, "a while") }));
    return { id, fromMs, toMs, ongoing, cause, reducedMs, entries: shown };
  };
  let backup = "";
  let copy = "";
  let aside = "";
  let olderBuild = "";
  let olderIncident: Partial<Incident> = {};
  let newerIncident: Partial<Incident> = {};

  const steps: Readonly<Record<string, () => Promise<void>>> = {
    "the older version forms the cluster, and replaces the line of a dead host": async () => {
      await mg.run(
        "quorate ca init /etc/quorate/pki; mkdir -p /srv/copies; touch /srv/copies/.quorate-copies; quorate apply",
      );
      await ctl("n1", "put key old");
      await lab.kill("n5");
      editConfig(config, (service, { nodes }) => {
        service.members = THREE;
        nodes.n3 = { host: site.address("n3") };
        delete nodes.n5;
      });
      await mg.configure(config);
      await mg.awaits("quorate apply");
      await allHave("old");
    },
    "the older version backs up and repairs, and leaves a node in maintenance": async () => {
      const encryptTo = [await identityToRecipient(identity)];
      editConfig(config, ({ policy }) => policy.backup = { every: "6h", copyTo: ["/srv/copies"], encryptTo });
      await mg.configure(config);
      await mg.run(`quorate schedule install --with watch --every 10s -c ${CONFIG}`);
      await mg.awaits("ls /srv/copies/metadata/*.json");
      backup = (await mg.run(`ls ${SNAPSHOTS}/metadata/backup-*.snapshot`)).trim();
      copy = (await mg.run("ls /srv/copies/metadata/*.age")).trim();
      await ctl("n1", "put key later");
      await repairs("n2");
      await mg.run("quorate rebuild metadata n1; quorate apply --wait");
      await allHave("later");
      olderIncident = await incident();
      assert.match(olderIncident.cause ?? "", /n2/);
      assert.ok(!olderIncident.ongoing);
      aside = await lab.must("n1", `find /var/lib/etcd -maxdepth 2 -name '*.quorate-*'`);
      await mg.run("quorate maintain n3 --for 4h --reason 'new disk'");
      olderBuild = await watchBuild();
    },
    "the upgrade restarts watch and no member, and the records can be read": async () => {
      const before = await starts(site);
      const journal = await mg.run(`cat ${JOURNAL}`);
      const history = await mg.run(`cat ${HISTORY}`);
      const { clusterId } = JSON.parse(await mg.run(`cat ${MEMORY}`));
      assert.ok(clusterId);
      await mg.run(`find ${SNAPSHOTS} /srv/copies -type f -exec sha256sum {} + >backups.sha256`);
      await lab.each(THREE, IS_GUARDED);
      assert.equal(await watchBuild(), olderBuild);
      await mg.changeTo(current);
      assert.notEqual(await watchBuild(), olderBuild);
      await mg.run("quorate apply --wait");
      await lab.each(THREE, IS_GUARDED);
      assert.ok((await mg.run(`cat ${JOURNAL}`)).startsWith(journal));
      assert.ok((await mg.run(`cat ${HISTORY}`)).startsWith(history));
      assert.deepEqual(await incident(olderIncident.id), olderIncident);
      assert.equal(JSON.parse(await mg.run(`cat ${MEMORY}`)).clusterId, clusterId);
      await mg.run("sha256sum -c backups.sha256");
      assert.doesNotMatch(await mg.run("quorate status; quorate journal; quorate snapshots"), UNREADABLE);
      assert.match(await mg.run("quorate status"), /new disk/);
      assert.match(await mg.run("quorate journal"), /n2/);
      assert.ok((await mg.run("quorate snapshots")).includes(copy));
      await mg.run("quorate schedule show");
      await lab.must("n1", `test -s '${aside}/member/snap/db'`);
      assert.deepEqual(await starts(site), before);
    },
    "the maintenance ends, and only that member starts": async () => {
      const before = await starts(site);
      await mg.run("quorate maintain n3 --done; quorate apply --wait");
      await allHave("later");
      assert.deepEqual((await starts(site)).slice(0, 2), before.slice(0, 2));
      await mg.awaits("quorate status --check");
    },
    "watch fences the former host, which only the older version has seen": async () => {
      await lab.boot("n5");
      await until("n5 is retired", () => isRetired(site, "n5"), 300_000);
      await mg.run("quorate apply --wait");
      await allHave("later");
    },
    "watch repairs a wiped member, and continues the history": async () => {
      await repairs("n2");
      await allHave("later");
      newerIncident = await incident();
      assert.notEqual(newerIncident.id, olderIncident.id);
      assert.deepEqual(await incident(olderIncident.id), olderIncident);
    },
    "certificates are renewed from the older CA folder": async () => {
      const served = (): Promise<readonly string[]> =>
        lab.each(
          THREE,
          "openssl s_client -connect 127.0.0.1:2379 </dev/null 2>/dev/null | openssl x509 -noout -serial",
        );
      const before = await served();
      await mg.run("quorate certs renew metadata");
      assert.deepEqual((await served()).filter((serial) => before.includes(serial)), []);
      await allHave("later");
    },
    "the older backup is restored, and so is its encrypted copy": async () => {
      await mg.write("/root/key.txt", identity);
      for (const source of [backup, `${copy} --identity key.txt`]) {
        await ctl("n1", "put key lost");
        await wipeAll(site);
        await mg.run(`quorate restore metadata --yes-lose-writes --snapshot ${source}; quorate apply --wait`);
        await allHave("old");
        await mg.run(`rm -f ${backup}`);
      }
    },
    "after a rollback, the older version reads the state directory and repairs": async () => {
      await mg.run("quorate backup metadata; quorate apply --wait");
      // A crash leaves counters in the memory, and an exit in the history.
      const follower = /"member_id":(\d+)[^]*"leader":\1/.test(await ctl("n1", "endpoint status -w json"))
        ? "n2"
        : "n1";
      await lab.must(follower, "systemctl kill -s KILL etcd");
      await mg.awaits(`grep -q '"counters"' ${MEMORY} && grep -q '"what":"exit"' ${HISTORY}`);
      await mg.awaits("quorate apply --wait");
      await allHave("old");
      const before = await starts(site);
      await mg.changeTo(older);
      assert.equal(await watchBuild(), olderBuild);
      const said = await mg.run("quorate apply --wait; quorate status; quorate journal; quorate snapshots");
      assert.doesNotMatch(said, UNREADABLE);
      assert.deepEqual(await incident(olderIncident.id), olderIncident);
      assert.equal((await incident(newerIncident.id)).cause, newerIncident.cause);
      assert.deepEqual(await starts(site), before);
      await repairs("n3");
      await mg.run(`grep former ${MEMORY}`);
      await allHave("old");
    },
    "guards that the manual's command has deleted are installed again, without a restart": async () => {
      const before = await starts(site);
      await mg.changeTo(current);
      await lab.each(THREE, manualCommands("Delete the start guards"));
      await mg.run("quorate apply --wait");
      await lab.each(THREE, IS_GUARDED);
      assert.deepEqual(await starts(site), before);
    },
  };
  // Stop at the first failure, because each step needs the result of the previous step.
  for (const [name, step] of Object.entries(steps)) if (!await test.step(name, step)) break;
});

const others: Readonly<Record<string, () => Promise<Managed>>> = {
  "ZooKeeper": () => Ensemble.up("older-zk", 3),
  "Ceph": () => Monitors.up("older-ceph", 3),
};
for (const [name, up] of Object.entries(others)) {
  furtherTest(`${name} of the older version is steady, repaired, and restored from its backup`, async () => {
    const { older, current } = await executables();
    await using site = await up();
    const mg = await ManagementHost.up(
      site,
      older,
      site.config(THREE, { policy: { deadAfter: "0s", backup: undefined } }),
    );
    await mg.run("quorate apply");
    assert.ok(await site.note("n1", "old"));
    await mg.run(`quorate backup ${site.service}`);
    const backup = (await mg.run(`ls ${SNAPSHOTS}/${site.service}/*.snapshot`)).trim();
    assert.ok(await site.note("n1", "later"));

    const before = await starts(site);
    await mg.changeTo(current);
    await mg.run("quorate apply");
    assert.equal(await mg.run("quorate apply"), "");
    await mg.run("quorate status; quorate journal");
    assert.deepEqual(await starts(site), before);

    await wipe(site, "n3");
    await mg.journals(REPAIRED, () => mg.awaits("quorate apply"));
    await site.mustBe(...THREE);
    assert.deepEqual([...await site.noted("n3")].sort(), ["later", "old"]);

    await wipeAll(site);
    await mg.run(`quorate restore ${site.service} --yes-lose-writes --snapshot ${backup}`);
    await mg.awaits("quorate apply");
    await site.mustBe(...THREE);
    assert.deepEqual([...await site.noted("n3")], ["old"]);
  });
}
