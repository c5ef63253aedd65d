/** etcd in kubeadm's static pods under random faults; `deno task sim 1 10000 --service pods` plays more seeds. */
import assert from "node:assert/strict";
import { playSchedule } from "../../src/sim/scenario.ts";
import { podsOnFive } from "./subject.ts";

Deno.test("static pods: every invariant holds in the seeds 1 to 40, and empty clusters are among the faults", async () => {
  const subject = podsOnFive(), faults = new Set<string>();
  let steady = 0;
  for (let seed = 1; seed <= 40; seed++) {
    const played = await playSchedule(subject, seed);
    assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.slice(-40).join("\n")}`);
    Object.keys(played.faults).forEach((fault) => faults.add(fault));
    if (played.outcome === "steady") steady++;
  }
  assert.ok(faults.has("the kubelet starts an empty cluster"), [...faults].join("\n"));
  assert.ok(steady >= 16, `${steady} end as desired`);
});
