import assert from "node:assert/strict";
import { nodeChecks } from "../../../src/engine/view/node_checks.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import type { Tri } from "../../../src/model/facts/tri.ts";
import { Host, identity, n1, service, sight, view } from "../../unit/node/host.ts";

Deno.test("peers() does not reuse a report of a dead member once that member has served", async () => {
  await using host = new Host();
  const member = { id: identity.memberId, name: "n1", role: "voter", peerUrls: [], clientUrls: [] } as const;
  let peersAnswer: Tri = "no";
  const checked = service(host, {
    read: () => sight({ view: view({}) }),
    askPeers: () => "tell peer asked",
    readPeers: () => ({ [member.id]: peersAnswer }),
  });
  const run: Fleet["run"] = async (_node, script) => {
    const { code, bytes } = await host.sh(script);
    return { kind: "exited", code, stdout: bytes, stderr: new Uint8Array() };
  };
  const checks = nodeChecks({ run } as Fleet, {
    now: () => 0,
    wall: () => 0,
    sleep: () => Promise.resolve(),
  });
  const report = async () => (await checks.peers(checked, [member], [n1], 5_000))[member.id];

  assert.equal(await report(), "no");
  peersAnswer = "yes";
  assert.equal(await report(), "no", "a recent report is reused");
  await checks.check(checked, n1);
  assert.equal(await report(), "yes");
});
