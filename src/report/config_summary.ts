/**
 * What a config asks Quorate to do without an operator, as `validate` prints it.
 *
 * @module
 */
import { receiversOf } from "../config/receivers.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import { undecidedTargets, wantsDefaultBackups } from "../model/policy/backup_policy.ts";
import { durationText } from "../model/text/duration.ts";
import { windowText } from "../model/policy/time_window.ts";
import { isOptions } from "../playbook/contract/options.ts";
import { count } from "./format.ts";
import { columns, type Line } from "./lines.ts";

/** A feature, and how it is configured; undefined if it is off. */
type Feature = readonly [name: string, text: string | undefined];

export const configSummary = (config: Config): readonly Line[] => [
  [
    ["green", `${config.path} is valid: `],
    `${count(config.nodes.length, "node")}, ${count(config.services.length, "service")}`,
  ],
  ...config.services.flatMap(serviceSummary),
  [`  alerts: ${alertsText(config)}`],
];

function serviceSummary(service: ServiceConfig): readonly Line[] {
  const { paused, readOnly, window } = service.policy;
  const features = featuresOf(service);
  const off = features.filter(([, text]) => text === undefined).map(([name]) => name);
  const rows: readonly Feature[] = [
    ["paused", paused ? "nothing is changed or repaired" : undefined],
    ["read-only", readOnly],
    ["allowed", service.policy.allow && (service.policy.allow.join(", ") || "nothing")],
    ["window", window && `planned changes begin only in ${windowText(window)}`],
    ["version", service.version],
    ...features,
    ["off", off.join(", ") || undefined],
  ];
  return [
    [
      `  ${service.name}: ${service.plugin.name} on ${service.members.map((node) => node.name).join(", ")}` +
      (service.playbook === undefined ? "" : `, by ${service.playbook.path}`),
    ],
    ...columns(rows.flatMap(([name, text]) => text === undefined ? [] : [[["dim", name], text]]), "    "),
  ];
}

/** The features that this service can have. */
function featuresOf({ spares, policy, plugin, options }: ServiceConfig): readonly Feature[] {
  const { defrag, reboot } = policy;
  const { everyMs, copyTo = [], encryptTo } = policy.backup || {};
  const features: Feature[] = [["spares", spares && sparesText(spares, policy)]];
  if (plugin.backup !== undefined) {
    const byDefault = wantsDefaultBackups(policy) ? "daily, on this machine" : undefined;
    features.push(["backups", everyMs === undefined ? byDefault : `every ${durationText(everyMs)}`]);
  }
  const undecided = undecidedTargets(policy.backup || {});
  const targets = copyTo.filter((target) => !undecided.includes(target));
  if (targets.length > 0) {
    const urls = targets.map(({ url }) => url).join(", ");
    features.push(["copies", `${encryptTo ? "encrypted" : "unencrypted"}, to ${urls}`]);
  } else if (everyMs !== undefined) {
    features.push(["copies", undefined]);
  }
  if (options.tls !== undefined) features.push(["certificate renewal", renewalText(options.tls)]);
  if (plugin.defragments) {
    const window = defrag?.window ? `, ${windowText(defrag.window)}` : "";
    const compaction = defrag?.compact ? "; discards all key history when the database is full" : "";
    features.push(["defrag", defrag && `at ${defrag.unusedPercent}% unused space${window}${compaction}`]);
  }
  features.push(["reboots", reboot && `after updates, ${windowText(reboot.window)}`]);
  return features;
}

function sparesText(
  spares: ServiceConfig["members"],
  { replaceAfterMs = 0, replaceLimit }: ServiceConfig["policy"],
): string {
  const names = spares.map(({ name }) => name).join(", ");
  const downtime = durationText(replaceAfterMs);
  return `${names}: a member is replaced after ${downtime} of downtime, at most ${replaceLimit} a day`;
}

function renewalText(tls: ServiceConfig["options"][string]): string | undefined {
  if (!isOptions(tls) || !isOptions(tls.issue)) return undefined;
  const { ca, lifetime } = tls.issue;
  const signer = ca === undefined ? "a command" : `the CA in ${ca}`;
  return `by ${signer}, valid for ${durationText(Number(lifetime))}`;
}

/** Describes where alerts go. It does not print the URL of a webhook, which is a secret. */
const alertsText = ({ alerts }: Config): string =>
  alerts === undefined ? "off" : [
    ...receiversOf(alerts).map(({ name, command }) =>
      `to ${command?.[0] ?? (name === "webhook" ? "the webhook" : name)}`
    ),
    ...alerts.heartbeat === undefined ? [] : ["with a heartbeat"],
  ].join(", ");
