/**
 * Servers that authenticate each other by SASL are switched to TLS one restart at a time, while a client
 * writes. Then every kind of change must work on them. Unit tests of `quorum_tls.ts` cover the order of the
 * restarts in every run.
 */
import assert from "node:assert/strict";
import { byTls, installTls, loggedIn, SMALL_JVM, TLS_CLASSES, zkShellWith } from "../hosts/mod.ts";
import { furtherTest } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const DIR = "/etc/zookeeper/secret";
const LOGIN = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const USERS = `Server { ${LOGIN} user_kv="secret"; }; Client { ${LOGIN} username="kv" password="secret"; };`;
const JAAS = `QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_kv="secret"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="kv" password="secret"; };`;

const sasl = {
  "quorum.auth.enableSasl": "true",
  "quorum.auth.learnerRequireSasl": "true",
  "quorum.auth.serverRequireSasl": "true",
};
const tls = {
  sslQuorum: "true",
  portUnification: "false",
  "ssl.quorum.keyStore.location": `${DIR}/own.pem`,
  "ssl.quorum.trustStore.location": `${DIR}/ca.pem`,
};

for (const membership of ["dynamic", "static"] as const) {
  furtherTest(
    `TLS is turned on among servers of a ${membership} ensemble while a client writes`,
    async (test) => {
      await using site = await Ensemble.up(`zktls-${membership}`, 4, membership);
      const { lab } = site;
      const files = await installTls(lab);
      for (const { name } of lab.hosts) {
        await lab.must(
          name,
          `install -d ${DIR} && cat ${files.peerKey} ${files.peerCert} >${DIR}/own.pem &&
        cp ${files.ca} ${DIR}/ca.pem && printf %s '${JAAS}' >${DIR}/jaas.conf && chmod 644 ${DIR}/*`,
        );
      }
      const jvm =
        `-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.security.auth.login.config=${DIR}/jaas.conf`;
      let settings: object = sasl;
      let left: readonly string[] = [];
      const config = (...members: readonly string[]) =>
        site.config(members, { options: { jvm, settings, classPath: TLS_CLASSES } });
      const become = async (...members: readonly string[]): Promise<void> => {
        assert.doesNotMatch((await site.apply(config(...members))).err, /could not be compared/);
        await site.mustBe(...members);
        assert.deepEqual(await site.quorate(config(...members), "apply"), { code: 0, out: "", err: "" });
      };
      await site.apply(config("n1", "n2", "n3"));
      await site.shell(["n1"], 'create /kept "from the start"');
      await using writer = await site.driver.writer();
      await writer.goesOn("at first");

      /** Whether a server speaks TLS at its port for elections. */
      const speaks = async (host: string): Promise<boolean> => {
        const ask = `timeout 5 openssl s_client -connect ${
          site.address(host)
        }:3888 -CAfile ${files.ca} </dev/null 2>&1`;
        return (await lab.on("n4", ask)).stdout.includes("BEGIN CERTIFICATE");
      };
      await test.step("TLS is turned on, and in the end no server accepts plaintext", async () => {
        assert.equal(await speaks("n1"), false);
        settings = { ...sasl, ...tls };
        await become("n1", "n2", "n3");
        for (const host of ["n1", "n2", "n3"]) {
          assert.equal(await speaks(host), true, host);
          const said = await lab.must(host, "cat /etc/zookeeper/quorate/zoo.cfg");
          assert.match(said, /^sslQuorum=true$/m);
          assert.match(said, /^portUnification=false$/m);
        }
        await writer.goesOn("with TLS");
      });

      await test.step("a server joins, one that was wiped is repaired, and one leaves", async () => {
        await become("n1", "n2", "n3", "n4");
        const leader = await site.leader(["n1", "n2", "n3", "n4"]);
        const [victim = ""] = ["n1", "n2", "n3"].filter((h) => h !== leader);
        await lab.on(victim, "systemctl stop zookeeper");
        await lab.wipe(victim, DATA);
        await become("n1", "n2", "n3", "n4");
        left = ["n1", "n2", "n3", "n4"].filter((h) => h !== leader);
        await become(...left);
      });

      await test.step("no acknowledged write was lost", async () => {
        await writer.goesOn("after all of it");
        await writer.judged(left);
      });
    },
  );
}

for (const membership of ["dynamic", "static"] as const) {
  // The dynamic ensemble also requires a SASL login from its clients.
  const jaas = membership === "static" ? undefined : `${DIR}/jaas.conf`;
  furtherTest(
    `a ${membership} ensemble whose clients need TLS is formed, grown and recovered`,
    async () => {
      await using site = await Ensemble.up(`zkcl-${membership}`, 4, membership);
      const { lab } = site;
      const files = await installTls(lab);
      const pem = `${DIR}/own.pem`;
      const own =
        `install -d ${DIR} && cat ${files.peerKey} ${files.peerCert} ${files.ca} >${pem} && chmod 644 ${pem} &&
      printf %s '${USERS}' >${DIR}/jaas.conf`;
      for (const { name } of lab.hosts) await lab.must(name, own);
      const mine = `${lab.dir}/own.pem`;
      await Deno.writeTextFile(mine, await lab.must("n1", `cat ${pem}`));
      await Deno.writeTextFile(`${lab.dir}/jaas.conf`, USERS);
      const flags = jaas === undefined ? byTls(mine) : `${byTls(mine)} ${loggedIn(`${lab.dir}/jaas.conf`)}`;
      const shell = (host: string, ...lines: readonly string[]) =>
        zkShellWith(flags, lab, [`${site.address(host)}:2281`], ...lines);
      const config = (...members: readonly string[]) =>
        site.config(members, {
          policy: { deadAfter: "0s" },
          options: {
            clientTls: true,
            clientPort: 2281,
            classPath: TLS_CLASSES,
            jvm: `-Xmx128m ${SMALL_JVM} -Djava.security.auth.login.config=${DIR}/jaas.conf`,
            ...(jaas === undefined ? {} : { clientSasl: jaas }),
            settings: {
              "ssl.keyStore.location": pem,
              "ssl.trustStore.location": pem,
              ...(jaas === undefined ? {} : {
                "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                sessionRequireClientSASLAuth: "true",
              }),
            },
          },
        });
      const become = async (...members: readonly string[]): Promise<void> => {
        assert.doesNotMatch((await site.apply(config(...members))).err, /could not be compared/);
        assert.deepEqual(await site.quorate(config(...members), "apply"), { code: 0, out: "", err: "" });
        for (const host of members) {
          assert.match(await shell(host, "sync /", "get /kept"), /^from the start$/m);
          await lab.must(host, "! bash -c ': </dev/tcp/127.0.0.1/2181' 2>/dev/null");
        }
      };
      await site.apply(config("n1", "n2", "n3"));
      await shell("n1", 'create /kept "from the start"');
      await become("n1", "n2", "n3");
      await become("n1", "n2", "n3", "n4");
      const gone = ["n2", "n3", "n4"];
      await Promise.all(gone.map((host) => lab.kill(host)));
      const args = ["--yes-lose-writes", ...gone.flatMap((host) => ["--gone", host])];
      await site.exits(config("n1"), 0, "recover coordination", ...args);
      await become("n1");
    },
  );
}
