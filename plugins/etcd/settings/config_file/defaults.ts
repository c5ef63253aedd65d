/**
 * Where etcd does something else with a config file than with the same settings as flags. A file begins with `NewConfig` in
 * embed/config.go, and flags with their own defaults. At 3.4.45, 3.5.37, 3.6.18 and 3.7.5, these differences have an effect:
 *
 * - Before 3.6, a file has no default for `auto-compaction-mode`. Without a mode, `parseCompactionRetention` turns a number into 0, so
 *   nothing is compacted. With a duration, etcd exits.
 * - In 3.4, a file has the gateway off.
 * - A file may have a key that only later versions read, and some keys have no flag.
 *
 * @module
 */
import { below, type GivenSetting, parseVersion, type Settings, type Version } from "quorate";
import type { Variable } from "../given.ts";
import { configFileOf, type EtcdSettings } from "../sources.ts";
import { etcdSettings } from "../table.ts";
import { pathOf } from "./keys.ts";
import { configValues } from "./read.ts";

export const RETENTION = "ETCD_AUTO_COMPACTION_RETENTION";
export const MODE = "ETCD_AUTO_COMPACTION_MODE";
const GATEWAY = "ETCD_ENABLE_GRPC_GATEWAY";

/** The key `client-transport-security.allowed-cn`, which has neither a flag nor a variable. */
export const ONLY_IN_FILE = "ETCD_CLIENT_CERT_ALLOWED_CN";

const isBefore = (version: Version | undefined, first: Version): boolean =>
  version !== undefined && below(version, first);

/** Whether this version compacts nothing, although the file has a retention. */
const ignoresRetention = (inFile: Settings, version: Version | undefined): boolean =>
  isBefore(version, [3, 6, 0]) && inFile[MODE] === undefined &&
  !etcdSettings.isSame(RETENTION, inFile[RETENTION], "0");

/** The settings of a node as this version applies them. `variables` are those that it is given, in a file or otherwise. */
export function asApplied(
  variables: readonly Variable[],
  settings: EtcdSettings,
  version: Version | undefined,
): readonly Variable[] {
  const file = configFileOf(settings);
  const ignored = (given: GivenSetting): GivenSetting => ({ ...given, value: "", apparent: given.value });
  if (file === undefined) {
    return variables.map(([key, given]) => [key, key === ONLY_IN_FILE ? ignored(given) : given]);
  }
  const inFile = configValues(settings);
  const applied = variables.map(([key, given]): Variable => {
    if (key === RETENTION && ignoresRetention(inFile, version)) {
      return [key, { value: "0", source: `${file} without auto-compaction-mode`, apparent: given.value }];
    }
    return [key, pathOf(key, version) === undefined ? ignored(given) : given];
  });
  const lacksGateway = isBefore(version, [3, 5, 0]) && inFile[GATEWAY] === undefined;
  const gateway = { value: "false", source: `etcd's default for ${file}`, apparent: "" };
  return lacksGateway ? [...applied, [GATEWAY, gateway]] : applied;
}

/** The values of the node's config file that this version applies. */
export function appliedValues(settings: EtcdSettings, program: string | undefined): Settings {
  const inFile = Object.entries(configValues(settings))
    .map(([key, value]): Variable => [key, { value, source: "" }]);
  return Object.fromEntries(
    asApplied(inFile, settings, parseVersion(program)).map(([key, { value }]) => [key, value]),
  );
}

/** Adds the mode to a retention that goes into a config file. 3.6 gets it too, so that the file still works after a downgrade. */
export function withMode(edits: Settings, settings: EtcdSettings = {}): Settings {
  const needsMode = configFileOf(settings) !== undefined && edits[RETENTION] &&
    !(edits[MODE] ?? configValues(settings)[MODE]);
  return needsMode ? { ...edits, [MODE]: "periodic" } : edits;
}
