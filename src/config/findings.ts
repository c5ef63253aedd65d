/**
 * Validates the parts of a config against their schemas, and collects all errors and warnings.
 *
 * @module
 */
import * as v from "valibot";
import { isSecretUrl } from "./secrets.ts";
import { A_DURATION, durationHint } from "../model/text/duration.ts";
import type { ConfigFinding, Place, Source } from "./source_positions.ts";
import { keyProblems, labelOf } from "./unknown_keys.ts";

export class ConfigFindings {
  readonly all: ConfigFinding[] = [];

  constructor(readonly source: Source) {}

  add(...lists: readonly Iterable<ConfigFinding>[]): void {
    // Not `push(...list)`, because the number of arguments is limited.
    for (const list of lists) for (const finding of list) this.all.push(finding);
  }

  /** The parsed value, or undefined if it is invalid. Its problems are added. */
  parse<S extends v.GenericSchema>(schema: S, value: unknown, place: Place): v.InferOutput<S> | undefined {
    this.add(keyProblems(schema, value, place));
    const result = v.safeParse(schema, value);
    this.add((result.issues ?? []).flatMap((issue) => valueFindings(issue, this.source, place)));
    return result.success ? result.output : undefined;
  }
}

/** Converts valibot's issue about a value. `unknown_keys.ts` reports the issues about keys. */
function valueFindings(issue: v.BaseIssue<unknown>, source: Source, above: Place): readonly ConfigFinding[] {
  if (issue.path?.at(-1)?.origin === "key") return [];
  // If the config has a list in place of a map, valibot mistakes the array's method `every` for the key `every`.
  if (issue.path?.some(({ type, input }) => type === "object" && Array.isArray(input))) return [];
  const place = [
    ...above,
    ...(issue.path ?? []).map((item): string | number =>
      typeof item.key === "number" ? item.key : String(item.key)
    ),
  ];
  // For a union such as "false or a map", an error inside the map is the more useful one.
  const inside = (issue.issues ?? []).filter((one) => one.path !== undefined);
  if (inside.length > 0) return inside.flatMap((one) => valueFindings(one, source, place));
  const here = source.written(place);
  const written = here !== "nothing" && isSecretUrl(place.at(-1)) ? "that" : here;
  return [{
    place,
    said: {
      message: written === "nothing"
        ? `${labelOf(place)} has no value`
        : `${labelOf(place)} cannot be ${written}`,
      expected: issue.message,
      hint: valueHint(issue),
    },
  }];
}

/** Whether quotes have turned a number or a boolean into a string. */
const isQuoted = ({ type, input }: v.BaseIssue<unknown>): boolean =>
  ["number", "boolean", "literal"].includes(type) && typeof input === "string" &&
  /^(\d+|true|false)$/.test(input);

function valueHint(issue: v.BaseIssue<unknown>): string | undefined {
  if (isQuoted(issue)) return "without quotes";
  const isDuration = issue.message.startsWith(A_DURATION) && typeof issue.input !== "object";
  return isDuration ? durationHint(String(issue.input)) : undefined;
}
