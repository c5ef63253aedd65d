/**
 * Passes on Ceph's own warning about the monitors' clocks. No rule depends on it.
 *
 * @module
 */
import type { Notice } from "quorate";
import { fieldsOf, parseJson } from "./mon_status.ts";

/**
 * `record`: the output of `ceph_record`. Ceph measures against the leader, so it does not say which clock is wrong. Each node's own
 * check does.
 */
export function skewNotices(record: string): readonly Notice[] {
  const { time_skew_status } = fieldsOf(parseJson(/^\{"time_skew_status".*/m.exec(record)?.[0]));
  const skews = Object.entries(fieldsOf(time_skew_status)).flatMap(([id, one]) => {
    const { skew, health } = fieldsOf(one);
    return typeof skew === "number" && health !== "HEALTH_OK"
      ? `mon.${id} is ${Math.abs(skew).toFixed(1)} s ${skew > 0 ? "ahead of" : "behind"} the leader`
      : [];
  });
  if (skews.length === 0) return [];
  const text = `Ceph reports MON_CLOCK_SKEW: ${
    skews.join(", and ")
  }. The leader's clock may be the wrong one; synchronize the clocks of the monitors' hosts`;
  return [{ code: "clock", certainty: "proven", relayed: true, text }];
}
