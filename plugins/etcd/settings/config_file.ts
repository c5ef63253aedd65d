/**
 * etcd's own config file (`--config-file`): YAML or JSON, with which etcd ignores all flags and variables.
 *
 * @module
 */
import { printable } from "quorate";
import { keyOf } from "./sources.ts";

/** Keys in these sections are named after the section in flags and variables, those of clients without a word of theirs. */
const SECTIONS: Readonly<Record<string, string>> = {
  "client-transport-security": "",
  "peer-transport-security": "peer-",
};

/** Its settings as the variables that would say the same; undefined where `file`, as it was parsed, is no such file. */
export function settingsIn(file: unknown): Readonly<Record<string, string>> | undefined {
  if (file === null) return {};
  return !isMap(file) ? undefined : Object.fromEntries(
    Object.entries(file).flatMap(([key, value]) =>
      key in SECTIONS && isMap(value)
        ? Object.entries(value).flatMap(([inner, one]) => setting(`${SECTIONS[key]}${inner}`, one))
        : setting(key, value)
    ),
  );
}

type Map = Readonly<Record<string, unknown>>;
const isMap = (value: unknown): value is Map =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function setting(key: string, value: unknown): readonly (readonly [string, string])[] {
  const plain = (one: unknown): string | undefined =>
    typeof one === "string" || typeof one === "bigint" || typeof one === "number" || typeof one === "boolean"
      ? String(one)
      : undefined;
  const said = Array.isArray(value) ? value.flatMap((one) => plain(one) ?? []).join(",") : plain(value);
  return /^[a-z][a-z0-9-]*$/.test(key) && said !== undefined && said !== "" && printable(said)
    ? [[keyOf(key), said]]
    : [];
}
