import assert from "node:assert/strict";
import { javaHost, plainAddress } from "../../../plugins/zookeeper/address.ts";
import { readKernelAddress } from "../../../src/playbook/formats/ip_address.ts";
import { peerAddress } from "../../../plugins/zookeeper/options.ts";
import { isQuorum, weighing } from "../../../plugins/zookeeper/settings/weights.ts";
import { options } from "./options.ts";
import { readEnsemble, readName, readProperties } from "../../../plugins/zookeeper/check/member_list.ts";

const isHost = (address: string): boolean => address.startsWith("10.0.0.");
const members = (text: string) =>
  readEnsemble(text, 2181, isHost)?.members.map((m) => `${m.id} ${m.role} ${m.peerUrls} ${m.clientUrls}`);

Deno.test("a server list is read with roles, several addresses, and client addresses of every form", () => {
  assert.deepEqual(
    members(
      "server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181\n" +
        "server.02=10.0.0.2:2888:3888;2182\n" +
        "server.3=[fd00::3]:2888:3888:participant;[::]:2181\n" +
        "server.4=10.0.0.4:2888:3888|10.1.0.4:2888:3888:participant;10.1.0.4:2181\n" +
        "server.5=10.0.0.5:2888:3888:participant;0.0.0.0:2181;0.0.0.0:2281\n" +
        "version=10000002a",
    ),
    [
      "1 voter 10.0.0.1:2888:3888 10.0.0.1:2181",
      "2 voter 10.0.0.2:2888:3888 10.0.0.2:2182",
      "3 voter [fd00::3]:2888:3888 [fd00::3]:2181",
      "4 voter 10.0.0.4:2888:3888,10.1.0.4:2888:3888 10.1.0.4:2181",
      "5 voter 10.0.0.5:2888:3888 10.0.0.5:2181",
    ],
  );
});

Deno.test("an observer on a configured host counts as joining, and any other as unmanaged", () => {
  assert.deepEqual(
    members(
      "server.1=10.0.0.1:2888:3888:observer;2181\nserver.2=10.9.0.1:2888:3888:observer;2181\nversion=1",
    ),
    ["1 learner 10.0.0.1:2888:3888 10.0.0.1:2181", "2 observer 10.9.0.1:2888:3888 10.9.0.1:2181"],
  );
});

Deno.test("a server list with an invalid entry is discarded", () => {
  const good = "server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181";
  for (
    const text of [
      good,
      "version=1",
      "",
      `${good}\nserver.x=10.0.0.2:2888:3888:participant;2181\nversion=1`,
      `${good}\nserver.2=10.0.0.2:2888\nversion=1`,
      `${good}\nserver.2=10.0.0.2:2888:3888:participant;somewhere\nversion=1`,
      `${good}\nversion=xyz`,
    ]
  ) assert.equal(members(text), undefined, text);
});

Deno.test("the 64-bit hexadecimal version of a server list is read exactly", () => {
  const read = readEnsemble("server.1=10.0.0.1:2888:3888;2181\nversion=7fffffffffffffff", 2181, isHost);
  assert.equal(read?.version, "7fffffffffffffff");
});

Deno.test("the ensemble's name and the highest assigned id are read from /quorate", () => {
  assert.deepEqual(readName("abc123 7"), { ensemble: "abc123", highest: 7, servers: [] });
  assert.deepEqual(readName("abc123 7 server.1=a:1:2 server.3=b:1:2;2181")?.servers, [
    "server.1=a:1:2",
    "server.3=b:1:2;2181",
  ]);
  for (const text of ["", "abc123", "abc123 x", "a b 7", "ab-c 7"]) {
    assert.equal(readName(text), undefined, text);
  }
});

Deno.test("readKernelAddress() parses IPv4, IPv6, and IPv4 in an IPv6 socket", () => {
  assert.equal(readKernelAddress("0D845A0A"), "10.90.132.13");
  assert.equal(readKernelAddress("0000000000000000FFFF00000D845A0A"), "10.90.132.13");
  assert.equal(readKernelAddress("000080FE00000000FF005450B6AD1DFE"), "fe80::5054:ff:fe1d:adb6");
  assert.equal(readKernelAddress("0D845A"), undefined);
});

Deno.test("a server is matched to its host in any spelling of its IPv6 address or name", () => {
  // ZooKeeper 3.9 returns `[fd00::14]` in this expanded form.
  const [m] = readEnsemble(
    "server.4=[fd00:0:0:0:0:0:0:14]:2888:3888:participant;[0:0:0:0:0:0:0:0]:2181\nversion=1",
    2181,
    isHost,
  )
    ?.members ?? [];
  assert.deepEqual(m?.clientUrls, ["[fd00::14]:2181"]);
  for (const address of ["fd00::14", "FD00:0::14", "fd00:0:0:0:0:0:0:14", "fd00::14%eth0"]) {
    assert.deepEqual(
      m?.peerUrls,
      [peerAddress({ name: "n4", host: address, address, labels: {} }, options)],
      address,
    );
  }
  assert.equal(javaHost("fd00::14"), "fd00:0:0:0:0:0:0:14");
  assert.equal(plainAddress("[::ffff:10.0.0.1]:2888:3888"), "10.0.0.1:2888:3888");
  assert.equal(plainAddress("ZK1.Example.org:2888:3888"), "zk1.example.org:2888:3888");
});

Deno.test("zoo.cfg is read as Java reads properties", () => {
  const written =
    "# a comment \\\r\ntickTime = 2000\r\n4lw.commands.whitelist=srvr, \\\n   conf\nserver.1:zk1\\:2888\\:3888\rlast=1";
  assert.deepEqual(readProperties(written), {
    tickTime: "2000",
    "4lw.commands.whitelist": "srvr, conf",
    "server.1": "zk1:2888:3888",
    last: "1",
  });
  const plain = "# a\n! b\n tickTime = 2000 \ninitLimit:10\ndataDir=/a\ndataDir=/b\n\nempty=\n";
  assert.deepEqual(readProperties(plain), { tickTime: "2000", initLimit: "10", dataDir: "/b", empty: "" });
});

Deno.test("votes of groups and weights are counted as ZooKeeper counts them", () => {
  const settings = weighing(
    "server.1=a:1:2\ngroup.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9\nweight.9=0\nweight.7=3\nversion=1",
  );
  const held = (...ids: readonly number[]) => isQuorum(settings, new Set(ids.map(String)));
  assert.deepEqual([held(1, 2, 4, 5), held(1, 2, 3, 4), held(1, 2, 7), held(1, 2, 8, 9)], [
    true,
    false,
    true,
    false,
  ]);
});
