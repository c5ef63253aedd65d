import assert from "node:assert/strict";
import { givenName } from "../../../plugins/zookeeper/check/check.ts";
import { checkShell, zookeeperCheck } from "../../../plugins/zookeeper/check/check.ts";
import { readPeers } from "../../../plugins/zookeeper/check/peers.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { readSession } from "../../../plugins/zookeeper/check/session.ts";
import type { RecordedMember } from "../../../src/model/facts/node.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import type { Asked, Asks } from "../../../src/playbook/contract/plugin.ts";
import { Host } from "../../unit/node/host.ts";
import { cluster, nodes, options, recorded } from "../../unit/zookeeper/options.ts";
import { detailsOf } from "../../../plugins/zookeeper/details.ts";

const names = ["leader", "follower", "observer", "no-quorum", "stopped", "bare"] as const;
const asks = new Map(await Promise.all(names.map(async (name) => [name, await recorded(name)] as const)));
const answers = (name: typeof names[number]): Asks => asks.get(name) ?? {};
const sight = (name: typeof names[number], more: Readonly<Record<string, Asked>> = {}) =>
  readZooKeeper({ ...answers(name), ...more }, options, nodes);
const said = (out: string, code: Asked["code"] = 0, err = ""): Asked => ({ code, out, err });
const hexOf = (name: typeof names[number]): string => answers(name)["read"]?.out ?? "";

Deno.test("a leader and a follower report their ids, the leader and the member list", () => {
  for (const [name, id] of [["leader", "3"], ["follower", "1"]] as const) {
    const { view, disk, details, dataPath, installed } = sight(name);
    assert.deepEqual(view?.identity, { clusterId: cluster, memberId: id });
    assert.deepEqual([view.linearizable, view.local, view.role, view.leaderId], ["yes", "yes", "voter", "3"]);
    assert.deepEqual(view.members?.map((m) => `${m.id} ${m.role} ${m.peerUrls} ${m.clientUrls}`), [
      "1 voter 10.90.132.11:2888:3888 10.90.132.11:2181",
      "2 voter 10.90.132.12:2888:3888 10.90.132.12:2181",
      "3 voter 10.90.132.13:2888:3888 10.90.132.13:2181",
    ]);
    assert.equal(view.term, 1n);
    assert.ok((view.index ?? 0n) > 0x100000000n, "a zxid is 64 bits, exact");
    assert.deepEqual([view.version, installed, view.trouble], ["3.8.0", "3.8.0", undefined]);
    assert.deepEqual([disk, dataPath], [view.identity, options.dataDir]);
    assert.deepEqual([
      detailsOf({ details }).listVersion,
      detailsOf({ details }).highest,
      detailsOf({ details }).restartDue,
    ], [
      "100000000",
      "3",
      undefined,
    ]);
  }
});

Deno.test("an observer on a host of the config is a learner, and reads through a majority as voters do", () => {
  const { view } = sight("observer");
  assert.deepEqual([view?.identity?.memberId, view?.role, view?.linearizable, view?.local], [
    "4",
    "learner",
    "yes",
    "yes",
  ]);
  assert.equal(view?.members?.find((m) => m.id === "4")?.role, "learner");
});

Deno.test("a server that finds no majority says so itself; a stopped one and a bare host have no view", () => {
  const { view, disk } = sight("no-quorum");
  assert.deepEqual([view?.linearizable, view?.local, view?.members, view?.trouble], [
    "no",
    "no",
    undefined,
    "ZooKeeper finds no majority",
  ]);
  assert.deepEqual(disk, { clusterId: cluster, memberId: "3" });
  assert.equal(view?.identity, undefined, "whose data lies there is no proof of who runs: it may be a copy");
  assert.deepEqual([sight("stopped").view, sight("stopped").disk], [undefined, {
    clusterId: cluster,
    memberId: "1",
  }]);
  assert.deepEqual([sight("bare").view, sight("bare").disk, detailsOf(sight("bare")).noConfig], [
    undefined,
    "none",
    true,
  ]);
});

Deno.test("the installed version is that of the next start, even while another version runs", () => {
  const { view, installed, details, notices } = sight("follower", {
    jar: said("3.9.6\n"),
    former: said("quorate=1\nversion=3.8.0\nprocess=1 1\n"),
    age: said("", 1),
  });
  assert.deepEqual([view?.version, installed], ["3.8.0", "3.9.6"]);
  assert.deepEqual([detailsOf({ details }).former, detailsOf({ details }).age], ["3.8.0", undefined]);
  assert.deepEqual(notices.map((n) => n.code), ["version"]);
});

Deno.test("an unanswered query leaves its facts unknown, and the report has a fix", () => {
  const cases: readonly (readonly [Readonly<Record<string, Asked>>, RegExp])[] = [
    [
      { srvr: said("srvr is not executed because it is not in the whitelist.\n"), read: said("", 1) },
      /whitelist/,
    ],
    [{ srvr: said("", "timedOut"), read: said("", 1) }, /did not answer in time/],
    [{ read: said("", "timedOut") }, /no session could be opened in time/],
    [{ read: said("") }, /the server closed it/],
    [{ read: said("", 1, "connect: Connection refused\n") }, /Connection refused/],
    [{ port: said("", 1), srvr: said("", 1), read: said("", 1) }, /does not listen yet/],
  ];
  for (const [more, why] of cases) {
    const { view } = sight("follower", more);
    assert.equal(view?.identity, undefined);
    assert.equal(view?.linearizable, "unknown");
    assert.match(view?.trouble ?? "", why);
  }
  assert.equal(sight("bare", { taken: said("", 0) }).view?.trouble?.includes("outside this service"), true);
});

Deno.test("where sessions are local, a session proves no majority", () => {
  const { view } = sight("follower", { config: said("localSessionsEnabled=True\n") });
  assert.deepEqual([view?.linearizable, view?.local], ["unknown", "yes"]);
  assert.match(
    view?.trouble ?? "",
    /localSessionsEnabled is set: with local sessions, a server opens sessions without the leader/,
  );
});

/** A follower's session in which /quorate does not exist: error -101 and no data. */
function withoutName(): Asked {
  const hex = hexOf("follower");
  const hello = hex.slice(0, 8 + 2 * parseInt(hex.slice(0, 8), 16));
  const own = hex.slice(
    hello.length,
    hello.length + 8 + 2 * parseInt(hex.slice(hello.length).slice(0, 8), 16),
  );
  const none = `00000010${own.slice(8, 32)}ffffff9b`;
  return said(hello + none + hex.slice(hello.length + own.length));
}

Deno.test("only an ensemble that is being formed takes its name from the disk if /quorate is missing", () => {
  assert.equal(typeof readSession(hexOf("follower"))?.own, "object");
  const read = withoutName();
  assert.equal(readSession(read.out)?.own, "none");
  const forming = sight("follower", { read, intent: said("quorate=1\n") });
  assert.deepEqual(forming.view?.identity, { clusterId: cluster, memberId: "1" });
  assert.equal(forming.view?.linearizable, "yes");
  const hollow = sight("follower", { read });
  assert.deepEqual(
    [hollow.view?.linearizable, hollow.view?.local, hollow.view?.members],
    ["yes", "no", undefined],
    "a majority took part, and it lacks what was there before it",
  );
  assert.match(hollow.view?.trouble ?? "", /without the znode \/quorate/);
});

/** A follower's answers in an ensemble that was built without Quorate, and so has no ensemble name. */
const unnamedAnswers = (): Asks => ({
  ...answers("follower"),
  read: withoutName(),
  disk: said("", 3, "there is no name of an ensemble beside the data\n"),
  latch: said("", 1, "cat: /var/lib/quorate/kv/latch: No such file or directory\n"),
});

Deno.test("an unnamed ensemble takes its name from the options, unless a server has reported one", () => {
  const asks = unnamedAnswers();
  const bare = readZooKeeper(asks, options, nodes);
  assert.deepEqual([bare.view?.identity, bare.disk], [undefined, "unknown"]);
  assert.match(bare.view?.trouble ?? "", /set options.ensemble to "NAME 3"/);
  const o = { ...options, ensemble: "abc 9" };
  const seen = (more: Asks = {}) => readZooKeeper({ ...asks, ...more }, o, nodes);
  const { view, disk, details } = seen();
  assert.deepEqual([view?.identity, disk], Array(2).fill({ clusterId: "abc", memberId: "1" }));
  assert.deepEqual([view?.linearizable, view?.trouble], ["yes", undefined]);
  assert.deepEqual(
    [detailsOf({ details }).unnamed, detailsOf({ details }).highest],
    [true, undefined],
    "no id is given by it yet",
  );
  // A server that once had an ensemble name must not count as unnamed if /quorate is missing. Otherwise S3
  // would accept a new ensemble, or a server that has lost its data.
  for (
    const told of [
      { latch: said("quorate=1\n") },
      { latch: said("", 1, "cat: latch: Input/output error\n") },
      { latch: said("", "timedOut") },
      { disk: said("abc 1\n") },
      { disk: said("", 1) },
      { intent: said("quorate=1\n") },
    ]
  ) {
    const { view, details } = seen(told);
    assert.equal(detailsOf({ details }).unnamed, undefined, JSON.stringify(told));
    assert.ok(view?.identity === undefined || view.local === "no" || "intent" in told);
  }
  assert.match(
    seen({ latch: said("quorate=1\n") }).view?.trouble ?? "",
    /serves without the znode \/quorate/,
  );
  assert.equal(seen({ myid: said("2\n") }).disk, "unknown", "another server's data");
});

Deno.test("missing credentials for a reconfig are reported only if the check has proven that", () => {
  assert.equal(detailsOf(sight("follower", { super: said("", 1) })).noSuperUser, true);
  for (const more of [{}, { super: said("") }, { super: said("", "timedOut") }]) {
    assert.equal(detailsOf(sight("follower", more)).noSuperUser, undefined);
  }
});

Deno.test("the check looks for credentials where the steps do: in options.auth or the service's own file", async () => {
  await using host = new Host();
  const looked = async (auth?: string) => {
    const o = auth === undefined ? options : { ...options, auth };
    const [n1] = nodes;
    assert.ok(n1);
    const own = 'ask() { echo "$*"; }\nservice=kv dir=/data pid=7\necho 1 >port.code\n';
    const { out } = await host.sh(`${checkShell}\n${own}${zookeeperCheck(o, n1)}`);
    return /^super .*$/m.exec(out)?.[0].replace(host.path("state"), "STATE");
  };
  assert.equal(await looked("/etc/zk super"), "super 0 zk_super_scheme /etc/zk super");
  assert.equal(await looked(), "super 0 zk_super_scheme STATE/kv/super");
});

Deno.test("adopted data gets the running server's identity if myid agrees", () => {
  const disk = said("", 3, "there is no name of an ensemble beside the data\n");
  assert.deepEqual(sight("follower", { disk }).disk, { clusterId: cluster, memberId: "1" });
  assert.equal(sight("follower", { disk, myid: said("2\n") }).disk, "unknown");
  assert.equal(sight("stopped", { disk }).disk, "unknown");
});

Deno.test("a truncated, refused or garbled session yields no answer", () => {
  const hex = hexOf("leader");
  const config = readSession(hex)?.config;
  assert.ok(typeof config === "object" && config.text.includes("server.1="));
  for (let length = 0; length < hex.length - 40; length += 14) {
    const cut = readSession(hex.slice(0, length));
    assert.ok(cut === undefined || typeof cut.config === "object" && cut.config.text === config.text);
  }
  assert.equal(readSession("0".repeat(hex.length)), undefined);
  // A session timeout of 0 means that the server has rejected the session.
  assert.equal(readSession(hex.slice(0, 16) + "00000000" + hex.slice(24)), undefined);
  assert.equal(readSession("not hex"), undefined);
});

Deno.test("a member is alive only if it answers with its own id, and dead if its address is silent", () => {
  const member = (id: string): RecordedMember => ({
    id,
    name: `server.${id}`,
    role: "voter",
    peerUrls: [],
    clientUrls: ["10.0.0.1:2181"],
  });
  const told = (id: string, asked: Asked) => readPeers({ [`peer.${id}`]: asked }, [member(id)])[id];
  assert.equal(told("3", said(hexOf("leader"))), "yes");
  assert.equal(told("2", said(hexOf("leader"))), "unknown", "somebody else answers there");
  assert.equal(
    told("2", withoutName()),
    "unknown",
    "whether it has all that the ensemble holds is not known",
  );
  assert.equal(told("2", said("")), "no");
  assert.equal(told("2", said("", "timedOut")), "no");
  assert.equal(told("2", said("", 1, "bash: connect: Connection refused\n")), "no");
  assert.equal(told("2", said("", 127, "bash: not found\n")), "unknown");
  assert.equal(readPeers({}, [member("2")])["2"], "unknown");
});

Deno.test("passwords in zoo.cfg stay on the node, unless the config has them itself", async () => {
  await using host = new Host();
  const file = host.write(
    "etc/zoo.cfg",
    "ssl.quorum.keyStore.password = secret\nssl.quorum.keyStore.passwordPath=/etc/own\n# a password=secret\ntickTime=2000\n",
  );
  const asked = async (settings: Readonly<Record<string, string>>) => {
    const node = nodes[0] ?? assert.fail();
    const check = zookeeperCheck({ ...options, config: file, settings }, node);
    const look = 'dir=/nowhere pid=""\nask() { [ "$1" != config ] || { shift 2; "$@" >config.out; }; }';
    return (await host.sh(`${nodeShell}\n${checkShell}\n${look}\n${check}cat config.out`)).out;
  };
  assert.equal(
    await asked({ tickTime: "2000" }),
    "ssl.quorum.keyStore.password=(secret)\nssl.quorum.keyStore.passwordPath=/etc/own\ntickTime=2000\n",
  );
  assert.match(
    await asked({ "ssl.quorum.keyStore.password": "secret" }),
    /^ssl\.quorum\.keyStore\.password = secret$/m,
  );
});

// https://github.com/dimagi/commcare-cloud/pull/3439
Deno.test("a standalone server is not taken for the member whose id its sessions carry", () => {
  const srvr = said((answers("follower").srvr?.out ?? "").replace("Mode: follower", "Mode: standalone"));
  const { view } = sight("follower", { srvr });
  assert.deepEqual([view?.identity, view?.members, view?.linearizable], [undefined, undefined, "unknown"]);
  assert.match(view?.trouble ?? "", /standalone server/);
});

Deno.test("unnamed data of a stopped server counts only on the nodes on which init has found it", () => {
  const o = { ...options, ensemble: "abc 3", unnamedData: { n1: "1" } };
  assert.deepEqual([givenName(o, "n1"), givenName(o, "n2")], ["zk_given='abc 1 '\n", ""]);
  const diskWith = (more: Asks) =>
    readZooKeeper({ ...answers("stopped"), disk: said("", 4), ...more }, o, nodes).disk;
  assert.deepEqual(diskWith({ "given-disk": said("abc 1\n") }), { clusterId: "abc", memberId: "1" });
  assert.deepEqual([diskWith({}), diskWith({ "given-disk": said("abc 1 blank\n") })], ["unknown", "unknown"]);
});

Deno.test("only a ZooKeeper server's own answer proves that it has no leader", () => {
  const after = (srvr: Asked) => sight("no-quorum", { srvr }).view;
  assert.deepEqual([sight("leader").view?.leaderless, sight("no-quorum").view?.leaderless], ["no", "yes"]);
  assert.equal(after(said("Mode: standalone\n"))?.leaderless, "no");
  const hanging = after(said("", "timedOut"));
  assert.deepEqual([hanging?.leaderless, hanging?.toQuery], ["unknown", undefined]);
  const { view } = sight("stopped", {
    port: said("", 1),
    "other-endpoint": said("127.0.0.1:2281 10.0.0.11:2181\n"),
    "other-srvr": said("Mode: follower\n"),
  });
  assert.deepEqual([view?.leaderless, view?.local], ["no", "unknown"]);
  assert.match(view?.toQuery ?? "", /--option clientPort=2281/);
});

Deno.test("a server has never joined only if it has epoch 0 and no transaction", () => {
  const neverJoined = (epochs: string, range: Asked) =>
    sight("no-quorum", { epochs: said(epochs), "log-edges": range }).view?.neverJoined;
  assert.equal(neverJoined("0 0\n", said("snapshot snapshot.0\n")), true);
  assert.equal(neverJoined("1 0\n", said("snapshot snapshot.0\n")), undefined);
  assert.equal(neverJoined("0 0\n", said("snapshot snapshot.0\nhead log.1 \n")), undefined);
  assert.equal(neverJoined("0 0\n", said("", 1)), undefined);
});
