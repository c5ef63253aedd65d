/** Certificates for ZooKeeper on real hosts, with TLS for peers and for clients. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { byTls, SMALL_JVM, TLS_CLASSES, until } from "../hosts/mod.ts";
import { ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { expire, killedAt, leafIds, listed, newClient, probing, setIssue, THREE } from "./certs_kit.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const DIR = "/etc/zookeeper/pki";

furtherTest("ZooKeeper gets its certificates from a CA on the management node", async (test) => {
  await using site = await Ensemble.up("certszk", 4);
  const { lab } = site;
  const config = site.config(THREE, {
    policy: { replaceAfter: "2s", deadline: "6m" },
    options: {
      clientTls: true,
      clientPort: 2281,
      classPath: TLS_CLASSES,
      jvm: `-Xmx128m ${SMALL_JVM}`,
      settings: {
        sslQuorum: "true",
        "ssl.keyStore.location": `${DIR}/own.pem`,
        "ssl.trustStore.location": `${DIR}/ca.pem`,
        "ssl.quorum.keyStore.location": `${DIR}/own.pem`,
        "ssl.quorum.trustStore.location": `${DIR}/ca.pem`,
      },
    },
  });
  const run = (line: string, code = 0) => site.exits(config, code, line);
  /** A driver with the newest client certificate. */
  const newDriver = (): ZooKeeperDriver => {
    const dir = `${lab.dir}/tls/n1`;
    const parts = ["client.key", "client.crt", "ca.crt"].map((name) =>
      Deno.readTextFileSync(`${dir}/${name}`)
    );
    Deno.writeTextFileSync(`${dir}/all.pem`, parts.join(""));
    return new ZooKeeperDriver(lab, { port: 2281, flags: byTls(`${dir}/all.pem`) });
  };
  const shell = (host: string, ...lines: readonly string[]) => newDriver().shell([host], ...lines);
  const serves = async (host: string) => {
    assert.match(await shell(host, "sync /", "get /kept"), /^from the start$/m);
    assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
  };

  /** Runs `change` while clients verify certificates. */
  const writing = async (change: () => Promise<unknown>) => {
    const servers = THREE.map((host) => `${site.address(host)}:2281`);
    await using writer = await newDriver().writer(200);
    await writer.goesOn("before");
    await probing(site, "zookeeper", servers, change);
    await writer.goesOn("afterwards");
    console.log(await writer.judged(["n1"]));
  };

  await test.step("hosts without any file are bootstrapped", async () => {
    await run(`ca init ${lab.dir}/old`);
    setIssue(config, { ca: "old" });
    await run("apply");
    await newClient(site, config, "coordination");
    assert.match(await shell("n1", 'create /kept "from the start"'), /Created/);
    assert.equal(await lab.must("n2", `stat -c '%U %a' ${DIR}/own.pem`), "zookeeper 600");
  });

  await test.step("a renewal restarts one server at a time", async () => {
    const before = await leafIds(site, config);
    await writing(async () => {
      const { err } = await run("certs renew coordination -v");
      for (const host of THREE) assert.match(err, new RegExp(`TLS connection to each port of ${host}`));
    });
    assert.ok(before.isDisjointFrom(await leafIds(site, config)));
    assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
  });

  await test.step("without a signer, status has the expiry", async () => {
    const text = Deno.readTextFileSync(config);
    const unsigned = `${config}.unsigned.yaml`;
    const all = parse(text);
    delete all.services.coordination.options.tls;
    Deno.writeTextFileSync(unsigned, stringify(all));
    assert.match(
      (await site.exits(unsigned, 0, "status")).out,
      /certs +the first expires in 364d: \S+own.pem/,
    );
  });

  await test.step("one apply ends the outage after all certificates have expired", async () => {
    await Promise.all(THREE.map(async (host) => {
      await expire(site, host, `${DIR}/own.pem`, "old");
      await lab.must(host, "systemctl restart zookeeper");
    }));
    assert.match((await run("apply -v")).err, /runs with expired certificates/);
    await serves("n3");
  });

  await test.step("the CA is rotated, although the manager is killed", async () => {
    await run(`ca init ${lab.dir}/new`);
    setIssue(config, { ca: "new" });
    for (const phase of ["trust", "reissue --clients-ready", "drop --clients-ready"]) {
      const isTarget = (id: string) => id === (phase === "trust" ? "restart:n2" : "install:n2");
      await writing(async () => {
        assert.equal(
          (await killedAt(site, config, `certs rotate coordination ${phase}`, isTarget)).length,
          1,
        );
      });
      if (phase === "trust") await newClient(site, config, "coordination");
    }
    const cas = (await listed(site, config)).certificates.filter(({ use }) => use === "ca");
    assert.equal(cas.length, 3);
    assert.deepEqual(await run("apply"), { code: 0, out: "", err: "" });
  });

  await test.step("a spare without files replaces a dead host", async () => {
    setIssue(config, { ca: "new" }, { spares: ["n4"] });
    await writing(async () => {
      await lab.kill("n3");
      await until("n4 is a member", async () => (await site.quorate(config, "apply")).code === 0, 300_000);
    });
    assert.match(await shell("n4", "sync /", "get /kept"), /^from the start$/m);
  });
});
