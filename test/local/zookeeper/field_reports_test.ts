/** Public reports of servers that run standalone, have the wrong id, or never finish their first synchronization. */
import assert from "node:assert/strict";
import { checkShell, zookeeperAskPeers, zookeeperCheck } from "../../../plugins/zookeeper/check/check.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { nodes, options, recorded } from "../../unit/zookeeper/options.ts";

const n2 = nodes[1] ?? assert.fail();
const [stopped, electing] = await Promise.all([recorded("stopped"), recorded("no-quorum")]);
const listOf = (...ids: readonly number[]) =>
  answered(ids.map((id, i) => `server.${id}=${nodes[i]?.address}:2888:3888\n`).join(""));
const latchOf = (id: number) => answered(`quorate=1\nmemberId=${id}\n`);
const ABSENT = answered("", 1);
const MYID = `${options.dataDir}/myid`;

/** Returns the causes that the check of n2 finds, each with its fix. */
const causes = (asks: Asks): string =>
  readZooKeeper(asks, options, nodes, n2).notices
    .flatMap(({ text, cure }) => cure === undefined ? [] : `${text} => ${cure}`).join("\n");

// https://github.com/sleighzy/ansible-zookeeper/issues/26
Deno.test("a member that runs standalone is reported as possibly diverged, and a package's default is not", () => {
  const alone = { ...electing, srvr: answered("Zxid: 0x10000004e\nMode: standalone\n") };
  assert.match(
    causes({ ...alone, list: listOf(1, 1, 1) }),
    /^all 3 server lines .* key server\.1.* diverged .* => stop the clients.*move-data-aside.* recover SERVICE --from NODE[^\n]*$/,
  );
  assert.match(causes({ ...alone, list: answered("") }), /lists no other server/);
  assert.match(
    causes({ ...alone, list: answered("") }),
    /If they have had none, and no client has opened a session [^.]*\.cfg, enable the unit, and start it/,
  );
  assert.match(
    causes({ ...alone, list: listOf(1, 1, 1) }),
    /move-data-aside` for the dataDir .* Only if that is done, correct the lists/,
  );
  assert.equal(causes({ ...alone, list: answered(""), latch: ABSENT }), "");
});

Deno.test("no check opens a session at a standalone server", async () => {
  await using host = new Host();
  const peer = { id: "1", name: "", role: "voter", peerUrls: [], clientUrls: ["a:2181"] } as const;
  const opens = async (mode: string, check: string): Promise<boolean> => {
    const { out } = await host.sh(`${nodeShell}\n${checkShell}
      cd ${host.root}; rm -f opened; dir=${host.root} pid=$$
      ask() { asking=$1; shift 2; "$@" >"$asking.out" 2>/dev/null; echo $? >"$asking.code"; }
      quorate_listening() { :; }; look_errors() { :; }
      zk_talk() { echo 'Mode: ${mode}'; }
      zk_session() { : >opened; }
      ${check}\nls`);
    return /^opened$/m.test(out);
  };
  for (const check of [zookeeperCheck(options, n2), zookeeperAskPeers([peer])]) {
    assert.deepEqual([await opens("follower", check), await opens("standalone", check)], [true, false]);
  }
});

const down = { ...stopped, list: listOf(1, 2, 3), epochs: answered("1 1\n"), latch: latchOf(2) };

const statedIds = (asks: Asks) => readZooKeeper(asks, options, nodes, n2).statedIds?.map(({ id }) => id);

// https://github.com/31z4/zookeeper-docker/issues/115
Deno.test("the check states the id of myid and that of the host's line, and advises neither", () => {
  const list = answered("server.1=a:2888:3888\nserver.2=0.0.0.0:2888:3888\nserver.3=c:2888:3888\n");
  const wrong = { ...down, list, myid: answered("1\n") };
  assert.deepEqual([statedIds(wrong), causes(wrong)], [["1", "2"], ""]);
  assert.equal(causes({ ...down, myid: answered("2\n") }), "");
  assert.equal(causes({ ...down, myid: answered("2\n"), latch: latchOf(9) }), "", "a recovery gives new ids");
});

// https://github.com/zookeeper-user-group/zookeeper/issues/25
Deno.test("a missing myid is read from the list, but only for the data of a member", () => {
  const lost = { ...down, myid: ABSENT, latch: ABSENT, disk: answered("", 4) };
  assert.match(causes(lost), new RegExp(`^${MYID} is missing.* => write 2 into ${MYID}$`));
  assert.equal(causes({ ...lost, disk: ABSENT }), "", "wiped");
  assert.match(
    causes({ ...lost, epochs: answered("0 0\n") }),
    /only while they have a quorum/,
    "wiped and started",
  );
  assert.equal(causes({ ...lost, disk: answered("abc 2 blank\n") }), "", "its log is lost");
  assert.equal(causes({ ...lost, epochs: ABSENT }), "", "the data of a standalone server");
});

// https://github.com/bitnami/bitnami-docker-zookeeper/issues/35
Deno.test("a key that is used twice in the list states no id", () => {
  const own = { ...down, myid: answered("4\n"), latch: latchOf(4) };
  assert.deepEqual([statedIds(own), statedIds({ ...own, list: listOf(1, 1) })], [["4", "2"], []]);
});

// https://servicesunavailable.wordpress.com/2014/11/ and http://efod.se/zookeeper-initlimit/
Deno.test("a synchronization that outlasts initLimit is named only if the log shows that", () => {
  const syncing = {
    ...electing,
    epochs: answered("4 1\n"),
    "epoch-age": answered("5\n"),
  };
  const between = (ms: number) => ({
    ...syncing,
    "running-log": answered(`Disconnected from leader. Was connected for ${ms}ms. Sync state: false\n`),
  });
  const named = /within initLimit \(10 ticks, 20 s\).* => .* initLimit=100 .* options\.settings/;
  assert.equal(causes(syncing), "", "unfinished epochs do not show which limit was reached");
  assert.match(causes(between(21_198)), named);
  assert.equal(causes(between(300)), "");
  assert.equal(causes({ ...between(21_198), "epoch-age": answered("900\n") }), "", "the leader is gone");
  assert.equal(causes({ ...between(21_198), epochs: answered("4 4\n") }), "");
});
