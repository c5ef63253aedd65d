/**
 * The `alerts:` block of `quorate.yaml`.
 *
 * @module
 */
import * as v from "valibot";
import type { Alerts } from "./config.ts";
import { duration, flag, path, text } from "./value_types.ts";

const about = v.description;
const optional = v.exactOptional;

/** The events that can send an alert. */
const ALERTS = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

/** The request bodies that a webhook can get. */
const FORMATS = ["json", "slack", "mattermost", "pagerduty", "alertmanager"] as const;

export const alertsSchema = v.strictObject({
  webhook: optional(
    v.pipe(
      text("an http or https URL", /^https?:\/\/[^\s/?#]\S*$/),
      about("A URL that gets each alert as JSON by POST. Quorate prints only its host."),
    ),
  ),
  format: optional(
    v.pipe(
      v.picklist(FORMATS, `one of ${FORMATS.join(", ")}`),
      about("The format of the webhook's request body. Default: json. The alert command always gets json."),
    ),
  ),
  routingKeyFile: optional(
    v.pipe(path, about("For the format pagerduty: a file that contains the integration key.")),
  ),
  command: optional(
    v.pipe(
      v.array(text("text, in quotes where it could be read as a number"), "a list of words"),
      v.minLength(1, "a list with the absolute path of a program, followed by its arguments"),
      about(
        "A program, by its absolute path, and its arguments. It gets each alert as JSON on its standard input.",
      ),
    ),
  ),
  on: optional(
    v.pipe(
      v.array(v.picklist(ALERTS, `one of ${ALERTS.join(", ")}`), `a list of ${ALERTS.join(", ")}`),
      about("Which events send an alert. Default: all."),
    ),
    [...ALERTS],
  ),
  tasks: optional(
    v.pipe(flag, about("Send a change alert for completed routine tasks, such as backups. Default: false.")),
  ),
  timeout: optional(
    duration("How long the webhook and the command may take; at most 60s.", 1, 60_000),
    "10s",
  ),
}, "a map with the keys webhook, format, routingKeyFile, command, on, tasks, timeout");

export type WrittenAlerts = v.InferOutput<typeof alertsSchema>;

/** Where alerts go, and in which format. */
export type Receivers = Alerts & Readonly<Pick<WrittenAlerts, "format" | "routingKeyFile" | "tasks">>;
