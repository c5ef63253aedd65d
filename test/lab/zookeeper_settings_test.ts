/** Which keys of zoo.cfg ZooKeeper reads, and where a new server listens. Only with `--long`. */
import assert from "node:assert/strict";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const CONFIG = "/etc/zookeeper/quorate/zoo.cfg";

furtherTest(
  "Quorate knows ZooKeeper's settings, and gives a new server its own admin address",
  async (test) => {
    await using site = await Ensemble.up("zk-settings", 4, "dynamic", "3.9");
    const { lab } = site;
    await site.formed(THREE);
    const plan = (settings: object, code: number) =>
      site.prints(site.config(THREE, { options: { settings } }), code, "plan");

    await test.step("the keys that are system properties are known", async () => {
      const keys =
        `snapCount preAllocSize globalOutstandingLimit forceSync skipACL leaderServes admin.serverPort admin.enableServer
      4lw.commands.whitelist ssl.quorum.protocol ssl.keyStore.location ssl.clientAuth ssl.quorum.hostnameVerification authProvider.1
      metricsProvider.httpPort serverCnxnFactory extendedTypesEnabled snapshot.trust.empty audit.enable client.portUnification
      fsync.warningthresholdms maxCnxns digest.enabled tcpKeepAlive cnxTimeout sessionRequireClientSASLAuth datadir.autocreate
      kerberos.removeHostFromPrincipal DigestAuthenticationProvider.digestAlg snapshot.compression.method`
          .split(/\s+/);
      const said = await plan({ ...Object.fromEntries(keys.map((key) => [key, "1"])), noSuchKey: "1" }, 3);
      assert.match(said.replace(/\s+/g, " "), /has no setting noSuchKey, and/);
    });

    await test.step("a key with the prefix of a system property, and a flag of Java, are ignored", async () => {
      assert.match(
        (await plan({ "zookeeper.forceSync": "no" }, 3)).replace(/\s+/g, " "),
        /did you mean forceSync\?/,
      );
      assert.match(await plan({ "jute.maxbuffer": "4194304" }, 3), /no setting jute.maxbuffer/);
    });

    await test.step(
      "a new server gets the address of its own for the admin server, as its peers have theirs",
      async () => {
        for (const host of THREE) {
          await lab.must(host, `echo admin.serverAddress=${site.address(host)} >>${CONFIG}`);
        }
        await site.reaches(site.config([...THREE, "n4"]), ...THREE, "n4");
        assert.equal(
          await lab.must("n4", `sed -n 's/^admin.serverAddress=//p' ${CONFIG}`),
          site.address("n4"),
        );
      },
    );
  },
);
