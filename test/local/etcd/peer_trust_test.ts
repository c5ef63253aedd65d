/** Tests whether a joining node and the members trust each other. test/lab/etcd_peer_trust_test.ts does that with etcd. */
import assert from "node:assert/strict";
import { etcdCertificates } from "../../../plugins/etcd/certs/files.ts";
import { callerOn, etcdHandshake } from "../../../plugins/etcd/certs/peer_trust.ts";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import handshakeShell from "../../../src/features/diagnosis/requirements/handshake.sh" with { type: "text" };
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { cluster, target } from "../../unit/core_samples.ts";
import { options } from "../../unit/etcd/options.ts";
import { Host } from "../../unit/node/host.ts";

/** A CA, and one certificate that is valid only for a server, and one only for a client. */
const PKI = `set -e
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -keyout ca.key -out ca.crt -subj /CN=ca
for usage in server client; do
  openssl req -x509 -CA ca.crt -CAkey ca.key $new -keyout $usage.key -out $usage.crt -subj /CN=member \\
    -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=\${usage}Auth
done`;
const SEPARATE = "caller_cert=client.crt caller_key=client.key";

async function hostWithCertificates(): Promise<Host> {
  const host = new Host();
  const { code, err } = await host.sh(`cd ${host.root}\n${PKI}\n`);
  assert.equal(code, 0, err);
  return host;
}

/** A member that requires a client certificate, as etcd does. */
async function strictMember(host: Host): Promise<{ readonly port: number } & AsyncDisposable> {
  const free = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = free.addr;
  free.close();
  const args = `s_server -accept 127.0.0.1:${port} -cert server.crt -key server.key -CAfile ca.crt ` +
    "-verify_return_error -Verify 1 -www";
  const command = new Deno.Command("openssl", {
    args: args.split(" "),
    cwd: host.root,
    stdout: "piped",
    stderr: "null",
  });
  const server = command.spawn();
  const reader = server.stdout.getReader();
  await reader.read();
  return {
    port,
    async [Symbol.asyncDispose]() {
      server.kill("SIGKILL");
      await reader.cancel();
      await server.status;
    },
  };
}

/** A member that completes each handshake, and then closes the connection or never answers. */
function memberThat(host: Host, does: "closes" | "hangs"): { readonly port: number } & AsyncDisposable {
  const files = { cert: host.read("server.crt"), key: host.read("server.key") };
  const listener = Deno.listenTls({ hostname: "127.0.0.1", port: 0, ...files });
  async function serve(): Promise<void> {
    for await (using connection of listener) {
      // The test for an open port makes no handshake.
      const hasShaken = await connection.handshake().then(() => true, () => false);
      const buffer = new Uint8Array(1024);
      while (hasShaken && does === "hangs" && await connection.read(buffer).catch(() => null) !== null);
    }
  }
  const served = serve();
  return {
    port: listener.addr.port,
    async [Symbol.asyncDispose]() {
      listener.close();
      await served;
    },
  };
}

const urlOf = ({ port }: { readonly port: number }): string => `https://127.0.0.1:${port}`;
const runOn = (host: Host, command: string) =>
  host.sh(`${nodeShell}\n${etcdShell}\n${handshakeShell}\ncd ${host.root}\n${command}\n`);
const joins = (host: Host, peers: string, variables = SEPARATE) =>
  runOn(
    host,
    `node=n4 peers='${peers}' peer_ca=ca.crt peer_cert=server.crt peer_key=server.key ${variables}\netcd_reaches_one`,
  );

const tls = { ca: "ca.crt", cert: "server.crt", key: "server.key", clientCertAuth: true };
const flagsFor = (folder: string): NodeFacts["settings"] => ({
  "--peer-client-cert-file": `${folder}/client.crt`,
  "--peer-client-key-file": `${folder}/client.key`,
});
function factsWith(settings: NodeFacts["settings"], installed = "3.5.30"): NodeFacts {
  const { n1 } =
    cluster(target("n1"), "n1", { nodes: { n1: { settings, installed, view: undefined } } }).nodes;
  return n1 ?? assert.fail("no facts");
}

Deno.test("a join and the diagnosis connect with the separate client certificate, if etcd has one", async () => {
  await using host = await hostWithCertificates();
  await using member = await strictMember(host);
  const separate = await joins(host, urlOf(member));
  assert.deepEqual([separate.code, separate.out], [0, ""], separate.err);
  const without = await joins(host, urlOf(member), "");
  assert.match(without.err, /do not trust each other.*\n.*clientAuth.*peer-client-cert-file/);

  const handshake = (settings: NodeFacts["settings"]) =>
    runOn(
      host,
      etcdHandshake({ ...options, tls })(factsWith(settings), `127.0.0.1:${member.port}`) ?? "exit 9",
    );
  assert.equal((await handshake(flagsFor(host.root))).code, 0);
  assert.match((await handshake({})).err, /its usage lacks clientAuth/);
});

Deno.test("the separate client certificate is the one that etcd gets, and its expiry is watched", () => {
  const env = { ETCD_PEER_CLIENT_CERT_FILE: "/written.crt", ETCD_PEER_CLIENT_KEY_FILE: "/written.key" };
  const certOf = (facts: NodeFacts): string | undefined => callerOn(facts, { ...options, tls }, env)?.cert;
  assert.equal(certOf(factsWith({})), "/written.crt");
  assert.equal(certOf(factsWith(flagsFor("/pki"))), "/pki/client.crt");
  assert.equal(certOf(factsWith({ "--config-file": "/etcd.yaml" })), "server.crt");
  assert.equal(certOf(factsWith({}, "3.4.23")), "server.crt");
  assert.ok(etcdCertificates({ ...options, tls, env })?.leaves.some(({ cert }) => cert === "/written.crt"));
});

Deno.test("a rejected certificate is refused with the wording of any OpenSSL", async () => {
  await using host = await hostWithCertificates();
  await using member = await strictMember(host);
  // The errors of OpenSSL 3.0.19 and 3.5, from an etcd with --peer-cert-allowed-cn.
  for (const protocol of ["sslv3", "ssl/tls"]) {
    const error =
      `40C7:error:0A000412:SSL routines:ssl3_read_bytes:${protocol} alert bad certificate:record.c:918:SSL alert number 42`;
    const client = `quorate_exec_tls() { echo '${error}' >&2; exit 1; }`;
    const { code, err } = await joins(host, urlOf(member), `${SEPARATE}\n${client}`);
    assert.equal(code, 1);
    assert.match(err, /do not trust each other \(bad certificate\).*\n.*peer-cert-allowed-cn/);
  }
});

Deno.test("every member must accept a joining node, at one of its URLs", async () => {
  await using host = await hostWithCertificates();
  await using accepting = await strictMember(host);
  await using closing = memberThat(host, "closes");
  const { code, err } = await joins(host, `${urlOf(accepting)},${urlOf(closing)}`);
  assert.equal(code, 1);
  assert.match(err, new RegExp(`:${closing.port} .*closed after the handshake.*\\n.*peer-crl-file`));
  assert.equal((await joins(host, `${urlOf(closing)}|${urlOf(accepting)}`)).code, 0);
});

Deno.test("a member that does not answer after the handshake is no reason to refuse", async () => {
  await using host = await hostWithCertificates();
  await using member = memberThat(host, "hangs");
  const { code, out } = await joins(host, urlOf(member));
  assert.equal(code, 0);
  assert.match(out, /did not answer n4/);
});

Deno.test("a learner that closes a voter's connection fails the check before its promotion", async () => {
  await using host = await hostWithCertificates();
  await using accepting = await strictMember(host);
  await using closing = memberThat(host, "closes");
  const check = (url: string) => runOn(host, `etcd_accepts n1 ${url} ca.crt client.crt client.key 127.0.0.1`);
  const accepted = await check(urlOf(accepting));
  assert.deepEqual([accepted.code, accepted.out], [0, ""], accepted.err);
  const { code, err } = await check(urlOf(closing));
  assert.equal(code, 1);
  assert.match(err, /n1 cannot connect to the learner.*gets no vote/);
});
