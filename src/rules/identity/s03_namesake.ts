/**
 * S3: detects another service with the same name on the same hosts.
 *
 * Quorate stores its marks on a node under the name of the service. If two configs give one name to different services, each finds
 * the other's latches and no data, which looks like a lost quorum. The data directory in the latch shows the difference.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { decide } from "../../model/advice/decision.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** Refuses if the service has no quorum and no data, and the latches name another data directory. */
export function namesake(target: Target, seen: Observation): readonly Refusal[] {
  if (seen.state === "held") return [];
  const mismatches = target.desired.flatMap(({ name }) => {
    const facts = seen.nodes[name];
    const place = facts?.data.place;
    if (facts === undefined || place === undefined || typeof facts.latch === "string") return [];
    if (facts.data.identity === "none" && facts.latch.dataPath !== place.dataPath) {
      return [{ name, latch: facts.latch, dataPath: place.dataPath }];
    }
    return [];
  });
  const [first] = mismatches;
  // If any node has data in the configured directory, the latches belong to this service, and its data has only been
  // moved.
  const hasOwnData = target.desired.some(({ name }) => typeof seen.nodes[name]?.data.identity === "object");
  if (first === undefined || hasOwnData) return [];
  return [{
    rule: "S3",
    evidence: `another service called ${target.service} exists on ` +
      `${mismatches.map(({ name }) => name).join(", ")}: ` +
      `its data is in ${first.latch.dataPath}, but the service in this config uses ` +
      `${first.dataPath}`,
    ...decide(
      advise({ compare: "the two directories" }),
      "unknown",
      [
        "these are two services",
        advise({ give: ["the service in this config", "another name under `services:`"] }),
      ],
      ["they are the same service", advise({ correct: "its dataDir under `options:`" })],
    ),
    reason: { kind: "foreignData", node: first.name, cluster: first.latch.clusterId },
  }];
}
