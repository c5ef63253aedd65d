/** Every TLS check presents the whole chain: the server here knows only the root, and the client has an intermediate CA. */
import assert from "node:assert/strict";
import { askingShell } from "../../../plugins/etcd/check/check.ts";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellOf } from "../../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import certificates from "../../../src/playbook/certificates.sh" with { type: "text" };
import { etcdOptions } from "../../sim/subject.ts";
import { Host } from "../../unit/node/host.ts";

const PKI = `set -e
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes" ca="-addext basicConstraints=critical,CA:TRUE"
leaf="-addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1"
openssl req -x509 $new -keyout root.key -out root.crt -subj /CN=root $ca
openssl req -x509 -CA root.crt -CAkey root.key $new -keyout issuing.key -out issuing.crt -subj /CN=issuing $ca
openssl req -x509 -CA root.crt -CAkey root.key $new -keyout server.key -out server.crt -subj /CN=server $leaf
openssl req -x509 -CA issuing.crt -CAkey issuing.key $new -keyout own.key -out own.crt -subj /CN=own $leaf
cat own.key own.crt >leaf.pem
cat leaf.pem issuing.crt >chain.pem
`;

/** Runs shell text in a folder with these certificates. `$at` is the server's address, and `$pem` the client's file. */
async function pki() {
  const host = new Host();
  const made = await host.sh(`cd ${host.root}\n${PKI}`);
  assert.equal(made.code, 0, made.err);
  const free = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = free.addr;
  free.close();
  const args = `s_server -accept 127.0.0.1:${port} -cert server.crt -key server.key -CAfile root.crt ` +
    "-verify_return_error -Verify 2 -HTTP";
  const answer =
    'HTTP/1.0 200 OK\r\n\r\n[{"id":1,"peerURLs":["https://a:2380"],"clientURLs":["https://a:2379"]}]';
  for (const file of ["version", "members"]) host.write(file, answer);
  const server = new Deno.Command("openssl", {
    args: args.split(" "),
    cwd: host.root,
    stdout: "piped",
    stderr: "null",
  }).spawn();
  const reader = server.stdout.getReader();
  await reader.read();
  return {
    run(pem: string, command: string, shell: string) {
      host.write("zoo.cfg", `ssl.keyStore.location=${pem}\nssl.trustStore.location=root.crt\n`);
      const start = `cd ${host.root}; at=127.0.0.1:${port} pem=${pem}`;
      return host.sh(`${shellFor(command, shell)}\n${start}\n${command}\n`);
    },
    async [Symbol.asyncDispose]() {
      server.kill("SIGKILL");
      await reader.cancel();
      await server.status;
      await host[Symbol.asyncDispose]();
    },
  };
}

/** Each command succeeds only if the server has accepted the client's certificate. */
const checks: Readonly<Record<string, readonly [command: string, shell: string]>> = {
  "etcd's preflight": [
    `etcd_url=https://$at peer_ca=root.crt peer_cert=$pem peer_key=$pem
    said=$(etcd_trusted) && [ -z "$said" ]`,
    etcdShell,
  ],
  "etcd's switch to TLS": ['etcd_tls_calls root.crt "$pem" "$pem" "https://$at"', etcdShell],
  "etcd's node check": [
    `${askingShell(etcdOptions)}
    ETCDCTL_CACERT=root.crt ETCDCTL_CERT=$pem ETCDCTL_KEY=$pem
    export ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
    etcd_voters "https://$at" | grep -q a:2379`,
    etcdShell,
  ],
  "ZooKeeper's node check": [
    `zk_talk 127.0.0.1 "\${at#*:}" 2 'GET /version HTTP/1.0\\r\\n\\r\\n' | grep -q '200 OK'`,
    shellOf({ clientTls: true, config: "zoo.cfg" }),
  ],
  "the test of a renewed certificate": [
    'certs_connect "$at" server.crt root.crt "$pem" "$pem" http',
    certificates,
  ],
};

for (const [name, [command, shell]] of Object.entries(checks)) {
  Deno.test(`${name} presents the intermediate CA of its certificate`, async () => {
    await using site = await pki();
    const whole = await site.run("chain.pem", command, shell);
    assert.equal(whole.code, 0, whole.err);
    assert.notEqual((await site.run("leaf.pem", command, shell)).code, 0, "the server needs the chain");
  });
}
