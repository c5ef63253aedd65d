/**
 * Turns an alert into the requests that Slack, Mattermost, PagerDuty or Alertmanager expect.
 *
 * Pagers keep three alerts for each service and management node: for a quorum that is lost or unknown, for refused
 * writes, and for all other problems. So a lost quorum pages even if someone has acknowledged a dead host. The end of an
 * incident resolves all three, whichever was sent. If clients get service again during an incident, only the critical
 * ones are resolved. Each broken protection has a further alert, and so has a config file that does not load.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import type { Message } from "./message.ts";

type Format = NonNullable<Receivers["format"]>;

/** One POST with a JSON body. */
export interface PostRequest {
  readonly url: string;
  readonly body: unknown;
}

/** Whether the receiver keeps a state for each service. Such a receiver gets no merged message about several services. */
export const isPager = (format: Format | undefined): boolean =>
  format === "pagerduty" || format === "alertmanager";

/** The requests for one alert, in their order. `routingKey` is only for PagerDuty. */
export function requestsOf(
  format: Format,
  url: string,
  message: Message,
  routingKey = "",
): readonly PostRequest[] {
  switch (format) {
    case "json":
      return [{ url, body: message }];
    case "slack":
      return [{ url, body: { text: `${signOf(message)} ${forSlack(message.text)}` } }];
    case "mattermost":
      return [{ url, body: { text: `${signOf(message)} ${forMattermost(message.text)}` } }];
    case "pagerduty":
      return pagerDutyEvents(url, message, routingKey);
    case "alertmanager":
      return [{ url, body: alertmanagerAlerts(message) }];
  }
}

const SIGNS: Readonly<Record<Message["kind"], string>> = {
  quorumLost: ":rotating_light:",
  failure: ":red_circle:",
  refusal: ":warning:",
  recovery: ":white_check_mark:",
  change: ":information_source:",
  test: ":information_source:",
};

const signOf = ({ kind, severity }: Message): string => SIGNS[severity === "critical" ? "quorumLost" : kind];

/** Escapes text for Slack, which reads `<…>` as a link or a mention. Slack decodes only these three entities. */
const forSlack = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

/**
 * Escapes text for Mattermost, which notifies users at every `@name` and `<!channel>`. A zero-width space prevents
 * that. `root@n1` is left unchanged.
 */
const forMattermost = (text: string): string => text.replaceAll(/(?<!\w)@|<(?=[!@])/g, "$&\u200b");

const CRITICAL: readonly string[] = ["QuorateQuorumLost", "QuorateWritesRefused"];

/** The alerts that a message resolves. */
function resolvedBy({ kind, remaining, protection, config }: Message): readonly string[] {
  if (kind !== "recovery") return [];
  if (protection !== undefined || config !== undefined) return ["QuorateProblem"];
  return remaining === undefined ? [...CRITICAL, "QuorateProblem"] : CRITICAL;
}

/** The alerts that a message fires. A host that went down with the quorum has no alert of its own until the quorum returns. */
function firedBy({ kind, severity, refusals, remaining = [] }: Message): readonly string[] {
  if (kind === "recovery" && remaining.length === 0) return [];
  if (kind === "change" || kind === "test") return [kind === "test" ? "QuorateTest" : "QuorateChange"];
  if (severity !== "critical") return ["QuorateProblem"];
  const hasAlarm = kind !== "quorumLost" && refusals.some(({ reason }) => reason?.kind === "refusesWrites");
  return [hasAlarm ? "QuorateWritesRefused" : "QuorateQuorumLost"];
}

function severityOf(name: string): string {
  if (CRITICAL.includes(name)) return "critical";
  return name === "QuorateProblem" ? "warning" : "info";
}

/** The longest summary that PagerDuty's Events API v2 allows. */
const LONGEST_SUMMARY = 1024;

function pagerDutyEvents(url: string, message: Message, routingKey: string): readonly PostRequest[] {
  const { kind, host, service, text, details, time, run, protection, config, clusterKey } = message;
  const cluster = clusterKey === undefined ? service : `${service}@${clusterKey}`;
  const subject = protection ?? config;
  const event = (action: string, name: string) => ({
    routing_key: routingKey,
    event_action: action,
    dedup_key: `${host}/${cluster}/${name}${subject === undefined ? "" : `/${subject}`}`,
  });
  const payload = {
    summary: text.length <= LONGEST_SUMMARY
      ? text
      : `${text.slice(0, LONGEST_SUMMARY - 3).toWellFormed()}...`,
    source: host,
    timestamp: time,
    custom_details: { text, details, ...config === undefined && { journal: `quorate journal ${run}` } },
  };
  // Send a change as a PagerDuty change event, which appears next to incidents and pages nobody.
  if (kind === "change") {
    return [{
      url: url.replace(/\/enqueue\b/, "/change/enqueue"),
      body: { routing_key: routingKey, payload },
    }];
  }
  const triggers = firedBy(message).map((name) => {
    const more = { severity: severityOf(name), component: service, class: kind };
    return { ...event("trigger", name), client: "Quorate", payload: { ...payload, ...more } };
  });
  const resolves = resolvedBy(message).map((name) => event("resolve", name));
  return [...resolves, ...triggers].map((body) => ({ url, body }));
}

/**
 * How long a firing alert stays active in Alertmanager. Each run renews it. The time exceeds the longest interval of
 * the timer, so that the alert does not resolve between two runs.
 */
const FIRING_MS = 48 * 3_600_000;
/** How long an alert about a change or a test stays active. It expires soon, because no later message resolves it. */
const NOTICE_MS = 5 * 60_000;

function alertmanagerAlerts(message: Message): readonly unknown[] {
  const { kind, host, service, text, details, time, since, run, protection, config, clusterKey } = message;
  const isNotice = kind === "change" || kind === "test";
  const resolved = resolvedBy(message);
  // Alertmanager rejects an alert that ends before it starts, as after a clock was set back.
  const startsAt = !isNotice && since !== undefined && since < time ? since : time;
  const endsAt = new Date(Date.parse(time) + (isNotice ? NOTICE_MS : FIRING_MS)).toISOString();
  return [...resolved, ...firedBy(message)].map((alertname) => ({
    labels: {
      alertname,
      service,
      instance: host,
      severity: severityOf(alertname),
      ...(isNotice && { run }),
      ...(protection && { protection }),
      ...(config && { config }),
      ...(clusterKey && { cluster_key: clusterKey }),
    },
    annotations: { summary: text, ...details && { description: details } },
    startsAt,
    // Resolve an alert by ending it at its start time. An end that is in the future on Alertmanager's clock would keep
    // the later end (`Merge` in alert.go).
    endsAt: resolved.includes(alertname) ? startsAt : endsAt,
  }));
}
