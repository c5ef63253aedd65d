/**
 * What a config asks Quorate to do without an operator, as `validate` prints it.
 *
 * @module
 */
import type { Config, ServiceConfig } from "../config/config.ts";
import { durationText } from "../model/duration.ts";
import { windowText } from "../model/time_window.ts";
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

function serviceSummary(s: ServiceConfig): readonly Line[] {
  const { paused, readOnly } = s.policy;
  const features = featuresOf(s);
  const off = features.filter(([, text]) => text === undefined).map(([name]) => name);
  const rows: readonly Feature[] = [
    ["paused", paused ? "nothing is changed or repaired" : undefined],
    ["read-only", readOnly],
    ["allowed", s.policy.allow && (s.policy.allow.join(", ") || "nothing")],
    ["version", s.version],
    ...features,
    ["off", off.join(", ") || undefined],
  ];
  return [
    [
      `  ${s.name}: ${s.plugin.name} on ${s.members.map((n) => n.name).join(", ")}` +
      (s.playbook === undefined ? "" : `, by ${s.playbook.path}`),
    ],
    ...columns(rows.flatMap(([name, text]) => text === undefined ? [] : [[["dim", name], text]]), "    "),
  ];
}

function featuresOf({ spares, policy, plugin, options }: ServiceConfig): readonly Feature[] {
  const { replaceAfterMs = 0, replaceLimit, defrag, reboot } = policy;
  const { everyMs, copyTo = [], encryptTo } = policy.backup || {};
  const { tls } = options;
  const issue = isOptions(tls) && isOptions(tls.issue) ? tls.issue : undefined;
  const offered = (isOffered: boolean, feature: Feature): readonly Feature[] => isOffered ? [feature] : [];
  return [
    [
      "spares",
      spares &&
      `${spares.map((n) => n.name).join(", ")}: a member is replaced after ${
        durationText(replaceAfterMs)
      } of downtime, at most ${replaceLimit} a day`,
    ],
    ...offered(plugin.backup !== undefined, [
      "backups",
      everyMs === undefined ? undefined : `every ${durationText(everyMs)}`,
    ]),
    ...offered(copyTo.length > 0 || everyMs !== undefined, [
      "copies",
      copyTo.length === 0
        ? undefined
        : `${encryptTo ? "encrypted" : "unencrypted"}, to ${copyTo.map(({ url }) => url).join(", ")}`,
    ]),
    ...offered(tls !== undefined, [
      "certificate renewal",
      issue &&
      `by ${issue.ca === undefined ? "a command" : `the CA in ${issue.ca}`}, valid for ${
        durationText(Number(issue.lifetime))
      }`,
    ]),
    ...offered(plugin.defragments === true, [
      "defrag",
      defrag &&
      `at ${defrag.unusedPercent}% unused space${defrag.window ? `, ${windowText(defrag.window)}` : ""}`,
    ]),
    ["reboots", reboot && `after updates, ${windowText(reboot.window)}`],
  ];
}

/** The URL of a webhook is a secret. */
const alertsText = ({ alerts }: Config): string =>
  alerts === undefined ? "off" : [
    ...alerts.webhook === undefined ? [] : ["to the webhook"],
    ...alerts.command === undefined ? [] : [`to ${alerts.command[0]}`],
  ].join(", ");
