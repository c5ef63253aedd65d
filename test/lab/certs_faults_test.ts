/** Bad input and faults of certificate management, and the expiry without a signer, on real hosts. */
import assert from "node:assert/strict";
import { cluster, DIR, tls } from "./certs_etcd_kit.ts";
import { expire, listed, setIssue } from "./certs_kit.ts";
import { furtherTest } from "./scope.ts";
import { editConfig } from "./managed.ts";

furtherTest("bad signers and clocks get a clear error, and the member keeps its files", async (test) => {
  await using c = await cluster("3.5", 1);
  const { site, config, run, ctl } = c;
  const { lab } = site;
  const files = () => lab.must("n1", `cd ${DIR} && sha256sum *`);
  const alerts = `${lab.dir}/alerts`;
  const metrics = `${lab.dir}/quorate.prom`;
  editConfig(config, (service, all) => {
    all.alerts = { command: ["/bin/sh", "-c", `cat >>${alerts}`] };
    all.metrics = { textfile: metrics };
    service.policy.alertAfter = "0s";
  });
  await run(`ca init ${lab.dir}/pki --lifetime 20d`);
  setIssue(config, { ca: "pki" });
  const fails = async (name: string, issue: object, error: RegExp) =>
    await test.step(name, async () => {
      const before = await files();
      setIssue(config, issue);
      assert.match((await run("certs renew metadata", 1)).err.replace(/\s+/g, " "), error);
      assert.equal(await files(), before);
      assert.match(await ctl("n1", "put a b"), /OK/);
    });
  const by = (script: string) => ({ command: ["sh", "-c", script], caFile: "pki/ca.crt" });

  await test.step("a CA that expires before the certificate", async () => {
    assert.match((await run("apply -v")).err, /valid only until its CA expires/);
    assert.equal(new Set((await listed(site, config)).certificates.map((one) => one.notAfter)).size, 1);
    assert.match(Deno.readTextFileSync(alerts), /a CA expires within 30 days/);
  });

  Deno.renameSync(`${lab.dir}/pki/ca.key`, `${lab.dir}/ca.key`);
  await fails("a missing CA key", { ca: "pki" }, /ca.key does not exist/);
  Deno.renameSync(`${lab.dir}/ca.key`, `${lab.dir}/pki/ca.key`);
  await fails("a signer that hangs", by("sleep 40"), /did not finish within 30 s/);
  await fails("a signer that returns another key", by("cat pki/ca.crt"), /a certificate for another key/);
  await fails(
    "a signer that returns other names",
    by("openssl x509 -req -CA pki/ca.crt -CAkey pki/ca.key"),
    /the names none instead of/,
  );

  // The hosts share one clock. The check reads it from the times that stat prints, so this stat subtracts two hours.
  await lab.shadow(
    "n1",
    "stat",
    `#!/bin/sh
case "$*" in *%.3Z*) ;; *) exec /usr/bin/stat "$@" ;; esac
/usr/bin/stat "$@" | while IFS=, read -r name size time _; do echo "$name,$size,$((\${time%.*} - 7200)).000],"; done
`,
  );
  await fails(
    "a node whose clock is behind",
    { ca: "pki" },
    /the clock of n1 says .* correct the clock of n1/,
  );
  await lab.must("n1", "rm /usr/local/bin/stat");

  await test.step(
    "without a signer, the expiry is in status, metrics and alerts, and nothing is written",
    async () => {
      editConfig(config, (service) => delete service.options.tls.issue);
      const before = await files();
      await run("apply");
      assert.match(Deno.readTextFileSync(alerts), /a certificate expires within 30 days/);
      for (const use of ["ca", "server", "peer"]) {
        assert.ok(
          Deno.readTextFileSync(metrics).includes(
            `_expiry_timestamp_seconds{service="metadata",node="n1",use="${use}"}`,
          ),
        );
      }
      assert.match((await run("status")).out, /certs +the first expires in 19d/);
      assert.equal(await files(), before);
    },
  );

  await test.step("a lost quorum names what keeps the certificates from being renewed", async () => {
    await expire(site, "n1", tls.cert, "pki");
    setIssue(config, { ca: "nowhere" });
    const { code, err } = await site.quorate(config, "apply");
    assert.notEqual(code, 0);
    assert.match(err.replace(/\s+/g, " "), /nowhere\/ca.crt does not exist/);
  });

  await test.step("no key is in the plan, the journal or an alert", async () => {
    setIssue(config, { ca: "pki" });
    const plan = (await site.quorate(config, "plan", "-o", "json")).out;
    await run("apply");
    const keys = [await lab.must("n1", `cat ${DIR}/*.key`), Deno.readTextFileSync(`${lab.dir}/pki/ca.key`)];
    const lines = keys.join("\n").split("\n").filter((line) => line.length === 64);
    const { stdout } = await lab.exec(["grep", "-rh", "", site.state, alerts]);
    assert.ok(lines.length >= 6 && stdout.includes("install:n1") && plan.includes(tls.cert));
    assert.deepEqual(lines.filter((line) => `${stdout}${plan}`.includes(line)), []);
  });
});

furtherTest("no certificate is written to a cluster that is not this service", async () => {
  await using c = await cluster("3.5", 2);
  const { site, config } = c;
  const { lab } = site;
  await c.run(`ca init ${lab.dir}/pki`);
  await site.exits(site.config(["n1"], { options: { tls: { ...tls, issue: { ca: "pki" } } } }), 0, "apply");
  // Now it is a cluster that Quorate has never managed, and that has only one of the config's two members.
  await lab.must("n1", "rm -r /var/lib/quorate");
  site.forget();
  const files = () => lab.each(["n1", "n2"], `sha256sum ${DIR}/* 2>&1; ls /var/lib/quorate 2>&1; :`);
  const before = await files();
  setIssue(config, { ca: "pki" });
  for (const line of ["apply", "certs renew metadata", "certs rotate metadata trust"]) {
    assert.match((await c.run(line, 3)).err.replace(/\s+/g, " "), /Quorate has never managed it/);
    assert.deepEqual(await files(), before);
  }
});

furtherTest("a disk that is full between key and certificate leaves no partial files", async () => {
  await using c = await cluster("3.5", 1);
  const { site: { lab }, config, run } = c;
  await run(`ca init ${lab.dir}/pki`);
  setIssue(config, { ca: "pki" });
  // The tmpfs has four pages, which is room for both keys and two more files.
  await lab.must("n1", `mkdir -p ${DIR} && mount -t tmpfs -o size=16k,mode=755 none ${DIR}`);
  assert.match((await run("apply", 1)).err, /cannot write \/etc\/etcd\/pki\/\S+: No space left/);
  assert.equal(await lab.must("n1", `ls ${DIR} | xargs`), "peer.key.quorate-key server.key.quorate-key");
  await lab.must("n1", `mount -o remount,size=1m ${DIR}`);
  await run("apply");
  assert.match(await c.ctl("n1", "put a b"), /OK/);
});
