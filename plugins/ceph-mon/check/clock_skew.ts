/**
 * Reads the leader's comparison of the monitors' clocks. A lease expires at a time by the leader's clock. So a monitor whose clock is
 * ahead finds its lease expired, and its clients hang, although it is in the quorum.
 *
 * @module
 */
import type { Asks, Notice, WriteFault } from "quorate";
import { fieldsOf, parseJson } from "./mon_status.ts";

interface Skew {
  readonly id: string;
  /** Its clock minus the leader's. */
  readonly seconds: number;
}

/** The skews that Ceph warns of. `record`: the output of `ceph_record`. */
export function skewsIn(record: string): readonly Skew[] {
  const status = fieldsOf(parseJson(/^\{"time_skew_status".*/m.exec(record)?.[0])).time_skew_status;
  return Object.entries(fieldsOf(status)).flatMap(([id, one]) => {
    const { skew, health } = fieldsOf(one);
    return typeof skew === "number" && health !== "HEALTH_OK" ? { id, seconds: skew } : [];
  });
}

const amount = ({ seconds }: Skew): string =>
  `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? "ahead of" : "behind"}`;

/** `configured`: the answers of the admin socket to `config get`. */
export function leaseFaults(
  skews: readonly Skew[],
  configured: readonly unknown[],
): Readonly<Record<string, WriteFault>> {
  const settings = new Map(configured.flatMap((answer) => Object.entries(fieldsOf(answer))));
  // What is left of a lease when the leader renews it. Ceph's defaults leave 2 s.
  const spare = Number(settings.get("mon_lease") ?? 5) *
    (1 - Number(settings.get("mon_lease_renew_interval_factor") ?? 0.6));
  return Object.fromEntries(
    skews.filter(({ seconds }) => seconds > spare).map((skew) => [skew.id, {
      why: `its clock is ${
        amount(skew)
      } the leader's (MON_CLOCK_SKEW), so its lease expires and its clients hang`,
      fix: "synchronize the clocks of the monitors' hosts; Ceph compares them again within 5 minutes",
    }]),
  );
}

export const skewNotices = (skews: readonly Skew[]): readonly Notice[] =>
  skews.length === 0 ? [] : [{
    code: "clock",
    text: `Ceph reports MON_CLOCK_SKEW: ${
      skews.map((skew) => `the clock of mon.${skew.id} is ${amount(skew)} the leader's`).join(", and ")
    }`,
  }];

/** What the monitor's own log adds to a query that timed out, when the leader's comparison cannot be read. */
export function expiredLease(asks: Asks): string {
  const log = `${asks["running-files"]?.out ?? ""}${asks["running-log"]?.out ?? ""}`;
  const seconds = [...log.matchAll(/lease_expire from .* is (\d+)\S* seconds in the past/g)].at(-1)?.[1];
  return seconds === undefined
    ? ""
    : `, and it logs that its lease expired ${seconds} s before it arrived: compare the clocks`;
}
