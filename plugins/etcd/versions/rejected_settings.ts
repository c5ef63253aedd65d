/**
 * Refuses a start or an upgrade if that version of etcd would reject or ignore a setting of the node (S22).
 *
 * @module
 */
import {
  advise,
  type Change,
  type Observation,
  parseVersion,
  type Refusal,
  type Version,
  versionText,
} from "quorate";
import { ownSettings } from "../settings/desired_settings.ts";
import type { EtcdOptions } from "../options.ts";
import { placeOf } from "../settings/effective.ts";
import type { EtcdSettings } from "../settings/sources.ts";
import { renamed, renames } from "../upgrade/renamed_variables.ts";
import { startOf } from "./rules.ts";
import { ignoredBy, namedForVersion, rejectedBy } from "./settings.ts";

/** Refuses a setting with which etcd would exit, before any member is changed. */
export function rejectedSettingsForbid(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const start = startOf(change);
  const facts = start === undefined ? undefined : seen.nodes[start.node.name];
  const version = parseVersion(facts?.installed);
  if (start === undefined || facts?.settings === undefined || version === undefined) return undefined;
  const { node, how } = start;
  const changesVersion = change.case === "upgrade" || change.case === "downgrade";
  const present = changesVersion
    ? renamed(facts.settings, renames(options, facts.settings, version))
    : facts.settings;
  const keepsSettings = how === "start" || (how === "restart" && !options.configureMembers);
  const written = keepsSettings
    ? {}
    : ownSettings({ ...options, env: namedForVersion(options.env, version, present) }, node);
  const settings = { ...present, ...written };
  const [first] = rejectedBy(version, settings);
  if (first === undefined) {
    return changesVersion ? ignoredSettingsForbid(options, node.name, version, settings) : undefined;
  }
  return {
    rule: "S22",
    evidence: `etcd would not start on ${node.name} with ${first.setting}: ${first.evidence}`,
    unblock: advise({
      do: first.unblock,
      on: `${node.name}, in ${placeOf(first, settings, options)}, and under options.env`,
    }),
    reason: { kind: "unsupported", what: "setting", node: node.name },
    preconditions: [{ kind: "hostSetting", node: node.name, setting: first.setting }],
  };
}

/**
 * Refuses settings that the new version silently ignores. Such a setting may enable a corruption check, which
 * would then be off.
 */
function ignoredSettingsForbid(
  options: EtcdOptions,
  name: string,
  version: Version,
  settings: EtcdSettings,
): Refusal | undefined {
  const ignored = ignoredBy(version, settings);
  const places = new Set(ignored.map((problem) => placeOf(problem, settings, options)));
  return ignored.length === 0 ? undefined : {
    rule: "S22",
    evidence: `etcd ${versionText(version)} would ignore these settings on ${name}: ${
      ignored.map((problem) => problem.setting).join(", ")
    }`,
    unblock: advise(
      {
        correct: "their names",
        in: `${[...places].join(" and ")} on ${name}, and under options.env`,
      },
      "or",
      { unset: ["them", "those places"] },
    ),
    reason: { kind: "unsupported", what: "setting", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: ignored[0]?.setting }],
  };
}
