/**
 * Reports all unknown, missing and invalid keys of a config. Valibot reports only the first unknown key, and silently
 * drops the names `constructor` and `prototype`.
 *
 * @module
 */
import * as v from "valibot";
import { nearest } from "../model/did_you_mean.ts";
import { badKey, type ConfigFinding, type Place } from "./source_positions.ts";

/** The fields of a valibot schema that describe keys. */
export interface Shape {
  readonly type: string;
  readonly entries?: Readonly<Record<string, v.GenericSchema>>;
  readonly key?: v.GenericSchema;
  readonly value?: v.GenericSchema;
  readonly wrapped?: v.GenericSchema;
  readonly options?: readonly v.GenericSchema[];
  readonly default?: unknown;
  readonly message?: unknown;
}
type Entries = Readonly<Record<string, v.GenericSchema>>;
type Written = Readonly<Record<string, unknown>>;

/** Valibot drops these names from every record, to prevent prototype pollution. */
const UNSAFE = ["__proto__", "constructor", "prototype"];

/** The problems of the keys of a value, at any depth. */
export function* keyProblems(
  schema: v.GenericSchema,
  value: unknown,
  place: Place,
): Generator<ConfigFinding> {
  const { type, entries, key, value: each, wrapped, options }: Shape = schema;
  if (wrapped !== undefined) return yield* keyProblems(wrapped, value, place);
  if (type === "union") {
    const maps = (options ?? []).filter((one: Shape) => one.entries !== undefined);
    for (const one of maps) yield* keyProblems(one, value, place);
    return;
  }
  if (entries === undefined && key === undefined) return;
  // To valibot a list is an object as well.
  if (Array.isArray(value)) yield badKey(place, `${labelOf(place)} cannot be a list`, expectedOf(schema));
  if (!isMap(value)) return;
  if (entries !== undefined) {
    const likely = new Set<string>();
    yield* unknownKeys(entries, value, place, likely);
    yield* entryProblems(entries, value, place, likely);
  } else if (key !== undefined && each !== undefined) {
    for (const [name, one] of Object.entries(value)) {
      const at = [...place, name];
      if (UNSAFE.includes(name)) yield badKey(at, `"${name}" cannot be a name`, "any other name");
      else if (!v.is(key, name)) yield badKey(at, `"${name}" cannot be a name here`, expectedOf(key));
      yield* keyProblems(each, one, at);
    }
  }
}

/** Reports unknown keys, and adds the suggested spelling of each to `likely`. */
function* unknownKeys(
  entries: Entries,
  value: Written,
  place: Place,
  likely: Set<string>,
): Generator<ConfigFinding> {
  const valid = Object.keys(entries);
  for (const key of Object.keys(value).filter((one) => !Object.hasOwn(entries, one))) {
    const near = nearest(key, valid.filter((one) => !Object.hasOwn(value, one)));
    if (near !== undefined) likely.add(near);
    const below = valid.find((one) => Object.hasOwn(innermost(entries[one]).entries ?? {}, key));
    const message = `unknown key "${key}"${place.length === 0 ? "" : ` in ${labelOf(place)}`}`;
    const { said, ...rest } = badKey([...place, key], message, `one of ${valid.join(", ")}`);
    yield { ...rest, said: { ...said, didYouMean: near, hint: below && `${key} goes under ${below}:` } };
  }
}

/** Reports the problems inside each entry, and missing keys. A key in `likely` was already reported as misspelt. */
function* entryProblems(
  entries: Entries,
  value: Written,
  place: Place,
  likely: ReadonlySet<string>,
): Generator<ConfigFinding> {
  for (const [key, schema] of Object.entries(entries)) {
    const shape: Shape = schema;
    if (Object.hasOwn(value, key)) yield* keyProblems(schema, value[key], [...place, key]);
    else if (shape.type === "exact_optional") {
      if (shape.default !== undefined) yield* keyProblems(schema, shape.default, [...place, key]);
    } else if (!likely.has(key)) {
      yield badKey(place, `${labelOf(place)} has no "${key}"`, expectedOf(schema));
    }
  }
}

const innermost = (schema: v.GenericSchema | undefined): Partial<Shape> => {
  const shape: Partial<Shape> = schema ?? {};
  return shape.wrapped === undefined ? shape : innermost(shape.wrapped);
};
const expectedOf = (schema: v.GenericSchema): string | undefined => {
  const { message } = innermost(schema);
  return typeof message === "string" ? message : undefined;
};

export const isMap = (value: unknown): value is Written =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The name of a place in messages, such as `members[2]`. */
export function labelOf(place: Place): string {
  const last = place.at(-1);
  if (last === undefined) return "the file";
  return typeof last === "number" ? `${labelOf(place.slice(0, -1))}[${last}]` : last;
}
