/** Certificates for etcd on real hosts. Without `--long`: bootstrap and renewal of one member. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { until } from "../hosts/mod.ts";
import { cluster, DIR, tls } from "./certs_etcd_kit.ts";
import { expire, killedAt, leafIds, listed, newClient, probing, setIssue, THREE } from "./certs_kit.ts";
import type { Site } from "./kit.ts";
import { furtherTest, releaseTest, rotating } from "./scope.ts";

/** Returns a config that names a different peer certificate than the members use. */
async function withCopy(site: Site, ca: string): Promise<string> {
  const copy = { peerCert: `${DIR}/copy.crt`, peerKey: tls.key };
  for (const host of THREE) await site.lab.must(host, `cp -p ${tls.cert} ${copy.peerCert}`);
  return site.config(THREE, {
    options: { configureMembers: false, tls: { ...tls, ...copy, issue: { ca } } },
  });
}

Deno.test("a member gets a certificate, and then presents a renewed one", async () => {
  await using c = await cluster("3.5", 1);
  const { site: { lab }, config, run } = c;
  const served = () =>
    lab.must(
      "n1",
      "openssl s_client -connect 127.0.0.1:2379 </dev/null 2>/dev/null | openssl x509 -noout -serial",
    );
  await run(`ca init ${lab.dir}/pki`);
  setIssue(config, { ca: "pki" });
  assert.match((await run("plan -v")).out, /sign-peer:n1[^]*\$ certs_request[^]*install:n1[^]*certs_commit/);
  await run("apply");
  assert.match((await run("journal -o json")).out, /certs_request \S+peer.key/);
  const first = await served();
  await run(`certs client metadata app --out ${lab.dir}/app --dry-run`);
  assert.equal(existsSync(`${lab.dir}/app`), false);
  await run("certs renew metadata");
  assert.notEqual(await served(), first);
  await run(`ca init ${lab.dir}/next`);
  setIssue(config, { ca: "next" });
  const { out } = await run("certs rotate metadata trust --dry-run -v");
  assert.match(out, /record the trust phase[^]*it lacks the new CA[^]*certs_stage/);
  await run("certs rotate metadata drop --dry-run", 3);
  await lab.must("n1", "test ! -e /var/lib/quorate/metadata/certificates-rotation");
});

for (const version of rotating(["3.7", "3.5"])) {
  releaseTest(`etcd ${version} gets its certificates from a CA on the management node`, async (test) => {
    await using c = await cluster(version, 4);
    const { site, config, run, ctl, starts } = c;
    const { lab } = site;
    /**
     * Runs `change` while clients verify certificates. Returns the number of new connections that needed a
     * retry.
     */
    const writing = async (change: () => Promise<unknown>) => {
      await ctl("n1", "del --prefix writer/");
      await using writer = await c.driver.writer(100);
      await writer.goesOn("before");
      const retried = await probing(site, "etcd", c.urls.map((url) => new URL(url).host), change);
      await writer.goesOn("afterwards");
      console.log(await writer.judged(["n1"]));
      return retried;
    };

    await test.step("hosts without any file are bootstrapped", async () => {
      await run(`ca init ${lab.dir}/old`);
      setIssue(config, { ca: "old" }, { spares: ["n4"] });
      assert.match((await run("plan")).out, /issue \/etc\/etcd\/pki\/peer.crt on n3: it is missing/);
      await run("apply");
      assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
      assert.equal(await lab.must("n2", `stat -c '%U %a' ${tls.key}`), "etcd 600");
      await newClient(site, config, "metadata");
    });

    await test.step("a renewal restarts nothing, and fails no new connection", async () => {
      const [before, started] = [await leafIds(site, config), await starts()];
      const renewals = async () => {
        for (let count = 0; count < 3; count++) await run("certs renew metadata");
      };
      assert.deepEqual(await writing(renewals), []);
      assert.ok(before.isDisjointFrom(await leafIds(site, config)));
      assert.deepEqual(await starts(), started);
      assert.equal(
        await lab.must("n1", `ls ${DIR} | xargs`),
        "ca.crt peer.crt peer.key server.crt server.key",
      );
    });

    await test.step("files that the service does not present are taken back", async () => {
      const other = await withCopy(site, "old");
      const before = await leafIds(site, other);
      const { err } = await site.exits(other, 1, "certs renew metadata");
      assert.match(err, /does not present \S+copy.crt[^]*put back/);
      assert.deepEqual(await leafIds(site, other), before);
      await run("certs renew metadata");
    });

    await test.step("the CA is rotated, although the manager is killed", async () => {
      await run(`ca init ${lab.dir}/new`);
      setIssue(config, { ca: "new" });
      assert.match((await run("apply", 3)).err, /does not trust the CA in[^]*certs rotate metadata trust/);
      await run("certs rotate metadata drop --clients-ready", 3);
      for (const phase of ["trust", "reissue", "drop"]) {
        await writing(async () => {
          const line = `certs rotate metadata ${phase}${phase === "trust" ? "" : " --clients-ready"}`;
          // In the last phase, do not kill during a restart. Only the test would remain after such a kill, so
          // the steps after the restart would never be killed.
          const isEach = (id: string) => phase !== "drop" || !id.startsWith("restart:");
          const killed = await killedAt(
            site,
            config,
            line,
            version === "3.5" ? isEach : (id) => id === "install:n2",
          );
          assert.ok(killed.length >= (version === "3.5" ? 6 : 1), killed.join());
        });
        const { rotation } = await listed(site, config);
        assert.deepEqual([rotation?.phase, rotation?.behind], [phase, []]);
        if (phase === "trust") await newClient(site, config, "metadata");
      }
      assert.equal(
        await lab.must("n3", `cat ${tls.ca}`),
        Deno.readTextFileSync(`${lab.dir}/new/ca.crt`).trim(),
      );
      assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
    });

    await test.step("a spare without files replaces a dead host", async () => {
      await lab.must("n4", `rm -r ${DIR}`);
      await writing(async () => {
        await lab.kill("n3");
        await until("n4 is a member", async () => (await site.quorate(config, "apply")).code === 0, 120_000);
      });
      assert.match(await ctl("n4", "member list"), /started, n4, .*false/);
    });
  });
}

furtherTest("etcd serves again after one apply when everything has expired", async (test) => {
  await using c = await cluster("3.5", 3);
  const { site, config, run, ctl, starts } = c;
  const { lab } = site;
  /**
   * Expires these certificates on all members. Open connections survive an expiry, so the members are
   * restarted too.
   */
  const outage = (...paths: readonly string[]) =>
    Promise.all(THREE.map(async (host) => {
      for (const path of paths) await expire(site, host, path, "first");
      await lab.must(host, "systemctl stop etcd; systemctl start --no-block etcd");
    }));
  await run(`ca init ${lab.dir}/first`);
  setIssue(config, { ca: "first" });
  await run("apply");
  await ctl("n1", "put kept yes");

  await test.step("expired certificates are renewed without a restart", async () => {
    await outage(tls.cert, tls.peerCert);
    const started = await starts();
    assert.match((await run("apply -v")).err, /it expired on/);
    assert.match(await ctl("n2", "get kept"), /yes/);
    assert.deepEqual(await starts(), started);
  });

  await test.step("apply also replaces an expired CA", async () => {
    await outage(tls.cert, tls.peerCert, tls.ca);
    await run(`ca init ${lab.dir}/long`);
    setIssue(config, { ca: "long" });
    assert.match((await run("apply -v")).err, /runs with expired certificates/);
    assert.match(await ctl("n2", "get kept"), /yes/);
  });

  await test.step("apply renews a certificate within renewBefore", async () => {
    const before = await leafIds(site, config);
    setIssue(config, { ca: "long", lifetime: "800d", renewBefore: "400d" });
    await run("apply");
    assert.ok(before.isDisjointFrom(await leafIds(site, config)));
    assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
  });

  await test.step("a member that fails its test after a restart gets its old files back", async () => {
    await run(`ca init ${lab.dir}/next`);
    const other = await withCopy(site, "next");
    const { err } = await site.exits(other, 1, "certs rotate metadata trust");
    assert.match(err, /does not present \S+copy.crt/);
    const counts = await lab.each(THREE, `grep -c BEGIN ${tls.ca}`);
    assert.deepEqual(counts.toSorted(), ["1", "2", "2"]);
    await until("all serve", () => ctl("n1", "endpoint health --cluster").then(() => true, () => false));
  });
});
