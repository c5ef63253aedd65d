/**
 * Settings that some versions of etcd no longer accept. etcd exits on an unknown flag, and on a few values of known
 * variables. It ignores an unknown variable, and only its log says so.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  below,
  minorOf,
  parseVersion,
  type Problem,
  type Version,
  versionText,
} from "quorate";
import { inEffect, type Setting } from "../settings/effective.ts";
import { type EtcdSettings, flagged, flagOf, isOn } from "../settings/sources.ts";
import { namedRows } from "../settings/table.ts";
import { FORMER_NAMES, gateIn } from "../settings/table_names.ts";

/** The table of settings says which versions know each one. */
interface VersionedSetting {
  /** The variable. */
  readonly key: string;
  readonly since: string;
  /** The replacement, if there is one. */
  readonly instead?: string | undefined;
}

/** The variables that were renamed in 3.6. etcd 3.7 removed the old names. */
const renamed = [...FORMER_NAMES].filter(([name]) => gateIn(name) === undefined).map(([now, old]) => ({
  old,
  now,
}));

/** The variables that became feature gates in `ETCD_FEATURE_GATES`. */
const gated = [...FORMER_NAMES].flatMap(([name, old]) => {
  const gate = gateIn(name);
  return gate === undefined ? [] : [{ old, gate }];
});

/**
 * The name of a variable in this version. 3.6 accepts both names but exits if both are set, so the name in
 * use is kept.
 */
function nameFor(version: Version, key: string, settings: EtcdSettings): string {
  const names = renamed.find(({ old, now }) => key === old || key === now);
  if (names === undefined) return key;
  if (minorOf(version) >= 307) return names.now;
  if (minorOf(version) < 306) return names.old;
  return [names.old, names.now].find((name) =>
    settings[name] !== undefined || flagged(settings, name) !== undefined
  ) ?? key;
}

/** Variables of the config, each with the name that it has for this version. */
export const namedForVersion = (
  env: Readonly<Record<string, string>>,
  version: Version | undefined,
  settings: EtcdSettings = {},
): Readonly<Record<string, string>> =>
  version === undefined
    ? env
    : Object.fromEntries(Object.entries(env).map(([key, value]) => [nameFor(version, key, settings), value]));

/** The other name of a variable, in an earlier or a later version. */
export const otherName = (key: string): string | undefined => {
  const names = renamed.find(({ old, now }) => key === old || key === now);
  return names?.old === key ? names.now : names?.old;
};

const variables = namedRows.filter(({ name }) => gateIn(name) === undefined);

const REMOVED: readonly VersionedSetting[] = [
  ...variables.flatMap(({ name, removedIn, instead }) =>
    removedIn ? [{ key: name, since: removedIn, instead }] : []
  ),
  ...renamed.map(({ old, now }) => ({ key: old, since: "3.7.0", instead: now })),
  ...gated.map(({ old, gate }) => ({ key: old, since: "3.7.0", instead: `${gate}=… in ETCD_FEATURE_GATES` })),
];

/** Settings that earlier versions do not know. A renamed setting with a first version had neither name before it. */
const ADDED: readonly VersionedSetting[] = variables.flatMap(({ name, since, instead }) => {
  const former = FORMER_NAMES.get(name);
  if (since === undefined) {
    return former === undefined ? [] : [{ key: name, since: "3.6.0", instead: former }];
  }
  return [former ?? [], name].flat().map((key) => ({ key, since, instead }));
});

/** The feature gates that were added in 3.7. etcd 3.6 exits on a gate that it does not know. */
const LATER_GATES = namedRows.flatMap(({ name, since }) => since === "3.7.0" ? gateIn(name) ?? [] : []);

/** Values with which etcd exits. */
const FATAL_VALUES = [
  { key: "ETCD_LOGGER", value: "capnslog", since: "3.5.0", now: advise({ set: "ETCD_LOGGER=zap" }) },
  {
    key: "ETCD_V2_DEPRECATION",
    value: "not-yet",
    since: "3.6.0",
    now: advise({ removeSetting: "ETCD_V2_DEPRECATION" }),
  },
  {
    key: "ETCD_DISCOVERY_FALLBACK",
    value: "proxy",
    since: "3.6.0",
    now: advise({ removeSetting: "ETCD_DISCOVERY_FALLBACK" }),
  },
];

const versioned = new Set([...REMOVED, ...ADDED, ...FATAL_VALUES].map(({ key }) => key));

/** Whether any version of etcd rejects or ignores this setting. */
export const isVersioned = (key: string): boolean => versioned.has(key);

interface SettingProblem extends Problem, Pick<Setting, "by"> {
  /** The variable, flag or key, as it is written on the node. */
  readonly setting: string;
  readonly unblock: AdviceText;
}

const isAtLeast = (version: Version, since: string): boolean => {
  const first = parseVersion(since);
  return first !== undefined && !below(version, first);
};

/** Settings that this version does not know any more, or not yet. */
const unknownTo = (version: Version): readonly VersionedSetting[] => [
  ...REMOVED.filter(({ since }) => isAtLeast(version, since)),
  ...ADDED.filter(({ since }) => !isAtLeast(version, since)),
];

/** What keeps this version from starting with these settings. */
export function rejectedBy(version: Version, settings: EtcdSettings): readonly SettingProblem[] {
  const name = `etcd ${versionText(version)}`;
  // etcd parses its flags even if a config file then overrides them.
  const passed = unknownTo(version).filter(({ key }) => flagged(settings, key) !== undefined);
  const flags = passed.map(({ key, instead }): SettingProblem => ({
    setting: flagOf(key),
    by: "flag",
    evidence: `${name} does not know this flag, and exits`,
    unblock: advise({ removeSetting: flagOf(key) }, "and", instead !== undefined && { set: instead }),
  }));
  const values = FATAL_VALUES.flatMap(({ key, value, since, now }): readonly SettingProblem[] => {
    const effective = inEffect(settings, key);
    // 3.6 no longer reads this key of a config file.
    const isRead = effective?.by !== "configFile" || key !== "ETCD_DISCOVERY_FALLBACK";
    if (effective?.value !== value || !isRead || !isAtLeast(version, since)) return [];
    return [{
      setting: `${effective.name}=${value}`,
      by: effective.by,
      evidence: `${name} does not accept this value, and exits`,
      unblock: now,
    }];
  });
  const of36 = minorOf(version) === 306 ? rejectedBy36(name, settings) : [];
  return [...flags, ...values, ...of36, ...rejectedOutputs(version, settings)];
}

/** The test start replaces the outputs of the log, so it does not show these errors of `setupLogging`. */
function rejectedOutputs(version: Version, settings: EtcdSettings): readonly SettingProblem[] {
  const effective = inEffect(settings, "ETCD_LOG_OUTPUTS");
  // A value that a shell fills in is unknown.
  if (effective === undefined || effective.value.includes("$")) return [];
  const outputs = [...new Set(effective.value.split(","))];
  const files = outputs.filter((output) => !["default", "stderr", "stdout"].includes(output));
  const problem = (why: string, unblock: AdviceText): readonly SettingProblem[] => [{
    setting: `${effective.name}=${effective.value}`,
    by: effective.by,
    evidence: `etcd ${versionText(version)} exits, because ${why}`,
    unblock,
  }];
  const usesCapnslog = minorOf(version) < 305 &&
    (inEffect(settings, "ETCD_LOGGER")?.value ?? "capnslog") === "capnslog";
  if (usesCapnslog && (files.length > 0 || outputs.length > 1)) {
    return problem("its default logger has only one output, and no file", advise({ set: "ETCD_LOGGER=zap" }));
  }
  if (outputs.length > 1 && (outputs.includes("default") || outputs.includes("systemd/journal"))) {
    return problem("`default` and `systemd/journal` cannot be combined", advise({ correct: effective.name }));
  }
  const rotates = minorOf(version) >= 305 && isOn(inEffect(settings, "ETCD_ENABLE_LOG_ROTATION")?.value);
  const isRotatable = files.length === 1 || (files.length === 0 && outputs.length > 1);
  return rotates && !isRotatable
    ? problem("log rotation needs exactly one file", advise({ correct: effective.name }))
    : [];
}

/** Only 3.6 has both names of a setting, and accepts only one of them. It also lacks the feature gates of 3.7. */
function rejectedBy36(name: string, settings: EtcdSettings): readonly SettingProblem[] {
  const gates = inEffect(settings, "ETCD_FEATURE_GATES");
  const hasGate = (gate: string): boolean => new RegExp(`\\b${gate}=`).test(gates?.value ?? "");
  const both = [
    ...gated.filter(({ gate }) => hasGate(gate)).map(({ old, gate }) => ({
      old,
      also: `ETCD_FEATURE_GATES also sets ${gate}`,
    })),
    ...renamed.filter(({ now }) => inEffect(settings, now) !== undefined).map(({ old, now }) => ({
      old,
      also: `${now} is also set`,
    })),
  ];
  const twice = both.flatMap(({ old, also }): readonly SettingProblem[] => {
    const effective = inEffect(settings, old);
    return effective === undefined ? [] : [{
      setting: effective.name,
      by: effective.by,
      evidence: `${name} exits when ${also}`,
      unblock: advise({ removeSetting: effective.name }),
    }];
  });
  const unknown = LATER_GATES.flatMap((gate): readonly SettingProblem[] =>
    gates === undefined || !hasGate(gate) ? [] : [{
      setting: `${gate} in ${gates.name}`,
      by: gates.by,
      evidence: `${name} does not know this feature gate, and exits`,
      unblock: advise({ unset: [gate, gates.name] }),
    }]
  );
  return [...twice, ...unknown];
}

/** Settings that have an effect and that this version silently ignores. `setting` also names the replacement, if there is one. */
export const ignoredBy = (
  version: Version,
  settings: EtcdSettings,
): readonly Pick<SettingProblem, "setting" | "by">[] =>
  unknownTo(version).flatMap(({ key, instead }) => {
    const effective = inEffect(settings, key);
    if (
      effective === undefined || effective.by === "flag" || hasNoEffect(key, effective.value, settings)
    ) return [];
    const replacement = effective.by === "configFile"
      ? instead?.replace(/ETCD_\w+/, (key) => flagOf(key).slice(2))
      : instead;
    return [{
      setting: replacement === undefined ? effective.name : `${effective.name} (use ${replacement})`,
      by: effective.by,
    }];
  });

/**
 * Whether the setting enables nothing, like the defaults in etcd's sample config file and in the templates of
 * deployment tools.
 */
const hasNoEffect = (key: string, value: string, settings: EtcdSettings): boolean =>
  key.startsWith("ETCD_PROXY")
    ? (inEffect(settings, "ETCD_PROXY")?.value ?? "off") === "off"
    : (key === "ETCD_ENABLE_V2" || key === "ETCD_DEBUG") && !isOn(value);
