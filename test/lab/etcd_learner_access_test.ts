/** Settings that decide whether Quorate can check a learner, or start it for a test. */
import assert from "node:assert/strict";
import { TLS } from "../hosts/tls.ts";
import {
  adopt,
  ENV_FILE,
  startMembers,
  usualSettings,
  wipe,
  writeFlags,
  writeVariables,
} from "./etcd_by_hand.ts";
import { enablePasswords, THREE } from "./etcd_field_kit.ts";
import { Site } from "./kit.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const FOUR = [...THREE, "n4"];
const policy = { joinTimeout: "45s", deadline: "2m" };

async function setOnEach(site: Site, hosts: readonly string[], key: string, value: string): Promise<void> {
  for (const host of hosts) {
    await site.lab.must(
      host,
      `sed -i /^${key}=/d ${ENV_FILE} && echo ${key}=${value} >>${ENV_FILE} && systemctl restart etcd`,
    );
    await site.serving(host);
  }
}

releaseTest("etcd 3.7 with passwords, ETCD_HOST_WHITELIST and ETCD_LISTEN_CLIENT_HTTP_URLS", async (test) => {
  await using site = await Site.up("etcd-gateway", { hosts: 4, etcd: "3.7" });
  const whitelist = ["localhost", ...THREE.map((host) => site.address(host))].join(",");
  for (const host of THREE) {
    await writeVariables(site, host, { ...usualSettings(site, host), ETCD_HOST_WHITELIST: whitelist });
  }
  await startMembers(site);
  const { ctlEnv } = await enablePasswords(site);
  await adopt(site, "--option", `ctlEnv=${ctlEnv}`);
  const three = await site.formed(THREE, { policy });

  await test.step("a wiped member is repaired", async () => {
    await wipe(site, "n3");
    await site.reaches(three, ...THREE);
  });

  await test.step("a repair is refused if the gateways listen on loopback", async () => {
    await setOnEach(site, THREE, "ETCD_LISTEN_CLIENT_HTTP_URLS", "http://127.0.0.1:2382");
    await wipe(site, "n3");
    await site.refuses(three, "S12", /listen-client-http-urls/);
  });

  await test.step("a wiped member is repaired through the separate port", async () => {
    await setOnEach(site, ["n1", "n2"], "ETCD_LISTEN_CLIENT_HTTP_URLS", "http://0.0.0.0:2382");
    await site.converges(three, ...THREE);
    assert.equal(await site.get("n3", "witness"), "kept");
  });
});

furtherTest(
  "a node whose certificate ETCD_CLIENT_CERT_ALLOWED_HOSTNAME lacks joins only after it is listed",
  async () => {
    await using site = await Site.up("etcd-allowed", { hosts: 4, etcd: "3.7", tls: true });
    const allowing = (hosts: readonly string[]) => ({
      policy,
      options: {
        tls: { ...TLS, ctlEnv: undefined, clientCert: TLS.cert, clientKey: TLS.key },
        env: { ETCD_CLIENT_CERT_ALLOWED_HOSTNAME: hosts.join(",") },
      },
    });
    site.witness = `--cert=${TLS.cert} --key=${TLS.key}`;
    await site.formed(THREE, allowing(THREE));
    await site.refuses(site.config(FOUR, allowing(THREE)), "S12", /client-cert-allowed-hostname/);
    await site.converges(site.config(FOUR, allowing(FOUR)), ...FOUR);
  },
);

furtherTest("a node with two peer URLs as flags and with log rotation joins, and is restarted", async () => {
  await using site = await Site.up("etcd-urls", { hosts: 3, etcd: "3.5" });
  const urls = (host: string) => [2380, 7001].map((port) => `http://${site.address(host)}:${port}`);
  for (const host of THREE) {
    const listed = host === "n3" ? THREE : ["n1", "n2"];
    await writeFlags(site, host, {
      ...usualSettings(site, host),
      ETCD_LISTEN_PEER_URLS: urls(host).join(","),
      ETCD_INITIAL_ADVERTISE_PEER_URLS: urls(host).join(","),
      ETCD_INITIAL_CLUSTER: listed.flatMap((name) => urls(name).map((url) => `${name}=${url}`)).join(","),
      ETCD_INITIAL_CLUSTER_STATE: host === "n3" ? "existing" : "new",
      ETCD_LOG_OUTPUTS: "/var/lib/etcd/etcd.log",
      ETCD_ENABLE_LOG_ROTATION: "true",
    });
  }
  await startMembers(site, ["n1", "n2"]);
  await adopt(site);
  const config = site.config(THREE, { policy });
  assert.doesNotMatch(await site.prints(config, 0, "apply"), /is not known/);
  await site.mustBe(...THREE);
  assert.ok((await site.driver.must("n1", "member list")).includes(urls("n3").join(",")));
  assert.doesNotMatch(await site.prints(config, 0, "restart metadata"), /is not known/);
});
