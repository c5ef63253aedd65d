/** Faults that a running ZooKeeper server hides, and its start on an empty disk. */
import assert from "node:assert/strict";
import { installTls, TLS_CLASSES } from "../hosts/mod.ts";
import { furtherTest } from "./scope.ts";
import { THREE } from "./zookeeper_field_kit.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const PID = "systemctl show -p MainPID --value zookeeper";
const CONFIG = "/etc/zookeeper/quorate/zoo.cfg";

furtherTest(
  "a static ensemble stays safe with wrong settings, a frozen server and an empty disk",
  async (test) => {
    await using site = await Ensemble.up("zk-hidden", 3, "static");
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { restartAfter: "1s" } });
    const host = await site.follower();

    await test.step("a server with a wrong zoo.cfg is not stopped", async () => {
      const pid = await lab.must(
        host,
        `cp ${CONFIG} /root/cfg; echo maxClientCnxns=many >>${CONFIG}; ${PID}`,
      );
      assert.match(await site.prints(config, 3, "maintain", host), /does not start.*many/s);
      assert.equal(await lab.must(host, `cat /root/cfg >${CONFIG}; ${PID}`), pid);
    });

    // https://github.com/TOSIT-IO/tdp-collection/issues/754
    await test.step("no server is stopped while another cannot write its data", async () => {
      const other = THREE.find((name) => name !== host) ?? assert.fail();
      await lab.must(host, `chown root: ${DATA}/version-2`);
      assert.match(await site.prints(config, 3, "maintain", other), /cannot write its data/);
      await lab.must(host, `chown zookeeper: ${DATA}/version-2`);
    });

    await test.step("a stop and a restart ask the other servers first", async () => {
      assert.match(await site.prints(config, 0, "maintain", host, "-v"), /can spare/);
      await site.prints(config, 0, "maintain", host, "--done");
      assert.match(await site.prints(config, 0, "restart coordination -v"), /have a quorum without it/);
    });

    await test.step("a frozen server is restarted", async () => {
      const pid = await lab.must(host, `kill -STOP $(${PID}); ${PID}`);
      await site.apply(config);
      assert.notEqual(await lab.must(host, PID), pid);
    });

    await test.step("a wiped server does not start, although it would create a database", async () => {
      await lab.must(
        host,
        `systemctl stop zookeeper; sed -i /^db.autocreate/d ${CONFIG}; rm -r ${DATA}/version-2`,
      );
      assert.notEqual((await lab.on(host, "systemctl start zookeeper")).code, 0);
      await site.reaches(config, ...THREE);
    });
  },
);

furtherTest("a server whose Java key store has expired, or does not open, is not stopped", async () => {
  await using site = await Ensemble.up("zk-hidden", 3);
  const { lab } = site;
  const files = await installTls(lab);
  const store = "/etc/zookeeper/own.p12";
  const tool = "keytool -noprompt -storepass secret";
  await lab.each(
    THREE,
    `openssl pkcs12 -export -in ${files.peerCert} -inkey ${files.peerKey} -passout pass:secret -out ${store} &&
      ${tool} -importcert -file ${files.ca} -storetype JKS -keystore /etc/zookeeper/ca.jks && chmod 644 ${store}`,
  );
  const settings = {
    sslQuorum: "true",
    "ssl.quorum.keyStore.location": store,
    "ssl.quorum.keyStore.password": "secret",
    "ssl.quorum.trustStore.location": "/etc/zookeeper/ca.jks",
    "ssl.quorum.trustStore.password": "secret",
  };
  const config = await site.formed(THREE, { options: { settings, classPath: TLS_CLASSES } });
  assert.doesNotMatch(await site.prints(config, 0, "certs"), /missing/);
  const host = await site.follower();
  await lab.must(
    host,
    `mv ${store} /root/good; ${tool} -genkeypair -keyalg EC -dname CN=old -startdate -9d -validity 1 -keystore ${store}`,
  );
  assert.match(
    await site.prints(config, 3, "maintain", host),
    /own\.p12.*no certificate that is still valid/s,
  );
  await lab.must(host, `head -c 300 /root/good >${store}`);
  assert.match(await site.prints(config, 3, "maintain", host), /Java cannot open/);
  await lab.must(host, `cat /root/good >${store}`);
  await site.prints(config, 0, "maintain", host);
});
