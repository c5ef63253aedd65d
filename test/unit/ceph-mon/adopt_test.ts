/** What `init --from` learns from the host of one monitor. */
import assert from "node:assert/strict";
import type { Asks } from "../../../mod.ts";
import { adoptMonitors } from "../../../plugins/ceph-mon/adopt/adopt.ts";
import { answered } from "../node/host.ts";

const mons = ["10.0.0.11", "[fd00::12]"].map((at, rank) => ({
  rank,
  name: `n${rank + 1}`,
  public_addrs: { addrvec: [{ type: "v2", addr: `${at}:3300` }] },
}));
const monmap = { fsid: "9b346361-520e-44df-a74a-b98a27d6d72e", created: "2026-12-23T16:11:10Z", mons };

const read = (more: Asks) =>
  adoptMonitors.read([{
    name: "n1",
    member: undefined,
    asks: {
      ceph: answered("/usr/bin/ceph\n"),
      processes: answered("77 host ceph-mon@n1.service\n"),
      status: answered(JSON.stringify([{ name: "n1", state: "probing", monmap }])),
      ...more,
    },
  }], {});

Deno.test("a monitor outside the quorum names the others that can be asked", () => {
  const { peers, remarks } = read({ login: answered("", 124) });
  assert.deepEqual([peers, remarks], [["10.0.0.11", "fd00::12"], []]);
});

Deno.test("monitors are not taken over while a repair would hand out a key that they reject", () => {
  const { options, remarks: [stop] } = read({
    login: answered("", 13, "[errno 13] RADOS permission denied"),
  });
  assert.deepEqual([options, stop?.kind], [[], "stop"]);
  assert.match(stop?.now ?? "", /ceph auth get mon\..* >\/var\/lib\/ceph\/mon\/ceph-n1\/keyring/);
});
