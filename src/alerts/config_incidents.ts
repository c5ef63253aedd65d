/**
 * Decides the alerts about the files of a config that do not load. Each file has one incident. It does no I/O.
 *
 * @module
 */
import type { ReadableParts } from "../config/readable_parts.ts";
import type { Refusal } from "../model/refusal.ts";
import type { ServiceState } from "../model/service_state.ts";
import { sentence } from "../report/sentence.ts";
import { serviceStateText, statesText } from "../report/state_text.ts";
import type { ConfigRecord, Destinations, FileRecord } from "./config_record.ts";
import {
  type Alert,
  type AlertChannel,
  CHANNELS,
  newIncident,
  raise,
  resolve,
  type Transition,
} from "./incident.ts";
import type { Message } from "./message.ts";
import { hashOf } from "./problems.ts";

/** A file of a config, as a run has found it. */
export interface LoadedFile extends ReadableParts {
  /** The absolute path of the file. */
  readonly path: string;
  /** Why the file does not load. Undefined if it has loaded. */
  readonly refusal: Refusal | undefined;
  /** True if only playbooks have errors, so that the file's services can still be checked. */
  readonly isCheckable: boolean;
}

export interface Occasion {
  readonly time: string;
  readonly run: string;
  /** The name of the management node. */
  readonly host: string;
  /** The services that this run has checked. */
  readonly states: ReadonlyMap<string, ServiceState>;
}

export interface FileTransition extends Transition {
  readonly path: string;
  readonly isBroken: boolean;
  readonly valid: Destinations | undefined;
  /** Where the alerts go. */
  readonly destinations: Destinations;
}

/** The change of each file's incident, for every file that exists now or is in the record. */
export function fileTransitions(
  record: ConfigRecord,
  files: readonly LoadedFile[],
  occasion: Occasion,
): readonly FileTransition[] {
  const others = [
    ...files.filter(({ refusal }) => refusal === undefined),
    ...Object.values(record).flatMap(({ valid }) => valid ?? []),
  ];
  const present = files.map((file) =>
    file.refusal === undefined
      ? afterLoad(file.path, destinationsIn(file), record[file.path], occasion)
      : afterError(
        file,
        file.refusal,
        record[file.path],
        others.find(({ alerts }) => alerts !== undefined),
        occasion,
      )
  );
  // If the folder itself cannot be read, its files are not known to be gone.
  const isInBrokenFolder = (path: string): boolean => files.some((file) => path.startsWith(`${file.path}/`));
  const removed = Object.keys(record)
    .filter((path) => files.every((file) => file.path !== path) && !isInBrokenFolder(path))
    .map((path) => afterLoad(path, undefined, record[path], occasion));
  return [...present, ...removed];
}

const destinationsIn = ({ services = [], alerts, metrics }: ReadableParts): Destinations => ({
  services,
  alerts,
  textfile: metrics?.textfile,
});

const audienceOf = ({ alerts }: Destinations) => ({
  channels: CHANNELS.filter((channel) => alerts?.[channel] !== undefined),
  on: alerts?.on ?? [],
});

/**
 * Updates the incident of a file that does not load. `sibling` is another file in the folder. Its receivers are used
 * for a file that has never loaded, and for the folder itself.
 */
function afterError(
  file: LoadedFile,
  refusal: Refusal,
  { valid, reported, incident: recorded }: FileRecord = {},
  sibling: Pick<Destinations, "alerts"> | undefined,
  occasion: Occasion,
): FileTransition {
  const { path, isCheckable } = file;
  const destinations = {
    // Keep the service names that were first reported, because pagers identify an incident by the name of its first
    // service.
    services: reported?.services ?? valid?.services ?? file.services ?? [],
    alerts: file.alerts ?? valid?.alerts ?? reported?.alerts ??
      (valid === undefined ? sibling?.alerts : undefined),
    textfile: reported?.textfile ?? valid?.textfile ?? file.metrics?.textfile,
  };
  const incident = recorded === undefined || recorded.ended !== undefined
    ? newIncident(occasion.time)
    : recorded;
  const problem = {
    ...refusal,
    kind: "refusal",
    key: isCheckable ? "playbook" : "file",
    mayPass: false,
  } as const;
  const text = `${sentence(refusal.evidence)} Fix: ${refusal.unblock}.`;
  const message = configMessage(path, destinations, text, [refusal], incident.since, occasion);
  const alertOf = (channel: AlertChannel): Alert => ({ channel, message, reports: [problem.key] });
  // Alertmanager forgets its alerts when it restarts, and expects clients to repeat them.
  const repeats = destinations.alerts?.format === "alertmanager";
  const sent = {
    [problem.key]: (incident.sent[problem.key] ?? []).filter((channel) => !repeats || channel !== "webhook"),
  };
  const transition = raise(
    { ...incident, sent: { ...incident.sent, ...sent } },
    audienceOf(destinations),
    () => [problem],
    alertOf,
  );
  return { ...transition, path, isBroken: true, valid, destinations };
}

/** Ends the incident of a file that loads again. `valid` is undefined if the file was removed from its folder instead. */
function afterLoad(
  path: string,
  valid: Destinations | undefined,
  { reported, incident }: FileRecord = {},
  occasion: Occasion,
): FileTransition {
  const destinations = { services: [], ...reported, alerts: valid?.alerts ?? reported?.alerts };
  const text = valid === undefined
    ? `Resolved: ${path} no longer has an error.`
    : `Resolved: ${path} loads again.`;
  const transition = resolve(
    incident,
    audienceOf(destinations),
    {},
    (_, { since }) => configMessage(path, destinations, text, [], since, occasion),
  );
  return { ...transition, path, isBroken: false, valid, destinations };
}

/** Builds the alert about a config file. Without refusals, it reports the end of the incident. */
function configMessage(
  config: string,
  { services }: Destinations,
  text: string,
  refusals: readonly Refusal[],
  since: string,
  { time, run, host, states }: Occasion,
): Message {
  const [service = "quorate", ...others] = services;
  const named = [service, ...others].map((name) => ({
    service: name,
    state: serviceStateText(states.get(name)),
  }));
  return {
    schemaVersion: 1,
    kind: refusals.length > 0 ? "refusal" : "recovery",
    service,
    ...others.length > 0 && { services },
    config,
    outcome: refusals.length > 0 ? "refused" : "steady",
    text: `${statesText(named)} ${text} (quorate on ${host})`,
    state: serviceStateText(states.get(service)),
    fingerprint: hashOf(["config", config]),
    since,
    time,
    run,
    host,
    changes: [],
    refusals,
  };
}
