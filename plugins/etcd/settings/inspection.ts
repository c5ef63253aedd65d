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
import { flagOf, keyOf } from "./sources.ts";

/** They matter only for a first start, which every repair writes again. The check has compared the directories (S3). */
const OF_A_JOIN =
  /^(--|ETCD_(INITIAL_(CLUSTER.*|ADVERTISE_PEER_URLS)|DISCOVERY.*|FORCE_NEW_CLUSTER|DATA_DIR|WAL_DIR)$)/;

/** With a config file, etcd ignores all flags and variables. The file may be in a container. */
const RUNNING = `etcd_given=$(quorate_filter_process "$pid" etcd_told) || exit
etcd_file=$(printf '%s\\n' "$etcd_given" | sed -n 's/^ETCD_CONFIG_FILE=//p' | tail -n 1)
case $etcd_file in
('') printf '%s\\n' "$etcd_given" ;;
(/*) etcd_config_told "/proc/$pid/root$etcd_file" ;;
(*) etcd_config_told "/proc/$pid/cwd/$etcd_file" ;;
esac`;

export const etcdEffective: EffectiveSettingsReader = {
  ask: () => askSettings("running", RUNNING),
  read({ running }) {
    const settings = settingsOf(running, OF_A_JOIN);
    // An upgrade drops the prefix of some variables, and a switch that is off is etcd's default.
    const plain = Object.entries(settings ?? {})
      .filter(([key, value]) => !(/(CERT_AUTH|AUTO_TLS)$/.test(key) && value === "false"))
      .map(([key, value]) => [
        key.startsWith("ETCD_EXPERIMENTAL_") ? otherName(key) ?? key : key,
        key.endsWith("_URLS") ? value.split(",").sort().join(",") : value,
      ]);
    return settings && Object.fromEntries(plain);
  },
};

/** etcd reads these variables itself, without a flag. */
const WITHOUT_FLAG = ["ETCD_UNSUPPORTED_ARCH", "ETCD_VERIFY", "ETCD_CLIENT_DEBUG"];

/**
 * etcd maps each variable to a flag, and only logs one that has none. With `--version` it parses its flags and exits, so it reports an
 * unknown name or a bad value without a start. `version` is that of the config: a setting may be meant for an upgrade that is due.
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
    const help = `${asks.help?.out}${asks.help?.err}`.match(/(?<=^ +)--[a-z][a-z0-9-]*/gm);
    if (help === null) {
      return {
        untested: asks.help
          ? `${options.binary} does not run: ${lastErrorOf(asks.help)}`
          : "it runs in a container",
      };
    }
    const errorOf = (key: string): string => asks[`flag.${key}`]?.err.split("\n", 1)[0] ?? "";
    const isReadElsewhere = (key: string): boolean =>
      WITHOUT_FLAG.includes(key) || new RegExp(`\\$\\{?${key}\\b`).test(outputOf(asks.command) ?? "") ||
      (version !== undefined && isVersioned(key));
    const keys = Object.keys(settings);
    const bad = keys.find((key) => /^invalid (boolean )?value /.test(errorOf(key)));
    return {
      ignored: keys.filter((key) =>
        errorOf(key).startsWith("flag provided but not defined") && !isReadElsewhere(key)
      ),
      known: help.map(keyOf),
      rejected: bad && errorOf(bad).replace(/(flag )?-[a-z0-9-]+:/, `${bad}:`),
    };
  },
});
