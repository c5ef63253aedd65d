/**
 * The schema of `policy.reboot`.
 *
 * @module
 */
import * as v from "valibot";
import type { PolicySection } from "../../config/format.ts";
import { timeWindow } from "../../config/value_types.ts";

const rebootSchema = v.pipe(
  v.strictObject({
    window: timeWindow(
      "Begin a reboot only in this window, such as `02:00-05:00` (UTC) or `Sat,Sun 02:00-05:00 Europe/Berlin`.",
    ),
  }, "a map with window"),
  v.description(
    "Reboot hosts, one at a time, when an update requires a reboot. Every service on the host must allow reboots.",
  ),
);

export const rebootSection: PolicySection<v.InferOutput<typeof rebootSchema>> = {
  key: "reboot",
  schema: rebootSchema,
  read: (reboot) => ({ reboot }),
};
