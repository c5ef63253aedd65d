/**
 * Converts between etcd's variables and the names of its table. One setting may have had another variable in an earlier version,
 * and one variable holds all feature gates. The table has one name for each setting, so members of different versions compare.
 *
 * Only the values that were given are compared, so a default that changes between versions is no disagreement. The
 * exception is `pre-vote` (pre_vote.ts).
 *
 * @module
 */
import { minorOf, type Settings, type Version } from "quorate";
import { ETCD_3_6, ETCD_3_7 } from "../versions/minors.ts";
import { FEATURE_GATES, gate } from "./rows/row.ts";
import { namedRows } from "./table.ts";

/** The variable of each setting before 3.6, if that differs from its name in the table. */
export const FORMER_NAMES: ReadonlyMap<string, string> = new Map(
  namedRows.flatMap(({ name, traits, formerly }) => {
    const former = traits?.includes("renamed") ? name.replace("ETCD_", "ETCD_EXPERIMENTAL_") : formerly;
    return former === undefined ? [] : [[name, former] as const];
  }),
);

const PRESENT_NAMES = new Map([...FORMER_NAMES].map(([name, former]) => [former, name]));

/** The name in the table for any variable but that of the feature gates. */
export const tableNameOf = (variable: string): string => PRESENT_NAMES.get(variable) ?? variable;

/** The gate that a name of the table stands for, if any. */
export const gateIn = (name: string): string | undefined =>
  name.startsWith(gate("")) ? name.slice(gate("").length) : undefined;

/** Reads `A=true,B=false`. */
const gatesOf = (text: string): readonly (readonly [string, string])[] =>
  text.split(",").filter((entry) => entry.includes("=")).map((entry) => {
    const [name = "", value = ""] = entry.split("=");
    return [name.trim(), value.trim()];
  });

const textOf = (gates: ReadonlyMap<string, string>): string =>
  [...gates].map((entry) => entry.join("=")).join(",");

/** Whether this version reads the variable, as far as its name has changed. */
function isReadBy(version: Version, variable: string): boolean {
  if (PRESENT_NAMES.has(variable)) return minorOf(version) < ETCD_3_7;
  const isNewName = variable === FEATURE_GATES || FORMER_NAMES.has(variable);
  return !isNewName || minorOf(version) >= ETCD_3_6;
}

/** The settings in a variable, by the names of the table. With a version, none if that version has another name for them. */
export function settingsOfVariable(
  variable: string,
  value: string,
  version?: Version,
): readonly (readonly [name: string, value: string])[] {
  if (version !== undefined && !isReadBy(version, variable)) return [];
  if (variable !== FEATURE_GATES) return [[tableNameOf(variable), value]];
  return gatesOf(value).map(([name, isOn]) => [gate(name), isOn]);
}

export const byTableName = (variables: Settings, version?: Version): Settings =>
  Object.fromEntries(
    Object.entries(variables).flatMap(([key, value]) => settingsOfVariable(key, value, version)),
  );

const GATES = namedRows.map(({ name }) => name).filter((name) => gateIn(name) !== undefined);

/** What these variables order. A list of feature gates is complete, so a gate that it lacks has the empty text: its default. */
export const orderedBy = (variables: Settings): Settings => ({
  ...FEATURE_GATES in variables && Object.fromEntries(GATES.map((name) => [name, ""])),
  ...byTableName(variables),
});

/**
 * The variables that give these settings to a node with this version. `present` has the node's other variables: 3.6 exits if a
 * setting has both of its names, and the other feature gates must stay. The empty text removes a gate from their list.
 */
export function asVariables(settings: Settings, version: Version | undefined, present: Settings): Settings {
  const variables: Record<string, string> = {};
  const gates = new Map(gatesOf(present[FEATURE_GATES] ?? ""));
  const minor = version === undefined ? ETCD_3_6 : minorOf(version);
  for (const [name, value] of Object.entries(settings)) {
    const former = FORMER_NAMES.get(name);
    const gateName = gateIn(name);
    if (gateName !== undefined && value === "") {
      if (gates.delete(gateName)) variables[FEATURE_GATES] = textOf(gates);
    } else if (former !== undefined && (minor < ETCD_3_6 || (minor === ETCD_3_6 && present[former]))) {
      variables[former] = value;
    } else if (gateName === undefined) {
      variables[name] = value;
    } else {
      gates.set(gateName, value);
      variables[FEATURE_GATES] = textOf(gates);
    }
  }
  return variables;
}
