/**
 * Finds a key of a service or a node that is indented one level too little, so that it reads as the name of another one.
 *
 * @module
 */
import type * as v from "valibot";
import type { ConfigFinding, Place } from "./source_positions.ts";
import { isMap, type Shape } from "./unknown_keys.ts";

/**
 * `schema` is that of the entries at `place`. An entry that has one of the required keys may really have such a name. The finding
 * replaces all others about that entry.
 */
export function outdentedKey(
  schema: v.GenericSchema,
  [name, value]: readonly [string, unknown],
  place: Place,
  what: string,
): ConfigFinding | undefined {
  const { entries = {} }: Shape = schema;
  const required = Object.keys(entries).filter((key) => !entries[key]?.type.includes("optional"));
  if (
    !Object.hasOwn(entries, name) || required.includes(name) ||
    (isMap(value) && required.some((key) => key in value))
  ) {
    return undefined;
  }
  return {
    place: [...place, name],
    on: "key",
    said: {
      message: `"${name}" is a key of a ${what}, but is indented like the name of one`,
      hint: `indent it and its lines by one more level, in line with the ${what}'s ${required[0]}:`,
    },
  };
}
