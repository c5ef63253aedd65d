/**
 * The schema of `policy.drill`.
 *
 * @module
 */
import * as v from "valibot";
import type { PolicySection } from "../../config/format.ts";
import { file, interval, setting } from "../../config/value_types.ts";

const drillSchema = v.pipe(
  v.strictObject({
    every: v.exactOptional(
      interval("Run `quorate drill` this often, such as `7d`, without `--live`. Default: never.", 60_000),
    ),
    identity: setting(
      file,
      "The private age key with which a drill decrypts the backup copies. Without it, their restore stays unproven.",
    ),
  }, "a map with the keys every and identity"),
  v.description("Test the backups, the spares, the CA and the alerts regularly."),
);

export const drillSection: PolicySection<v.InferOutput<typeof drillSchema>> = {
  key: "drill",
  schema: drillSchema,
  read: ({ every, identity }, placed) => ({
    drill: { ...every && { everyMs: every }, ...identity && { identity: placed(identity) } },
  }),
};
