import assert from "node:assert/strict";
import { readStatus } from "../../../plugins/ceph-mon/check/mon_status.ts";
import { loopbackProblem } from "../../../plugins/ceph-mon/check/probing.ts";

Deno.test("a monitor on a loopback address is advised a new store only if no quorum has committed its map", () => {
  const mons = [{ rank: 0, name: "n1", public_addrs: { addrvec: [{ type: "v2", addr: "127.0.0.1:3300" }] } }];
  const advice = (epoch: number): string => {
    const monmap = { epoch, fsid: "5d0c1c1e-7f0b-4c57-9a3e-0c6f4b1d2a90", created: "0.000000", mons };
    const status = readStatus({ name: "n1", state: "probing", election_epoch: 0, monmap });
    return loopbackProblem({}, status)?.unblock ?? assert.fail("no problem");
  };
  assert.match(advice(0), /needs a new store/);
  assert.doesNotMatch(advice(3), /store|never been in a quorum/);
});
