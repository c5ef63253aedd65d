/** A comparison never pauses all members of a large database at once, and never claims more than it has compared. */
import assert from "node:assert/strict";
import { compareData } from "../../../src/engine/probes/data_and_network_checks.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import type { Fingerprint } from "../../../src/model/facts/node.ts";
import { world } from "./world.ts";

const HASH: Fingerprint = { at: "revision 1", is: "hash 1" };

/** Runs a comparison of the members' hashes. After the first round, no member returns a member list. */
async function compared({ bytes = 0, hashMs = 0, hashes = [HASH], down = "" }) {
  const base = world("n1 n2 n3").runWith({});
  const calls: string[] = [];
  const fingerprints = async (): Promise<readonly Fingerprint[]> => {
    calls.push("begin");
    await base.outside.clock.sleep(hashMs);
    calls.push("end");
    return hashes;
  };
  const run = {
    ...base,
    service: { ...base.service, comparison: { ask: () => "", read: () => [] } },
    outside: { ...base.outside, checks: { ...base.outside.checks, fingerprints } },
  };
  const view = viewOf(run);
  const seen = await view.observe();
  view.see = () => Promise.resolve({ ...seen, members: [] });
  const { n1 } = seen.nodes;
  assert.ok(n1?.view);
  const nodes = { ...seen.nodes, n1: { ...n1, view: { ...n1.view, database: { bytes } } } };
  const members = seen.members.map((one) =>
    one.node === down ? { ...one, health: "unhealthy" as const } : one
  );
  const { complete, notices, uncompared } = await compareData(run, view, { ...seen, nodes, members });
  const omitted = members.filter(({ id }) => uncompared?.includes(id)).map(({ node }) => node).join();
  return { calls: calls.join(" "), complete, warning: notices?.[0]?.text ?? "", ...down && { omitted } };
}

Deno.test("compareData() records a voter that is down as uncompared, because it may return", async () => {
  const { omitted, warning } = await compared({ down: "n3" });
  assert.deepEqual([omitted, warning], ["n3", ""]);
});

Deno.test("compareData() asks the members of a small database at once, and those of a large one in turn", async () => {
  assert.equal((await compared({ bytes: 6e8 })).calls, "begin begin begin end end end");
  assert.deepEqual(await compared({ bytes: 6e9 }), {
    calls: "begin end begin end begin end",
    complete: true,
    warning: "",
  });
});

Deno.test("compareData() warns about the member for which no time is left", async () => {
  const { calls, warning } = await compared({ bytes: 6e9, hashMs: 150_000 });
  assert.equal(calls, "begin end begin end");
  assert.match(warning, /n3.* could not be compared/);
});

Deno.test("compareData() is incomplete if the members stop answering during their hashes", async () => {
  const { complete, warning } = await compared({ hashes: [] });
  assert.equal(complete, undefined);
  assert.match(warning, /could not be compared/);
});
