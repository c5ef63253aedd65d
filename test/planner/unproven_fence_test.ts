/** A static ensemble whose old list shares no quorum with the recorded one, unless a removed server is stopped. */
import assert from "node:assert/strict";
import { check, worldOf } from "./check.ts";
import { follow, reasonsOf } from "./follow.ts";
import { habits } from "./habits.ts";
import { atRest, halfways } from "./halfway.ts";
import { comingKinds, memberKinds } from "./kinds.ts";

Deno.test("an interrupted removal waits while the removed host's processes cannot be listed, and says so", () => {
  const healthy = memberKinds[0] ?? assert.fail();
  const unlisted = memberKinds.find(({ name }) => name.endsWith("nor its processes")) ?? assert.fail();
  const recorded = [healthy, healthy, healthy, healthy, unlisted];
  const situations = [...atRest([{ recorded, kept: 0, coming: comingKinds.slice(0, 1) }])];
  assert.equal(check(situations, 1, 0, habits.static).wrong, undefined);
  const reasons = situations.flatMap((one) => reasonsOf(follow(worldOf(one, habits.static)).verdict));
  assert.match(reasons.join("\n"), /S15 the processes on n5 cannot be listed/);
});

Deno.test("an interrupted removal is finished while the list still has a second former member", () => {
  const healthy = memberKinds[0] ?? assert.fail();
  const recorded = [healthy, healthy, healthy, healthy];
  const situations = [...halfways([{ recorded, kept: 0, coming: comingKinds.slice(0, 1) }])]
    .filter(({ halfway }) => halfway?.leads === -1 && halfway.lists.join() === "new,new,written,written");
  const { cases, wrong } = check(situations, 1, 0, habits.static);
  assert.equal(wrong, undefined);
  assert.ok(cases > 0);
});
