/** Tests the measurements on a monitor's node that prove that the monitor stores writes. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { monStatus, run } from "./host.ts";

const request = (age: number, ...events: readonly string[]) => ({
  description: "config-key set secret",
  age,
  type_data: { events: events.map((event) => ({ time: "", event })), info: {} },
});

Deno.test("the proof has the state of the store's log, and the longest wait for a read", async () => {
  await using host = new Host();
  const prove = async (...ops: readonly object[]): Promise<string> => {
    const answer = host.write("ops", JSON.stringify({ ops }, null, 4));
    const script = `sleep() { :; }\nceph_socket() { cat ${answer}; }\nceph_prove n1 ${host.path("data")}`;
    return (await run(host, script)).out;
  };
  host.write("data/store.db/CURRENT", "");
  assert.equal(await prove(), "unknown 0\n");
  const log = host.write("data/store.db/000012.log", "");
  const forwarded = request(90, "logm:wait_for_readable", "forwarded");
  assert.equal(await prove(forwarded), "written 0\n");
  assert.equal(await prove(forwarded, request(21.52, "paxos:wait_for_readable")), "written 21.5\n");
  Deno.utimeSync(log, 0, 0);
  assert.equal(await prove(), "stale 0\n");
  assert.notEqual((await run(host, `ceph_socket() { false; }\nceph_longest_wait n1`)).code, 0);
});

Deno.test("the proof stops waiting for a request if a monitor of the quorum refuses connections", async () => {
  await using host = new Host();
  host.write("data/store.db/000012.log", "");
  const ops = host.write("ops", JSON.stringify({ ops: [request(0.3, "paxos:wait_for_readable")] }, null, 4));
  const prove = async (quorum: readonly number[], answerOfThird: string): Promise<string> => {
    const status = host.write("status", monStatus("peon", quorum));
    const script = `sleep() { :; }
ceph_socket() { if [ "$2" = ops ]; then cat ${ops}; else cat ${status}; fi; }
quorate_connect() { if [ "$1 $2" = "fd00::13 3300" ]; then echo ${answerOfThird}; else echo open; fi; }
ceph_prove n2 ${host.path("data")}`;
    return (await run(host, script)).out;
  };
  assert.equal(await prove([0, 1, 2], "refused"), "written 0.3 blocked\n");
  assert.equal(await prove([0, 1, 2], "timed out"), "written 0.3\n");
  assert.equal(await prove([0, 1], "refused"), "written 0.3\n", "the quorum does not wait for that monitor");
});

Deno.test("ceph_quorum_lacks succeeds only for a monitor that an existing quorum is without", async () => {
  await using host = new Host();
  const lacks = async (status: string): Promise<boolean> =>
    (await run(host, `ceph_quorum_lacks n3 <${host.write("status", status)}`)).code === 0;
  assert.equal(await lacks(monStatus("peon", [0, 1])), true);
  assert.equal(await lacks(monStatus("peon", [1, 2])), false);
  assert.equal(await lacks(monStatus("electing", [])), false);
  assert.equal(await lacks(""), false);
});

Deno.test("ceph_own_addresses prints the addresses in the monitor's own map as those of one monitor", async () => {
  await using host = new Host();
  host.write("status.out", monStatus("leader", [0, 1, 2]));
  const addresses = async (id: string): Promise<string> =>
    (await run(host, `cd ${host.root}; ceph_own_addresses ${id} v1:10.0.0.19:6789`)).out;
  assert.equal(await addresses("n2"), "[v2:10.0.0.12:3300]\n");
  assert.equal(await addresses("n9"), "v1:10.0.0.19:6789\n", "the configured ones, if the map lacks it");
});
