/**
 * The stored form of the record of sent alerts. Every release reads these fields, so their names stay. The service's incident is at
 * the top level, and those of protections have a shape of their own.
 *
 * @module
 */
import * as v from "valibot";
import type { NamedChange } from "../model/runs/change.ts";
import { type AlertChannel, type AlertIncident, type Incidents, only, SERVICE } from "./incident.ts";
import type { RecordedOutage } from "./outage.ts";
import type { MissedChanges } from "./undelivered.ts";

export interface SentRecord {
  readonly incidents: Incidents;
  readonly outage?: RecordedOutage | undefined;
  readonly missed: MissedChanges;
  /** By channel: the fingerprint of the alert about an unfinished change. */
  readonly begun: Readonly<Partial<Record<AlertChannel, string>>>;
  /** Alerts that the last run could not deliver. */
  readonly unsent: readonly Unsent[];
  /** The absolute path of the config whose run has last decided the incidents. A stored record may lack it. */
  readonly config?: string | undefined;
}

/** An alert that has not arrived. Each run tries again. */
export interface Unsent {
  readonly channel: AlertChannel;
  /** The time of the first attempt, as ISO 8601 in UTC. */
  readonly since: string;
  readonly why: string;
}

const channel = v.string();
// Accept any object, because a newer release may have further cases.
const change = v.custom<NamedChange>((value) => typeof value === "object" && value !== null);
const channels = v.array(channel);
const times = v.record(v.string(), v.string());

const serviceIncident = v.looseObject({
  since: v.string(),
  told: v.record(v.string(), channels),
  met: v.optional(times, {}),
  gone: v.optional(times, {}),
  last: v.exactOptional(v.string()),
  ended: v.exactOptional(channels),
  by: v.optional(v.string()),
  looked: v.optional(v.string()),
});

const protectionIncident = v.object({
  since: v.string(),
  problems: v.record(
    v.string(),
    v.object({ since: v.string(), sent: channels, gone: v.optional(v.string()) }),
  ),
  open: channels,
  last: v.exactOptional(v.string()),
});

/** A damaged part counts as empty, and the other parts stay. */
const parts = v.looseObject({
  protections: v.fallback(v.record(v.string(), protectionIncident), {}),
  late: v.fallback(
    v.record(v.string(), v.looseObject({ since: v.string(), run: v.string(), changes: v.array(change) })),
    {},
  ),
  begun: v.fallback(v.record(v.string(), v.string()), {}),
  unsent: v.fallback(v.array(v.looseObject({ channel, since: v.string(), why: v.string() })), []),
  config: v.fallback(v.optional(v.string()), undefined),
  outage: v.fallback(
    v.optional(v.looseObject({
      since: v.string(),
      until: v.exactOptional(v.string()),
      provisional: v.exactOptional(channels),
    })),
    undefined,
  ),
});

/** Reads the stored form. */
export const sentRecordSchema: v.GenericSchema<unknown, SentRecord> = v.pipe(
  parts,
  v.transform(({ protections, late, begun, unsent, outage, config, ...rest }): SentRecord => ({
    incidents: {
      ...mapValues(protections, fromProtection),
      ...fromService(rest),
    },
    missed: late,
    begun,
    unsent,
    outage,
    ...config !== undefined && { config },
  })),
);

/** The stored form, without empty parts; undefined if all are empty. */
export function storedForm(
  { incidents, missed, begun, unsent, outage, config }: SentRecord,
): object | undefined {
  const { [SERVICE]: service, ...protections } = incidents;
  const others = { protections: mapValues(protections, toProtection), late: missed, begun, unsent, outage };
  return unlessEmpty({
    ...service && toService(service),
    ...only(others, (_, part) => !!unlessEmpty(part)),
    ...config !== undefined && unlessEmpty(incidents) && { config },
  });
}

function fromService(value: unknown): SentRecord["incidents"] {
  const { success, output } = v.safeParse(serviceIncident, value);
  if (!success) return {};
  const { told, met, by, looked, ...rest } = output;
  const incident: AlertIncident = {
    ...rest,
    firstSeen: met,
    sent: told,
    notified: [...new Set(Object.values(told).flat())],
    ...looked !== undefined && { checked: looked },
    ...by !== "data" && { hasTextKeys: true },
  };
  return { [SERVICE]: incident };
}

const toService = (
  { sent, firstSeen, gone, notified: _, checked, hasTextKeys, ...rest }: AlertIncident,
): object => ({
  ...rest,
  told: sent,
  by: hasTextKeys ? undefined : "data",
  met: unlessEmpty(firstSeen),
  gone: unlessEmpty(gone),
  looked: checked,
});

function fromProtection(
  { problems, open, ...rest }: v.InferOutput<typeof protectionIncident>,
): AlertIncident {
  return {
    ...rest,
    firstSeen: mapValues(problems, ({ since }) => since),
    sent: only(mapValues(problems, ({ sent }) => sent), (_, sent) => sent.length > 0),
    gone: Object.fromEntries(
      Object.entries(problems).flatMap(([key, { gone }]) => gone ? [[key, gone]] : []),
    ),
    notified: open,
  };
}

/**
 * Converts a protection's incident to its stored form. An ended incident is stored without problems, and stays open for
 * the channels that have not received its end.
 */
const toProtection = ({ since, firstSeen, sent, gone, notified, last, ended }: AlertIncident): object => ({
  since,
  problems: mapValues(firstSeen, (since, key) => ({ since, sent: sent[key] ?? [], gone: gone[key] })),
  open: notified.filter((one) => !ended?.includes(one)),
  last,
});

const unlessEmpty = (part: object = {}): object | undefined =>
  Object.keys(part).length === 0 ? undefined : part;

const mapValues = <T, U>(
  entries: Readonly<Record<string, T>>,
  map: (value: T, key: string) => U,
): Readonly<Record<string, U>> =>
  Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, map(value, key)]));
