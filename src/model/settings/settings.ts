/**
 * The settings of a member: those that it runs with, those that a change writes, and which of them are secrets.
 *
 * @module
 */
import { HIDDEN_VALUE, isSecret, withChecksum } from "../text/secret.ts";

export { HIDDEN_VALUE, isSecret };

export type Settings = Readonly<Record<string, string>>;

/** A value that a process was given, or that its next start would get. */
export interface GivenSetting {
  readonly value: string;
  /** The file or unit that has the value, for messages. */
  readonly source: string;
  /** Quorate cannot override the value, or may not. */
  readonly isFixed?: true;
  /**
   * What the source seems to say, if the service does something else, as when it ignores a key. Operators are rarely aware of such a
   * difference, so it restarts no member without their approval, and refuses no repair.
   */
  readonly apparent?: string;
}

/** By the names of the plugin's table. A setting that has its default is omitted, and a secret is hidden. */
export type GivenSettings = Readonly<Record<string, GivenSetting>>;

const withoutApparent = ({ apparent: _, ...setting }: GivenSetting): GivenSetting => setting;

export const withoutSecrets = (given: GivenSettings): GivenSettings =>
  Object.fromEntries(
    Object.entries(given).map(([name, setting]) => [
      name,
      isSecret(name, setting.value) ? { ...withoutApparent(setting), value: HIDDEN_VALUE } : setting,
    ]),
  );

/** A written value as the state directory has it. A value that is already stored stays as it is. */
export const storedValue = (key: string, value: string): string =>
  isSecret(key, value) && !value.startsWith(HIDDEN_VALUE) ? withChecksum(value) : value;

/** What a manager remembers of one key of the config; see src/rules/policy/settings_to_apply.ts. */
export interface ConfiguredSetting {
  readonly value: string;
  readonly state: "found" | "ordered" | "inEffect";
  /** Quorate is about to give the member this value. Each check decides that again, because the config may stop it. */
  readonly isDue?: true;
}

/** By desired node and name. */
export type ConfiguredSettings = Readonly<Record<string, Readonly<Record<string, ConfiguredSetting>>>>;

/**
 * The change of one setting. `from` is omitted if the setting was not set, and `to` if it is removed. Both are omitted
 * for a secret.
 */
export interface SettingChange {
  readonly key: string;
  readonly from?: string;
  readonly to?: string;
  readonly secret?: true;
}

/** The settings and addresses that a running member actually uses. */
export interface EffectiveSettings {
  /** The settings, with secrets replaced by {@linkcode HIDDEN_VALUE}. Omitted if the plugin cannot read them. */
  readonly values?: Settings;
  /** The member's listening TCP sockets, as `ADDRESS:PORT`. `*` stands for all addresses. */
  readonly sockets: readonly string[];
  /** The member's peer URLs and client URLs in the member list. */
  readonly advertised: readonly string[];
}

/** What a manager remembers of the last process that it saw healthy on a node. It is only used for reports. */
export interface SettingsRecord {
  /** The `Activity.run` of the process. Both `run` and `effective` are omitted if the node has had no member yet. */
  readonly run?: string;
  readonly effective?: EffectiveSettings;
  /** The process had only just started, and may have opened more sockets since. */
  readonly isEarly?: true;
  /** Set while a change is about to start a new process. `shown` has the setting changes that its plan listed. */
  readonly awaited?: { readonly change: string; readonly shown: readonly SettingChange[] };
  /** The report about this process, and the wall-clock time at which it was made. */
  readonly reported?: { readonly text: string; readonly atMs: number };
}

/** A setting that Quorate has written on a node. */
export interface WrittenSetting {
  /** See {@linkcode storedValue}. */
  readonly value: string;
  /** How often something else had reverted the setting before Quorate last wrote it. */
  readonly reverts: number;
  /** A check has found the written value since the last write. So if the setting differs now, something has reverted it. */
  readonly wasInPlace?: true;
}

/** Returns a change for each of `keys` whose value differs between `from` and `to`. */
export const settingChanges = (
  from: Settings,
  to: Settings,
  keys: Iterable<string>,
): readonly SettingChange[] =>
  [...keys].filter((key) => (from[key] ?? "") !== (to[key] ?? "")).map((key) =>
    isSecret(key, from[key]) || isSecret(key, to[key])
      ? { key, secret: true }
      : { key, ...from[key] && { from: from[key] }, ...to[key] && { to: to[key] } }
  );

/** Formats a change, for example "tickTime: 2000 → 3000". */
export const settingChangeText = (
  { key, from = "(not set)", to = "(not set)", secret }: SettingChange,
): string => `${key}: ${secret ? HIDDEN_VALUE : `${from} → ${to}`}`;
