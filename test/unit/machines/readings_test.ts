import assert from "node:assert/strict";
import type { Asks, NodeReading } from "quorate";
import { newNameIn } from "../../../plugins/ceph-mon/settings/new_name.ts";
import { withPackageDefault } from "../../../plugins/zookeeper/check/package_default.ts";
import { readPeers } from "../../../plugins/zookeeper/check/peers.ts";
import { view } from "../core_samples.ts";

const answers = (outputs: Readonly<Record<string, string>>): Asks =>
  Object.fromEntries(Object.entries(outputs).map(([name, out]) => [name, { code: 0, out, err: "" }]));
const store = (name: string): string => `/var/lib/ceph/mon/ceph-${name}/store.db/CURRENT\n`;

const hosts = [
  { has: "nothing", names: store("n3*") },
  { has: "only the mark", names: "name=n3_gen2\n", newName: "n3_gen2" },
  { has: "only the latch", names: "", latch: "memberId=n3_gen2\n", newName: "n3_gen2" },
  { has: "only the store", names: store("n3_gen2"), newName: "n3_gen2" },
  {
    has: "the mark and two stores",
    names: `${store("n3")}${store("n3_gen2")}name=n3_gen2\n`,
    newName: "n3_gen2",
  },
  { has: "the mark and an operator's store", names: `${store("n3")}name=n3_gen2\n` },
  { has: "other stores", names: store("n30") + store("n3_gen2.quorate-next") },
];

for (const { has, names, latch = "", newName } of hosts) {
  Deno.test(`newNameIn() returns ${newName} for a host that has ${has}`, () => {
    assert.equal(newNameIn(answers({ names, latch }), "n3"), newName);
  });
}

Deno.test("withPackageDefault() accepts a running ZooKeeper only if it is standalone and has no write", () => {
  const reading: NodeReading = {
    view: view("1"),
    disk: "unknown",
    dataPath: undefined,
    settings: {},
    installed: undefined,
    notices: [],
  };
  const read = (srvr: string): NodeReading =>
    withPackageDefault(reading, answers({ disk: "standalone 0 pristine\n", srvr }));
  assert.equal(read("Zxid: 0x0\nMode: standalone\n").view?.pristine, "yes");
  for (const srvr of ["Zxid: 0x1\nMode: standalone\n", "Zxid: 0x0\nMode: follower\n", ""]) {
    assert.equal(read(srvr), reading);
  }
});

Deno.test("withPackageDefault() ignores the sample's dataDir only if nothing was written there", () => {
  const dataDir = "/tmp/zookeeper";
  const reading: NodeReading = {
    view: undefined,
    disk: "none",
    dataPath: dataDir,
    settings: { dataDir },
    installed: undefined,
    notices: [],
  };
  assert.equal(withPackageDefault(reading, answers({ sample: "" })).dataPath, undefined);
  assert.equal(withPackageDefault(reading, { sample: { code: 1, out: "", err: "" } }), reading);
});

Deno.test("readPeers() reports a member as dead only if the standalone server at its address is unused", () => {
  const member = { id: "3", name: "3", role: "voter", peerUrls: [], clientUrls: [] } as const;
  const answerFor = (out: string) => readPeers({ "peer.3": { code: 6, out, err: "" } }, [member])["3"];
  assert.deepEqual([answerFor("unused\n"), answerFor("")], ["no", "unknown"]);
});

Deno.test("withPackageDefault() ignores the dataDir of another sample only if that names no other host", () => {
  const dataDir = "/var/lib/zookeeper";
  const dataPathWith = (more: Readonly<Record<string, string>>, asks = answers({ "unused-sample": "" })) => {
    const reading = {
      view: undefined,
      disk: "none",
      dataPath: dataDir,
      installed: undefined,
      notices: [],
    } as const;
    return withPackageDefault({ ...reading, settings: { dataDir, ...more } }, asks).dataPath;
  };
  assert.equal(dataPathWith({}), undefined);
  assert.equal(dataPathWith({}, {}), dataDir);
  assert.equal(dataPathWith({ clientPortAddress: "n1" }), dataDir);
});
