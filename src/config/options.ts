/**
 * Builds the schema of a plugin's options from their spec.
 *
 * @module
 */
import { posix } from "node:path";
import * as v from "valibot";
import { mayDiffer } from "../playbook/contract/node_options.ts";
import type { Options, OptionSpec, OptionsSpec, OptionValue } from "../playbook/contract/options.ts";
import { flag, integer, interval, path, setting, text } from "./value_types.ts";

type OptionSchema = v.GenericSchema<unknown, OptionValue>;

/** The schema that reads options by a spec. */
export function optionsSchema(spec: OptionsSpec): v.GenericSchema<unknown, Options> {
  const entries = Object.entries(spec).map(([name, option]) => {
    const { doc, required, default: fallback } = option;
    // The schemas of texts and paths reject an empty value, so an option whose default is empty has to allow it here.
    const schema = fallback === ""
      ? v.union([v.literal(""), valueSchema(option)], `a ${option.kind}, or ""`)
      : valueSchema(option);
    return [name, required === true ? v.pipe(schema, v.description(doc)) : setting(schema, doc, fallback)];
  });
  return v.strictObject(Object.fromEntries(entries), `a map of options: ${Object.keys(spec).join(", ")}`);
}

/** The options of one node: only those that may differ between nodes, and none of them has a default. */
export function nodeOptionsSchema(spec: OptionsSpec): v.GenericSchema<unknown, Options> {
  const entries = Object.entries(spec).filter(([, option]) => mayDiffer(option)).map(([name, option]) => {
    const schema = option.kind === "group" ? nodeOptionsSchema(option.options) : valueSchema(option);
    return [name, setting(schema, option.doc)] as const;
  });
  const names = entries.map(([name]) => name).join(", ") || "none";
  return v.strictObject(
    Object.fromEntries(entries),
    `a map of the options that may differ between nodes: ${names}`,
  );
}

function valueSchema(option: OptionSpec): OptionSchema {
  switch (option.kind) {
    case "string": {
      if (option.pattern === undefined) return text("text");
      // An option that differs by node may contain `{node}`. The characters of any node name are valid in its place.
      const pattern = option.perNode
        ? `${option.pattern}|^[\\w.:@-]*(?:\\{node\\}[\\w.:@-]*)+$`
        : option.pattern;
      return text(`text such as ${option.example ?? option.pattern}`, new RegExp(pattern));
    }
    case "path":
      // Paths are normalized, because they are compared, and because a suffix is appended to set data aside.
      return v.pipe(
        path,
        v.description(option.doc),
        v.transform((one) => posix.normalize(one).replace(/\/$/, "")),
        v.minLength(1, "an absolute path other than /"),
        // The search for nested directories visits each parent folder on each member, so the depth is limited.
        v.check(
          (one) => one.length < 4096 && one.split("/").length <= 33,
          "a path of at most 32 parts and 4095 characters",
        ),
      );
    case "integer":
      return integer(option.min ?? 0, option.max ?? Number.MAX_SAFE_INTEGER);
    case "boolean":
      return flag;
    case "duration":
      return interval(option.doc);
    case "list":
      return v.pipe(
        v.array(text("text, in quotes where it could be read as a number"), "a list of texts"),
        v.minLength(1, "a list of at least one string"),
      );
    case "map": {
      const keys = option.keys === undefined
        ? text("a name")
        : text(`a name such as ${option.example ?? option.keys}`, new RegExp(option.keys));
      const values = option.values === undefined
        ? text("text, in quotes where it could be read as a number")
        : text(`text such as ${option.valueExample ?? option.values}`, new RegExp(option.values));
      return v.record(keys, values, "a map of names to strings");
    }
    case "group":
      return optionsSchema(option.options);
  }
}
