/**
 * The schema of `policy.drill`.
 *
 * @module
 */
import * as v from "valibot";
import type { DrillPolicy } from "../../model/drill.ts";
import { file, interval, setting } from "../../config/value_types.ts";

export const drillSchema = v.pipe(
  v.strictObject({
    every: v.exactOptional(
      interval("Run `quorate drill` this often, such as `7d`, without `--live`. Default: never.", 60_000),
    ),
    identity: setting(
      file,
      "The private age key with which a drill decrypts the copies. Without it, their restore stays unproven.",
    ),
  }, "a map with the keys every and identity"),
  v.description("Test the copies, the spares, the CA and the alerts regularly."),
);

/** `placed` resolves a path against the folder of the config. */
export const drillOf = (
  { every, identity }: v.InferOutput<typeof drillSchema>,
  placed: (path: string) => string,
): DrillPolicy => ({ ...every && { everyMs: every }, ...identity && { identity: placed(identity) } });
