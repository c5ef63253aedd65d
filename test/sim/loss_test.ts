/**
 * Seeded schedules in which a majority is lost and an operator recovers the service, while hosts come back
 * and runs are killed. `deno task sim 1 10000 --lost recover` plays more seeds.
 */
import assert from "node:assert/strict";
import { furtherTest, long } from "../lab/scope.ts";
import { playLoss, type Way } from "./loss_schedule.ts";
import { allHold, freshSeeds, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

const FIXED = long ? 50 : 20;
const FRESH = long ? 15 : 3;

const allEnd = (name: keyof typeof subjects, way: Way, seeds: readonly number[]) =>
  allHold((subject, seed) => playLoss(subject, seed, way), subjects[name](), seeds);

for (const name of ["etcd", "zookeeper", "static"] as const) {
  for (const way of ["recover", "restore"] as const) {
    Deno.test(`${name}, ${way}: seeds 1 to ${FIXED} each end with one cluster, and enough of them recover`, async () => {
      const played = [...await allEnd(name, way, upTo(FIXED))];
      const countBegun = () => played.filter((one) => one.begun).length;
      // Add seeds until enough of them recover. In most schedules the old cluster returns first, and any
      // change of timing reshuffles the outcomes.
      while (countBegun() <= FIXED / 3 && played.length < 2 * FIXED) {
        played.push(...await allEnd(name, way, [played.length + 1]));
      }
      const begun = countBegun();
      assert.ok(begun > FIXED / 3, `${begun} began again`);
      // The short range of seeds may lack these rare outcomes.
      if (!long) return;
      assert.ok(begun < FIXED, "in some the old cluster came back before");
      if (way === "recover") {
        assert.ok(played.some((one) => one.lostAgain), "some lose the new cluster's only disk, too");
      }
    });

    furtherTest(`${name}, ${way}: one cluster is left in ${FRESH} fresh seeds`, async () => {
      await allEnd(name, way, freshSeeds(FRESH));
    });
  }
}

Deno.test("ceph-mon: one cluster is left, with all that the survivor or the snapshot had", async () => {
  // About 55% of the schedules recover, and any change of timing reshuffles them. Among only 20 seeds, chance
  // alone could leave less than a third.
  const played = await allEnd("ceph-mon", "recover", upTo(long ? 600 : 60));
  const begun = played.filter((one) => one.begun).length;
  assert.ok(begun > played.length / 3, `${begun} of ${played.length} began again`);
  await allEnd("ceph-mon", "restore", upTo(long ? 300 : 8));
});

Deno.test("static, restore: the new cluster is lost while its second server still runs as an observer", async () => {
  await allEnd("static", "restore", [931760049]);
});
