/**
 * The keys of zoo.cfg that ZooKeeper reads as integers. With any other value it exits at once. A test start
 * finds that too, but is not possible on every host.
 *
 * @module
 */
import { advise, type Refusal } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { zookeeperSettings } from "./table.ts";
import { UNITS } from "./table/row.ts";

const unitOf = (key: string): string | undefined =>
  UNITS.find((unit) => zookeeperSettings.hasTrait(key, unit));

const BEFORE_3_10 = /^3\.\d\./;
/** A number with a unit, such as `30m` or `1d`. */
const DURATION = /^\d{1,9}(ms|MS|[smhdSMHD])$/;
const PURGE_INTERVAL = "autopurge.purgeInterval";

/** Whether a server with these settings deletes old snapshots and logs. */
export const purgesLogs = (settings: Readonly<Record<string, string>>): boolean =>
  Number.parseInt(settings[PURGE_INTERVAL] ?? "0") > 0;

/**
 * Refuses a value with which one of these versions does not start. If the versions are not known yet, it
 * refuses only values that no version accepts.
 */
export function numbersForbid(
  { settings }: ZooKeeperOptions,
  versions?: readonly string[],
): Refusal | undefined {
  // Since 3.10, the purge interval may have a unit.
  const acceptsUnit = versions === undefined ||
    (versions.length > 0 && !versions.some((version) => BEFORE_3_10.test(version)));
  const isValid = (key: string, value: string): boolean =>
    isInt(value) || (acceptsUnit && key === PURGE_INTERVAL && DURATION.test(value));
  const wrong = Object.entries(settings).find(([key, value]) => unitOf(key) && !isValid(key, value));
  if (wrong === undefined) return undefined;
  const [key, value] = wrong;
  return {
    rule: "S22",
    evidence: `ZooKeeper does not start with ${key}=${value}`,
    unblock: advise({
      set: `options.settings.${key} to a whole number of ${unitOf(key)}, without a unit`,
    }),
    reason: { kind: "unsupported", what: "settingNotPlain", setting: key },
    preconditions: [{ kind: "configured", key: `options.settings.${key}` }],
  };
}

/** Whether the value fits Java's 32-bit `int`. */
const isInt = (value: string): boolean => /^[+-]?\d+$/.test(value) && Math.abs(Number(value)) < 2 ** 31;
