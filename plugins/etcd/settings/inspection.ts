/**
 * Asks etcd about its settings: those that a process runs with, and whether the binary knows those of the config.
 *
 * @module
 */
import {
  askSettings,
  type EffectiveSettingsReader,
  lastErrorOf,
  outputOf,
  quote,
  settingsOf,
  type SettingsTest,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { isVersioned, otherName } from "../versions/settings.ts";
import { printedSettings } from "./config_file/read.ts";
import { hasTrait } from "./table.ts";
import { flagOf, keyOf } from "./sources.ts";

/** Flags are not compared, because each is also reported as a variable. */
const FLAG = /^--/;

/** With a config file, etcd ignores all flags and variables. The file may be in a container. A first line marks its settings. */
const PRINT_RUNNING_SETTINGS = `etcd_given=$(quorate_filter_process "$pid" etcd_told) || exit
etcd_file=$(printf '%s\\n' "$etcd_given" | sed -n 's/^ETCD_CONFIG_FILE=//p' | tail -n 1)
[ -z "$etcd_file" ] || echo ETCD_CONFIG_FILE=yes
case $etcd_file in
('') printf '%s\\n' "$etcd_given" ;;
(/*) etcd_config_told "/proc/$pid/root$etcd_file" ;;
(*) etcd_config_told "/proc/$pid/cwd/$etcd_file" ;;
esac`;

const presentName = (key: string): string =>
  key.startsWith("ETCD_EXPERIMENTAL_") ? otherName(key) ?? key : key;

export const etcdEffective: EffectiveSettingsReader = {
  nameOf: presentName,
  ask: () => askSettings("running", PRINT_RUNNING_SETTINGS),
  read({ running }) {
    const printed = settingsOf(running, FLAG);
    const settings = printed?.ETCD_CONFIG_FILE ? printedSettings(Object.entries(printed)) : printed;
    // Normalize the settings: an upgrade drops the prefix of some variables, and `false` is etcd's default
    // for a switch.
    const normalized = Object.entries(settings ?? {})
      .filter(([key]) => !hasTrait(key, "notCompared"))
      .filter(([key, value]) => !(/(CERT_AUTH|AUTO_TLS)$/.test(key) && value === "false"))
      .map(([key, value]) => [
        presentName(key),
        key.endsWith("_URLS") ? value.split(",").sort().join(",") : value,
      ]);
    return settings && Object.fromEntries(normalized);
  },
};

/** `invalid value "x" for flag -snapshot-count: parse error` */
const BAD_VALUE = /^invalid (boolean )?value /;

/** `flag -snapshot-count:` in that error. */
const FLAG_IN_ERROR = /(flag )?-[a-z0-9-]+:/;

/**
 * Tests the settings without a start: with `--version`, etcd parses its flags and exits, so it reports an
 * unknown name or a bad value. etcd maps each variable to a flag, and only logs a variable that has no flag.
 * `version` is the version in the config, because a setting may be meant for a pending upgrade.
 */
export const etcdSettingsTest = (options: EtcdOptions, version: string | undefined): SettingsTest => ({
  option: "options.env",
  keys: Object.keys(options.env).flatMap((key) => [key, otherName(key) ?? []].flat()),
  ask(_, settings) {
    if (options.container || options.manifest !== undefined) return "";
    const etcd = `etcd_run 10 ${quote(options.binary)}`;
    return [
      `ask help 0 ${etcd} --help`,
      `ask command 0 sv_show 5 "$unit" ExecStart`,
      ...Object.entries(settings).map(([key, value]) =>
        `ask ${quote(`flag.${key}`)} 0 ${etcd} ${quote(`${flagOf(key)}=${value}`)} --version`
      ),
    ].join("\n");
  },
  read(asks, settings) {
    // The flags that begin the indented lines of `etcd --help`.
    const help = `${asks.help?.out}${asks.help?.err}`.match(/(?<=^ +)--[a-z][a-z0-9-]*/gm);
    if (help === null) {
      return {
        untested: asks.help
          ? `${options.binary} does not run: ${lastErrorOf(asks.help)}`
          : "it runs in a container",
      };
    }
    const errorOf = (key: string): string => asks[`flag.${key}`]?.err.split("\n", 1)[0] ?? "";
    // The unit's command may use the variable as `$KEY` or `${KEY}`.
    const isUsedByUnit = (key: string): boolean =>
      new RegExp(`\\$\\{?${key}\\b`).test(outputOf(asks.command) ?? "");
    const isReadElsewhere = (key: string): boolean =>
      hasTrait(key, "withoutFlag") || isUsedByUnit(key) ||
      (version !== undefined && isVersioned(key));
    const keys = Object.keys(settings);
    const bad = keys.find((key) => BAD_VALUE.test(errorOf(key)));
    return {
      ignored: keys.filter((key) =>
        errorOf(key).startsWith("flag provided but not defined") && !isReadElsewhere(key)
      ),
      known: help.map(keyOf),
      rejected: bad && errorOf(bad).replace(FLAG_IN_ERROR, `${bad}:`),
    };
  },
});
