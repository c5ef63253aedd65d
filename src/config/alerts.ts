/**
 * The `alerts:` block of `quorate.yaml`.
 *
 * @module
 */
import * as v from "valibot";
import { resolve } from "node:path";
import type { Alerts } from "./config.ts";
import { secretUrl } from "./secret_url.ts";
import { badKey, badValue, type ConfigFinding, type Place } from "./source_positions.ts";
import { commandWords, duration, file, flag, path, setting, text } from "./value_types.ts";

const optional = v.exactOptional;

/** The events that can send an alert. */
export const ALERTS = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

/** The formats of a webhook's request body. */
const FORMATS = ["json", "slack", "mattermost", "pagerduty", "alertmanager"] as const;

export const HTTP_URL = /^https?:\/\/[^\s/?#]\S*$/;
const A_URL = "an http or https URL, { env: NAME } or { file: PATH }";

const url = v.union([
  text(A_URL, HTTP_URL),
  v.strictObject({
    env: setting(
      text("the name of a variable", /^[A-Za-z_]\w*$/),
      "The variable that has the URL. If it is not set, `secrets.env` in the config's folder supplies it.",
    ),
    file: setting(file, "The file that has the URL, relative to the config's folder."),
  }, A_URL),
], A_URL);

const destination = {
  webhook: setting(url, "A URL that gets each alert as JSON by POST. Quorate prints only its host."),
  format: setting(
    v.picklist(FORMATS, `one of ${FORMATS.join(", ")}`),
    "The format of the webhook's request body. Default: json. The alert command always gets json.",
  ),
  routingKeyFile: setting(path, "For the format pagerduty: a file that contains the integration key."),
  command: setting(
    commandWords,
    "A program, by its absolute path, and its arguments. It gets each alert as JSON on its standard input.",
  ),
};
const events = v.array(v.picklist(ALERTS, `one of ${ALERTS.join(", ")}`), `a list of ${ALERTS.join(", ")}`);

const receiverSchema = v.strictObject({
  ...destination,
  on: setting(events, "Which events this receiver gets. Default: all.", [...ALERTS]),
  tasks: setting(flag, "Whether it gets completed routine tasks. Default: `alerts.tasks`."),
}, "a map with the keys webhook, format, routingKeyFile, command, on, tasks");

export const alertsSchema = v.strictObject({
  ...destination,
  receivers: setting(
    v.record(
      text("a name of lower-case letters, digits, '_' and '-', such as pager", /^[a-z][a-z0-9_-]*$/),
      receiverSchema,
      "a map of receivers by name",
    ),
    "Further receivers, by name. Each has a `webhook` or a `command`, and its own `format`, `routingKeyFile`, `on` and `tasks`.",
  ),
  heartbeat: setting(
    url,
    "A URL that each completed run requests with GET, for a monitor such as Healthchecks.io or Uptime Kuma. Quorate prints only its host.",
  ),
  on: setting(events, "Which events go to `alerts.webhook` and `alerts.command`. Default: all.", [...ALERTS]),
  tasks: setting(flag, "Send a change alert for completed routine tasks, such as backups. Default: false."),
  timeout: optional(
    duration("How long each receiver and the heartbeat may take; at most 60s.", 1, 60_000),
    "10s",
  ),
}, "a map with the keys webhook, format, routingKeyFile, command, receivers, heartbeat, on, tasks, timeout");

export type WrittenAlerts = v.InferOutput<typeof alertsSchema>;
type WrittenReceiver = v.InferOutput<typeof receiverSchema>;
type WrittenUrl = v.InferOutput<typeof url>;

/** Where alerts go, and in which format. */
export type Receivers = Alerts & Readonly<Pick<WrittenAlerts, "format" | "routingKeyFile" | "tasks">> & {
  readonly receivers?: Readonly<
    Record<string, Omit<WrittenReceiver, "webhook"> & { readonly webhook?: string }>
  >;
};

/** `folder` is that of the config. */
export function alertsOf(
  { timeout, heartbeat, receivers, ...own }: WrittenAlerts,
  folder: string,
): Receivers {
  const urlOf = (written: WrittenUrl): string => {
    if (typeof written === "string") return written;
    return secretUrl(
      written.env === undefined ? { file: written.file ?? "" } : { env: written.env },
      resolve(folder),
    );
  };
  const withUrl = <T extends WrittenReceiver>({ webhook, ...same }: T) => ({
    ...same,
    ...webhook && { webhook: urlOf(webhook) },
  });
  const named = Object.entries(receivers ?? {}).map(([name, receiver]) => [name, withUrl(receiver)] as const);
  return {
    ...withUrl(own),
    ...heartbeat && { heartbeat: urlOf(heartbeat) },
    ...receivers && { receivers: Object.fromEntries(named) },
    timeoutMs: timeout,
  };
}

/** Each block of receiver settings, with the keys that lead to it. */
export const receiverBlocks = (
  alerts: WrittenAlerts | undefined,
): readonly (readonly [WrittenReceiver, Place])[] =>
  alerts === undefined ? [] : [
    [alerts, ["alerts"]],
    ...Object.entries(alerts.receivers ?? {}).map(([name, one]) =>
      [one, ["alerts", "receivers", name]] as const
    ),
  ];

/** Reports alerts without a receiver, and incomplete settings of a receiver. */
export function* alertProblems(alerts: WrittenAlerts | undefined): Generator<ConfigFinding> {
  if (alerts === undefined) return;
  const named = Object.entries(alerts.receivers ?? {});
  if ((alerts.webhook ?? alerts.command ?? alerts.heartbeat ?? named[0]) === undefined) {
    yield badKey(
      ["alerts"],
      "alerts has no receiver",
      "at least one of webhook, command, receivers and heartbeat",
    );
  }
  for (const [name, { webhook, command }] of named) {
    const place = ["alerts", "receivers", name];
    if ((webhook === undefined) === (command === undefined)) {
      yield badKey(place, `${name} needs exactly one destination`, "either webhook or command");
    }
    if ((name === "webhook" || name === "command") && alerts[name] !== undefined) {
      yield badKey(place, `alerts.${name} already has the name ${name}`, "another name");
    }
  }
  yield* urlProblems(alerts.heartbeat, ["alerts", "heartbeat"]);
  for (const [{ webhook, command, format, routingKeyFile }, place] of receiverBlocks(alerts)) {
    if (format !== undefined && webhook === undefined) {
      yield badKey([...place, "format"], "format applies only to a webhook", "webhook");
    }
    if (format === "pagerduty" && routingKeyFile === undefined) {
      yield badValue(
        [...place, "format"],
        "pagerduty needs routingKeyFile",
        "the path of a file with the integration key",
      );
    }
    yield* urlProblems(webhook, [...place, "webhook"]);
    yield* commandProblems(command, [...place, "command"]);
  }
}

function* urlProblems(written: WrittenUrl | undefined, place: Place): Generator<ConfigFinding> {
  if (typeof written !== "object" || Object.keys(written).length === 1) return;
  yield badKey(place, `${place.at(-1)} needs exactly one source`, A_URL);
}

/** Reports a program without an absolute path, which the PATH of cron might not find. */
export function* commandProblems([program]: readonly string[] = [], place: Place): Generator<ConfigFinding> {
  if (program === undefined || program.startsWith("/")) return;
  yield badValue([...place, 0], `command[0] cannot be "${program}"`, "the absolute path of a program");
}
