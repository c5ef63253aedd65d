/**
 * What plugins and features add to the format of the config. `src/manager/registry.ts` has the built-in ones.
 *
 * @module
 */
import * as v from "valibot";
import type { Policy } from "../model/facts/observation.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import type { ServiceConfig } from "./config.ts";
import type { ConfigFinding, Place } from "./source_positions.ts";

export interface ConfigFormat {
  readonly plugins: readonly Plugin[];
  /** In the order of the docs. */
  readonly sections: readonly PolicySection[];
}

/** A key of `policy:` that belongs to a feature. In its methods, `place` is the path of keys that leads to `policy:`. */
export interface PolicySection<Written = unknown> {
  readonly key: string;
  readonly schema: v.GenericSchema<unknown, Written>;
  /** The value that applies if the config lacks the key. If omitted, the feature is off. */
  readonly fallback?: unknown;
  /** `placed` resolves a path against the folder of the config. */
  read(written: Written, placed: (path: string) => string): Partial<Policy>;
  /** Finds mistakes that the schema cannot find. `written` may be invalid. */
  keyProblems?(written: unknown, place: Place): Iterable<ConfigFinding>;
  /** Errors and warnings for a service that was read. */
  problems?(service: ServiceConfig, place: Place): Iterable<ConfigFinding>;
}

export const sectionEntries = (
  sections: readonly PolicySection[],
): Readonly<Record<never, v.GenericSchema>> =>
  Object.fromEntries(sections.map(({ key, schema, fallback }) => [key, v.exactOptional(schema, fallback)]));

/** The part of the policy that these sections read. `written` has passed their schemas. */
export const readSections = (
  sections: readonly PolicySection[],
  written: Readonly<Record<string, unknown>>,
  placed: (path: string) => string,
): Partial<Policy> =>
  Object.assign({}, ...sections.map((one) => one.key in written ? one.read(written[one.key], placed) : {}));
