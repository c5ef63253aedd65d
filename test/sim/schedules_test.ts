/**
 * Runs the real engine and playbooks under random faults, with a fixed range of seeds and a few fresh seeds.
 */
import assert from "node:assert/strict";
import { playSchedule } from "../../src/sim/scenario.ts";
import { noTally, tallyOf, together } from "../../src/sim/tally.ts";
import { leastAsDesired, subjects } from "./subject.ts";
import { furtherTest, long } from "../lab/scope.ts";
import { allHold, freshSeeds, sum, upTo } from "./seeds.ts";
import { needlessCalls } from "./harms.ts";

/**
 * More of ZooKeeper's schedules end in a justified refusal, because an adopted ensemble gets its name only
 * once all its servers were seen. Static ensembles also refuse every change to or from fewer than three
 * members.
 */
const services = [
  { name: "etcd", of: "etcd", fixed: long ? 350 : 90, fresh: long ? 30 : 8, same: [3, 37, 91] },
  { name: "ZooKeeper", of: "zookeeper", fixed: long ? 175 : 45, fresh: long ? 20 : 4, same: [4, 26, 172] },
  {
    name: "static ZooKeeper",
    of: "static",
    fixed: long ? 175 : 45,
    fresh: long ? 20 : 4,
    same: [22, 61, 143],
  },
  { name: "ZooKeeper with two disks", of: "disks", fixed: long ? 70 : 20, fresh: long ? 10 : 2, same: [29] },
  {
    name: "ZooKeeper that is switched to TLS",
    of: "tls",
    fixed: long ? 45 : 20,
    fresh: long ? 10 : 2,
    same: [7],
  },
  {
    name: "an ensemble without a name",
    of: "adopted",
    fixed: long ? 70 : 20,
    fresh: long ? 10 : 2,
    same: [5],
  },
  { name: "Ceph", of: "ceph-mon", fixed: long ? 600 : 15, fresh: long ? 100 : 3, same: [5] },
] as const;

const LASTING = [
  "silently loses writes",
  "a host fault logs damage",
  "has damaged data",
  "accepts no connections",
];
const ADVICE = ["rebuild", "recover", "set ", "opens a port", "chooses the right data"]
  .map((name) => `follows advice: ${name}`);

for (const { name, of, fixed, fresh, same } of services) {
  const subject = subjects[of]();
  const test = ["disks", "tls", "adopted"].includes(of) ? furtherTest : Deno.test;
  test(`${name}: every invariant holds in the seeds 1 to ${fixed}, which cover the expected cases`, async () => {
    const played = await allHold(playSchedule, subject, upTo(fixed));
    assert.deepEqual(played.flatMap((schedule) => needlessCalls(schedule, of === "static")), []);
    const faults = played.map(tallyOf).reduce(together, noTally).faults;
    // Small ranges vary more, and Ceph's monitors take longer for everything.
    const [kinds, changes, writes] = of === "ceph-mon" || fixed < 40 ? [20, 1, 30] : [25, 2, 50];
    assert.ok(Object.values(faults).reduce((a, b) => a + b, 0) > 8 * fixed, "faults");
    assert.ok(Object.keys(faults).length >= kinds, `kinds of faults: ${Object.keys(faults).join(", ")}`);
    assert.ok(sum(played, "changes") > changes * fixed, "changes");
    assert.ok(sum(played, "writes") > writes * fixed, "acknowledged writes");
    // Only etcd's full range is large enough for these kinds of advice.
    for (const kind of of === "etcd" && long ? [...LASTING, ...ADVICE] : fixed < 40 ? [] : LASTING) {
      assert.ok(Object.keys(faults).some((fault) => fault.includes(kind)), kind);
    }
    // A removal is advised only if `rebuild` is refused, and etcd permits `rebuild` in all of these
    // schedules.
    if (of === "static" && long) assert.ok("an operator follows advice: removeMember" in faults);
    const asDesired = played.filter((s) => s.outcome === "steady").length;
    assert.ok(asDesired >= leastAsDesired(of, fixed), `${asDesired} end as desired`);
  });

  furtherTest(`${name}: every invariant holds in ${fresh} fresh seeds`, async () => {
    await allHold(playSchedule, subject, freshSeeds(fresh));
  });

  test(`${name}: the same seed gives the same trace, byte for byte, whatever was played before`, async () => {
    const tracesOf = async (seeds: readonly number[]): Promise<ReadonlyMap<number, string>> => {
      const traces = new Map<number, string>();
      for (const seed of seeds) traces.set(seed, (await playSchedule(subject, seed)).trace.join("\n"));
      return traces;
    };
    const before = Math.max(...same) + 1;
    const [one, two] = [await tracesOf(same), await tracesOf([before, ...same.toReversed()])];
    for (const seed of same) {
      assert.ok((one.get(seed) ?? "").split("\n").length > 20);
      assert.equal(one.get(seed), two.get(seed), `seed ${seed}`);
    }
  });
}

Deno.test("static pods: every invariant holds in the seeds 1 to 40, and empty clusters are among the faults", async () => {
  const played = await allHold(playSchedule, subjects.pods(), upTo(40));
  assert.ok(played.filter(({ outcome }) => outcome === "steady").length >= 16);
  // Each change of a playbook shifts the seeds, so further ones are played until this fault has occurred.
  for (let seed = 41; !played.some(({ faults }) => "the kubelet starts an empty cluster" in faults); seed++) {
    assert.ok(seed <= 200, "no empty cluster was started");
    played.push(...await allHold(playSchedule, subjects.pods(), [seed]));
  }
});
