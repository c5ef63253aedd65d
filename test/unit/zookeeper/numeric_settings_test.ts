/** A mistyped number must not cost a server (https://github.com/bloomberg/chef-bach/pull/643). */
import assert from "node:assert/strict";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { numbersForbid } from "../../../plugins/zookeeper/settings/numbers.ts";
import { add, options, seenOf } from "./lists.ts";
import { nodes } from "./options.ts";

Deno.test("a numeric setting of ZooKeeper accepts only whole numbers", () => {
  const refused = (settings: Record<string, string>) => numbersForbid({ ...options, settings });
  for (const syncLimit of ["5s", "2.5", "", "2147483648"]) {
    assert.match(refused({ syncLimit })?.unblock ?? "", /syncLimit to a whole number of ticks/, syncLimit);
  }
  assert.equal(refused({ syncLimit: "5", maxSessionTimeout: "-1", other: "5s" }), undefined);
});

Deno.test("no change writes an invalid value for a numeric setting", () => {
  const mistyped = { ...options, settings: { syncLimit: "5s" } };
  assert.match(
    zookeeperForbids(mistyped, nodes, add("n4"), seenOf([1, 2, 3]))?.evidence ?? "",
    /syncLimit=5s/,
  );
});
