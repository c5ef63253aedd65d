/**
 * How people give etcd its settings: as variables, as flags, or in its config file.
 *
 * @module
 */
import { etcdSettings } from "../../../plugins/etcd/settings/table.ts";
import { parse } from "yaml";
import { byTableName } from "../../../plugins/etcd/settings/table_names.ts";
import { EtcdDriver } from "../../drivers/etcd.ts";
import { variable } from "../etcd/set_ups.ts";
import { candidates } from "./candidates/etcd.ts";
import * as files from "./host_files.ts";
import type { Subject, Values, Way } from "./types.ts";

const ENV_FILE = "/etc/default/etcd";
const UNIT_FILE = "/etc/systemd/system/etcd.service";
const CONFIG_FILE = "/etc/etcd/etcd.conf";

const NANOSECONDS: Readonly<Record<string, number>> = { ms: 1e6, s: 1e9, m: 60e9 };

/** The config file takes a duration only as a number of nanoseconds. */
const withoutUnit = (value: string): string =>
  value.replace(/^(\d+)(ms|s|m)$/, (_, count, unit) => `${count * (NANOSECONDS[unit] ?? 1)}`);

function yamlValue(flag: string, value: string): string {
  if (flag === "log-outputs" || flag === "cipher-suites") return `[${value}]`;
  return flag === "auto-compaction-retention" ? `"${value}"` : withoutUnit(value);
}

const flagsOf = (values: Values): readonly string[] =>
  Object.entries(values).map(([flag, value]) => `--${flag}=${value}`);

const dropIn = files.editing(
  files.dropInOf("etcd.service"),
  (values) => files.withEnvironment(files.withKeys(values, variable)),
);

const WAYS: Readonly<Record<string, Readonly<Record<string, Way>>>> = {
  "package": {
    variable: files.editing(ENV_FILE, (values) => files.withLines(files.withKeys(values, variable))),
    flag: files.editing(ENV_FILE, (values) => files.withWords("DAEMON_ARGS", flagsOf(values))),
    unit: dropIn,
  },
  "all-flags": {
    flag: files.editing(UNIT_FILE, (values) => files.withWordsAfter(/^ExecStart=\S+/m, flagsOf(values))),
    unit: dropIn,
  },
  "config-file": {
    file: files.editing(CONFIG_FILE, (values) => {
      const written = Object.entries(values).map(([flag, value]) => [flag, yamlValue(flag, value)]);
      return files.withLines(Object.fromEntries(written), ": ");
    }),
  },
};

export const etcd: Subject = {
  dimensions: {
    version: ["3.4", "3.5", "3.6", "3.7"],
    layout: Object.keys(WAYS),
    tls: ["none", "none", "mutual"],
    auth: ["none", "password"],
  },
  candidates,
  table: etcdSettings,
  ways: ({ layout = "" }) => WAYS[layout] ?? {},
  byRowName: (values) => byTableName(files.withKeys(values, variable)),
  comparable: withoutUnit,

  async running(cluster, host) {
    const { words, environment } = await files.processOn(cluster, host);
    const flags = files.pairsIn(words.join("\n").replace(/^(--[^=\n]+)\n(?!-)/gm, "$1="));
    const given = { ...environment, ...files.withKeys(flags, (flag) => variable(flag.replace(/^-+/, ""))) };
    if (given.ETCD_CONFIG_FILE === undefined) return byTableName(given);
    // With a config file, etcd ignores all flags and variables.
    const keys = Object.entries(parse(await cluster.lab.must(host, `cat ${given.ETCD_CONFIG_FILE}`)));
    return byTableName(Object.fromEntries(keys.map(([key, value]) => [variable(key), `${value}`])));
  },

  configKey: (flag) => ["options", "env", variable(flag)],
  strip: () => `rm -f ${ENV_FILE} ${UNIT_FILE} ${CONFIG_FILE}`,

  async elect({ cluster, lab }, host, whileLeading) {
    if (!(cluster instanceof EtcdDriver)) throw new TypeError("This is not an etcd cluster");
    const leader = await cluster.findLeader(lab.hosts.map(({ name }) => name).filter((one) => lab.isUp(one)));
    const members = await cluster.members(host);
    const member = members.find(({ peerUrl }) => peerUrl.includes(`//${cluster.address(host)}:`));
    await cluster.must(leader ?? host, `move-leader ${member?.id}`);
    await whileLeading();
  },
};
