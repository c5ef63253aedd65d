/** `quorate drill` on real hosts. With `--long`: also a whole `--live`, scheduled drills, ZooKeeper and Ceph. */
import assert from "node:assert/strict";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { until } from "../hosts/mod.ts";
import { drillProblems, readDrillRecord } from "../../src/features/drill/record.ts";
import type { DrillReport } from "../../src/features/drill/report.ts";
import { lockFile } from "../../src/state/lock_file.ts";
import { Monitors } from "./ceph_kit.ts";
import { tls } from "./certs_etcd_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, type More, THREE } from "./managed.ts";
import { furtherStep, furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

/** Prints each request, and answers 200. */
const WEBHOOK = `Deno.serve({ hostname: "127.0.0.1", port: 8099, onListen: () => console.log("listening") },
  async (request) => (console.log(new URL(request.url).pathname, await request.text()), new Response()))`;

/** Runs a drill that must exit with `code`, and returns one line for each check. */
async function drillLines(
  site: Managed,
  config: string,
  code: number,
  ...args: readonly string[]
): Promise<string> {
  const { out, err } = await site.exits(config, code, `drill ${site.service} -o json`, ...args);
  assert.doesNotMatch(out + err, /AGE-SECRET-KEY-1|hook-secret/);
  const report: DrillReport = JSON.parse(out);
  return report.services.flatMap(({ checks }) => checks)
    .map(({ result, part, subject, evidence }) => `${result} ${part} ${subject}: ${evidence}`).join("\n");
}

/** A config with a spare and encrypted copies, and a function that runs a drill with it. */
async function prepared(site: Managed, more: More = {}) {
  const { dir } = site.lab;
  const copies = `${dir}/copies`;
  const key = `${dir}/key.txt`;
  const identity = await generateIdentity();
  await Deno.mkdir(copies);
  await Deno.writeTextFile(`${copies}/.quorate-copies`, "");
  await Deno.writeTextFile(key, identity);
  const backup = { copyTo: [copies], encryptTo: [await identityToRecipient(identity)] };
  const config = site.config(THREE, { ...more, spares: ["n4"], policy: { backup, deadline: "10m" } });
  const drill = (code: number, ...args: readonly string[]) => drillLines(site, config, code, ...args);
  return { config, key, copies: `${copies}/${site.service}`, drill };
}

const traces = async ({ lab }: Managed, hosts = [...THREE, "n4"]): Promise<string> =>
  (await lab.each(
    hosts,
    "ls -d /var/lib/quorate/*/backup /var/lib/quorate/.trial 2>/dev/null; systemctl list-units --no-legend 'quorate-backup*' 'quorate-trial*'",
  )).join("");

Deno.test("a drill of etcd proves a sound set-up, and names what is broken", async (test) => {
  await using site = await Site.up("drill", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const webhook = lab.spawn([Deno.execPath(), "eval", WEBHOOK]);
  const { config, key, copies, drill } = await prepared(site, {
    options: { tls: { ...tls, issue: { ca: "pki" } } },
  });
  const etcdctl = (host: string, line: string) =>
    lab.must(
      host,
      `etcdctl --endpoints=https://${
        site.address(host)
      }:2379 --cacert=${tls.ca} --cert=${tls.cert} --key=${tls.key} ${line}`,
    );
  await site.exits(config, 0, `ca init ${lab.dir}/pki`);
  await site.apply(config);
  await etcdctl("n1", "put in-the-copy yes");
  await site.exits(config, 0, "backup metadata");
  await etcdctl("n1", "put after-the-copy yes");
  await webhook.says(/listening/, 60_000);
  await Deno.writeTextFile(`${lab.dir}/routing-key`, "hook-secret");
  editConfig(config, (_, all) => {
    const webhook = "http://127.0.0.1:8099/hook-secret/enqueue";
    all.alerts = { webhook, format: "pagerduty", routingKeyFile: `${lab.dir}/routing-key` };
  });

  await test.step("it passes, touches no member, and leaves a report and a journal entry", async () => {
    const members = () =>
      lab.each(
        THREE,
        "systemctl show -p InvocationID etcd; stat -c '%n %i %Y' /etc/default/etcd /var/lib/etcd/*",
      );
    const before = await members();
    const file = `${lab.dir}/report.txt`;
    const found = await drill(0, "--identity", key, "--report", file);
    assert.match(found, /^passed restore .* was decrypted .* verified: 1 keys at revision 2$/m);
    assert.match(found, /^passed spare n4 \(preflight\): check that etcd can start on n4$/m);
    assert.match(found, /^passed certificate .* n1, n2, n3 verify it$/m);
    assert.match(found, /^passed alert webhook/m);
    await webhook.says(/\/change\/enqueue .*This is a test/, 10_000);
    assert.deepEqual([await members(), await traces(site)], [before, ""]);
    const [, stored = ""] =
      /drill passed; report: ([^"]+)/.exec(await site.prints(config, 0, "journal -o json")) ?? [];
    assert.equal(Deno.readTextFileSync(stored), Deno.readTextFileSync(file));
    assert.match(Deno.readTextFileSync(file), /^From 2\d{3}-[^]*^Result: passed \(5 passed\)/m);
  });

  await furtherStep(test, "without the key, the restore is not proven", async () => {
    assert.match(await drill(5), /^unproven restore .* neither decrypted nor restored$/m);
  });

  await furtherStep(
    test,
    "a spare that cannot start, and a CA that the members do not trust, fail",
    async () => {
      await site.exits(config, 0, `ca init ${lab.dir}/other`);
      editConfig(config, (service) => service.options.tls.issue.ca = "other");
      const dropIn = "/etc/systemd/system/etcd.service.d";
      await lab.must(
        "n4",
        `mkdir -p ${dropIn} && printf '[Service]\\nEnvironment=ETCD_SNAPSHOT_COUNT=many\\n' >${dropIn}/bad.conf && systemctl daemon-reload`,
      );
      const found = await drill(1);
      await lab.must("n4", `rm ${dropIn}/bad.conf && systemctl daemon-reload`);
      editConfig(config, (service) => service.options.tls.issue.ca = "pki");
      assert.match(found, /^failed spare n4 \(preflight\): etcd does not start on n4.*many/m);
      assert.match(found, /^failed certificate .* no valid CA in \S+ca.crt on n1/m);
    },
  );

  await furtherStep(test, "--live transfers leadership and rebuilds a follower", async () => {
    const found = await drill(0, "--identity", key, "--live");
    assert.match(found, /^passed leadership : leadership moved from (n\d) to (?!\1)n\d \(.*\d(?:ms|s|m)\)$/m);
    const [, node = ""] = /^passed rebuild : (n\d) gave up its data.*\d(?:ms|s|m)\)$/m.exec(found) ??
      assert.fail(found);
    assert.match(await lab.must(node, "ls /var/lib/etcd"), /default\.\S+/);
    assert.equal(await etcdctl(node, "get after-the-copy --print-value-only --consistency=s"), "yes");
  });

  const schedule = async (identity: string): Promise<void> => {
    await Deno.remove(`${site.state}/drills/last`, { recursive: true });
    editConfig(config, (service) => service.policy.drill = { every: "7d", identity });
  };
  const record = () => readDrillRecord(site.state, "metadata");
  const stopFollower = async (): Promise<string> => {
    const host = (await etcdctl("n1", "endpoint status")).split(", ")[4] === "true" ? "n2" : "n1";
    await lab.must(host, "systemctl stop etcd");
    return host;
  };
  await Deno.writeTextFile(`${lab.dir}/wrong.txt`, await generateIdentity());

  await furtherStep(test, "a scheduled drill that fails is an incident", async () => {
    await schedule("wrong.txt");
    await site.apply(config, 1);
    await webhook.says(/"trigger".*no key in the identity file/, 10_000);
    assert.match(await site.prints(config, 3, "status --check"), /drill/);
  });

  await furtherStep(test, "under watch a drill delays no repair, and runs once in its interval", async () => {
    await schedule("key.txt");
    // The drill waits for this lock, as it would for a slow backup.
    const lock = lockFile(`${site.state}/locks/.backup-metadata`).take() ?? assert.fail();
    const watch = site.start(config, "watch", "--every", "5s", "-o", "json");
    await until("the drill has started", () => Promise.resolve(record().triedMs !== undefined), 120_000);
    await stopFollower();
    await watch.says(/"changeDone","case":"repairCrashed"/, 120_000);
    assert.equal(record().last, undefined);
    await lock[Symbol.asyncDispose]();
    await watch.says(/"why":"drill passed/, 120_000);
    watch.kill("SIGTERM");
    await watch.exited;
    const { last } = record();
    await site.apply(config);
    assert.deepEqual(record(), { last });
  });

  await test.step("--live is refused without a full margin, and a wrong key fails", async () => {
    const stopped = await stopFollower();
    assert.match(
      await drill(3, "--identity", key, "--live"),
      /^refused leadership .*needs at least 3 voters[^]*^refused rebuild .*needs at least 3 voters/m,
    );
    assert.equal(await lab.must(stopped, "systemctl is-active etcd || true"), "inactive");
    const found = await drill(1, "--identity", `${lab.dir}/wrong.txt`);
    assert.match(found, /^failed restore .*no key in the identity file decrypts the copy/m);
  });

  await test.step("a truncated copy, an unreachable spare and a dead webhook fail", async () => {
    const copy = [...Deno.readDirSync(copies)].find(({ name }) => name.endsWith(".age")) ?? assert.fail();
    await Deno.truncate(`${copies}/${copy.name}`, 100);
    webhook.kill("SIGKILL");
    await Promise.all([webhook.exited, lab.kill("n4")]);
    const found = await drill(1, "--identity", key);
    assert.match(found, /^failed restore .*truncated or altered: it has 100 bytes/m);
    assert.match(found, /^failed spare n4: n4 cannot be reached/m);
    assert.match(found, /^failed alert webhook: the webhook at 127.0.0.1:8099 was not reached/m);
    assert.equal(drillProblems(site.state, "metadata", { everyMs: 86_400_000 }, Date.now()).length, 3);
  });
});

Deno.test("a drill restores the default local backup, and the journal shows a rollback's outage", async (test) => {
  await using site = await Site.up("drill-local", { hosts: 3, etcd: "3.5" });
  const config = site.config(THREE, { policy: { deadAfter: "2s" } });
  const folder = `${site.state}/snapshots/metadata`;
  const drill = (code: number): Promise<string> => drillLines(site, config, code);
  const snapshots = (): string[] =>
    [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) =>
      /^backup-.*\.snapshot$/.test(name)
    );
  await site.apply(config);
  await site.put("n1", "in-the-backup", "yes");
  editConfig(config, (service) => delete service.policy.backup);

  await test.step("before the first backup, the restore is not proven", async () => {
    assert.match(await drill(5), /^unproven restore .*: nothing was restored: there is no backup/m);
  });

  await site.apply(config);
  const [backup = assert.fail("apply took no default backup")] = snapshots();

  await test.step("it restores the backup, touches no member, and keeps the file", async () => {
    const members = () => site.lab.each(THREE, "systemctl show -p InvocationID etcd");
    const before = await members();
    assert.match(
      await drill(0),
      /^passed restore .*: backup-.* only on this machine .* restored in isolation .* verified: 1 keys/m,
    );
    assert.deepEqual([await members(), await traces(site, THREE), snapshots()], [before, "", [backup]]);
  });

  await test.step("the journal reports the rollback as a lost quorum, and the backup still passes", async () => {
    await site.lab.each(THREE, "systemctl stop etcd");
    await site.exits(config, 0, "restore metadata --yes-lose-writes --snapshot", `${folder}/${backup}`);
    const journal = await site.prints(config, 0, "journal");
    assert.match(journal, /^Incident \S+ of service metadata: quorum lost$[^]*Impact +quorum lost for/m);
    assert.match(journal, /QUORUM LOST[^]*began:\s+restore[^]*the quorum is back/);
    assert.match(await drill(0), /^passed restore /m);
  });

  await test.step("a truncated backup fails", async () => {
    await Deno.truncate(`${folder}/${snapshots().sort().at(-1)}`, 100);
    assert.match(await drill(1), /^failed restore .*the file has 100 bytes/m);
  });
});

const others = {
  ZooKeeper: [() => Ensemble.up("drill-zk", 4), /verified: \d+ znodes at zxid/, "unused"],
  Ceph: [() => Monitors.up("drill-ceph", 4), /verified: version \d+/, "unsupported"],
} as const;
for (const [name, [up, readBack, certificate]] of Object.entries(others)) {
  furtherTest(`${name} passes a drill, which reports what it cannot test`, async () => {
    await using site = await up();
    const { config, key, drill } = await prepared(site);
    await site.apply(config);
    await site.exits(config, 0, `backup ${site.service}`);
    const found = await drill(0, "--identity", key, "--live");
    assert.match(found, readBack);
    assert.match(found, /^passed spare n4:/m);
    assert.match(
      found,
      new RegExp(`^${certificate} certificate[^]*^unused alert[^]*^unsupported leadership`, "m"),
    );
    assert.match(found, /^passed rebuild/m);
    assert.equal(await traces(site), "");
    await site.mustBe(...THREE);
  });
}
