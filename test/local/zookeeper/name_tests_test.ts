/** A node tests the names in its own certificate, and in those that the other servers present. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const ISSUE =
  "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out presented";
const BY_NAME = "-subj /CN=n2 -addext subjectAltName=DNS:localhost";
const NO_ADDRESS = /^quorate-refuses\nthe certificate of \S+ does not name its IP address/;

/** `certificate` has the options of `openssl req`. Without it, the other server gives no answer. */
const setups = [
  {
    setup: "has only a DNS name",
    required: "ip",
    certificate: BY_NAME,
    refusal: /clientHostnameVerification/,
  },
  {
    setup: "has only a DNS name",
    required: "ip-or-cn",
    certificate: BY_NAME,
    refusal: /allowReverseDnsLookup/,
  },
  { setup: "has only a DNS name", required: "host", certificate: BY_NAME },
  {
    setup: "has another address",
    required: "ip",
    certificate: `${BY_NAME},IP:127.0.0.2`,
    refusal: NO_ADDRESS,
  },
  { setup: "cannot be read", required: "ip", refusal: /cannot read the certificate/ },
  { setup: "has the name and the address", required: "ip host", certificate: `${BY_NAME},IP:127.0.0.1` },
  { setup: "has the address as its common name", required: "ip-or-cn", certificate: "-subj /CN=127.0.0.1" },
  {
    setup: "has the address as its common name",
    required: "ip",
    certificate: "-subj /CN=127.0.0.1",
    refusal: NO_ADDRESS,
  },
  {
    setup: "names no host",
    required: "host",
    certificate: "-subj /CN=shared",
    refusal: /not name localhost/,
  },
];

for (const { setup, required, certificate, refusal } of setups) {
  const result = refusal ? "refuses" : "passes";
  Deno.test(`zk_accepts_peers ${result} if it requires ${required}, and a certificate ${setup}`, async () => {
    await using host = new Host();
    if (certificate !== undefined) assert.equal((await host.sh(`${ISSUE} ${certificate}`)).code, 0);
    const openssl = (await host.sh("command -v openssl")).out.trim();
    host.program(
      "openssl",
      `[ "$1" != s_client ] || exec cat ${host.path("presented")}\nexec ${openssl} "$@"`,
    );
    const { code, err } = await run(host, `zk_accepts_peers n1 '${required}' localhost:3888`);
    assert.match(err, refusal ?? /^$/);
    assert.equal(code, refusal ? 1 : 0);
  });
}

const ownAddresses = [
  { address: "192.0.2.7", isAccepted: true },
  { address: "2001:db8::7", isAccepted: true },
  { address: "127.0.0.1", isAccepted: false },
];

for (const { address, isAccepted } of ownAddresses) {
  const result = isAccepted ? "passes" : "refuses";
  Deno.test(`zk_is_accepted ${result} a certificate for ${address} if the own name resolves to loopback`, async () => {
    await using host = new Host();
    assert.equal((await host.sh(`${ISSUE} ${BY_NAME},IP:${address} && cat key presented >store`)).code, 0);
    const kernel = "'  |-- 127.0.0.1' '  |-- 192.0.2.7' '20010db8000000000000000000000007 02 40 00 80 eth0'";
    const call = `zk_is_accepted n2 ip localhost zoo.cfg ${host.path("store")}`;
    const { code, err } = await run(host, `zk_host_addresses() { printf '%s\\n' ${kernel}; }\n${call}`);
    assert.match(err, isAccepted ? /^$/ : NO_ADDRESS);
    assert.equal(code, isAccepted ? 0 : 1);
  });
}
