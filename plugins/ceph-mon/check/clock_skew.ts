/**
 * Passes on Ceph's own warning about the monitors' clocks. No rule depends on it.
 *
 * @module
 */
import type { Notice } from "quorate";
import { fieldsOf, parseJson } from "./mon_status.ts";

/** The answer to `time-sync-status`: `{"time_skew_status":{"n2":{"skew":0.3,"health":"HEALTH_WARN"}}}`. */
const SKEW_LINE = /^\{"time_skew_status".*/m;

/**
 * Reports clock skew from `record`, the output of `ceph_record`. Ceph measures against the leader, so it
 * cannot say which clock is wrong. The clock check of each node does that.
 */
export function skewNotices(record: string): readonly Notice[] {
  const { time_skew_status } = fieldsOf(parseJson(SKEW_LINE.exec(record)?.[0]));
  const skews = Object.entries(fieldsOf(time_skew_status)).flatMap(([id, measurement]) => {
    const { skew, health } = fieldsOf(measurement);
    if (typeof skew !== "number" || health === "HEALTH_OK") return [];
    const direction = skew > 0 ? "ahead of" : "behind";
    return [`mon.${id} is ${Math.abs(skew).toFixed(1)} s ${direction} the leader`];
  });
  if (skews.length === 0) return [];
  const text = `Ceph reports MON_CLOCK_SKEW: ${
    skews.join(", and ")
  }. The leader's clock may be the wrong one; synchronize the clocks of the monitors' hosts`;
  return [{ code: "clock", certainty: "proven", relayed: true, text }];
}
