/** Servers of ZooKeeper 3.9.6 or later, whose addresses are DNS names, need their IP addresses in their certificates. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { TLS_CLASSES, zkServe } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const DIR = "/etc/zookeeper/pki";
const FOUR = [...THREE, "n4"];
const TLS = {
  sslQuorum: "true",
  "ssl.quorum.keyStore.location": `${DIR}/own.pem`,
  "ssl.quorum.trustStore.location": `${DIR}/ca.pem`,
};

/** A config in which each node's address is its name. */
function configOf(site: Ensemble, members: readonly string[], options: object): string {
  const path = site.config(members, { options: { classPath: TLS_CLASSES, settings: TLS, ...options } });
  const config = parse(Deno.readTextFileSync(path));
  for (const name of FOUR) config.nodes[name].address = name;
  Deno.writeTextFileSync(path, stringify(config));
  return path;
}

/** Gives the host a certificate for its name alone, as ZooKeeper's guide makes it. */
async function installNamedCertificate({ lab }: Ensemble, host: string): Promise<void> {
  const store = await sh(
    `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$2" -keyout - \
      -CA "$1/ca.crt" -CAkey "$1/ca.key" -addext basicConstraints=CA:FALSE -addext "subjectAltName=DNS:$2"`,
    [`${lab.dir}/ca`, host],
  );
  const ca = Deno.readTextFileSync(`${lab.dir}/ca/ca.crt`);
  await lab.must(host, `install -d ${DIR} && cat >${DIR}/ca.pem`, { stdin: ca });
  await lab.must(host, `cat >${DIR}/own.pem && chmod 644 ${DIR}/*`, { stdin: store });
}

/** Stops the leader. The others elect a new one only if they accept each other's connections. */
async function mustSurviveElection(site: Ensemble, members: readonly string[]): Promise<void> {
  const leader = await site.leader(members);
  await site.lab.must(leader, "systemctl stop zookeeper");
  await zkServe(site.lab, ...members.filter((host) => host !== leader));
  await site.lab.must(leader, "systemctl start zookeeper");
  await zkServe(site.lab, ...members);
}

furtherTest(
  "ZooKeeper 3.9.6 gets only certificates that its servers accept from each other",
  async (test) => {
    await using site = await Ensemble.up("zknames", 4, "dynamic", "3.9");
    const { lab } = site;
    const issuing = configOf(site, THREE, { tls: { issue: { ca: "ca" } } });
    const notReady =
      /the certificate of (\S+) does not name its IP address.*clientHostnameVerification=false/;
    const refusedCertificate = async (config: string): Promise<string | undefined> => {
      const before = await site.revisions();
      const { err } = await site.apply(config, 3);
      assert.equal(await site.revisions(), before, "nothing was touched");
      return notReady.exec(err.replaceAll(/\s+/g, " "))?.[1] ?? assert.fail(err);
    };

    await test.step("the certificates that Quorate issues work in an election and in a repair", async () => {
      await site.exits(issuing, 0, `ca init ${lab.dir}/ca`);
      await site.apply(issuing);
      await mustSurviveElection(site, THREE);
      await lab.must("n3", "systemctl stop zookeeper");
      await lab.wipe("n3", DATA);
      await site.applied(issuing);
      await zkServe(lab, ...THREE);
    });

    await test.step("a node whose certificate lacks its IP address does not join", async () => {
      await installNamedCertificate(site, "n4");
      assert.equal(await refusedCertificate(configOf(site, FOUR, {})), "n4");
    });

    await test.step("with the setting that the refusal names, it joins", async () => {
      const settings = { ...TLS, "ssl.quorum.clientHostnameVerification": "false" };
      await site.applied(configOf(site, FOUR, { settings }), 400_000);
      await mustSurviveElection(site, FOUR);
    });

    await test.step("a server that would reject that member is reported, and is not repaired", async () => {
      await lab.must("n3", "sed -i /clientHostname/d /etc/zookeeper/quorate/zoo.cfg");
      const { out, err } = await site.quorate(configOf(site, FOUR, {}), "audit", "-v");
      assert.match((out + err).replaceAll(/\s+/g, " "), notReady);
      await lab.must("n3", "systemctl stop zookeeper");
      await lab.wipe("n3", DATA);
      assert.equal(await refusedCertificate(configOf(site, FOUR, {})), "n4");
    });
  },
);
