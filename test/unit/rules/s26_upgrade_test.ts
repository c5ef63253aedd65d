/** S26: which members block the upgrade of a member. */
import assert from "node:assert/strict";
import { forbidsUpgrade } from "../../../src/rules/membership/s26_upgrade.ts";
import { cluster, host, target } from "../core_samples.ts";
import { voterOn } from "../members.ts";

Deno.test("S26: an upgrade waits for a joining member, but not for an unmanaged observer", () => {
  const seen = cluster(target("n1 n2 n3"), "n1 n2 n3");
  const refused = (role: "learner" | "observer") => {
    const members = [...seen.members, voterOn("n9", { role, node: undefined })];
    return forbidsUpgrade({ ...seen, members }, { node: host("n2"), to: "1.1" })?.reason?.kind;
  };
  assert.equal(refused("learner"), "joinUnderWay");
  assert.equal(refused("observer"), undefined);
});
