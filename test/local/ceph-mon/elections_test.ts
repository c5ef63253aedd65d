/** Tests when the steps of a join call an election, or wait for one. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { monStatus, run } from "./host.ts";

const elections = [
  {
    when: "the quorum includes the wiped monitor",
    state: "peon",
    quorum: [0, 1, 2],
    gone: "n3",
    calls: true,
  },
  { when: "the quorum is without it", state: "leader", quorum: [0, 1], gone: "n3", calls: false },
  { when: "the map does not list it", state: "leader", quorum: [0, 1, 2], gone: "n", calls: false },
  {
    when: "the local monitor is in no quorum",
    state: "probing",
    quorum: [0, 1, 2],
    gone: "n3",
    calls: false,
  },
];

for (const { when, state, quorum, gone, calls } of elections) {
  Deno.test(`ceph_elect_without calls ${calls ? "an" : "no"} election if ${when}`, async () => {
    await using host = new Host();
    host.write("run/ceph/ceph-mon.n2.asok", "");
    const status = host.write("status", monStatus(state, quorum));
    const sent = host.write("sent", "");
    const socket =
      `ceph_socket() { if [ "$2" = mon_status ]; then cat ${status}; else echo "$*" >>${sent}; fi; }`;
    const { code } = await run(host, `${socket}\nceph_elect_without ${gone}`);
    assert.deepEqual([code, host.read("sent")], [0, calls ? "n2 quorum enter\n" : ""]);
  });
}

Deno.test("ceph_await_election returns as soon as the election has ended", async () => {
  await using host = new Host();
  host.write("run/ceph/ceph-mon.n2.asok", "");
  const status = host.write("status", monStatus("electing", []));
  const elected = host.write("elected", monStatus("peon", [0, 1]));
  const { out } = await run(
    host,
    `ceph_socket() { cat ${status}; }\nsleep() { echo paused; cp ${elected} ${status}; }\nceph_await_election`,
  );
  assert.equal(out, "paused\n");
});
