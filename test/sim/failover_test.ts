/** Failovers, returning sites and reverted configs. failover/mutants.ts has the bugs that these stories must find. */
import assert from "node:assert/strict";
import { furtherTest, long } from "../lab/scope.ts";
import { playFailovers } from "./failover/story.ts";
import { allHold, freshSeeds, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

/** What the first seeds must have drawn. */
const DRAWN = [
  "the service fails over",
  "the service fails back",
  "all members lose their data",
  "a replaced cluster serves again",
  "another manager backs the replaced cluster up",
  "the config is reverted",
  "the operator uses snapshot",
  "the operator uses setAside",
  "the operator uses disk",
];

Deno.test("etcd: the screens lead to the newest data, and no client is sent to a replaced cluster", async () => {
  const played = await allHold(playFailovers, subjects.etcd(), upTo(long ? 200 : 10));
  const drawn = new Set(played.flatMap(({ faults }) => Object.keys(faults)));
  assert.deepEqual(DRAWN.filter((what) => !drawn.has(what)), []);
});

Deno.test("zookeeper: the screens lead to the newest data", async () => {
  await allHold(playFailovers, subjects.zookeeper(), upTo(long ? 30 : 2));
});

furtherTest("the screens lead to the newest data in fresh seeds", async () => {
  await allHold(playFailovers, subjects.etcd(), freshSeeds(20));
});
