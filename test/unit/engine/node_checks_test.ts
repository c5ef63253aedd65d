/**
 * A silent node delays one check. Later checks do not wait for it while the first request is still pending.
 */
import assert from "node:assert/strict";
import { nodeChecks } from "../../../src/engine/view/node_checks.ts";
import type { Fleet, Reply } from "../../../src/model/io/fleet.ts";
import { host } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";

const trouble = { code: "unreachable", detail: "no route", unblock: "look at it" } as const;
const silent: Reply = { kind: "unreachable", trouble };

/** A fleet whose nodes answer only when the test resolves their replies. */
function slow(): { readonly fleet: Fleet; readonly replies: PromiseWithResolvers<Reply>[] } {
  const replies: PromiseWithResolvers<Reply>[] = [];
  const run = () => {
    const reply = Promise.withResolvers<Reply>();
    replies.push(reply);
    return reply.promise;
  };
  return { fleet: { run } as Partial<Fleet> as Fleet, replies };
}

Deno.test("checks of a silent node wait only once for each connection attempt", async () => {
  const { fleet, replies } = slow();
  const pauses: number[] = [];
  const clock = {
    now: () => 0,
    wall: () => 0,
    sleep: (ms: number) => {
      if (ms > 0) pauses.push(ms);
      return Promise.resolve();
    },
  };
  const checks = nodeChecks(fleet, clock);
  const look = async () => (await checks.check(fakeService, host("n1"))).reached;

  const first = look();
  await new Promise((r) => setImmediate(r));
  replies[0]?.resolve(silent);
  assert.equal(await first, false);
  assert.deepEqual(pauses, []);
  for (let i = 0; i < 3; i++) assert.equal(await look(), false);
  assert.deepEqual([pauses.length, replies.length], [1, 2], "one attempt, and one pause for it");

  replies[1]?.resolve(silent);
  await new Promise((r) => setImmediate(r));
  assert.equal(await look(), false);
  assert.deepEqual([pauses.length, replies.length], [2, 3], "its end is followed by another attempt");
});

Deno.test("before a run reports a node as unreachable, it waits for the full timeout", async () => {
  const answers: Reply = { kind: "exited", code: 0, stdout: new Uint8Array(), stderr: new Uint8Array() };
  const { fleet, replies } = slow();
  let now = 0;
  const checks = nodeChecks(fleet, {
    now: () => now,
    wall: () => now,
    sleep: () => Promise.resolve(),
  });
  const look = async (toTheEnd: boolean) =>
    (await checks.check(fakeService, host("n1"), toTheEnd)).trouble?.detail;
  const begun = async (looks: number) => {
    await new Promise((r) => setImmediate(r));
    assert.equal(replies.length, looks);
  };

  const first = look(true);
  await begun(1);
  replies[0]?.resolve(silent);
  assert.equal(await first, "no route");
  assert.equal(await look(true), "no route");
  await begun(1);

  now += 5_000;
  assert.equal(await look(false), "no route", "an attempt is under way");
  const last = look(true);
  await begun(2);
  replies[1]?.resolve(answers);
  await begun(3);
  replies[2]?.resolve(answers);
  assert.notEqual(await last, "no route");
});
