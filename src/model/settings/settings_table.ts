/**
 * The table in which a plugin accounts for every setting of its service. A long test compares each built-in table with
 * the names in each supported release. A setting without a row blocks nothing, because Quorate cannot name a harm;
 * `init` and `audit` report it.
 *
 * @module
 */

/**
 * How the service reads a value. `list` and `set` are separated by commas, and the order of a `set` does not matter. A
 * function returns the same text for all values that the service treats as the same.
 */
export type ValueType = keyof typeof CANONICAL | ((text: string) => string);

/** What a setting means for Quorate's work. */
type SettingKind =
  /** It has no effect on that work. */
  | { readonly kind: "harmless" }
  /** It belongs to one member, as an identity, a path, a secret, or a setting for a first start does. */
  | { readonly kind: "own" }
  /**
   * It must equal the peers' value, and a joiner gets that value. `default` is empty if the service has none. With `yieldsToRepair`,
   * a difference is less harmful than a missing voter: it refuses a new member, but no repair.
   */
  | { readonly kind: "equal"; readonly default: string; readonly yieldsToRepair?: true }
  /** The plugin deals with it. `test` is the path of the test that shows this. */
  | { readonly kind: "handled"; readonly test: string }
  /** The plugin's `forbids` refuses `changes`, which are named in words. */
  | { readonly kind: "forbids"; readonly changes: string; readonly test: string };

/** One decision about one or more settings. `Trait` is the type of the plugin's own labels. */
export type SettingRow<Trait extends string = string> = SettingKind & {
  /** The names under which the config has these settings. `*` stands for any text. */
  readonly names: readonly string[];
  /** The reason for the decision. For `equal` and `forbids` it names the harm, and messages quote it. */
  readonly why: string;
  /** Default: `text`. */
  readonly type?: ValueType;
  /** Whether this version of the service has the setting. A member without it is not compared. Default: all versions have it. */
  readonly isKnownTo?: (version: string) => boolean;
  readonly traits?: readonly Trait[];
};

/** The rows of a service, with the lookups by name. */
export interface SettingsTable<Trait extends string = string> {
  readonly rows: readonly SettingRow<Trait>[];
  /** The row with this exact name, or else the first row with a matching pattern. */
  rowOf(name: string): SettingRow<Trait> | undefined;
  hasTrait(name: string, trait: Trait): boolean;
  /** Whether the service reads both values as the same. Undefined and the empty text stand for the default. */
  isSame(name: string, one: string | undefined, other: string | undefined): boolean;
}

const itemsOf = (text: string): readonly string[] =>
  text.split(",").map((item) => item.trim()).filter(Boolean);

const CANONICAL = {
  text: (text: string): string => text,
  integer: (text: string): string => /^[+-]?\d+$/.test(text.trim()) ? String(BigInt(text)) : text,
  boolean: (text: string): string => text.trim().toLowerCase(),
  list: (text: string): string => itemsOf(text).join(),
  set: (text: string): string => [...new Set(itemsOf(text))].sort().join(),
};

/** The value that the service uses for a setting that is not given. Empty if the table does not know one. */
export const defaultOf = (row: SettingRow | undefined): string => row?.kind === "equal" ? row.default : "";

function canonical(row: SettingRow | undefined, given: string | undefined): string {
  const text = given || defaultOf(row);
  const type = row?.type ?? "text";
  if (text === "") return text;
  return typeof type === "function" ? type(text) : CANONICAL[type](text);
}

const patternOf = (name: string): RegExp => new RegExp(`^${name.split("*").map(RegExp.escape).join(".*")}$`);

/**
 * Makes the table of a plugin from its rows.
 *
 * ```ts
 * import { settingsTable } from "quorate";
 * const table = settingsTable([
 *   { names: ["quota"], kind: "equal", default: "2", type: "integer", why: "the lowest quota stops all writes" },
 *   { names: ["log.*"], kind: "harmless", why: "it only affects the log" },
 * ]);
 * console.assert(table.isSame("quota", "002", undefined));
 * ```
 */
export function settingsTable<Trait extends string = never>(
  rows: readonly SettingRow<Trait>[],
): SettingsTable<Trait> {
  const entries = rows.flatMap((row) => row.names.map((name) => [name, row] as const));
  const exact = new Map(entries.filter(([name]) => !name.includes("*")));
  const patterns = entries.filter(([name]) => name.includes("*"))
    .map(([name, row]) => ({ pattern: patternOf(name), row }));
  const rowOf = (name: string): SettingRow<Trait> | undefined =>
    exact.get(name) ?? patterns.find(({ pattern }) => pattern.test(name))?.row;
  return {
    rows,
    rowOf,
    hasTrait: (name, trait) => rowOf(name)?.traits?.includes(trait) ?? false,
    isSame(name, one, other) {
      if (one === other) return true;
      const row = rowOf(name);
      return canonical(row, one) === canonical(row, other);
    },
  };
}
