/**
 * The schemas of `policy.backup` and `policy.defrag`, and their checks.
 *
 * @module
 */
import * as v from "valibot";
import { DEFRAG_DEFAULTS, type DefragPolicy } from "../model/maintenance.ts";
import type { ServiceConfig } from "./config.ts";
import { flag, integer, text } from "./fields.ts";
import type { Finding, Place } from "./source.ts";

const about = v.description;
const optional = v.exactOptional;

const WINDOW = /^((?:[01][0-9]|2[0-3]):[0-5][0-9])-(?!\1)(?:[01][0-9]|2[0-3]):[0-5][0-9]$/;
const DEFRAG = "true, false, or a map of unusedPercent, minSizeMiB, window and compact";

export const defragSchema = v.pipe(
  v.union([
    flag,
    v.strictObject({
      unusedPercent: optional(
        v.pipe(integer(1, 99), about("Defragment a member when this share of its database file is unused.")),
        DEFRAG_DEFAULTS.unusedPercent,
      ),
      minSizeMiB: optional(
        v.pipe(integer(0, 1_000_000), about("Leave smaller database files alone.")),
        DEFRAG_DEFAULTS.minSizeMiB,
      ),
      window: optional(v.pipe(
        text("two different times of day in UTC, such as 02:00-05:00", WINDOW),
        about(
          "Start only between these times, in UTC, such as `02:00-05:00`. A full database does not wait.",
        ),
      )),
      compact: optional(
        v.pipe(
          flag,
          about(
            "When the database is full, discard the history of all keys, defragment, and clear the alarm.",
          ),
        ),
        DEFRAG_DEFAULTS.compact,
      ),
    }, DEFRAG),
  ], DEFRAG),
  about("Defragment the members automatically, one at a time. Default: false."),
);

export const defragOf = (
  written: v.InferOutput<typeof defragSchema> = false,
): { readonly defrag?: DefragPolicy } =>
  written === false ? {} : { defrag: written === true ? DEFRAG_DEFAULTS : written };

/** Maintenance that the service's plugin does not offer. `place` is that of the policy. */
export function* maintenanceProblems({ plugin, policy }: ServiceConfig, place: Place): Generator<Finding> {
  if (policy.defrag !== undefined && plugin.defragments !== true) {
    yield {
      place: [...place, "defrag"],
      on: "key",
      said: { message: `the plugin ${plugin.name} has no defragmentation`, hint: "remove defrag" },
    };
  }
}
