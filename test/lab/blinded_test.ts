/** A healthy cluster that Quorate cannot query is left alone. Only with `--long`. */
import assert from "node:assert/strict";
import { installTls, type Lab, SMALL_JVM, TLS_CLASSES } from "../hosts/mod.ts";
import { TLS } from "../hosts/tls.ts";
import { edited, playBlindings, withoutTool, wrongAddress, wrongClientPort } from "./blinded_kit.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const DIR = "/etc/site";
const OTHER_CA = [`cp ${DIR}/other.pem ${DIR}/ca.pem`, `cp ${TLS.ca} ${DIR}/ca.pem`] as const;
const MISMATCH = /listens at \S+, not at/;

/** Gives each host own.pem, its CA as ca.pem, and an unrelated CA as other.pem. */
async function installStores(lab: Lab): Promise<void> {
  await installTls(lab);
  await lab.each(
    THREE,
    `set -e; install -d ${DIR}; cd ${DIR}; cat ${TLS.peerKey} ${TLS.peerCert} >own.pem; cp ${TLS.ca} ca.pem
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout other.key -out other.pem
    chmod 644 *`,
  );
}

furtherTest("etcd is left alone if Quorate cannot query it", async (test) => {
  await using site = await Site.up("blinded-etcd", { hosts: 3, etcd: "3.5", tls: true });
  const ctlEnv = `${DIR}/ctl.env`;
  const options = { ctlEnv };
  await installStores(site.lab);
  await site.exits(await site.formed(THREE), 0, `backup ${site.service}`);
  for (const command of ["user add root:secret", "user grant-role root root", "auth enable"]) {
    assert.equal((await site.etcdctl("n1", command)).code, 0);
  }
  await site.lab.each(THREE, `printf 'ETCDCTL_%s\\n' USER=root:secret CACERT=${DIR}/ca.pem >${ctlEnv}`);
  await playBlindings(test, site, options, {
    login: { onHost: edited(ctlEnv, "s/secret/wrong/"), names: /add ETCDCTL_USER/ },
    CA: { onHost: OTHER_CA, names: /options\.tls\.ca/ },
    address: { inConfig: wrongAddress, names: MISMATCH },
    port: { inConfig: wrongClientPort, names: MISMATCH },
    tool: { onHost: withoutTool("etcdctl"), names: /install etcdctl/ },
  });
});

furtherTest("ZooKeeper is left alone if Quorate cannot query it", async (test) => {
  await using site = await Ensemble.up("blinded-zk", 3);
  const jaas = `${DIR}/jaas.conf`;
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  await installStores(site.lab);
  await site.lab.each(
    THREE,
    `echo 'Server { ${module} user_admin="secret"; };
    Client { ${module} username="admin" password="secret"; };' >${jaas}; chmod 644 ${jaas}`,
  );
  const options = {
    clientTls: true,
    clientSasl: jaas,
    classPath: TLS_CLASSES,
    jvm: `-Xmx128m ${SMALL_JVM} -Djava.security.auth.login.config=${jaas}`,
    settings: {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: "true",
      "ssl.keyStore.location": `${DIR}/own.pem`,
      "ssl.trustStore.location": `${DIR}/ca.pem`,
    },
  };
  await site.exits(await site.formed(THREE, { options }), 0, `backup ${site.service}`);
  await playBlindings(test, site, options, {
    login: { onHost: edited(jaas, "/Client/s/secret/wrong/"), names: /add a login/ },
    CA: { onHost: OTHER_CA, names: /ssl\.trustStore\.location/ },
    address: { inConfig: wrongAddress, names: MISMATCH },
    port: { inConfig: wrongClientPort, names: /set options\.clientPort to 2181/ },
    tool: { onHost: withoutTool("openssl"), names: /install openssl/ },
  });
});

// Monitors have no CA, so their admin socket is removed instead.
furtherTest("Ceph is left alone if Quorate cannot query it", async (test) => {
  await using site = await Monitors.up("blinded-ceph", 3);
  await site.exits(await site.formed(THREE), 0, `backup ${site.service}`);
  const keyring = "/var/lib/ceph/mon/ceph-$(hostname)/keyring";
  const socket = "/run/ceph/ceph-mon.$(hostname).asok";
  await playBlindings(test, site, {}, {
    login: { onHost: edited(keyring, "s/.......==$/AAAAAAA==/"), names: /ceph auth get mon\./ },
    socket: { onHost: [`mv ${socket} /run/ceph/away`, `mv /run/ceph/away ${socket}`], names: /was deleted/ },
    address: { inConfig: wrongAddress, names: /: serving.*\.111\b/ },
    port: {
      inConfig: () => (service) => Object.assign(service.options, { port: 4998, legacyPort: 4999 }),
      names: /quorum held/,
      isForAll: true,
    },
    tool: { onHost: withoutTool("ceph"), names: /install the `ceph` command/ },
  });
});

furtherTest("Kafka is left alone if Quorate cannot query it", async (test) => {
  await using site = await Controllers.up("blinded-kafka", 3, "4.4");
  const { lab, properties } = site;
  const own = "listener.name.controller";
  const options = { unofficialRecovery: true };
  await installStores(lab);
  const lines = [
    "listener.security.protocol.map=CONTROLLER:SASL_SSL",
    "sasl.mechanism.controller.protocol=PLAIN",
    "sasl.enabled.mechanisms=PLAIN",
    `${own}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ` +
    'username="node" password="secret" user_node="secret";',
    `${own}.ssl.keystore.type=PEM`,
    `${own}.ssl.keystore.location=${DIR}/own.pem`,
    `${own}.ssl.truststore.type=PEM`,
    `${own}.ssl.truststore.location=${DIR}/ca.pem`,
  ];
  await lab.each(THREE, `mkdir -p /etc/kafka; echo '${lines.join("\n")}' >${properties}`);
  await site.formed(THREE, { options });
  await playBlindings(test, site, options, {
    login: { onHost: edited(properties, "s/secret/wrong/"), names: /rejects the login/ },
    CA: { onHost: OTHER_CA, names: /certificate of \S+ is not accepted/ },
    address: { inConfig: wrongAddress, names: MISMATCH },
    port: { inConfig: () => (service) => service.options.port = 4999, names: MISMATCH, isForAll: true },
    tool: { onHost: withoutTool("python3"), names: /install python3/ },
  });
});
