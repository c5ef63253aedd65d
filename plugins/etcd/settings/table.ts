/**
 * The table of all settings of etcd 3.4 to 3.7. A setting is named after its variable in the newest version, also where a node has it
 * as a flag or in a config file (table_names.ts). The rows were decided from etcd's source at 3.4.45, 3.5.33, 3.6.14 and 3.7.1.
 *
 * @module
 */
import { below, parseVersion, type SettingsTable, settingsTable } from "quorate";
import { EQUAL } from "./rows/equal.ts";
import { FORBIDS, HANDLED } from "./rows/handled.ts";
import { HARMLESS } from "./rows/harmless.ts";
import { OWN } from "./rows/own.ts";
import type { EtcdRow, EtcdTrait } from "./rows/row.ts";
import { boolean, duration, integer, onByDefault, quota } from "./value_types.ts";

function isKnownTo({ since = "0.0.0", removedIn }: EtcdRow, program: string): boolean {
  const [version, first, removed] = [program, since, removedIn].map((text) => parseVersion(text));
  if (version === undefined || first === undefined) return true;
  return !below(version, first) && (removed === undefined || below(version, removed));
}

const rows: readonly EtcdRow[] = [...OWN, ...FORBIDS, ...HANDLED, ...EQUAL, ...HARMLESS]
  .map((row) => ({ ...row, isKnownTo: (program) => isKnownTo(row, program) }));

export const etcdSettings: SettingsTable<EtcdTrait> = settingsTable(rows);

/** Each name of the table with its row, in the order of the table. */
export const namedRows: readonly (EtcdRow & { readonly name: string })[] = rows.flatMap((row) =>
  row.names.map((name) => ({ ...row, name }))
);

export const hasTrait = (key: string, trait: EtcdTrait): boolean => etcdSettings.hasTrait(key, trait);

export const settingsWith = (trait: EtcdTrait): readonly string[] =>
  namedRows.filter(({ traits }) => traits?.includes(trait)).map(({ name }) => name);

const FLAG_TYPES = new Map<EtcdRow["type"], "integer" | "boolean" | "duration">([
  [integer, "integer"],
  [quota, "integer"],
  [boolean, "boolean"],
  [onByDefault, "boolean"],
  [duration, "duration"],
]);

/** The type of a flag that does not take text. `name` is that of the table. */
export const flagTypeOf = (name: string): "integer" | "boolean" | "duration" | undefined =>
  FLAG_TYPES.get(etcdSettings.rowOf(name)?.type);

const patternOf = (name: string): string => name.replace("*", ".*");
const matches = (pattern: string, name: string): boolean => new RegExp(`^${patternOf(pattern)}$`).test(name);

/** A regular expression for the variables that lack the trait. The schema of the options needs it as text. */
export function patternWithout(trait: EtcdTrait): string {
  const names = settingsWith(trait);
  const isCovered = (name: string): boolean => names.some((other) => other !== name && matches(other, name));
  const alternatives = names.filter((name) => !isCovered(name)).map((name) => {
    const exceptions = namedRows.filter((row) => matches(name, row.name) && !hasTrait(row.name, trait));
    return exceptions.map((row) => `(?!${row.name}$)`).join("") + patternOf(name);
  });
  return `^(?!(?:${alternatives.join("|")})$)ETCD_[A-Z0-9_]+$`;
}
