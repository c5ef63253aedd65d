import assert from "node:assert/strict";
import { unhealthyNodes } from "../../../src/features/diagnosis/unhealthy.ts";
import { place, sick, target } from "../core_samples.ts";
import { changed, latched, unrecorded } from "./samples.ts";

Deno.test("unhealthyNodes() skips a package's default instance only on a host without a latch", () => {
  const run = { target: target("n1 n2 n3") };
  const data = { state: "pristine", identity: { clusterId: "c", memberId: "m" }, place } as const;
  const seen = changed(latched(unrecorded("n1 n2 n3")), "n3", { data }, sick);
  assert.deepEqual(unhealthyNodes(run, seen).map(({ name }) => name), ["n3"]);
  assert.deepEqual(unhealthyNodes(run, changed(seen, "n3", { latch: "none" }, sick)), []);
});
