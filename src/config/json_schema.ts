/**
 * The JSON Schema that `quorate schema` prints for editors. It is generated from the schema that validates the config.
 *
 * @module
 */
import { toJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import type { ConfigFormat } from "./format.ts";
import { fileSchema, nodeSchema, serviceSchema } from "./schema.ts";

/** A JSON Schema (draft 7) of `quorate.yaml`. */
export const configJsonSchema = (format: ConfigFormat): Readonly<Record<string, unknown>> => ({
  title: "quorate.yaml",
  ...toJsonSchema(
    fileSchema(nodeSchema, v.union(format.plugins.map((one) => serviceSchema(format.sections, one)))),
    {
      typeMode: "input",
    },
  ),
  patternProperties: { "^x-": {} },
});
