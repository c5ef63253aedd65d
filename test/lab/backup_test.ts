/** Backups on real hosts. The S3 server is SeaweedFS. */
import assert from "node:assert/strict";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { s3Server, withSignals } from "./backup_defrag_kit.ts";
import type { Managed, Ran } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const members = ["n1", "n2", "n3"];

function ok({ code, out, err }: Ran): string {
  assert.equal(code, 0, err + out);
  return out + err;
}

/** Destroys all members and the state directory. */
async function destroy(site: Managed): Promise<void> {
  await site.lab.each(members, `systemctl disable --now ${site.unit}; rm -rf ${site.data} /var/lib/quorate`);
  await Deno.remove(site.state, { recursive: true });
}

const traces = async ({ lab }: Managed): Promise<string> =>
  (await lab.each(
    members,
    "ls -d /var/lib/quorate/*/backup 2>/dev/null; systemctl list-units --no-legend 'quorate-backup*'",
  )).join("");

releaseTest("etcd is restored from an encrypted copy in S3 alone", async (test) => {
  await using site = await Site.up("backup", { hosts: 3, etcd: "3.5", tls: true });
  const { lab } = site;
  const s3 = s3Server(lab);
  await site.formed(members);
  const identity = await generateIdentity();
  const key = `${lab.dir}/key.txt`;
  const wrong = `${lab.dir}/wrong.txt`;
  await Deno.writeTextFile(key, identity);
  await Deno.writeTextFile(wrong, await generateIdentity());
  const bucket = await s3;
  const encryptTo = [await identityToRecipient(identity)];
  const ssh = `ssh://root@${lab.hosts[0]?.address}/srv/copies`;
  const configOf = (every: string, copyTo: readonly unknown[]) =>
    site.config(members, {
      policy: { deadline: "10m", deadAfter: "0s", alertAfter: "0s", backup: { every, copyTo, encryptTo } },
    });
  const config = await configOf("6h", [bucket, ssh]);
  const alerts = withSignals(config);
  await lab.must("n1", "head -c 1000000 /dev/urandom >/root/value");
  for (let i = 0; i < 10; i++) ok(await site.etcdctl("n1", `put large/${i} <"/root/value"`));
  await site.note("n1", "first");

  await test.step(
    "a scheduled backup is planned, verified on a follower and copied, without an alert",
    async () => {
      assert.match(ok(await site.quorate(config, "plan", "-v")), /backup on n\d[^]*etcd_verify/);
      const leader = await site.leader(members);
      const { err } = await site.apply(config);
      assert.match(err, /verified: 11 keys at revision \d+/);
      assert.doesNotMatch(err, new RegExp(`backup on ${leader}`));
      await site.mustBeSteady(config);
      assert.deepEqual([alerts(), await traces(site)], [[], ""]);
      const metrics = await Deno.readTextFile(`${config}.prom`);
      assert.equal(
        metrics.match(/^quorate_backup_(verified|copy)_timestamp_seconds.* 1\d{9}/gm)?.length,
        3,
        metrics,
      );
    },
  );

  await test.step("a failed copy is an incident until it is retried, and no secret is written", async () => {
    const credentials = await Deno.readTextFile(bucket.credentialsFile);
    await Deno.writeTextFile(bucket.credentialsFile, credentials.replace("testsecret", "wrongsecret"));
    await site.note("n1", "last");
    const failed = await site.quorate(config, "backup", "metadata");
    assert.deepEqual([failed.code, /answered 403/.test(failed.err)], [1, true], failed.err);
    assert.match(ok(await site.quorate(config, "status")), /the copy to s3:\S+ failed/);
    await site.quorate(config, "apply");
    const sent = [...alerts()];
    await Deno.writeTextFile(bucket.credentialsFile, credentials);
    await until("the copy is retried", async () => {
      await site.quorate(config, "apply");
      return sent.push(...alerts()) >= 2;
    }, 60_000);
    assert.deepEqual(sent.map(({ kind }) => kind), ["refusal", "recovery"]);
    const journal = await site.quorate(config, "journal", "-o", "json");
    assert.doesNotMatch(failed.err + journal.out + JSON.stringify(sent), /testkey|(test|wrong)secret/);
  });

  await test.step("a new management node restores every key", async () => {
    await site.note("n1", "lost");
    await destroy(site);
    const listed = ok(await site.quorate(config, "snapshots"));
    assert.equal(listed.match(/(s3|ssh):\S+\.zst\.age \(verified\)/g)?.length, 4, listed);
    const restore = (...args: string[]) =>
      site.quorate(config, "restore", "metadata", "--yes-lose-writes", ...args);
    assert.match((await restore()).err, /it is encrypted/);
    assert.match(
      (await restore("--identity", wrong)).err,
      /s3:.*no key in the identity file.*ssh:.*no key in the/s,
    );
    assert.match(ok(await restore("--identity", key)), /using the copy s3:/);
    await site.converges(config, ...members);
    assert.deepEqual([...await site.noted("n3")].sort(), ["first", "last"]);
    ok(await site.etcdctl("n1", "get large/9 --print-value-only | head -c 1000000 | cmp - /root/value"));
  });
});

furtherTest("ZooKeeper is restored from a copy in a directory alone", async () => {
  await using site = await Ensemble.up("zkbackup", 3);
  const copies = `${site.lab.dir}/copies`;
  await Deno.mkdir(copies);
  await Deno.writeTextFile(`${copies}/.quorate-copies`, "");
  await site.formed(members);
  assert.ok(await site.note("n1", "kept"));
  const config = site.config(members, {
    policy: { deadAfter: "0s", backup: { every: "6h", copyTo: [copies] } },
  });
  assert.match((await site.apply(config)).err, /verified: \d+ znodes at zxid/);
  assert.equal(await traces(site), "");
  assert.match(ok(await site.quorate(config, "status")), /never purges its logs/);
  await destroy(site);
  ok(await site.quorate(config, "restore", "coordination", "--yes-lose-writes"));
  assert.deepEqual([...await site.noted("n1")], ["kept"]);
});
