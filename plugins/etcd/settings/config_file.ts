/**
 * etcd's own config file (`--config-file`): YAML or JSON, with which etcd ignores all flags and variables.
 *
 * @module
 */
import { printable } from "quorate";
import { keyOf } from "./sources.ts";

/** The prefix that the keys of each section have as flags. */
const SECTIONS: Readonly<Record<string, string>> = {
  "client-transport-security": "",
  "peer-transport-security": "peer-",
};

/** The settings of a parsed file, by the names of their variables. Undefined if it is not a config file. */
export function settingsIn(file: unknown): Readonly<Record<string, string>> | undefined {
  // An empty YAML file is parsed as null.
  if (file === null) return {};
  if (!isMap(file)) return undefined;
  const settings = Object.entries(file).flatMap(([key, value]) => {
    const isSection = key in SECTIONS && isMap(value);
    if (!isSection) return setting(key, value);
    return Object.entries(value).flatMap(([innerKey, innerValue]) =>
      setting(`${SECTIONS[key]}${innerKey}`, innerValue)
    );
  });
  return Object.fromEntries(settings);
}

type Mapping = Readonly<Record<string, unknown>>;
const isMap = (value: unknown): value is Mapping =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const scalarText = (value: unknown): string | undefined =>
  ["string", "bigint", "number", "boolean"].includes(typeof value) ? String(value) : undefined;

/** Such as `data-dir`. */
const FLAG_NAME = /^[a-z][a-z0-9-]*$/;

function setting(key: string, value: unknown): readonly (readonly [string, string])[] {
  const text = Array.isArray(value)
    ? value.flatMap((item) => scalarText(item) ?? []).join(",")
    : scalarText(value);
  if (!text || !printable(text) || !FLAG_NAME.test(key)) return [];
  return [[keyOf(key), text]];
}
