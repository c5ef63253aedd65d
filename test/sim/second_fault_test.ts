/** Quorate must notice a second fault during any wait. `--long` plays more seeds. */
import assert from "node:assert/strict";
import { scope, variants } from "../lab/scope.ts";
import { firstFaults, LIMIT_MS, type Loss, playSecondFault } from "./second_fault.ts";
import { subjects } from "./subject.ts";

/** The time that has to stay within the limit. */
function lateness(
  name: string,
  wait: string,
  { repairedMs, reportedMs, startedMs, commandMs }: Loss,
): number {
  // The kubelet restarts a pod within seconds, and a check may not fall into that time.
  if (name === "pods" && startedMs === Infinity && repairedMs < 5_000) return repairedMs;
  // While a new server list is rolled out, a running server may need a restart too. While another command
  // runs, Quorate only starts stopped members.
  const needsRestart = name === "static" && wait.startsWith("reload:") && commandMs > 0;
  return Math.max(reportedMs, needsRestart ? Math.max(startedMs, repairedMs - commandMs) : repairedMs);
}

for (
  const [name, test] of variants(
    ["etcd", "zookeeper", "ceph-mon", "kafka-kraft"] as const,
    ["static", "pods"] as const,
  )
) {
  test(`${name}: a quorum that is lost during any wait is repaired and reported within 30 s`, async () => {
    const subject = subjects[name]();
    const wrong: string[] = [];
    const hit = new Set<string>();
    const faults = Object.keys(firstFaults).filter((one) =>
      one !== "upgrade" || subject.model.wanted?.length
    );
    for (const seed of scope([1], [2, 3, 4, 5, 6])) {
      for (const fault of faults) {
        const { waits } = await playSecondFault(subject, fault, seed);
        // Steps that differ only in their node are the same kind of wait.
        for (const wait of new Map(waits.toReversed().map((id) => [id.replace(/:.*/, ""), id])).values()) {
          const { loss, violation, trace } = await playSecondFault(subject, fault, seed, wait);
          if (loss !== undefined) hit.add(wait.replace(/:.*/, ""));
          const isLate = loss !== undefined && lateness(name, wait, loss) > LIMIT_MS;
          if (!isLate && violation === undefined) continue;
          wrong.push(`seed ${seed}, ${fault}, during ${wait}: ${violation ?? JSON.stringify(loss)}`);
          if (wrong.length === 1) console.log(trace);
        }
      }
    }
    assert.deepEqual(wrong, []);
    assert.ok(hit.has("stabilize") && hit.has("wait-all") && hit.size >= 8, `only ${[...hit]}`);
  });
}
