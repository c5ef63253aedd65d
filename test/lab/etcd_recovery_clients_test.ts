/** etcd reads its own data before a recovery, and older data brings back no expired lease. */
import assert from "node:assert/strict";
import { counts, DATABASE, enablePasswords, THREE, write } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const policy = { deadAfter: "0s" };
const RECOVER = "recover metadata --yes-lose-writes";
const RESTORE = "restore metadata --yes-lose-writes";

/** Writes the key `lease/SECONDS` for each lifetime. */
async function lease(site: Site, host: string, lifetimes: readonly number[]): Promise<void> {
  for (const seconds of lifetimes) {
    const [, id] = (await site.etcdctl(host, `lease grant ${seconds}`)).out.split(" ");
    await site.put(host, `lease/${seconds}`, `v --lease=${id}`);
  }
}
const leased = async (site: Site): Promise<string | undefined> =>
  (await site.etcdctl("n1", "get lease/ --prefix --keys-only")).out.match(/\d+/g)?.join();

for (const [etcd, tls] of [["3.4", false], ["3.5", true]] as const) {
  furtherTest(
    `etcd ${etcd}${tls ? " with TLS" : ""}: a restore tests the password, and ends expired leases`,
    async () => {
      await using site = await Site.up("etcd-leases", { hosts: 1, etcd, tls });
      const { lab } = site;
      const restore = `${RESTORE} --snapshot n1:/root/old.db`;
      await site.formed(["n1"], { policy });
      const options = await enablePasswords(site);
      const config = site.config(["n1"], { policy, options });
      await lease(site, "n1", [1800, 86400]);
      await site.etcdctl("n1", "snapshot save /root/old.db");
      await lab.must(
        "n1",
        `touch -d '1 hour ago' /root/old.db; systemctl stop etcd; sed -i s/example/wrong/ ${options.ctlEnv}`,
      );
      const failure = await site.prints(config, 1, restore);
      assert.match(failure, /cannot query it: .*authentication failed/);
      assert.doesNotMatch(
        await lab.must("n1", "ls /var/lib/quorate/metadata /var/lib/etcd"),
        /fence|quorate-/,
      );
      await lab.must("n1", `sed -i s/wrong/example/ ${options.ctlEnv}`);
      assert.match(await site.prints(config, 0, restore), /may be\s+older[^]*leases of up to \d+ s/);
      assert.equal(await leased(site), "86400");
    },
  );

  furtherTest(
    `etcd ${etcd}: recover replays the log into an older database, and keeps all leases`,
    async () => {
      await using site = await Site.up("etcd-leases", { hosts: 1, etcd });
      const env = { ETCD_SNAPSHOT_COUNT: "10", ETCD_ENABLE_V2: "true" };
      const config = await site.formed(["n1"], { policy, options: { env } });
      await site.lab.must("n1", `ETCDCTL_API=2 etcdctl --endpoints=${site.url("n1")} set old v`);
      await lease(site, "n1", [1800]);
      await site.lab.must("n1", `systemctl stop etcd; cp ${DATABASE} /root/db; systemctl start etcd`);
      await write(site, "n1", "kept", 25);
      await site.lab.must("n1", `systemctl stop etcd; cat /root/db >${DATABASE}; ! systemctl start etcd`);
      const output = await site.prints(config, 0, RECOVER);
      assert.match(output, /not kept +the keys of etcd's v2 API\n/);
      assert.doesNotMatch(output, /leases/);
      assert.deepEqual([await counts(site, ["n1"], "kept"), await leased(site)], [[25], "1800"]);
    },
  );
}

furtherTest("recover keeps a leader's snapshot at the end of a log, and ends expired leases", async () => {
  await using site = await Site.up("etcd-leases", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(THREE, { policy, options: { env: { ETCD_SNAPSHOT_COUNT: "100" } } });
  await site.lead("n1", THREE);
  await lab.must("n3", "systemctl kill -s STOP etcd");
  // A leader keeps 5,000 entries for a slow follower.
  await lab.must("n1", `curl -sSfZ -d '{"key":"eA=="}' '${site.url("n1")}/v3/kv/put?[1-7000]' >/dev/null`, {
    timeoutMs: 180_000,
  });
  await lease(site, "n1", [1800, 86400]);
  await lab.must("n3", "systemctl kill -s CONT etcd");
  await lab.awaits("n3", "journalctl -u etcd | grep -q 'applied snapshot'", 60_000);
  for (const host of THREE.toReversed()) await lab.must(host, "systemctl stop etcd");
  for (const host of ["n1", "n2"]) await lab.must(host, `rm -r ${DATA}/member`);
  await lab.must("n3", `touch -d '1 hour ago' ${DATABASE}`);
  const output = await site.prints(config, 0, RECOVER);
  assert.match(output, /whose log ends at term \d+, index 7\d{3}/);
  assert.doesNotMatch(output, /v2 API/);
  await site.mustBe(...THREE);
  assert.equal(await leased(site), "86400");
});

furtherTest("recover keeps the readable part of a log that etcd rejects as a whole", async () => {
  await using site = await Site.up("etcd-leases", { hosts: 1, etcd: "3.5" });
  const config = await site.formed(["n1"], { policy });
  await write(site, "n1", "kept", 5);
  await site.lab.must(
    "n1",
    String.raw`systemctl disable -q --now etcd && perl -e 'open F, "+<", $ARGV[0];
      while (read(F, $h, 8) && ($n = unpack "V", $h)) { seek F, $n + -$n % 8, 1 }
      seek F, -8, 1; print F pack("Q<", 8192), "\xff" x 8192' ${DATA}/member/wal/*.wal`,
  );
  assert.match(await site.prints(config, 0, `${RECOVER} --from n1`), /damaged +the log on n1/);
  assert.deepEqual(await counts(site, ["n1"], "kept"), [5]);
});

furtherTest("restore ends 3,000 leases, also in a snapshot that has the alarm CORRUPT", async () => {
  await using site = await Site.up("etcd-leases", { hosts: 1, etcd: "3.5" });
  const config = await site.formed(["n1"], { policy });
  await lease(site, "n1", [1800, 86400]);
  await site.lab.must(
    "n1",
    `curl -sSfZ -d '{"TTL":1800}' '${site.url("n1")}/v3/lease/grant?[1-3000]' >/dev/null &&
    curl -sSf -d '{"action":"ACTIVATE","memberID":1,"alarm":"CORRUPT"}' ${
      site.url("n1")
    }/v3/maintenance/alarm &&
    systemctl stop etcd && cp ${DATABASE} /root/old.db && touch -d '1 hour ago' /root/old.db`,
    { timeoutMs: 180_000 },
  );
  await site.exits(config, 0, `${RESTORE} --snapshot n1:/root/old.db`);
  assert.match((await site.etcdctl("n1", "lease list")).out, /^found 1 leases/);
  assert.equal(await leased(site), "86400");
});
