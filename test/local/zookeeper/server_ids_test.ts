/** Server ids are read as ZooKeeper reads them, on the node and on the manager. */
import assert from "node:assert/strict";
import { readMyid, readProperties } from "../../../plugins/zookeeper/check/member_list.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { cluster, nodes, options, recorded } from "../../unit/zookeeper/options.ts";
import { run } from "./host.ts";

const SPELLINGS = ["8\n", "008\n", "0008", "+8\n", "08\r\n", "8\nignored\n"];

Deno.test("every spelling of an id in myid names the same server", async () => {
  for (const spelling of SPELLINGS) {
    assert.equal(readMyid(spelling), "8", spelling);
    await using host = new Host();
    host.write("data/version-2/snapshot.1", "x");
    host.write("data/myid", spelling);
    const data = host.path("data");
    const { out, err } = await run(
      host,
      `zk_named ${data} name 8 && zk_disk_id ${data} && zk_number ${data}/myid`,
    );
    assert.equal(out, "name 8\n8\n", `${spelling}: ${err}`);
    assert.equal(host.read("data/myid"), spelling);
  }
  for (const text of ["", "x8\n", "8x\n", "-8\n"]) assert.equal(readMyid(text), undefined, text);
});

Deno.test("the data of an adopted server with myid 001 belongs to server 1", async () => {
  const asks = { ...await recorded("follower"), disk: answered("", 4), myid: answered("001\n") };
  assert.deepEqual(readZooKeeper(asks, options, nodes).disk, { clusterId: cluster, memberId: "1" });
});

Deno.test("ids lose their leading zeros in lists, groups and weights, and other values do not", async () => {
  await using host = new Host();
  const text = "server.001=10.0.0.01:2888:3888\nserver.010 = b:2888:3888\nserver.0=c:2888:3888\n";
  const { out } = await run(host, `zk_list_of ${host.write("zoo.cfg", text)}`);
  assert.equal(out, "server.1=10.0.0.01:2888:3888\nserver.10 = b:2888:3888\nserver.0=c:2888:3888\n");
  assert.deepEqual(readProperties(`${text}group.01=001:010\nweight.001=00\nsecret=007`), {
    "server.1": "10.0.0.01:2888:3888",
    "server.10": "b:2888:3888",
    "server.0": "c:2888:3888",
    "group.1": "1:10",
    "weight.1": "0",
    secret: "007",
  });
});
