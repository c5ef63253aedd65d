/** Quorate sees only a part of the cluster, and everything that it states, advises and does is judged by the true state. */
import assert from "node:assert/strict";
import { long } from "../lab/scope.ts";
import { type Blinded, counts, playBlinded } from "./blind/schedule.ts";
import { allHold, freshSeeds, sum, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

const FIXED = long ? 500 : 24;
const FRESH = long ? 50 : 2;

Deno.test("a blinded observer states nothing false and does no harm", async (test) => {
  const played: Blinded[] = [];
  for (const [at, name] of (["etcd", "zookeeper", "static", "ceph-mon", "kafka-kraft"] as const).entries()) {
    await test.step(name, async () => {
      // A seed draws the same faults for every service, so each service gets its own range.
      const seeds = [...upTo(FIXED, 1 + at * FIXED), ...freshSeeds(FRESH)];
      played.push(...await allHold(playBlinded, subjects[name](), seeds));
    });
  }
  for (const count of counts) assert.ok(sum(played, count) >= 3, `too few seeds count as ${count}`);
});
