/**
 * The `alerts:` block of `quorate.yaml`.
 *
 * @module
 */
import * as v from "valibot";
import type { Alerts } from "./config.ts";
import { badKey, badValue, type ConfigFinding, type Place } from "./source_positions.ts";
import { commandWords, duration, flag, path, setting, text } from "./value_types.ts";

const optional = v.exactOptional;

/** The events that can send an alert. */
const ALERTS = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

/** The formats of a webhook's request body. */
const FORMATS = ["json", "slack", "mattermost", "pagerduty", "alertmanager"] as const;

const url = text("an http or https URL", /^https?:\/\/[^\s/?#]\S*$/);

export const alertsSchema = v.strictObject({
  webhook: setting(
    url,
    "A URL that gets each alert as JSON by POST. Quorate prints only its host.",
  ),
  format: setting(
    v.picklist(FORMATS, `one of ${FORMATS.join(", ")}`),
    "The format of the webhook's request body. Default: json. The alert command always gets json.",
  ),
  routingKeyFile: setting(path, "For the format pagerduty: a file that contains the integration key."),
  command: setting(
    commandWords,
    "A program, by its absolute path, and its arguments. It gets each alert as JSON on its standard input.",
  ),
  heartbeat: setting(
    url,
    "A URL that each completed run requests with GET, for a monitor such as Healthchecks.io or Uptime Kuma. Quorate prints only its host.",
  ),
  on: setting(
    v.array(v.picklist(ALERTS, `one of ${ALERTS.join(", ")}`), `a list of ${ALERTS.join(", ")}`),
    "Which events send an alert. Default: all.",
    [...ALERTS],
  ),
  tasks: setting(flag, "Send a change alert for completed routine tasks, such as backups. Default: false."),
  timeout: optional(
    duration("How long the webhook, the command and the heartbeat may take; at most 60s.", 1, 60_000),
    "10s",
  ),
}, "a map with the keys webhook, format, routingKeyFile, command, heartbeat, on, tasks, timeout");

export type WrittenAlerts = v.InferOutput<typeof alertsSchema>;

/** Where alerts go, and in which format. */
export type Receivers = Alerts & Readonly<Pick<WrittenAlerts, "format" | "routingKeyFile" | "tasks">>;

/** Reports alerts without a receiver, and incomplete settings of a receiver. */
export function* alertProblems(
  alerts:
    | Pick<WrittenAlerts, "webhook" | "command" | "heartbeat" | "routingKeyFile"> & {
      readonly format?: string;
    }
    | undefined,
): Generator<ConfigFinding> {
  if (alerts === undefined) return;
  const { webhook, command, heartbeat } = alerts;
  if (webhook === undefined && command === undefined && heartbeat === undefined) {
    yield badKey(["alerts"], "alerts has no receiver", "at least one of webhook, command and heartbeat");
  }
  if (alerts.format !== undefined && webhook === undefined) {
    yield badKey(["alerts", "format"], "format applies only to a webhook", "webhook");
  }
  if (alerts.format === "pagerduty" && alerts.routingKeyFile === undefined) {
    yield badValue(
      ["alerts", "format"],
      "pagerduty needs routingKeyFile",
      "the path of a file with the integration key",
    );
  }
  yield* commandProblems(command, ["alerts", "command"]);
}

/** Reports a program without an absolute path, which the PATH of cron might not find. */
export function* commandProblems([program]: readonly string[] = [], place: Place): Generator<ConfigFinding> {
  if (program === undefined || program.startsWith("/")) return;
  yield badValue([...place, 0], `command[0] cannot be "${program}"`, "the absolute path of a program");
}
