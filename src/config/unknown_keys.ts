/**
 * Reports all unknown, missing and invalid keys of a config. Valibot reports only the first unknown key, and silently
 * drops the names `constructor` and `prototype`.
 *
 * @module
 */
import * as v from "valibot";
import { nearest } from "../model/advice/did_you_mean.ts";
import { badKey, type ConfigFinding, type Place } from "./source_positions.ts";

/** The fields of a valibot schema that describe keys. */
export interface Shape {
  readonly type: string;
  readonly entries?: Readonly<Record<string, v.GenericSchema>>;
  /** The `entries` of a value that is parsed separately. */
  readonly laterEntries?: Shape["entries"];
  readonly key?: v.GenericSchema;
  readonly value?: v.GenericSchema;
  readonly wrapped?: v.GenericSchema;
  readonly options?: readonly v.GenericSchema[];
  readonly default?: unknown;
  readonly message?: unknown;
}
type Entries = Readonly<Record<string, v.GenericSchema>>;
type ConfigMap = Readonly<Record<string, unknown>>;

/** Valibot drops these names from every record, to prevent prototype pollution. */
const RESERVED_NAMES = ["__proto__", "constructor", "prototype"];

/** The problems of the keys of a value, at any depth. */
export function* keyProblems(
  schema: v.GenericSchema,
  value: unknown,
  place: Place,
): Generator<ConfigFinding> {
  const { type, entries, key: keySchema, value: valueSchema, wrapped, options }: Shape = schema;
  if (wrapped !== undefined) return yield* keyProblems(wrapped, value, place);
  if (type === "union") {
    const mapSchemas = (options ?? []).filter((option: Shape) => option.entries !== undefined);
    for (const mapSchema of mapSchemas) yield* keyProblems(mapSchema, value, place);
    return;
  }
  if (entries === undefined && keySchema === undefined) return;
  // Valibot would accept a list in place of a map, because an array is an object.
  if (Array.isArray(value)) yield badKey(place, `${labelOf(place)} cannot be a list`, expectedOf(schema));
  if (!isMap(value)) return;
  if (entries !== undefined) {
    yield* unknownKeyProblems(entries, value, place);
    yield* entryProblems(entries, value, place);
  } else if (keySchema !== undefined && valueSchema !== undefined) {
    for (const [name, entry] of Object.entries(value)) {
      const at = [...place, name];
      if (RESERVED_NAMES.includes(name)) yield badKey(at, `"${name}" cannot be a name`, "any other name");
      else if (!v.is(keySchema, name)) {
        yield badKey(at, `"${name}" cannot be a name here`, expectedOf(keySchema));
      }
      yield* keyProblems(valueSchema, entry, at);
    }
  }
}

const unknownKeysIn = (entries: Entries, value: ConfigMap): readonly string[] =>
  Object.keys(value).filter((key) => !Object.hasOwn(entries, key));

/** The valid key that `unknownKey` may be a misspelling of. A key that the map already has is never suggested. */
function intendedKey(unknownKey: string, entries: Entries, value: ConfigMap): string | undefined {
  const absentKeys = Object.keys(entries).filter((key) => !Object.hasOwn(value, key));
  return nearest(unknownKey, absentKeys);
}

function* unknownKeyProblems(entries: Entries, value: ConfigMap, place: Place): Generator<ConfigFinding> {
  const validKeys = Object.keys(entries);
  for (const key of unknownKeysIn(entries, value)) {
    const didYouMean = intendedKey(key, entries, value);
    const hint = placeHint(key, entries);
    const message = `unknown key "${key}"${place.length === 0 ? "" : ` in ${labelOf(place)}`}`;
    const finding = badKey([...place, key], message, `one of ${validKeys.join(", ")}`);
    yield { ...finding, said: { ...finding.said, didYouMean, hint } };
  }
}

/** Where a key belongs that is valid at a deeper level. Messages write `policy.moveAll` for a key under `policy:`. */
function placeHint(key: string, entries: Entries): string | undefined {
  const [outer = key, ...inner] = key.split(".");
  const nested = inner.length === 0
    ? ""
    : `, as ${outer}: { ${inner.join(": { ")}: …${" }".repeat(inner.length)}`;
  if (Object.hasOwn(entries, outer)) return `write this key in levels${nested}`;
  const has = (schema: v.GenericSchema | undefined): boolean => {
    const { entries: own, laterEntries } = innermost(schema);
    return Object.hasOwn(own ?? laterEntries ?? {}, outer);
  };
  const parent = Object.keys(entries).find((name) => has(entries[name]));
  if (parent !== undefined) return `${key} goes under ${parent}:`;
  const map = Object.keys(entries).find((name) => has(innermost(entries[name]).value));
  return map && `${outer} belongs under the ${map.slice(0, -1)} that it applies to, in ${map}:${nested}`;
}

/** Reports the problems inside each entry, and missing keys. A misspelt key is not reported again as missing. */
function* entryProblems(entries: Entries, value: ConfigMap, place: Place): Generator<ConfigFinding> {
  const suggestedKeys = unknownKeysIn(entries, value).map((key) => intendedKey(key, entries, value));
  for (const [key, schema] of Object.entries(entries)) {
    const shape: Shape = schema;
    if (Object.hasOwn(value, key)) yield* keyProblems(schema, value[key], [...place, key]);
    else if (shape.type === "exact_optional") {
      if (shape.default !== undefined) yield* keyProblems(schema, shape.default, [...place, key]);
    } else if (!suggestedKeys.includes(key)) {
      yield badKey(place, `${labelOf(place)} has no "${key}"`, expectedOf(schema));
    }
  }
}

/** The schema inside wrappers such as `v.optional`. */
const innermost = (schema: v.GenericSchema | undefined): Partial<Shape> => {
  const shape: Partial<Shape> = schema ?? {};
  return shape.wrapped === undefined ? shape : innermost(shape.wrapped);
};
const expectedOf = (schema: v.GenericSchema): string | undefined => {
  const { message } = innermost(schema);
  return typeof message === "string" ? message : undefined;
};

export const isMap = (value: unknown): value is ConfigMap =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The name of a place in messages, such as `members[2]`. */
export function labelOf(place: Place): string {
  const last = place.at(-1);
  if (last === undefined) return "the file";
  return typeof last === "number" ? `${labelOf(place.slice(0, -1))}[${last}]` : last;
}

/** The document without its keys that begin with `x-`, which only hold anchors. */
export const withoutExtensions = (value: unknown): unknown =>
  isMap(value) ? Object.fromEntries(Object.entries(value).filter(([key]) => !key.startsWith("x-"))) : value;
