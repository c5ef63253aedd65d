import assert from "node:assert/strict";
import { gatewayShell } from "../../../plugins/etcd/check/gateway.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { askScript } from "../../../src/node/check.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { etcdComparison } from "../../../plugins/etcd/check/comparison.ts";
import { voterOn } from "../../unit/members.ts";
import { answered, n1 } from "../../unit/node/host.ts";
import { seeing } from "../../unit/etcd/sample_member.ts";
import { all, answer, first, healthy, log, members, read, status } from "./gateway_answers.ts";
import { EtcdHost, type Gateway } from "./host.ts";
import { detailsOf } from "../../../plugins/etcd/details.ts";

async function host(gateway?: Gateway): Promise<EtcdHost> {
  const made = new EtcdHost(healthy, gateway);
  made.write("data/member/wal/0000000000000001-0000000000000010.wal", log);
  // Replace `timeout`, because a query may exceed its deadline on a busy machine.
  made.program("timeout", `echo "$*" >>${made.path("arguments")}\nshift 3\nexec "$@"\n`);
  await made.run();
  return made;
}
const shown = ({ view }: NodeFacts) => [view?.identity, view?.linearizable, view?.local, view?.members];

Deno.test("a healthy member yields the same facts over HTTP as through etcdctl", async () => {
  await using short = await host(() => all);
  const facts = await short.look();
  assert.deepEqual(short.lines(), []);
  await using long = await host(() => "");
  assert.deepEqual(shown(facts), shown(await long.look()));
  assert.deepEqual([facts.view?.linearizable, facts.view?.members?.length, facts.view?.version], [
    "yes",
    3,
    "3.5.30",
  ]);
  assert.deepEqual(long.asked(), ["status", "alarm list", "get", "member list"]);
  // etcd answers the requests in order, so the member list is fetched after the linearizable read.
  const paths = [...(short.requests[0] ?? "").matchAll(/POST \/v3\/(\S+)/g)].map((m) => m[1]);
  assert.deepEqual(paths, [
    "maintenance/status",
    "maintenance/alarm",
    "maintenance/status",
    "kv/range",
    "cluster/member/list",
  ]);
});

Deno.test("no request waits for a leader, because that would delay a stop of the member", async () => {
  await using one = await host(() => all);
  await one.look();
  const requests = (one.requests[0] ?? "").split("POST ").slice(1);
  const needLeader = requests.map((request) => request.includes("\r\nGrpc-Metadata-hasleader: true\r\n"));
  assert.deepEqual(needLeader, [false, true, true, true, true]);
});

Deno.test("a learner reports its status over HTTP, although it serves nothing else", async () => {
  const refused = "HTTP/1.0 503 Service Unavailable\r\nContent-Length: 2\r\n\r\n{}";
  const itself = answer(status.replace(/\}$/, ',"isLearner":true}'));
  await using one = await host(() => itself + refused + refused);
  const { view } = await one.look();
  assert.deepEqual([one.lines(), view?.role, view?.local, view?.linearizable], [[], "learner", "yes", "no"]);
});

Deno.test("a long member list without Content-Length is read to the end of the connection", async () => {
  await using one = await host(() => first + answer(read) + answer(members, ""));
  const { view } = await one.look();
  assert.deepEqual([one.lines(), view?.members?.length], [[], 3]);
});

Deno.test("Content-Length is counted in bytes, whatever the members' names and the node's locale", async () => {
  const named = members.replace(/"name":"[^"]*"/, '"name":"é1"');
  const length = new TextEncoder().encode(named).length;
  await using one = await host(() => first + answer(read) + answer(named, `Content-Length: ${length}\r\n`));
  one.program("timeout", 'export LC_ALL=C.UTF-8\nshift 3\nexec "$@"\n');
  const { view } = await one.look();
  assert.deepEqual([one.lines(), view?.members?.some((m) => m.name === "é1")], [[], true]);
});

const bad: Readonly<Record<string, Gateway>> = {
  "an error page": () => "HTTP/1.0 502 Bad Gateway\r\nContent-Type: text/html\r\n\r\n<h1>502</h1>",
  "an error page that says that all is well": () => answer("<h1>It works!</h1>"),
  "a gateway that is switched off": () => "HTTP/1.0 404 Not Found\r\nContent-Length: 9\r\n\r\nnot found",
  "a port that speaks something else": () => "\0\0\x06\x04\0\0\0\0\0\0\x05\0\0@\0",
  "no answer": () => "",
  "half a status": () => all.slice(0, 150),
  "a status alone": () => answer(status),
  "half a list": () => all.slice(0, -10),
  "half a list without a length": () =>
    first + answer(read) + answer(members.slice(0, members.indexOf("},{")), ""),
  "an answer of another member": () => all.replaceAll("14139728114674954106", "14139728114674954107"),
  "an answer of another cluster": () => all.replaceAll("902288316475512751", "902288316475512752"),
  "a read that another member answers": () =>
    first + answer(read.replace("14139728114674954106", "13475947448177645115")) + answer(members),
  "a member without a leader": () =>
    answer(status.replace(/"leader":"\d+",/, "")) + all.slice(answer(status).length),
};
for (const [name, gateway] of Object.entries(bad)) {
  Deno.test(`the check falls back from HTTP to etcdctl for ${name}`, async () => {
    await using one = await host(gateway);
    const { view } = await one.look();
    assert.deepEqual(one.asked(), ["status", "alarm list", "get", "member list"]);
    assert.deepEqual([view?.linearizable, view?.local, view?.members?.length], ["yes", "yes", 3]);
  });
}

Deno.test("an HTTP answer is not trusted if the disk names no member", async () => {
  await using one = await host(() => all);
  Deno.removeSync(one.path("data"), { recursive: true });
  const { view } = await one.look();
  assert.deepEqual([one.asked().length, view?.identity?.memberId], [4, "c43a67ce07cdef7a"]);
});

Deno.test("the fallback to etcdctl is reported in verbose output", async () => {
  const off = "HTTP/1.0 404 Not Found\r\nContent-Length: 9\r\n\r\nnot found";
  await using one = await host(() => off);
  const { notices } = await one.look();
  assert.deepEqual(notices.filter((n) => n.minor), [{
    code: "tool",
    certainty: "proven",
    text: "Quorate uses etcdctl, because etcd does not answer over HTTP: HTTP/1.0 404 Not Found",
    minor: true,
  }]);
  await using other = await host(() => all);
  assert.deepEqual((await other.look()).notices.filter((n) => n.minor), []);
});

Deno.test("the check uses etcdctl if bash is missing or cannot connect", async () => {
  for (
    const program of [
      "exit 127\n",
      "echo 'bash: /dev/tcp: No such file or directory' >&2; exit 1\n",
      "sleep 9\n",
    ]
  ) {
    await using one = await host(() => all);
    one.program("bash", program);
    Deno.removeSync(one.path("bin/timeout"));
    const { view } = await one.look();
    assert.deepEqual([one.asked().length, one.requests.length, view?.linearizable], [4, 0, "yes"], program);
  }
});

Deno.test("a password is sent once over HTTP, and appears in no process's arguments", async () => {
  const gateway: Gateway = (requests) =>
    requests.includes("auth/authenticate") ? answer('{"header":{},"token":"secret.7"}') : all;
  await using one = await host(gateway);
  const ctlEnv = one.write("etc/ctl.env", `ETCDCTL_USER='root:p"w\\ :x'\n`);
  const { view } = await one.look({ ...one.options(), ctlEnv });
  assert.deepEqual([one.lines(), view?.linearizable], [[], "yes"]);
  const [login = "", asked = "", ...more] = one.requests;
  assert.ok(login.endsWith(JSON.stringify({ name: "root", password: 'p"w\\ :x' })), login);
  assert.equal([...asked.matchAll(/\r\nAuthorization: secret\.7\r\n/g)].length, 5);
  assert.deepEqual(more, []);
  assert.doesNotMatch(one.read("arguments"), /p"w|secret/);
});

Deno.test("the check detects authentication by certificate, and falls back to etcdctl", async () => {
  const refused = 'HTTP/1.0 400 Bad Request\r\n\r\n{"error":"etcdserver: user name is empty","code":3}';
  // Before 3.5.28, etcd returned the status without authentication.
  for (const said of [refused, first + refused]) {
    await using one = await host(() => said);
    const { details, view } = await one.look();
    assert.deepEqual([detailsOf({ details }).passwords, view?.linearizable, one.asked().length], [
      true,
      "yes",
      4,
    ]);
  }
  await using off = await host(() => all);
  assert.equal(detailsOf(await off.look()).passwords, undefined);
});

Deno.test("a configured password does no harm while authentication is off", async () => {
  const off = 'HTTP/1.0 400 Bad Request\r\n\r\n{"error":"etcdserver: authentication is not enabled"}';
  await using one = await host((requests) => requests.includes("auth/authenticate") ? off : all);
  const ctlEnv = one.write("etc/ctl.env", "ETCDCTL_USER=root\nETCDCTL_PASSWORD=pw\n");
  await one.look({ ...one.options(), ctlEnv });
  assert.deepEqual([one.lines(), one.requests.length], [[], 2]);
});

Deno.test("a learner that lets nobody log in is asked with the token of a voter, its own node's or another's", async () => {
  const itself = status.replace(/\}$/, ',"isLearner":true}');
  const refuses =
    'HTTP/1.0 503 Service Unavailable\r\n\r\n{"error":"etcdserver: rpc not supported for learner"}';
  await using voter = await host(() => answer('{"header":{},"token":"voters.7"}'));
  await using one = await host((requests) =>
    requests.includes("Authorization: voters.7") ? answer(itself) : refuses
  );
  one.write("answers/status.code", "1");
  one.write("answers/status.err", "Error: etcdserver: rpc not supported for learner\n");
  const ctlEnv = voter.write("etc/ctl.env", "ETCDCTL_USER=root:pw\n");
  const options = { ...one.options(), ctlEnv };
  const members = [{
    id: "c43a67ce07cdef7a",
    name: "n2",
    role: "learner" as const,
    peerUrls: ["http://x:2380"],
    clientUrls: [`http://127.0.0.1:${one.port}`],
  }];
  const from = { ...n1, address: "127.0.0.1" };
  const s = one.service({ ...options, clientPort: voter.port });
  const { bytes } = await one.sh(askScript(s, s.askPeers(members, from)));
  assert.deepEqual(s.readPeers(readAsks(bytes, s) ?? {}, members), { c43a67ce07cdef7a: "yes" });
});

Deno.test("a learner gets its token at each voter's own port, also while other voters are down or silent", async () => {
  const refuses =
    'HTTP/1.0 503 Service Unavailable\r\n\r\n{"error":"etcdserver: rpc not supported for learner"}';
  const itself = status.replace(/\}$/, ',"isLearner":true}');
  await using voter = await host(() => answer('{"header":{},"token":"voters.7"}'));
  await using one = await host((requests) =>
    requests.includes("Authorization: voters.7") ? answer(itself) : refuses
  );
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const closed = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  closed.close();
  const program = one.write("gateway", gatewayShell);
  const ask = (...ports: readonly number[]) =>
    one.sh(
      `ETCDCTL_USER=root:pw bash -c "$(cat ${program})" - http://127.0.0.1:${one.port} '' ${
        ports.map((port) => `=http://127.0.0.1:${port}`)
      } ${one.port} </dev/null\n`,
    );
  assert.equal((await ask(closed.addr.port, silent.addr.port, voter.port)).out, `${itself}\n`);
  assert.match((await ask(closed.addr.port)).err, /needs the token of a voter, but none was given at http:/);
});

const MISDIRECTED = "HTTP/1.0 421 Misdirected Request\r\n\r\nDNS rebinding";
const onlyAs = (name: string, gateway: Gateway): Gateway => (requests) =>
  requests.includes(`\r\nHost: ${name}:`) ? gateway(requests) : MISDIRECTED;

Deno.test("the requests name a host of ETCD_HOST_WHITELIST, and go to ETCD_LISTEN_CLIENT_HTTP_URLS", async () => {
  await using http = await host(onlyAs("db.example", () => all));
  await using one = new EtcdHost(healthy, bad["a port that speaks something else"]);
  one.write("data/member/wal/0000000000000001-0000000000000010.wal", log);
  one.program("timeout", 'shift 3\nexec "$@"\n');
  await one.start({
    ETCD_DATA_DIR: one.path("data"),
    ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${one.port}`,
    ETCD_LISTEN_CLIENT_HTTP_URLS: `unix://http.sock:0,http://0.0.0.0:${http.port}`,
    ETCD_HOST_WHITELIST: "db.example,other",
  });
  const { view } = await one.look();
  assert.deepEqual([view?.linearizable, one.lines(), one.requests], ["yes", [], []]);
});

Deno.test("a voter is asked for a token at the learner's own HTTP port, under each name of its whitelist", async () => {
  await using voter = await host(onlyAs("second", () => answer('{"header":{},"token":"voters.7"}')));
  await using grpc = await host(bad["a port that speaks something else"]);
  const program = voter.write("gateway", gatewayShell);
  const ask = (variables: string) =>
    voter.sh(
      `ETCDCTL_USER=root:pw ${variables} bash -c "$(cat ${program})" - '' any-token =http://127.0.0.1:${grpc.port} </dev/null\n`,
    );
  const http = `etcd_http_urls=http://0.0.0.0:${voter.port}`;
  assert.equal((await ask(`${http} etcd_whitelist=first,second`)).code, 0);
  assert.match((await ask(`${http} etcd_whitelist=first`)).err, /none was given at http:\S+ http:/);
  assert.equal((await ask("etcd_whitelist=second")).code, 1);
});

Deno.test("the voters are read without waiting for the peer port to close the connection", async () => {
  await using one = new EtcdHost(healthy);
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const program = one.write("gateway", gatewayShell);
  const ran = one.sh(`bash ${program} http://127.0.0.1:${listener.addr.port} voters </dev/null\n`);
  using connection = await listener.accept();
  await connection.write(new TextEncoder().encode(answer(`${
    JSON.stringify([
      { id: 1, peerURLs: ["http://a:2180"], name: "a", clientURLs: ["http://a:2179"] },
      {
        id: 2,
        peerURLs: ["http://b:2280"],
        name: "b",
        clientURLs: ["https://front:2279/", "http://localhost:4001"],
      },
      { id: 3, peerURLs: ["http://c:2380"], isLearner: true, name: "c", clientURLs: ["http://c:2379"] },
      { id: 4, peerURLs: ["http://[::4]:2380"], name: "d", clientURLs: ["http://0.0.0.0:2479"] },
      { id: 5, peerURLs: ["http://unstarted:2380"] },
    ])
  }\n`)));
  assert.equal(
    (await ran).out,
    "=http://a:2179,=https://b:2279,=https://front:2279,=http://b:4001,=http://[::4]:2479\n",
  );
});

Deno.test("an intermediate CA as the trusted file is enough, as it is for etcd", async () => {
  await using one = new EtcdHost(healthy);
  const made = await one.sh(`set -e
issue() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$name.key" -out "$name.crt" "$@"; }
issue root
issue middle -CA root.crt -CAkey root.key
issue other -CA root.crt -CAkey root.key
issue server -CA middle.crt -CAkey middle.key -addext subjectAltName=IP:127.0.0.1
`);
  assert.equal(made.code, 0, made.err);
  await using server = Deno.serve(
    {
      hostname: "127.0.0.1",
      port: 0,
      cert: one.read("server.crt"),
      key: one.read("server.key"),
      onListen: () => {},
    },
    () =>
      new Response(
        '[{"id":1,"peerURLs":["https://a:2380"],"clientURLs":["https://a:2379"]},{"id":2,"peerURLs":["https://b:2380"],"isLearner":true}]',
      ),
  );
  const program = one.write("gateway", gatewayShell);
  const voters = async (ca: string, more = ""): Promise<string> =>
    (await one.sh(
      `ETCDCTL_CACERT=${ca} ${more} bash ${program} https://127.0.0.1:${server.addr.port} voters </dev/null\n`,
    )).out;
  assert.equal(await voters("middle.crt"), "=https://a:2379\n");
  assert.equal(await voters("other.crt"), "");
  assert.equal(await voters("other.crt", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY=false"), "");
  assert.equal(await voters("other.crt", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true"), "=https://a:2379\n");
});

Deno.test("a comparison asks etcdctl only for the hash if the member answers over HTTP", async () => {
  await using one = await host(() => all);
  const s = one.service(one.options());
  const { ask, read } = etcdComparison(one.options());
  const member = voterOn("n1", { id: "c43a67ce07cdef7a" });
  const text = ask({ ...n1, address: "127.0.0.1" }, { ...seeing({}), members: [member] }).replace(
    / 0\n$/,
    " 1\n",
  );
  const asks = readAsks((await one.sh(askScript(s, text))).bytes, s) ?? {};
  assert.ok(one.lines().length > 0 && one.lines().every((line) => line.includes("hashkv")));
  assert.match(read({ ...asks, wanted: answered("c43a67ce07cdef7a 0") }, n1)[0]?.is ?? "", /^revision \d+$/);
});

Deno.test("a refused write of the check is no fault, and the revision holds for each index up to the second status", async () => {
  const later = status.replace(
    /"raftAppliedIndex":"(\d+)"/,
    (_, index) => `"raftAppliedIndex":"${Number(index) + 2}"`,
  );
  const denied = "HTTP/1.0 403 Forbidden\r\nContent-Length: 2\r\n\r\n{}";
  await using one = await host(() =>
    answer(status) + denied + answer(later) + answer(read) + answer(members)
  );
  const { view } = await one.look();
  assert.deepEqual([one.lines(), view?.linearizable, view?.fingerprints?.length], [[], "yes", 3]);
});
