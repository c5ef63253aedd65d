/**
 * The schema of `policy.defrag`.
 *
 * @module
 */
import * as v from "valibot";
import type { PolicySection } from "../../config/format.ts";
import { flag, integer, setting, timeWindow } from "../../config/value_types.ts";
import { DEFRAG_DEFAULTS } from "../../model/policy/defrag_thresholds.ts";

const DEFRAG = "true, false, or a map with the keys unusedPercent, minSizeMiB, window and compact";

const defragSchema = v.pipe(
  v.union([
    flag,
    v.strictObject({
      unusedPercent: setting(
        integer(1, 99),
        "Defragment a member when this percentage of its database file is unused.",
        DEFRAG_DEFAULTS.unusedPercent,
      ),
      minSizeMiB: setting(
        integer(0, 1_000_000),
        "Leave smaller database files alone.",
        DEFRAG_DEFAULTS.minSizeMiB,
      ),
      window: v.exactOptional(
        timeWindow("Start only in this window, written like `reboot.window`. A full database does not wait."),
      ),
      compact: setting(
        flag,
        "When the database is full, discard the history of all keys, defragment, and clear the alarm.",
        DEFRAG_DEFAULTS.compact,
      ),
    }, DEFRAG),
  ], DEFRAG),
  v.description("Defragment the members automatically, one at a time. Default: false."),
);

export const defragSection: PolicySection<v.InferOutput<typeof defragSchema>> = {
  key: "defrag",
  schema: defragSchema,
  read: (written) => written === false ? {} : { defrag: written === true ? DEFRAG_DEFAULTS : written },
  problems: ({ plugin, policy }, place) =>
    policy.defrag === undefined || plugin.defragments === true ? [] : [{
      place: [...place, "defrag"],
      on: "key",
      said: { message: `the plugin ${plugin.name} does not support defragmentation`, hint: "remove defrag" },
    }],
};
