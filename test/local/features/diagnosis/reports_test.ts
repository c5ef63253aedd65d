/** Public reports whose cause was hidden, cut out, or ranked below noise. */
import assert from "node:assert/strict";
import { differencesOf } from "../../../../src/features/diagnosis/differences.ts";
import { laterEditsOf } from "../../../../src/features/diagnosis/events.ts";
import functions from "../../../../src/features/diagnosis/gather.sh" with { type: "text" };
import type { Gathered } from "../../../../src/features/diagnosis/gather.ts";
import { hostStateOf } from "../../../../src/features/diagnosis/host_state.ts";
import { quotesOf } from "../../../../src/features/diagnosis/logs.ts";
import { Secrets } from "../../../../src/features/diagnosis/secrets.ts";
import { terse } from "../../../../src/playbook/dsl/render.ts";
import { Host } from "../../../unit/node/host.ts";
import {
  type Answers,
  differences,
  host,
  journal,
  NOW_MS,
  settings,
} from "../../../unit/features/diagnosis/answers.ts";

const quotes = (answers: Answers, secrets = new Secrets([])): readonly string[] =>
  quotesOf(host(3, answers), [], { process: "kv" }, secrets).map(({ text }) => text);

Deno.test("quotesOf() ranks the errors of a shutdown below the line that has caused it", () => {
  const log = journal(
    "kv[7]: WARN the member has been removed",
    ...Array(4).fill("kv[7]: FATAL listener failed"),
    "kv[7]: java.io.IOException: closed",
  );
  const service = {
    process: "kv",
    fatalLine: () => ({ line: "the member has been removed", damaged: false }),
  };
  const [first] = quotesOf(host(3, log), [], service, new Secrets([]));
  assert.match(first?.text ?? "", /has been removed/);
});

/** Returns the differences between a host and its peers, when the peers are unhealthy too. */
function inOutage(own: Gathered, peers: readonly Gathered[], errors = ""): readonly string[] {
  const stateOf = (one: Gathered) => hostStateOf(one, new Secrets([]));
  return differencesOf({
    own: stateOf(own),
    peers: peers.map(stateOf),
    isOutage: true,
    errors,
    nowMs: NOW_MS,
  })
    .map(({ text }) => text);
}

/** The host with a process that started a minute ago. */
const running = (one: Gathered): Gathered => ({
  ...one,
  pid: "7",
  facts: { ...one.facts, activity: { run: "7@1", workBytes: 0, memoryBytes: 0, ageMs: 60_000 } },
});
const stat = (path: string, ageS: number, type = "regular file"): string =>
  `${path}|kv:kv|644|${type}|1|${NOW_MS / 1000 - ageS}|${NOW_MS / 1000 - ageS}`;

// https://github.com/bitnami/containers/issues/71831
Deno.test("the fatal error comes first although a flood follows it, and the flood is quoted once", async () => {
  const flood = Array.from({ length: 400 }, (_, at) => [
    `kv[7]: ERROR Request ${at % 2 ? "Vote" : "Fetch"}(id=${at}) failed`,
    "kv[7]: org.example.LoginException: no handshake",
    "kv[7]:         at org.example.Peer.send(Peer.java:1)",
    "kv[7]: Caused by: org.example.TlsException: fatal alert",
  ]).flat();
  const [, ...lines] = journal(
    "systemd[1]: Started kv.service.",
    "kv[7]: ERROR Fatal error during startup",
    "kv[7]: org.example.ConfigException: the key usage does not permit a client",
    ...flood,
    "kv[7]: ERROR the shutdown failed",
  ).logs?.replaceAll(/^(\d+)\.0/gm, (_, seconds) => `${NOW_MS / 1000}.${seconds}`).split("\n") ?? [];
  await using node = new Host();
  node.program(
    "journalctl",
    `case "$*" in *" -r "*) tac ${node.write("log", `${lines.join("\n")}\n`)} ;; esac\n`,
  );
  const { out } = await node.sh(`${terse(functions)}has_unit=yes unit=kv.service; : >.paths; diagnosis_logs`);
  assert.deepEqual(quotes({ logs: out }), [
    "it logs: ConfigException: the key usage does not permit a client (ERROR Fatal error during startup)",
    "it logs: LoginException: no handshake: TlsException: fatal alert (ERROR Request Vote(id=399) failed)",
    "it logs: ERROR the shutdown failed",
  ]);
});

// https://github.com/bitnami/containers/issues/52253
Deno.test("errors with the same innermost cause are quoted once, also beside the plugin's fatal line", () => {
  const own = host(
    3,
    journal(
      "kv[7]: ERROR cannot handle a vote",
      "kv[7]: a.NotReadyException",
      "kv[7]: ERROR a fatal error while waiting",
      "kv[7]: a.CancelException",
      "kv[7]: ERROR fatal error during startup",
      "kv[7]: a.RuntimeException: no start",
      "kv[7]: Caused by: a.CancelException",
    ),
  );
  const line = "RuntimeException: no start: CancelException";
  for (const service of [{}, { fatalLine: () => ({ line, damaged: false }) }]) {
    assert.deepEqual(
      quotesOf(own, [], { process: "kv", ...service }, new Secrets([])).map(({ text }) =>
        text.replace(/ \(.*/, "")
      ),
      [`it logs: ${line}`, "it logs: NotReadyException"],
    );
  }
});

/** Made by openssl, for 10.0.0.3 and only for servers. */
const SERVER_ONLY = `-----BEGIN CERTIFICATE-----
MIIBlzCCAT2gAwIBAgIUCMvThPAmPa+WfG1e00aAJ48beJowCgYIKoZIzj0EAwIw
DTELMAkGA1UEAwwCbjMwIBcNMjYxMjMxMDk0NzIwWhgPMjEyNjEyMDcwOTQ3MjBa
MA0xCzAJBgNVBAMMAm4zMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAElk1eNSr4
JG/tpo55+2lNnPJ8cyAD02mIHDC8L1Sp2LmUymd+8MjYPmk296KoxI1aJZMr2Lgm
o7nDXi5qkH0I4qN5MHcwHQYDVR0OBBYEFByYx+sFHZEJ3S+uxHFclW5Dz4NXMB8G
A1UdIwQYMBaAFByYx+sFHZEJ3S+uxHFclW5Dz4NXMA8GA1UdEwEB/wQFMAMBAf8w
DwYDVR0RBAgwBocECgAAAzATBgNVHSUEDDAKBggrBgEFBQcDATAKBggqhkjOPQQD
AgNIADBFAiBo+kgDzRQQro/ABXL+NmR4SqJiWyDOea9rdYrmbxxD9gIhAKI8SlK3
KcBIH4JHNAeXN4c1t34E1uDoneSDxs2pYsEJ
-----END CERTIFICATE-----`;

// https://github.com/bitnami/containers/issues/71831
Deno.test("a certificate's limited usage is evidence only if the member complains about a usage", () => {
  const own = host(3, { certificates: `@@ /pki/n.pem\n${SERVER_ONLY}` });
  assert.deepEqual(
    inOutage(own, [], "Extended key usage does not permit use for TLS client authentication"),
    [
      "certificate usage of /pki/n.pem is limited: its extended key usage lacks clientAuth",
    ],
  );
  assert.deepEqual(inOutage(own, [], "no space left on device"), []);
});

Deno.test("a password that follows its user name without a blank is removed from a quote", () => {
  for (const separator of ",;&") {
    const secrets = new Secrets([]);
    secrets.value("APP_CREDENTIALS", `username=robert${separator}password=hunter2`);
    assert.equal(secrets.scrub("robert has sent hunter2"), "robert has sent (hidden)");
  }
});

// https://github.com/bitnami/containers/issues/52253
// https://github.com/bitnami/containers/issues/23237
Deno.test("a long line keeps the refused principal and the type of the request, but no password", () => {
  const secrets = new Secrets([]);
  secrets.value("sasl.jaas.config", 'a.b.Login required username="controller" password="hunter2";');
  const header =
    "Header(apiKey=VOTE, apiVersion=2, clientId=raft-client-2, correlationId=5, headerVersion=2)";
  const [quote = ""] = quotes(
    journal(
      `kv[7]: ERROR Unexpected error with hunter2 in request ${header} -- Vote(voterId=1, topics=[Topic(name='metadata', ` +
        `partitions=[Partition(index=0, epoch=1, lastOffset=85, preVote=true)])]) with context Context(header=${header}, ` +
        "connectionId='10.0.0.3:9093-10.0.0.2:5000-1', principal=User:controller, protocol=PLAINTEXT, " +
        "client=Client(software=java, version=4.4.0), privileged=false, serde=Optional[a.b.Builder@2194cbd5])",
      "kv[7]: org.example.NotReadyException",
    ),
    secrets,
  );
  assert.match(
    quote,
    /^it logs: NotReadyException .*with \(hidden\) .*apiKey=VOTE.*principal=User:controller/,
  );
  assert.ok(quote.length < 300, quote);
  assert.equal(secrets.scrub("apiKey=ABCDEF, user=x"), "apiKey=(hidden), user=x");
});

// https://github.com/bitnami/containers/issues/41415
// https://github.com/bitnami/containers/issues/67247
Deno.test("a public value is shown only if both its name and its form fit", () => {
  const PUBLIC = {
    "sasl.mechanism.controller.protocol": "SCRAM-SHA-256",
    "super.users": "User:admin;User:CN=n1,O=site",
    "directory.id": "NuLKj3aQR0-mW1x_8yTq2w",
    "ssl.client.auth": "required",
    "controller.quorum.voters": "0@kafka-0:9093,1@kafka-1:9093",
  };
  for (const [name, value] of Object.entries(PUBLIC)) {
    const secrets = new Secrets([]);
    assert.equal(secrets.value(name, value), value);
    assert.equal(secrets.scrub(`with ${value}`), `with ${value}`);
    for (const other of ["note", `${name}.password`]) assert.equal(secrets.value(other, value), "(hidden)");
    for (const secret of ["admin:hunter2", "admin:1234@n1:9093", "https://me:1234@n1:9093"]) {
      assert.equal(secrets.value(name, secret), "(hidden)", name);
    }
  }
});

// https://github.com/bitnami/charts/issues/32637
Deno.test("in an outage, a member's ids and its own state are no differences", () => {
  const member = (number: number, id = number) =>
    running(host(number, {
      ...settings(`node.id=${id}`, `tick=${number === 3 ? 5 : 100}`),
      files: `@@ named\n@@ data\n${stat("/srv/kv/vote", 1)}\n${stat("/srv/kv/id", 900)}
${stat("/srv/kv/checkpoint", 1, number === 3 ? "regular file" : "regular empty file")}`,
      checksums: `${number === 3 ? 1 : 2} 1 /srv/kv/vote\n${number} 1 /srv/kv/id`,
    }));
  const names = (...peers: readonly Gathered[]) =>
    inOutage(member(3), peers).map((one) => one.replace(/ is .*/, ""));
  assert.deepEqual(names(member(1)), ["setting tick"]);
  assert.deepEqual(names(member(1), member(2)), ["setting tick"]);
  assert.deepEqual(names(member(1), member(2, 1)).toSorted(), ["setting node.id", "setting tick"]);
});

// https://github.com/etcd-io/etcd/issues/4538
Deno.test("an inactive dependency of a stopped unit is evidence only if the unit requires it", () => {
  const unit = (state: string): Answers => ({
    state: `ActiveState=${state}\nRequires=srv.mount`,
    dependencies: ["srv.mount", "network-online.target"].map((id) => `Id=${id}\nActiveState=${state}`).join(
      "\n\n",
    ),
  });
  assert.deepEqual(differences(unit("inactive"), () => unit("active")), [
    "the dependency srv.mount is inactive (n1, n2: active)",
  ]);
});

// https://github.com/bitnami/bitnami-docker-zookeeper/issues/35
Deno.test("settings that were written after the start of the process are reported", () => {
  const edits = (ageS: number) =>
    laterEditsOf(
      running(host(3, { ...settings("tick=5"), files: `@@ named\n${stat("/etc/kv.conf", ageS)}` })),
    );
  assert.match(edits(10)[0]?.text ?? "", /^\/etc\/kv.conf was written after the process started/);
  assert.deepEqual(edits(60), []);
});

// https://github.com/31z4/zookeeper-docker/issues/14

// https://github.com/ceph/ceph-ansible/issues/7547
Deno.test("a blank line in a chain is no rule of the packet filter", () => {
  assert.deepEqual(differences({ filters: "INPUT: \nINPUT: drop" }, () => ({ filters: "" })), [
    'packet filter rule "INPUT: drop" is present (n1, n2: absent)',
  ]);
});

Deno.test("a lookup that runs out of time is not reported as an unknown name", async () => {
  await using node = new Host();
  node.program("getent", 'case $2 in slow) exit 124 ;; unknown) exit 2 ;; esac; echo "127.0.0.1 STREAM"\n');
  const { out } = await node.sh(`${terse(functions)}hosts='slow unknown known'; diagnosis_names`);
  assert.match(out, /^known\|127\.0\.0\.1 \|/m);
  assert.deepEqual(inOutage(host(3, { names: out }), []).toSorted(), [
    "the name slow is not resolved within 2 s: the resolver or the host is slow",
    "the name unknown is not resolved",
  ]);
});

Deno.test("an address is reported as missing from the interfaces only if the address is known", () => {
  const network = "@@ addr\n2: eth0 inet 10.0.0.9/24";
  const found = (answers: Answers) =>
    differences({ network, ...answers }, (number) => ({
      network: `@@ addr\n2: eth0 inet 10.0.0.${number}/24`,
      names: `10.0.0.${number}|10.0.0.${number}|`,
    }));
  assert.match(found({ names: "10.0.0.3|10.0.0.3|" }).join(), /on no interface/);
  assert.deepEqual(found({}), []);
});

// https://github.com/bitnami/containers/issues/67247
Deno.test("each of several missing settings is named", () => {
  const peers = [1, 2].map((n) => running(host(n, settings("port=1", "tick=5", "limit=9"))));
  assert.match(inOutage(running(host(3, settings("port=1"))), peers)[0]!, /^setting tick, limit are not set/);
});
