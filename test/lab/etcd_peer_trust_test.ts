/** The settings that decide the trust between etcd's peers. */
import assert from "node:assert/strict";
import { sh } from "../hosts/process.ts";
import { type EtcdVersion, installTls } from "../hosts/mod.ts";
import { TLS } from "../hosts/tls.ts";
import { begin, TheirEtcd } from "./adopt_etcd.ts";
import { DATA } from "./kit.ts";
import { furtherTest, rotating } from "./scope.ts";

const DIR = "/etc/etcd/tls";
const CRL = `${DIR}/revoked.crl`;
const ENV_FILE = "/etc/default/etcd";
const ALLOWED = "member.test";

/** Signs a certificate with the lab's CA, and prints it after its key. */
const SIGN =
  `cd "$1" && openssl req -x509 -CA ca.crt -CAkey ca.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
  -days 90 -keyout - -subj "/CN=$2" -addext basicConstraints=critical,CA:FALSE -addext "extendedKeyUsage=$3" \
  -addext "subjectAltName=DNS:$2,IP:$4" -set_serial "$5" 2>/dev/null`;

/** Prints a revocation list with these serial numbers, in DER and base64. */
const REVOKE = `cd "$1" && shift && : >index && echo 01 >number &&
  for serial; do printf 'R\\t400101000000Z\\t250101000000Z\\t%02X\\tunknown\\t/CN=%s\\n' "$serial" "$serial" >>index; done &&
  printf '[ca]\\ndefault_ca=own\\n[own]\\ndatabase=index\\ncrlnumber=number\\ndefault_md=sha256\\n' >ca.cnf &&
  openssl ca -config ca.cnf -gencrl -crldays 90 -cert ca.crt -keyfile ca.key 2>/dev/null | openssl crl -outform DER | base64`;

const serialOf = (host: string): number => 16 + Number(host.slice(1));

/** Installs the certificate `peer`, with which a member listens, or `caller`, with which it connects. */
async function sign(
  { lab }: TheirEtcd,
  host: string,
  file: "peer" | "caller",
  { name = ALLOWED, address = lab.address(host) } = {},
): Promise<void> {
  const [usage, serial] = file === "peer" ? ["serverAuth", 1] : ["clientAuth", serialOf(host)];
  const pem = await sh(SIGN, [`${lab.dir}/tls`, name, usage, address, String(serial)]);
  const install =
    `pem=$(cat) && echo "$pem" | openssl pkey >${file}.key && echo "$pem" | openssl x509 >${file}.crt`;
  await lab.must(host, `cd ${DIR} && ${install} && chown etcd ${file}.key`, { stdin: pem });
}

async function revoke({ lab }: TheirEtcd, on: string, ...hosts: readonly string[]): Promise<void> {
  const list = await sh(REVOKE, [`${lab.dir}/tls`, ...hosts.map((host) => String(serialOf(host)))]);
  await lab.must(on, `base64 -d >${CRL}`, { stdin: list });
}

const urlsOf = (site: TheirEtcd, host: string): Readonly<Record<string, string>> => ({
  name: host,
  "data-dir": DATA,
  "listen-peer-urls": `https://${site.address(host)}:2380`,
  "listen-client-urls": `http://${site.address(host)}:2379,http://127.0.0.1:2379`,
  "advertise-client-urls": `http://${site.address(host)}:2379`,
  "initial-advertise-peer-urls": `https://${site.address(host)}:2380`,
  "initial-cluster": ["n1", "n2", "n3"].map((peer) => `${peer}=https://${site.address(peer)}:2380`).join(","),
});

const PEER_FILES = {
  "cert-file": TLS.peerCert,
  "key-file": TLS.peerKey,
  "client-cert-file": `${DIR}/caller.crt`,
  "client-key-file": `${DIR}/caller.key`,
  "trusted-ca-file": TLS.ca,
  "client-cert-auth": "true",
};

async function withVariables(site: TheirEtcd, host: string, more: Readonly<Record<string, string>>) {
  const peers = Object.entries({ ...PEER_FILES, "crl-file": CRL, ...more }).map((
    [key, value],
  ) => [`peer-${key}`, value]);
  const lines = [...Object.entries(urlsOf(site, host)), ...peers].map(([flag = "", value]) =>
    `ETCD_${flag.toUpperCase().replaceAll("-", "_")}=${value}\n`
  );
  await site.lab.must(host, `cat >${ENV_FILE}`, { stdin: lines.join("") });
}

async function withConfigFile(site: TheirEtcd, host: string): Promise<void> {
  const peers = { ...PEER_FILES, "client-cert-auth": true, "allowed-cn": [ALLOWED] };
  const file = JSON.stringify({ ...urlsOf(site, host), "peer-transport-security": peers }, null, 2);
  await site.lab.must(
    host,
    `echo ETCD_CONFIG_FILE=/etc/etcd/etcd.json >${ENV_FILE}; cat >/etc/etcd/etcd.json`,
    {
      stdin: file,
    },
  );
}

async function play(etcd: EtcdVersion, test: Deno.TestContext): Promise<void> {
  await using site = await TheirEtcd.up(
    "etcd-trust",
    etcd,
    (lab, host) => `--endpoints=http://${lab.address(host)}:2379`,
    undefined,
    { hosts: 4 },
  );
  const { lab } = site;
  await installTls(lab);
  for (const { name } of lab.hosts) {
    await sign(site, name, "peer");
    await sign(site, name, "caller");
    await revoke(site, name);
  }
  await withVariables(site, "n1", { "cert-allowed-cn": ALLOWED });
  await withVariables(site, "n2", { "cert-allowed-hostname": ALLOWED });
  await withConfigFile(site, "n3");
  await begin(site, "etcd");
  await site.adopted();

  async function repairs(host: string, ...members: readonly string[]): Promise<void> {
    await lab.must(host, `systemctl stop etcd && find ${DATA} -mindepth 1 -delete`);
    await site.becomes(...members);
  }
  async function refusesWith(reason: RegExp): Promise<void> {
    const { err } = await site.exits(3, "apply -c", site.config);
    assert.match(err.replaceAll(/\s+/g, " "), reason);
    assert.equal((await site.driver.members("n1")).length, 3);
  }

  await test.step("a wiped member is repaired, with variables and with a config file", async () => {
    for (const host of ["n1", "n2", "n3"]) await repairs(host, "n1", "n2", "n3");
  });

  await test.step("a new node that any one member would reject is refused before any change", async () => {
    await site.edit("n1", "n2", "n3", "n4");
    await lab.must("n4", `rm ${CRL}`);
    await withVariables(site, "n4", { "cert-allowed-cn": ALLOWED });
    await refusesWith(/revoked\.crl.*peer-crl-file/);
    await revoke(site, "n4");

    await sign(site, "n4", "caller", { name: "stranger.test" });
    await refusesWith(/bad certificate.*caller\.crt.*peer-cert-allowed-cn/);

    await sign(site, "n4", "caller");
    await revoke(site, "n2", "n4");
    await refusesWith(new RegExp(`${site.address("n2")}:2380 .*closed after the handshake.*peer-crl-file`));
    await revoke(site, "n2");

    await sign(site, "n4", "caller", { address: "192.0.2.1" });
    await refusesWith(/closed after the handshake.*peer-skip-client-san-verification/);
    await sign(site, "n4", "caller");
  });

  await test.step("a learner that rejects the voters' connections gets no vote until it accepts them", async () => {
    await revoke(site, "n4", "n1", "n2", "n3");
    const { code, err } = await site.quorate("apply", "-c", site.config);
    assert.equal(code, 1, err);
    // With 3.7, such a learner does not finish its start.
    const cause = etcd === "3.5" ? /cannot connect to the learner.*peer-crl-file/ : /no progress.*revoked/;
    assert.match(err.replaceAll(/\s+/g, " "), cause);
    assert.doesNotMatch(await site.etcdctl("n1", "member list"), /, n4, .*false$/m);
    await revoke(site, "n4");
    await site.becomes("n1", "n2", "n3", "n4");
  });

  await test.step("where all members skip the check of addresses, a certificate for another one is accepted", async () => {
    await site.becomes("n1", "n2", "n4");
    for (const host of ["n1", "n2", "n4"]) {
      const skip = `ETCD_${etcd === "3.5" ? "EXPERIMENTAL_" : ""}PEER_SKIP_CLIENT_SAN_VERIFICATION=true`;
      await lab.must(host, `echo ${skip} >>${ENV_FILE} && systemctl restart etcd`);
    }
    await sign(site, "n4", "caller", { address: "192.0.2.1" });
    await repairs("n4", "n1", "n2", "n4");
  });

  await test.step("Quorate issues both certificates for a new host that has no settings", async () => {
    await lab.must("n3", `rm ${ENV_FILE} ${DIR}/peer.* ${DIR}/caller.*`);
    await sign(site, "n4", "caller");
    const config = await Deno.readTextFile(site.config);
    await Deno.writeTextFile(site.config, config.replace(/^( +)tls:\n/m, "$&$1  issue: { ca: tls }\n"));
    await site.becomes("n1", "n2", "n3", "n4");
    await lab.must(
      "n3",
      `grep -q caller.crt ${ENV_FILE} && openssl verify -CAfile ${TLS.ca} ${DIR}/caller.crt`,
    );
  });
}

for (const etcd of rotating(["3.7", "3.5"])) {
  furtherTest(
    `etcd ${etcd} with separate client certificates and restrictions is repaired and grows`,
    (test) => play(etcd, test),
  );
}
