/** Tests the advice of `init --from` for ZooKeeper servers. A setting is judged by its effect. */
import assert from "node:assert/strict";
import { adoptZooKeeper } from "../../../plugins/zookeeper/adopt/adopt.ts";
import type { FoundHost } from "../../../src/playbook/contract/adopt.ts";
import { discoveryOf } from "../../../src/playbook/checks/remarks.ts";
import { answered } from "../../unit/node/host.ts";
import { recorded } from "../../unit/zookeeper/options.ts";

const SESSION = (await recorded("leader")).read?.out ?? "";

interface Server {
  readonly variables?: string;
  readonly flags?: string;
  readonly config?: string;
  readonly session?: string;
  readonly foreign?: string;
  readonly folder?: number;
  readonly alone?: boolean;
}

/** Server `id` of three, with a wildcard in its own line. */
function host(
  id: number,
  { variables = "", flags = "", config = "", session = SESSION, foreign = "", folder = 0, alone }: Server =
    {},
): FoundHost {
  const texts = {
    started:
      `${variables}\n--\njava\n${flags}\n-cp\n/zk.jar\norg.apache.zookeeper.server.quorum.QuorumPeerMain\n/etc/zk/zoo.cfg\n`,
    file: "/etc/zk/zoo.cfg\n",
    config: `dataDir=/srv/zk\nclientPort=2181\n${config}`,
    myid: `${id}\n`,
    unit: "User=zk\n",
    lists: (alone ? [] : [1, 2, 3]).map((i) =>
      `server.${i}=${i === id ? "0.0.0.0" : `10.0.0.${i}`}:2888:3888\n`
    ).join(""),
    session,
    foreign,
  };
  const asks = Object.fromEntries(Object.entries(texts).map(([name, text]) => [`${name}.7`, answered(text)]));
  return {
    name: `n${id}`,
    member: undefined,
    asks: { ...asks, "folder.7": answered("", folder), processes: answered("7 host zk.service\n") },
  };
}
const said = (...hosts: readonly FoundHost[]): string =>
  adoptZooKeeper.read(hosts, {}).remarks.map((r) => `${r.kind}: ${r.what}\n${r.now}\n`).join("");

Deno.test("a server with a wildcard in its own line is where the others list it", () => {
  const alone = adoptZooKeeper.read([host(1)], {});
  assert.deepEqual([alone.addresses, alone.peers, alone.options.length], [[undefined], [
    "10.0.0.2",
    "10.0.0.3",
  ], 1]);
  assert.deepEqual(adoptZooKeeper.read([host(1), host(2)], {}).addresses, ["10.0.0.1", "10.0.0.2"]);
  assert.match(said(host(1)), /leave reconfigEnabled off/);
});

Deno.test("advice that restarts servers names all of them, and declares its effect", () => {
  const config = "dynamicConfigFile=/etc/zk/servers";
  const hosts = [host(1, { config }), host(2), host(3, { config })];
  const { problems } = discoveryOf(adoptZooKeeper).read(hosts, {});
  assert.deepEqual(problems.map(({ host, effect }) => `${effect?.does} ${host}`), [
    "restarts n1",
    "restarts n3",
  ]);
  assert.match(
    said(...hosts),
    /^stop: n1, n3: its list of servers.*\nwrite the servers .* one member at a time.*\n$/,
  );
});

Deno.test("a setting counts wherever it is given, and only the value that takes effect counts", () => {
  const flag = (value: string): string => `-Dzookeeper.sessionRequireClientSASLAuth=${value}`;
  const isStopped = (server: Server): boolean => said(host(1, server)).startsWith("stop:");
  assert.ok(isStopped({ variables: `JAVA_TOOL_OPTIONS=${flag("true")}` }));
  assert.ok(isStopped({ variables: `_JAVA_OPTIONS=${flag("true")}`, flags: flag("false") }));
  assert.ok(!isStopped({ flags: `${flag("true")}\n${flag("false")}` }));
  assert.ok(!isStopped({ flags: flag("true"), config: "sessionRequireClientSASLAuth=false" }));
  assert.ok(!isStopped({ config: "peerType=observer" }), "the list makes it a voter");
  assert.match(said(host(1)), /db\.autocreate/);
  assert.doesNotMatch(said(host(1, { flags: "-Dzookeeper.db.autocreate=false" })), /db\.autocreate/);
  assert.doesNotMatch(said(host(1, { flags: "-Dzookeeper.4lw.commands.whitelist=*" })), /four-letter/);
});

Deno.test("what would block a later repair is reported at once", () => {
  assert.match(
    said(host(1, { foreign: "backup.tar" })),
    /^stop: n1: .*backup\.tar\nfollow .*move-file-aside` for each of them in \/srv\/zk\n$/,
  );
  assert.match(
    said(host(1, { config: "reconfigEnabled=true", folder: 1 })),
    /run `chown zk \/etc\/zk` on n1/,
  );
  assert.doesNotMatch(said(host(1, { folder: 1 })), /chown/, "a static ensemble writes nothing there");
});

Deno.test("a set-up that can be read but not changed safely gets a read-only config", () => {
  const kinds = (...hosts: readonly FoundHost[]) => said(...hosts).match(/^(stop|readOnly): .*/gm) ?? [];
  assert.match(
    kinds(host(1, { config: "dataLogDir=/srv/zk/log", foreign: "log" })).join(),
    /^readOnly: .* are nested[^,]*, but[^,]*$/,
  );
  assert.match(
    kinds(host(1, { config: "clientPortAddress=127.0.0.1" })).join(),
    /^readOnly: n1: it serves clients only at 127/,
  );
  assert.match(
    kinds(host(1), host(2, { config: "clientPort=2182" })).join(),
    /^readOnly: the ports differ.* n2 2182/,
  );
  assert.deepEqual(
    kinds(host(1, { config: "snapshot.compression.method=gz\nlocalSessionsEnabled=true" })),
    [],
  );
  const { options: [options], nodeOptions } = adoptZooKeeper.read([
    host(1),
    host(2, { config: "dataDir=/d" }),
  ], {});
  assert.deepEqual([options?.dataDir, nodeOptions], ["/srv/zk", [{ n2: { dataDir: "/d" } }]]);
});

// https://github.com/dimagi/commcare-cloud/pull/3439
Deno.test("a standalone server is advised to become an ensemble of one, which serves without others", () => {
  const advice = said(host(1, { alone: true }));
  assert.match(
    advice,
    /ensemble of one server.* 1 into \/srv\/zk\/myid.*standaloneEnabled=false.*No other server may be listed/,
  );
  assert.doesNotMatch(said(host(1, { alone: true }), host(2)), /ensemble of one/, "another server lists it");
});

/**
 * Server `id` of three, stopped and without data. The server list assigns `id` to its host, and includes the
 * client ports.
 */
function failed(id: number, myid: string, more: Readonly<Record<string, string>> = {}): FoundHost {
  const { asks = {}, ...rest } = host(id, { session: "" });
  const lists = [1, 2, 3].map((i) => `server.${i}=n${i}:2888:3888:participant;n${i}:2181\n`).join("");
  const texts = { config: "dataDir=/srv/zk\n", lists, myid, here: `${id}\n`, ...more };
  return {
    ...rest,
    asks: {
      ...Object.fromEntries(Object.entries(asks).map(([name, asked]) => [name.replace(".7", ".01"), asked])),
      ...Object.fromEntries(Object.entries(texts).map(([name, text]) => [`${name}.01`, answered(text)])),
      processes: answered(""),
      stopped: answered("01 host zk.service wanted\n"),
    },
  };
}

// https://github.com/ansible-middleware/amq_streams/issues/100 and https://github.com/peelframework/peel/issues/63
Deno.test("a server without a myid is given the id of its line, and no other advice", () => {
  const advice = said(...[1, 2, 3].map((id) => failed(id, "")));
  assert.deepEqual(
    [...advice.matchAll(
      /^stop: (.*?): .*\nwrite (\d) into \/srv\/zk\/myid.*\. Then start ZooKeeper there\n/gm,
    )]
      .map(([, name, id]) => `${name} ${id}`),
    ["n1 1", "n2 2", "n3 3"],
  );
  assert.doesNotMatch(advice, /no port|one at a time/);
  for (const wiped of [failed(2, ""), failed(2, "", { epochs: "0 0\n" })]) {
    assert.match(
      said(failed(1, "1\n", { epochs: "3 3\n" }), wiped),
      /write 2 .* only while they have a quorum/,
    );
  }
});

// https://github.com/31z4/zookeeper-docker/issues/115
Deno.test("nothing is derived from a myid that differs from the host's line", () => {
  const withIds = (...ids: readonly string[]) =>
    adoptZooKeeper.read([host(1, { session: "" }), ...ids.map((id, at) => failed(at + 2, id))], {});
  const right = withIds("2\n", "3\n");
  assert.deepEqual(right.addresses, ["n1", "n2", "n3"]);
  assert.deepEqual([withIds("1\n", "1\n"), withIds("20\n", "2\n")], [right, right]);
});

Deno.test("a server that serves is not adopted with a list that has renumbered it", () => {
  const { asks, ...rest } = host(2);
  const renumbered = { ...rest, asks: { ...asks, "here.7": answered("3\n") } };
  assert.match(said(renumbered), /^stop: n2: it serves, .* myid has the id 2, .* server\.3\n/);
});

// https://github.com/sleighzy/ansible-zookeeper/issues/26
Deno.test("servers that run standalone with one key for all lines are not joined without a warning", () => {
  const { asks, ...rest } = host(2);
  const lists = answered("server.1=n1:2888:3888\nserver.1=n2:2888:3888\n");
  const alone = { ...rest, asks: { ...asks, "lists.7": lists, "session.7": answered("", 6) } };
  assert.deepEqual(adoptZooKeeper.read([alone], {}).peers, ["n1", "n2"]);
  assert.match(
    said(alone),
    /^stop: n2: it runs as a standalone server: all 2 .* diverged .*\nstop the clients.*\n$/,
  );
});

// https://github.com/pravega/zookeeper-operator/issues/552
Deno.test("servers that skip ACL checks need no login", () => {
  const notes = said(host(1, { config: "reconfigEnabled=true\nskipACL=yes" }));
  assert.doesNotMatch(notes, /PASSWORD|superDigest|options\.auth/);
  assert.match(said(host(1, { config: "reconfigEnabled=true" })), /PASSWORD/);
});
