/** `move-leader NODE` for a plugin in the short form. */
import assert from "node:assert/strict";
import ovsdb from "../../../../examples/ovsdb/ovsdb.ts";
import { bound } from "../../../../src/authoring/testing/subject.ts";
import { withNextLeader } from "../../../../src/manager/registry.ts";
import { cluster } from "../../../unit/core_samples.ts";

Deno.test("transfer of a short plugin gets the member that the operator has named", () => {
  const { service, target } = bound({ plugin: ovsdb });
  const seen = cluster(target, "n1 n2 n3");
  for (const node of ["n2", "n3"]) {
    assert.equal(withNextLeader(service, node).derived("successor-name", seen, target.desired), node);
  }
});
