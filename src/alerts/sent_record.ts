/**
 * Records the sent alerts of a service in the state directory. If that is not writable, the record is kept in `/dev/shm`,
 * so that a full disk does not repeat the same alert every minute.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { writeAside } from "../state/atomic_write.ts";
import { fileNameOf } from "../state/store.ts";
import type { Channel, Incident } from "./incident.ts";
import type { ProtectionIncident, ProtectionIncidents } from "./protection_incidents.ts";
import type { RecordedOutage } from "./outage.ts";
import type { Late } from "./undelivered.ts";
import { hashOf } from "./problems.ts";

export interface Told {
  readonly incident?: Incident;
  readonly protections?: ProtectionIncidents;
  readonly outage?: RecordedOutage | undefined;
  readonly late?: Late;
  /** The fingerprint of the message about a change that goes on, by who has got it. */
  readonly begun?: Readonly<Partial<Record<Channel, string>>>;
  /** Alerts that the last run could not deliver. */
  readonly unsent?: readonly Unsent[];
}

/** An alert that has not arrived. Each run tries again. */
export interface Unsent {
  readonly channel: Channel;
  /** Of the first attempt; ISO 8601 in UTC. */
  readonly since: string;
  readonly why: string;
}

/** Where the record of a service is in this state directory. */
export const recordPath = (dir: string, service: string): string =>
  join(dir, "alerts", `${fileNameOf(service)}.json`);

interface Recorded {
  readonly told: Told;
  /** Writes what is to be known next time. Throws what the file system says where it can be kept nowhere. */
  keep(told: Told): Promise<void>;
}

/** Writable under the hardening of our systemd unit as well, and there until the machine restarts. */
const MEMORY = "/dev/shm";

/** What stands at this path. What cannot be read is nothing, which costs a message at most. */
export async function recordAt(path: string): Promise<Recorded> {
  const folder = join(MEMORY, `quorate-${Deno.uid()}`);
  const spare = join(folder, `${hashOf(path)}.json`);
  // Written while the other could not be: it is the newer one.
  const spared = await isOurs(folder) ? await textAt(spare) : undefined;
  const before = spared ?? await textAt(path) ?? "";
  return {
    told: toldIn(before),
    async keep({ incident, protections = {}, late = {}, begun, unsent, outage }) {
      const some = (map: object): object | undefined => Object.keys(map).length === 0 ? undefined : map;
      const all = { ...incident, protections: some(protections), late: some(late), begun, unsent, outage };
      const text = JSON.stringify(all);
      const none = text === "{}";
      const now = none ? "" : text + "\n";
      if (now === before && spared === undefined) return;
      try {
        if (none) await removed(path);
        else {
          await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
          await writeAside(path, now);
        }
      } catch (error) {
        await Deno.mkdir(folder, { mode: 0o700 }).catch(() => {});
        if (!await isOurs(folder)) throw error;
        return await writeAside(spare, now);
      }
      if (spared !== undefined) await removed(spare);
    },
  };
}

/** Everybody may write to the memory's folder: one that another user has made there is not read. */
async function isOurs(folder: string): Promise<boolean> {
  const found = await Deno.lstat(folder).catch(() => undefined);
  return found?.isDirectory === true && found.uid === Deno.uid() && ((found.mode ?? 0) & 0o022) === 0;
}

const textAt = (path: string): Promise<string | undefined> => Deno.readTextFile(path).catch(() => undefined);

const removed = (path: string): Promise<void> =>
  Deno.remove(path).catch((error) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  });

function toldIn(text: string): Told {
  try {
    const { protections, late, begun, unsent, outage, ...incident } = JSON.parse(text);
    return {
      ...(isIncident(incident) ? { incident } : {}),
      ...(areProtectionIncidents(protections) ? { protections } : {}),
      ...(isOutage(outage) ? { outage } : {}),
      ...(isLate(late) ? { late } : {}),
      ...(isRecord(begun) ? { begun } : {}),
      ...(Array.isArray(unsent) && unsent.every(isUnsent) ? { unsent } : {}),
    };
  } catch {
    return {};
  }
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

const isIncident = (
  value: Readonly<Record<string, unknown>>,
): value is Readonly<Record<string, unknown>> & Incident =>
  typeof value["since"] === "string" && isRecord(value["told"]) &&
  ["met", "gone"].every((key) => value[key] === undefined || isRecord(value[key])) &&
  Object.values(value["told"]).every(Array.isArray) &&
  (value["ended"] === undefined || Array.isArray(value["ended"]));

const areProtectionIncidents = (value: unknown): value is ProtectionIncidents =>
  isRecord(value) && Object.values(value).every(isProtectionIncident);

const isProtectionIncident = (value: unknown): value is ProtectionIncident =>
  isRecord(value) && typeof value["since"] === "string" && Array.isArray(value["open"]) &&
  isRecord(value["problems"]) &&
  Object.values(value["problems"]).every((one) =>
    isRecord(one) && typeof one["since"] === "string" && Array.isArray(one["sent"])
  );

const isOutage = (value: unknown): value is RecordedOutage =>
  isRecord(value) && typeof value["since"] === "string" && typeof (value["until"] ?? "") === "string" &&
  Array.isArray(value["provisional"] ?? []);

const isUnsent = (value: unknown): value is Unsent =>
  isRecord(value) && ["channel", "since", "why"].every((key) => typeof value[key] === "string");

const isLate = (value: unknown): value is Late =>
  isRecord(value) &&
  Object.values(value).every((one) =>
    isRecord(one) && typeof one["since"] === "string" && typeof one["run"] === "string" &&
    Array.isArray(one["changes"]) &&
    one["changes"].every(isRecord)
  );
