/**
 * The settings in etcd's own config file (`--config-file`): YAML or JSON, with which etcd ignores all flags and variables.
 *
 * @module
 */
import { printable, type Settings } from "quorate";
import { type EtcdSettings, flagOf, IN_CONFIG } from "../sources.ts";
import { flagValue, variableOf } from "./keys.ts";

type Pair = readonly [key: string, value: string];

/** The settings of a parsed file, by the names of their variables. Undefined if it is not a config file. */
export function settingsIn(file: unknown): Settings | undefined {
  // An empty YAML file is parsed as null.
  if (file === null) return {};
  return isMap(file) ? asVariables(pathsIn(file, "")) : undefined;
}

/** The same for the pairs that `etcd_config_told` prints, in which two underscores follow the name of a section. */
export const printedSettings = (pairs: readonly Pair[]): Settings =>
  asVariables(pairs.map(([name, value]) => [flagOf(name).slice(2).replaceAll("--", "."), value]));

/** The settings that a node check has found in the file, by the names of their variables. */
export const configValues = (settings: EtcdSettings): Settings =>
  Object.fromEntries(
    Object.entries(settings).filter(([key]) => key.startsWith(IN_CONFIG))
      .map(([key, value]) => [key.slice(IN_CONFIG.length), value]),
  );

const asVariables = (pairs: readonly Pair[]): Settings =>
  Object.fromEntries(pairs.flatMap(([path, text]) => {
    const variable = variableOf(path);
    if (variable === undefined || text === "" || !printable(text)) return [];
    return [[variable, flagValue(variable, text)]];
  }));

type Mapping = Readonly<Record<string, unknown>>;
const isMap = (value: unknown): value is Mapping =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const scalarText = (value: unknown): string | undefined =>
  ["string", "bigint", "number", "boolean"].includes(typeof value) ? String(value) : undefined;

/** The values of a map as text, by `KEY` or `SECTION.KEY`. The key `<<` merges other maps, whose keys lose. */
function pathsIn({ "<<": merged, ...own }: Mapping, prefix: string): readonly Pair[] {
  const inherited = [merged].flat().filter(isMap).toReversed().flatMap((map) => pathsIn(map, prefix));
  return inherited.concat(
    Object.entries(own).flatMap(([key, value]): readonly Pair[] => {
      const path = prefix + key.toLowerCase();
      if (isMap(value)) return pathsIn(value, `${path}.`);
      return [[path, [value].flat().flatMap((item) => scalarText(item) ?? []).join(",")]];
    }),
  );
}
