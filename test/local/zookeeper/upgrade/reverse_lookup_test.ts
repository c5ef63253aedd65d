/** Before an upgrade to 3.10, a node tests the certificates that the other servers present. */
import assert from "node:assert/strict";
import { Host } from "../../../unit/node/host.ts";
import { run } from "../host.ts";

const AFFECTED = "sslQuorum=true\nfips-mode=false\n";
const BY_NAME = "-subj /CN=n2 -addext subjectAltName=DNS:n2";
const NO_ADDRESS = /^quorate-refuses\nthe certificate of 127\.0\.0\.1 does not name its IP address/;

/** `certificate` has the options of `openssl req`. Without it, the other server gives no answer. */
const setups = [
  { setup: "has only a DNS name", config: AFFECTED, certificate: BY_NAME, refusal: NO_ADDRESS },
  {
    setup: "has another address",
    config: AFFECTED,
    certificate: `${BY_NAME},IP:127.0.0.2`,
    refusal: NO_ADDRESS,
  },
  { setup: "cannot be read", config: AFFECTED, refusal: /^quorate-refuses\nn1 cannot read the certificate/ },
  { setup: "has the address", config: AFFECTED, certificate: `${BY_NAME},IP:127.0.0.1` },
  { setup: "has the address as its only name", config: AFFECTED, certificate: "-subj /CN=127.0.0.1" },
  { setup: "is not verified in FIPS mode", config: "sslQuorum=true\n", certificate: BY_NAME },
  {
    setup: "is not verified by name",
    config: `${AFFECTED}ssl.quorum.hostnameVerification=false\n`,
    certificate: BY_NAME,
  },
  {
    setup: "may be verified by reverse DNS",
    config: `${AFFECTED}ssl.quorum.allowReverseDnsLookup=TRUE\n`,
    certificate: BY_NAME,
  },
];

for (const { setup, config, certificate, refusal } of setups) {
  Deno.test(`zk_accepts_peers_in_3_10 ${refusal ? "refuses" : "passes"} if a certificate ${setup}`, async () => {
    await using host = new Host();
    const issue =
      `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out presented`;
    if (certificate !== undefined) assert.equal((await host.sh(`${issue} ${certificate}`)).code, 0);
    const openssl = (await host.sh("command -v openssl")).out.trim();
    host.program(
      "openssl",
      `[ "$1" != s_client ] || exec cat ${host.path("presented")}\nexec ${openssl} "$@"`,
    );
    const call = `zk_accepts_peers_in_3_10 n1 zookeeper.service ${
      host.write("zoo.cfg", config)
    } 127.0.0.1:3888`;
    const { code, err } = await run(host, `quorate_pids() { :; }\n${call}`);
    assert.match(err, refusal ?? /^$/);
    assert.equal(code, refusal ? 1 : 0);
  });
}
