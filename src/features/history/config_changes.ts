/**
 * Compares the config of a service with that of the run before, key by key as it is written, without secrets.
 *
 * @module
 */
import type { Config } from "../../config/config.ts";
import { hideSecrets, isCommandKey } from "../../config/secrets.ts";
import { isMap } from "../../config/unknown_keys.ts";
import { withChecksum } from "../../model/text/secret.ts";
import { HIDDEN_VALUE, isSecret, type SettingChange, type Settings } from "../../model/settings/settings.ts";

const SHARED = ["ssh", "lock", "alerts", "metrics"];

/** The config values that affect a service: its own keys, those of its `nodes`, and those that all services share. */
export function configValues(config: Config, service: string, nodes: readonly string[]): Settings {
  const { written } = config;
  const at = (value: unknown, key: string) => isMap(value) ? value[key] : undefined;
  return Object.fromEntries([
    ...Object.entries(at(written?.get("services"), service) ?? {}).flatMap(([key, value]) =>
      flattened(key, value)
    ),
    ...nodes.flatMap((name) => flattened(`nodes.${name}`, at(written?.get("nodes"), name))),
    ...SHARED.flatMap((key) => flattened(key, written?.get(key))),
  ]);
}

function flattened(path: string, value: unknown): readonly (readonly [string, string])[] {
  if (value === undefined) return [];
  if (isMap(value) || (Array.isArray(value) && value.some(isMap))) {
    return Object.entries(value).flatMap(([key, one]) => flattened(`${path}.${key}`, one));
  }
  const key = path.slice(path.lastIndexOf(".") + 1);
  const text = textOf(value);
  const isHidden = isCommandKey(path) || isSecret(path, text) || textOf(hideSecrets(value, key)) !== text;
  return [[path, isHidden ? withChecksum(text) : text]];
}

const textOf = (value: unknown): string => Array.isArray(value) ? `[${value.join(", ")}]` : String(value);

/**
 * The differences between two configs. A node that joins or leaves appears only as a change of `members` or `spares`,
 * not with all its keys.
 */
export function configChanges(from: Settings, to: Settings): readonly SettingChange[] {
  const hosts = Object.keys({ ...from, ...to }).filter((key) => /^nodes\..+\.host$/.test(key));
  const moved = hosts.filter((key) => !(key in from && key in to)).map((key) => key.slice(0, -"host".length));
  return Object.keys({ ...from, ...to })
    .filter((key) => !isSame(from[key], to[key]) && !moved.some((prefix) => key.startsWith(prefix)))
    .map((key) =>
      isCommandKey(key) || [from[key], to[key]].some((value) => value?.startsWith(HIDDEN_VALUE))
        ? { key, secret: true }
        : { key, ...key in from && { from: from[key] }, ...key in to && { to: to[key] } }
    );
}

/** An earlier release may have recorded a value that is hidden now. */
const isSame = (recorded: string | undefined, present: string | undefined): boolean =>
  recorded === present || (recorded !== undefined && withChecksum(recorded) === present);
