/** The first two Ceph monitors. test/conformance and the other ceph tests have the rest. */
import assert from "node:assert/strict";
import { keysIn } from "../../lab/ceph/witness.ts";
import { until } from "../../lab/mod.ts";
import { Monitors } from "./ceph_kit.ts";

Deno.test("a Ceph monitor is created, and a second one joins it", async () => {
  await using site = await Monitors.up("ceph-short", 2);
  await site.formed(["n1"]);
  assert.ok(await site.note("n1", "kept"));
  const two = await site.formed(["n1", "n2"]);
  await site.mustBeSteady(two, "n1", "n2");
  await until(
    "n2 has the write in its own store",
    async () => (await keysIn(site.lab, "n2")).has("noted/kept"),
  );
});
