/** Which backup copies at a shared target a drill tests. */
import assert from "node:assert/strict";
import { isOfCluster } from "../../../../src/features/drill/newest_backup.ts";
import { cluster, clusterId, target } from "../../core_samples.ts";

Deno.test("a drill tests no backup of another cluster, or of a clone with the same id", () => {
  const seen = cluster(target("n1"), "n1");
  const manifests = [{ clusterId }, { clusterId: "other" }, { clusterId, copyName: "c0123abc" }];
  assert.deepEqual(manifests.map((one) => isOfCluster(one, target("n1"), seen)), [true, false, false]);
  assert.ok(isOfCluster({ clusterId: "other" }, target("n1"), { ...seen, clusterId: undefined }));
});
