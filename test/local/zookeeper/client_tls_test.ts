/** Tests servers that require TLS from clients: how Quorate queries them, and which settings it writes. */
import assert from "node:assert/strict";
import { firstSettings } from "../../../plugins/zookeeper/settings/drift.ts";
import { serverLine, serverSpec } from "../../../plugins/zookeeper/options.ts";
import { readPeers } from "../../../plugins/zookeeper/check/peers.ts";
import { shellOf } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { target } from "../../unit/core_samples.ts";
import { Host } from "../../unit/node/host.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";

const secure = { ...options, clientTls: true, clientPort: 2281 };

/**
 * Returns a host whose fake openssl prints `says`, writes `trouble` to standard error, and exits with `code`.
 */
function hostWith(says: string, trouble = "", code = 0): Host {
  const host = new Host();
  host.program(
    "openssl",
    `echo "$*" >>${host.path("asked")}; cat >>${host.path("asked")}
printf '${says}'; echo '${trouble}' >&2; exit ${code}`,
  );
  host.write("etc/own.pem", "-----BEGIN CERTIFICATE-----\n");
  host.write("etc/ca.jks", "other");
  host.write(
    "etc/zoo.cfg",
    `ssl.keyStore.location = /none\nssl.keyStore.location = ${
      host.path("etc/own.pem")
    }\nssl.trustStore.location=${host.path("etc/own.pem")}\n`,
  );
  return host;
}
const run = (host: Host, text: string) =>
  host.sh(`${nodeShell}\n${shellOf({ ...secure, config: host.path("etc/zoo.cfg") })}\n${text}\n`);

Deno.test("a server is asked with the key and the CA that its own zoo.cfg names", async () => {
  await using host = hostWith("Mode: leader");
  assert.deepEqual([(await run(host, "zk_word fd00::1 2281 srvr")).out], ["Mode: leader"]);
  const pem = host.path("etc/own.pem");
  const asked = host.read("asked");
  assert.match(asked, /-verify_return_error -partial_chain -connect \[fd00::1\]:2281 /);
  assert.ok(asked.includes(`-CAfile ${pem} -cert ${pem} -key ${pem}\nsrvr`), asked);
  assert.match((await run(host, "zk_tls_flags")).out, /-Dzookeeper.client.secure=true .*trustStore.type=PEM/);
  assert.equal(
    (await run(host, "zk_replaying=yes; zk_tls_flags")).out,
    "",
    "a replay is nobody else's to reach",
  );
});

Deno.test("a TLS disconnect after a session is ignored, and every other TLS error is reported", async () => {
  await using ends = hostWith(
    "all",
    "error:0A000126:SSL routines:ssl3_read_n:unexpected eof while reading",
    1,
  );
  const { code, out, err } = await run(ends, "zk_word a 2281 srvr");
  assert.deepEqual([code, out, err], [0, "all", ""]);
  await using refuses = hostWith("", "BIO_connect:Connection refused", 1);
  const refused = await run(refuses, "zk_word a 2281 srvr");
  assert.equal(refused.code, 1);
  assert.match(refused.err, /Connection refused/);
  refuses.write("etc/zoo.cfg", `ssl.keyStore.location=${refuses.path("etc/ca.jks")}\n`);
  const foreign = await run(refuses, "zk_word a 2281 srvr");
  assert.equal(foreign.code, 3);
  assert.match(foreign.err, /ssl\.keyStore\.location in .* names no PEM file: .*ca\.jks/);
});

Deno.test("a TLS-only server joins by a full reconfig, because ZooKeeper cannot add it incrementally", async () => {
  await using host = new Host();
  host.write("etc/zoo.cfg", "");
  const record = "\\001server.1=a:1:2:participant\\nserver.4=d:1:2:observer\\nversion=7\\n";
  const add = (id: number, role: string) =>
    run(host, `zk_session() { printf '${record}'; }\nzk_add 7 ${id} d:1:2:${role}`);
  assert.equal(
    (await add(4, "participant")).out,
    "reconfig -v 7 -members server.1=a:1:2:participant,server.4=d:1:2:participant\n",
  );
});

Deno.test("an old static list in /quorate does not add removed servers again", async () => {
  await using host = new Host();
  host.write("etc/zoo.cfg", "");
  const old = "name 3 server.1=a:1:2:participant server.3=c:1:2:participant";
  const record = `\\0${old}\\0 server.1=a:1:2:participant\\nserver.2=b:1:2:participant\\nversion=7\\0`;
  const { out } = await run(
    host,
    `zk_session() { printf '${record}'; }\nzk_add 7 4 d:1:2:observer; zk_role 3; zk_role 1`,
  );
  assert.equal(
    out,
    "reconfig -v 7 -members server.1=a:1:2:participant,server.2=b:1:2:participant,server.4=d:1:2:observer\nparticipant\n",
  );
});

Deno.test("a server that hangs up on TLS without an answer is not proven to be without a majority", async () => {
  const [member] = sampleCluster({ ...target("n1"), nodes: nodes.slice(0, 1) }, nodes.slice(0, 1)).members;
  assert.ok(member);
  const eof = "SSL routines:ssl3_read_n:unexpected eof while reading";
  for (const [says, trouble, code] of [["", eof, 1], ["", "", 0]] as const) {
    await using host = hostWith(says, trouble, code);
    const asked = await run(host, `asking=${host.path("peer")}; zk_read a 2281`);
    assert.match(asked.err, /hung up without an answer/);
    assert.deepEqual(readPeers({ [`peer.${member.id}`]: asked }, [member]), { [member.id]: "unknown" });
  }
  await using answers = hostWith("all", eof, 1);
  const { code, out } = await run(answers, `asking=${answers.path("peer")}; zk_read a 2281`);
  assert.deepEqual([code, out], [0, "616c6c"]);
});

Deno.test("only a server's first TLS answer gets a longer timeout, so that the check ends in time", async () => {
  await using host = new Host();
  const ask = (at: string, seconds: number) => `zk_patience ${at} ${seconds}; echo $zk_seconds`;
  const { out } = await run(host, [ask("a 1", 2), ask("a 1", 3), ask("b 1", 3), ask("a 1", 2)].join("\n"));
  assert.equal(out, "5\n3\n6\n2\n");
});

Deno.test("the server lists of a TLS-only ensemble open no plaintext client port", () => {
  const [n1] = nodes;
  assert.ok(n1);
  assert.equal(serverSpec(n1, "participant", secure), "10.90.132.11:2888:3888:participant");
  const [member] = sampleCluster({ ...target("n1"), nodes: [n1] }, [n1]).members;
  assert.ok(member);
  assert.equal(
    serverLine({ ...member, id: "1", peerUrls: ["a:2888:3888"], clientUrls: ["a:2281"] }, secure),
    "server.1=a:2888:3888:participant",
  );
  for (const membership of ["static", "dynamic"]) {
    const { clientPort, secureClientPort } = firstSettings({ ...secure, membership });
    assert.deepEqual([clientPort, secureClientPort], [undefined, "2281"]);
  }
});

// https://github.com/confluentinc/cp-ansible/issues/1018
Deno.test("a server that asks for no certificate needs no key, and is verified with a JKS trust store", async () => {
  await using host = new Host();
  host.program("openssl", `echo "$*"; cat /dev/fd/4`);
  const store = host.path("etc/ca.jks");
  host.write(
    "etc/zoo.cfg",
    `ssl.clientAuth=none\nssl.keyStore.location=/own.jks\nssl.trustStore.location=${store}\n`,
  );
  // Build a key store whose alias looks like an entry type, with two entries of three bytes each.
  const entry = (byte: string): string => `\\0\\005X.509\\0\\0\\0\\003\\060\\202${byte}`;
  await host.sh(`printf '\\376\\355\\376\\355 X.509 alias ${entry("a")} ${entry("b")} digest' >${store}`);
  const { out } = await run(host, "zk_word a 2281 srvr");
  assert.match(out, /-verify_return_error .* -CAfile \/dev\/fd\/4\n/);
  assert.deepEqual(out.match(/(?<=BEGIN CERTIFICATE-----\n).*/g), ["MIJh", "MIJi"]);
  assert.doesNotMatch((await run(host, "zk_tls_flags")).out, /keyStore/);
  host.write("etc/ca.jks", "");
  host.program("openssl", "exit 1");
  assert.equal((await run(host, "zk_word a 2281 srvr")).code, 3, "no connection without verification");
});
