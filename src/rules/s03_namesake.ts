/**
 * S3 a latch is of data at a place. What Quorate keeps on a node goes by the service's name, and two configs may give one
 * name to an etcd and to a ZooKeeper on the same hosts. To each of them the other's latches look like those of its own
 * members, whose data is gone: a lost quorum, to be recovered. The place that a latch names tells them apart.
 *
 * @module
 */
import type { Observation, Target } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";

/** Latches on desired nodes that are of data somewhere else, where this service has none; only while it does not serve. */
export function namesake(target: Target, seen: Observation): readonly Refusal[] {
  if (seen.state === "held") return [];
  const found = target.desired.flatMap(({ name }) => {
    const f = seen.nodes[name];
    const place = f?.data.place;
    if (f === undefined || place === undefined || typeof f.latch === "string") return [];
    return f.data.identity === "none" && f.latch.dataPath !== place.dataPath
      ? [{ name, latch: f.latch, dataPath: place.dataPath }]
      : [];
  });
  const [first] = found;
  // One such node may have had its disk moved; the service as a whole is another one where none has data of its own.
  const own = target.desired.some(({ name }) => typeof seen.nodes[name]?.data.identity === "object");
  if (first === undefined || own) return [];
  return [{
    rule: "S3",
    evidence: `another service called ${target.service} exists on ${
      found.map((f) => f.name).join(", ")
    }: its data is in ` +
      `${first.latch.dataPath}, but the service in this config uses ${first.dataPath}`,
    unblock:
      `if these are two services, rename the service in this config under \`services:\`; if they are the same service, correct its ` +
      "dataDir under `options:`",
    reason: { kind: "foreignData", node: first.name, cluster: first.latch.clusterId },
  }];
}
