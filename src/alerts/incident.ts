/**
 * The state machine of an incident. Each subject has its own incident: the service itself, and each of its protections.
 * So no subject hides or resolves the problems of another.
 *  A run makes one of three transitions: `raise` if it finds problems, `resolve` if it finds none, and `hold` if it
 * cannot tell. `afterDelivery` then records which alerts have arrived, so that each channel gets each problem, and the
 * end, once. Times are ISO 8601 in UTC.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import { receiverNamed, receiversOf } from "../config/receivers.ts";
import type { Message, MessageKind } from "./message.ts";
import type { TrackedProblem } from "./problems.ts";

/** The name of a receiver. */
export type AlertChannel = string;

/** The subject of a service's own incident. Every other subject is the name of a protection. */
export const SERVICE = "service";

/** A time for each problem, by the problem's key. */
export type Times = Readonly<Record<string, string>>;

export interface AlertIncident {
  readonly since: string;
  /** When each problem was first found, for those whose alert waits for `policy.alertAfter`. */
  readonly firstSeen: Times;
  /** By the key of a problem: the channels that have received it. */
  readonly sent: Readonly<Record<string, readonly AlertChannel[]>>;
  /** When each problem was first found to be gone, while other problems keep the incident open. */
  readonly gone: Times;
  /** The channels that were notified of the incident, and so must also be notified of its end. */
  readonly notified: readonly AlertChannel[];
  /** The fingerprint of the newest alert. */
  readonly last?: string;
  /** Present once the incident has ended: the channels that have received its end. */
  readonly ended?: readonly AlertChannel[];
  /** Only for a service's own incident: when a run last checked the service, to the nearest hour. */
  readonly checked?: string;
  /**
   * Only for a service's own incident: true if its stored keys were computed from the text of its messages.
   */
  readonly hasTextKeys?: boolean;
}

/** The incidents by subject: the service itself, or the name of a protection. */
export type Incidents = Readonly<Record<string, AlertIncident>>;

/** A message that is due for one channel. */
export interface Alert {
  readonly channel: AlertChannel;
  readonly message: Message;
  /** The keys of all problems that this alert reports. */
  readonly reports: readonly string[];
  /** The keys of the problems that this alert resolves before the incident is over. */
  readonly resolves?: readonly string[];
}

/** The alerts that are due, and the incident before they are sent. */
export interface Transition {
  readonly alerts: readonly Alert[];
  readonly incident: AlertIncident | undefined;
}

/** The configured channels, and the kinds of alert that they receive. */
export interface Audience {
  readonly channels: readonly AlertChannel[];
  on(channel: AlertChannel): readonly MessageKind[];
}

export const audienceOf = (alerts: Receivers | undefined): Audience => ({
  channels: receiversOf(alerts).map(({ name }) => name),
  on: (channel) => receiverNamed(alerts, channel)?.on ?? [],
});

/** Alertmanager forgets its alerts when it restarts, and expects clients to repeat them. */
export const channelsToRemind = (alerts: Receivers | undefined): readonly AlertChannel[] =>
  receiversOf(alerts).filter(({ format }) => format === "alertmanager").map(({ name }) => name);

/** The kind of alert that a receiver gets for this problem. Undefined if its `on` does not ask for the problem. */
export const kindFor = (
  on: readonly MessageKind[],
  { kind, otherKind }: TrackedProblem,
): MessageKind | undefined => [kind, otherKind].find((one) => one !== undefined && on.includes(one));

/**
 * A problem that returns after being gone this long is reported again, although the incident continues. Otherwise a
 * host that is down for weeks would hide a second lost quorum. The time is longer than the longest pause between two
 * attempts of a change.
 */
const FORGET_AFTER_MS = 3_600_000;

/** The milliseconds from `since` to `time`. Negative if the clock was set back. */
export const ageOf = (since: string, time: string): number => Date.parse(time) - Date.parse(since);

/** The entries whose key passes the test. */
export const only = <T>(
  entries: Readonly<Record<string, T>>,
  keeps: (key: string, value: T) => boolean,
): Readonly<Record<string, T>> => Object.fromEntries(Object.entries(entries).filter(([k, v]) => keeps(k, v)));

export const union = (
  some: readonly AlertChannel[],
  others: readonly AlertChannel[],
): readonly AlertChannel[] => [
  ...new Set([...some, ...others]),
];

export const newIncident = (since: string): AlertIncident => ({
  since,
  firstSeen: {},
  sent: {},
  gone: {},
  notified: [],
});

/** The fingerprint by which receivers know an incident; undefined if no alert was due yet. */
export const fingerprintOf = (incident: AlertIncident | undefined): string | undefined =>
  incident?.last ?? Object.keys(incident?.sent ?? {}).at(-1);

/**
 * Returns the incident if it is open: an alert was due, and it has not ended. Otherwise the next problem starts a new
 * incident.
 */
export const ifOpen = (incident: AlertIncident | undefined): AlertIncident | undefined =>
  incident?.ended === undefined && fingerprintOf(incident) !== undefined ? incident : undefined;

export const wasSent = (incident: AlertIncident | undefined, key: string, channel: AlertChannel): boolean =>
  incident?.sent[key]?.includes(channel) === true;

/** When each of these problems was first found. After the clock was set back, the wait starts again. */
export const firstSeenOf = (
  incident: AlertIncident | undefined,
  keys: readonly string[],
  time: string,
): Times =>
  Object.fromEntries(keys.map((key) => {
    const since = incident?.firstSeen[key] ?? time;
    return [key, ageOf(since, time) < 0 ? time : since];
  }));

/**
 * Notes which reported problems are no longer `found`, and forgets those that ended long ago. A problem counts as ended
 * only if `isComplete` says that the check was complete.
 */
export function withoutGone(
  incident: AlertIncident,
  found: readonly string[],
  time: string,
  isComplete: boolean,
): AlertIncident {
  const isRecent = (key: string): boolean =>
    !(Math.abs(ageOf(incident.gone[key] ?? time, time)) >= FORGET_AFTER_MS);
  const sent = only(incident.sent, isRecent);
  const gone = Object.keys(sent).flatMap((key) => {
    const since = incident.gone[key] ?? (isComplete ? time : undefined);
    return found.includes(key) || since === undefined ? [] : [[key, since] as const];
  });
  return { ...incident, sent, gone: Object.fromEntries(gone) };
}

/** Each channel gets one alert, for the first problem that is `due` and that it has not received. */
export function raise(
  incident: AlertIncident,
  { channels, on }: Audience,
  due: (channel: AlertChannel) => readonly TrackedProblem[],
  alertOf: (channel: AlertChannel, problem: TrackedProblem) => Alert,
): Transition {
  const alerts = channels.flatMap((channel) => {
    const news = due(channel).find((problem) =>
      kindFor(on(channel), problem) !== undefined && !wasSent(incident, problem.key, channel)
    );
    return news === undefined ? [] : [alertOf(channel, news)];
  });
  return { alerts, incident };
}

/**
 * Ends an incident, with an alert to each channel that was notified of it. `firstSeen` has the problems that are not
 * due yet, and may start the next incident.
 */
export function resolve(
  incident: AlertIncident | undefined,
  { channels, on }: Audience,
  firstSeen: Times,
  messageOf: (
    channel: AlertChannel,
    about: { readonly fingerprint: string; readonly since: string },
  ) => Message,
): Transition {
  if (incident === undefined) return hold(undefined, firstSeen);
  const { since, ended = [] } = incident;
  const notified = channels.filter((c) =>
    incident.notified.includes(c) && !ended.includes(c) && on(c).includes("recovery")
  );
  if (notified.length === 0) return hold(undefined, firstSeen);
  const about = { fingerprint: fingerprintOf(incident) ?? "", since };
  return {
    alerts: notified.map((channel) => ({ channel, message: messageOf(channel, about), reports: [] })),
    incident: { ...incident, notified, ended, firstSeen },
  };
}

/** Sends nothing, and keeps the times of the problems that are not due yet. */
export function hold(incident: AlertIncident | undefined, firstSeen: Times): Transition {
  const [first] = Object.values(firstSeen).sort();
  const kept = incident ?? (first === undefined ? undefined : newIncident(first));
  return { alerts: [], incident: kept && { ...kept, firstSeen } };
}

/**
 * The incident after these alerts have arrived. Undefined if every channel has received its end, and no problem is
 * waiting.
 */
export function afterDelivery(
  { incident, alerts }: Transition,
  delivered: ReadonlySet<Alert>,
): AlertIncident | undefined {
  if (incident === undefined) return undefined;
  const arrived = alerts.filter((alert) => delivered.has(alert));
  const sent = { ...incident.sent };
  for (const { channel, resolves = [], reports } of arrived) {
    for (const key of resolves) {
      sent[key] = (sent[key] ?? []).filter((c) => c !== channel);
      if (sent[key].length === 0) delete sent[key];
    }
    for (const key of reports) sent[key] = union(sent[key] ?? [], [channel]);
  }
  if (incident.ended === undefined) {
    const reporting = arrived.filter(({ reports }) => reports.length > 0);
    const isDone = (channel: AlertChannel): boolean =>
      arrived.some((one) => one.channel === channel && one.resolves && one.message.remaining === undefined);
    const notified = union(
      incident.notified.filter((c) => !isDone(c)),
      reporting.map(({ channel }) => channel),
    );
    const last = reporting.at(-1)?.message.fingerprint;
    return { ...incident, sent, notified, ...last !== undefined && { last } };
  }
  const endsIn = (some: readonly Alert[]): readonly AlertChannel[] =>
    some.filter(({ message }) => message.kind === "recovery").map(({ channel }) => channel);
  const ended = [...incident.ended, ...endsIn(arrived)];
  const isOver = endsIn(alerts).every((channel) => ended.includes(channel));
  return isOver ? hold(undefined, incident.firstSeen).incident : { ...incident, sent, ended };
}
