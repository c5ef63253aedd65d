/** Tests the measurements on a monitor's node that prove that the monitor stores writes. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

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
