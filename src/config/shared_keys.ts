/**
 * The `ssh` and `alerts` that all configs of a folder share. They count as a part of each config, so an error in them is
 * an error of each config that would get them: without `ssh`, Quorate could log in to other machines. It does no I/O.
 *
 * The shared file is known by its name, because a config that is cut off may have only these keys too. It must end with
 * `# end`, because no run could notice otherwise that it has lost half a URL.
 *
 * @module
 */
import { basename } from "node:path";
import * as v from "valibot";
import { END_LINE } from "../model/policy/cut_off_config.ts";
import type { ConfigProblem } from "./config.ts";
import { ConfigFindings } from "./findings.ts";
import { fileSchema } from "./schema.ts";
import { withoutSecrets } from "./secrets.ts";
import { withLineFeeds } from "./size_limit.ts";
import { type Place, readSource, type Said, type Source } from "./source_positions.ts";
import { isMap, withoutExtensions } from "./unknown_keys.ts";

export const SHARED_FILE = "_shared.yaml";
const SHARED_KEYS = ["ssh", "alerts"] as const;

/** It has either a source or errors. */
export interface SharedKeys {
  readonly source?: Source;
  readonly errors: readonly ConfigProblem[];
}

type Written = Readonly<Record<string, unknown>>;

/** The values are checked as a part of each config. */
const sharedSchema = v.strictObject({
  version: v.exactOptional(fileSchema(v.unknown(), v.unknown()).entries.version),
  ssh: v.exactOptional(v.custom(isMap, "a map")),
  alerts: v.exactOptional(v.custom(isMap, "a map")),
}, "a map with the keys ssh and alerts");

const UNFINISHED: Said = {
  message: `the last line is not "${END_LINE}", so the file may be truncated`,
  hint: "if it is complete, add that line",
};

/** Undefined if the file has services, and so is an ordinary config. */
export function parseSharedKeys(text: string, path: string): SharedKeys | undefined {
  const shown = withoutSecrets(withLineFeeds(text));
  const withText = (problem: ConfigProblem): ConfigProblem => ({ ...problem, text: shown });
  const { source, problems } = readSource(text, path);
  if (source === undefined) return { errors: problems.map(withText) };
  if (isMap(source.value) && "services" in source.value) return undefined;
  const findings = new ConfigFindings(source);
  findings.parse(sharedSchema, withoutExtensions(source.value ?? {}), []);
  const isWhole = withLineFeeds(text).trimEnd().split("\n").at(-1)?.trim() === END_LINE;
  const errors = [
    ...problems,
    ...findings.all.map(({ place, said, on }) => source.problem("error", place, said, on)),
    ...isWhole ? [] : [{ severity: "error", path, line: 0, column: 0, ...UNFINISHED } as const],
  ].map(withText);
  if (errors.length > 0) return { errors };
  return { errors, source: { ...source, problem: (...at) => withText(source.problem(...at)) } };
}

/** A config with the shared keys that it does not set. A problem of such a key is marked in the shared file. */
export function withSharedKeys(own: Source, shared: Source | undefined): Source {
  const [written, common] = [own.value, shared?.value];
  if (shared === undefined || !isMap(written) || !isMap(common)) return own;
  const inherited = SHARED_KEYS.filter((key) => key in common).map((key) => {
    const merge = key === "alerts" ? mergedAlerts : (base: Written, over: Written) => ({ ...base, ...over });
    return [key, overlaid(common[key], written[key], merge)];
  });
  const sourceOf = (place: Place): Source => {
    const unit = place.slice(0, place[1] === "receivers" ? 3 : 2);
    const isShared = SHARED_KEYS.some((key) => key === place[0]);
    return isShared && has(common, unit) && !has(written, unit) ? shared : own;
  };
  return {
    value: { ...written, ...Object.fromEntries(inherited) },
    last: own.last,
    problem: (severity, place, ...rest) => sourceOf(place).problem(severity, place, ...rest),
    written: (place) => sourceOf(place).written(place),
  };
}

/** An own value that is no map is kept, so that it is reported. */
function overlaid(base: unknown, over: unknown, merge: (base: Written, over: Written) => Written): unknown {
  if (over === undefined) return base;
  return isMap(base) && isMap(over) ? merge(base, over) : over;
}

/** A config's own webhook never gets the format or the routing key of the shared one, because that key is a secret. */
function mergedAlerts(base: Written, over: Written): Written {
  const { format: _format, routingKeyFile: _routingKeyFile, ...withoutFormat } = base;
  const receivers = overlaid(base.receivers, over.receivers, (shared, own) => ({ ...shared, ...own }));
  return {
    ..."webhook" in over ? withoutFormat : base,
    ...over,
    ...receivers !== undefined && { receivers },
  };
}

const has = (value: unknown, [key, ...inner]: Place): boolean =>
  key === undefined || (isMap(value) && Object.hasOwn(value, key) && has(value[key], inner));

/** The error of a config that has only keys which can be shared. */
export function misplacedSharedKeys(value: unknown, path: string): Said | undefined {
  if (!v.is(sharedSchema, withoutExtensions(value)) || !SHARED_KEYS.some((key) => has(value, [key]))) {
    return undefined;
  }
  return {
    message: "the file has no nodes and no services",
    hint: basename(path) === SHARED_FILE
      ? "it has the keys that the configs beside it share, so name their folder"
      : `to share ssh and alerts among the configs of a folder, name the file ${SHARED_FILE}`,
  };
}
