/** Servers that work, although they open no session for the check: a leader without clients, a read-only server, and a full one. */
import assert from "node:assert/strict";
import { quorumPortShell, zookeeperAskPeers } from "../../../plugins/zookeeper/check/check.ts";
import { readPeers } from "../../../plugins/zookeeper/check/peers.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { detailsOf } from "../../../plugins/zookeeper/details.ts";
import type { RecordedMember } from "../../../src/model/facts/node.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { cluster, nodes, options, recorded } from "../../unit/zookeeper/options.ts";
import { run } from "./host.ts";
import { LoginServer } from "./login_server.ts";

const [follower, notServing] = await Promise.all([recorded("follower"), recorded("no-quorum")]);
const session = follower.read ?? assert.fail("no session was recorded");
const read = (asks: Asks) => readZooKeeper(asks, options, nodes, nodes[2]);

/** Server 3 has leaderServes=no, and server 1 follows it in epoch 1. */
const dedicated: Asks = {
  ...notServing,
  follower: answered("10.90.132.11\n"),
  "follower-read": session,
  "leader-epochs": answered("1 1\n"),
  "leader-version": answered("3.8.0\n"),
  logs: answered(""),
};

Deno.test("a leader with leaderServes=no is healthy if its follower's session commits in its epoch", () => {
  const { view, details } = read(dedicated);
  assert.deepEqual(view?.identity, { clusterId: cluster, memberId: "3" });
  assert.deepEqual(
    [view.linearizable, view.local, view.durable, view.leaderless, view.leaderId, view.version, view.trouble],
    ["yes", "yes", "yes", "no", "3", "3.8.0", undefined],
  );
  assert.equal(view.fingerprints, undefined, "the follower's data says nothing about the leader's");
  assert.equal(detailsOf({ details }).takesNoClients, true);
  assert.equal(read({ ...dedicated, logs: answered("", 1) }).view?.durable, "no");
});

Deno.test("a session of another epoch, or none, proves no leader", () => {
  for (const more of [{ "leader-epochs": answered("2 0\n") }, { "follower-read": answered("") }]) {
    const { view } = read({ ...dedicated, ...more });
    assert.deepEqual([view?.identity, view?.linearizable, view?.leaderless], [undefined, "no", "yes"]);
  }
});

Deno.test("a server whose followers cannot be queried does not count as leaderless", () => {
  const { view } = read({ ...notServing, follower: answered("", 2) });
  assert.deepEqual([view?.linearizable, view?.local, view?.leaderless], ["unknown", "unknown", "unknown"]);
  assert.match(`${view?.trouble} ${view?.toQuery}`, /leaderServes=no.*find out why .* port 2181/);
});

Deno.test("such a leader is not unhealthy because its follower is full or slow, or rejects the login", () => {
  const failures = [answered("", 1, "the server hung up"), { ...answered(""), code: "timedOut" as const }];
  for (const failure of failures) {
    const { view } = read({ ...notServing, follower: answered("10.90.132.11\n"), "follower-read": failure });
    assert.deepEqual([view?.linearizable, view?.local, view?.leaderless], ["unknown", "unknown", "unknown"]);
    assert.match(view?.trouble ?? "", /leaderServes=no.*its follower opened no session/);
  }
});

Deno.test("a leader that begins to serve during the check is not taken for one without clients", async () => {
  const askedAfter = async (secondAnswer: string): Promise<string> => {
    await using host = new Host();
    const server = `cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT
      ask() { name=$1; shift 2; "$@" >"$name.out"; asked=$?; echo $asked >"$name.code"; }
      quorate_listening() { :; }; zk_position() { :; }; zk_read() { echo session; }
      zk_word() { if [ -e synced ]; then echo '${secondAnswer}'; else echo not currently serving; fi; }
      zk_check_dedicated_leader() { touch synced; ask follower-read 0 zk_read; }`;
    return (await run(host, `${server}; pid=none; zk_check_server n3 2181 2888 static && echo *.code`)).out;
  };
  assert.equal(await askedAfter("Mode: leader"), "conf.code port.code read.code srvr.code\n");
  assert.doesNotMatch(await askedAfter("Mode: follower"), /follower-read/);
  assert.equal(await askedAfter("not currently serving"), "follower-read.code port.code srvr.code\n");
});

Deno.test("a silent server may be a follower, although an observer answers", async () => {
  await using host = new Host();
  const servers =
    'zk_learners() { echo observer silent; }; zk_word() { [ "$1" = silent ] || echo Mode: observer; }';
  assert.equal((await run(host, `${servers}; zk_find_follower 1 2`)).code, 2);
});

Deno.test("a server that readonlymode.enabled has made read-only finds no majority", async () => {
  const { view } = read({ ...notServing, srvr: answered("Zxid: 0x100000002\nMode: read-only\n") });
  assert.deepEqual([view?.linearizable, view?.local, view?.leaderless], ["no", "no", "yes"]);
  assert.match(view?.trouble ?? "", /finds no majority/);

  await using host = new Host();
  const readOnly = "zk_session() { :; }; zk_word() { echo Mode: read-only; }";
  assert.equal((await run(host, `${readOnly}; asking=${host.path("ask")}; zk_read host 1`)).code, 0);
  const restart = `${readOnly}; zk_restart() { echo restarted; }; zk_port=1; zk_anew kv unit`;
  assert.equal((await run(host, restart)).out, "restarted\n");
});

Deno.test("the version of such a leader is that of its open jar, or of the mark of an upgrade", async () => {
  await using host = new Host();
  const version = async (jar: string, before = ":") =>
    (await run(host, `exec 7<${host.write(jar, "")}; ${before}; zk_process_version kv $$ $$`)).out;
  assert.equal(await version("lib/zookeeper-3.9.6.jar"), "3.9.6\n");
  assert.equal(await version("lib/zookeeper-jute-3.9.6.jar"), "");
  const link = `ln -s zookeeper.jar ${host.path("java/zookeeper-3.8.0.jar")}`;
  assert.equal(await version("java/zookeeper.jar", link), "3.8.0\n");
  const upgrade = 'quorate_mark kv former version=3.8.0 "process=$(zk_process $$)"';
  assert.equal(await version("lib/zookeeper-3.9.6.jar", upgrade), "3.8.0\n");
});

Deno.test("a step whose server has become such a leader reads the list back at a follower", async () => {
  await using host = new Host();
  const servers = `zk_find_follower() { [ "$2" = 2999 ] && echo follower; }
zk_session() { [ "$1" = follower ] && printf 'server.1=a:2999:3999:participant;2181\\nversion=1\\n'; }`;
  const port = quorumPortShell({ ...options, quorumPort: 2999 });
  const step = 'zk_near kv 2181 java /zk.jar && zk_role 1 && echo "$zk_host"';
  assert.equal((await run(host, `${port}\n${servers}\n${step}`)).out, "participant\nlocalhost\n");
});

const memberAt = (port: number): RecordedMember => ({
  id: "3",
  name: "server.3",
  role: "voter",
  peerUrls: ["127.0.0.1:2888:3888"],
  clientUrls: [`127.0.0.1:${port}`],
});

Deno.test("a member that opens no session answers its peers if their own server follows it", () => {
  const member = memberAt(2181);
  const answer = (code: number) =>
    readPeers({ "peer.3": answered(""), "followed.3": answered("", code) }, [member]);
  assert.deepEqual([answer(0), answer(1)], [{ 3: "yes" }, { 3: "no" }]);
  assert.match(zookeeperAskPeers([member]), /zk_is_followed'? '?127\.0\.0\.1'? '?2888'? '?2181/);
});

Deno.test("a follower is found by its connection to the quorum port, and its leader by name", async () => {
  await using host = new Host();
  using quorumPort = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = quorumPort.addr;
  const find = (answer: string) => run(host, `zk_word() { echo ${answer}; }; zk_find_follower 1 ${port}`);
  const isConnected = async (name: string) => (await run(host, `zk_is_connected ${name} ${port}`)).code === 0;
  assert.deepEqual([(await find("Mode: follower")).code, await isConnected("localhost")], [1, false]);

  using _follower = await Deno.connect({ hostname: "127.0.0.1", port });
  assert.equal((await find("Mode: follower")).out, "127.0.0.1\n");
  assert.equal((await find("Mode: observer")).code, 1);
  assert.equal((await find("")).code, 2);
  assert.deepEqual([await isConnected("localhost"), await isConnected("127.0.0.2")], [true, false]);
});

Deno.test("a server at maxCnxns or maxClientCnxns has unknown health on its node and for its peers", async () => {
  await using host = new Host();
  await using server = new LoginServer({ users: {}, open: true, full: true });
  const ask = async (command: string) => {
    const { code, out, err } = await run(host, `asking=${host.path("ask")}; ${command}`);
    return answered(out, code, err);
  };
  const { view } = read({ ...notServing, srvr: await ask(`zk_word 127.0.0.1 ${server.port} srvr`) });
  assert.deepEqual([view?.linearizable, view?.local], ["unknown", "unknown"]);
  assert.match(view?.trouble ?? "", /maxCnxns or maxClientCnxns/);
  assert.match(read({ ...notServing, srvr: answered("", 141) }).view?.trouble ?? "", /maxCnxns/);
  const asks = { "peer.3": await ask(`zk_read_member 127.0.0.1 ${server.port}`) };
  assert.deepEqual(readPeers(asks, [memberAt(server.port)]), { 3: "unknown" });
});

Deno.test("a server that drops sessions for connection_throttle_tokens has unknown health", async () => {
  await using host = new Host();
  const throttled = "zk_session() { :; }; zk_word() { echo Mode: follower; }";
  const { code, out, err } = await run(host, `${throttled}; asking=${host.path("ask")}; zk_read host 1`);
  const dropped = answered(out, code, err);
  const { view } = read({ ...follower, read: dropped });
  assert.deepEqual([view?.linearizable, view?.local], ["unknown", "yes"]);
  assert.match(view?.trouble ?? "", /connection_throttle_tokens/);
  assert.deepEqual(readPeers({ "peer.3": dropped }, [memberAt(1)]), { 3: "unknown" });
});
