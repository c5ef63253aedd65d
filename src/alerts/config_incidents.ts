/**
 * Decides the alerts about the files of a config that do not load, look cut off, or have lost their receivers. Each file has one incident. It does no I/O.
 *
 * If a file's receivers cannot be read, the alert goes to those of the last run that loaded the file. So a new file
 * that is not valid YAML sends no alert. Receivers that a config has lost altogether get one last alert.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import type { ReadableParts } from "../config/readable_parts.ts";
import { destinationOf, receiversOf } from "../config/receivers.ts";
import { advise } from "../model/advice/advise.ts";
import { isAboutCutOff } from "../model/policy/cut_off_config.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { ServiceState } from "../model/problems/service_state.ts";
import { sentence } from "../report/sentence.ts";
import { serviceStateText, statesText } from "../report/state_text.ts";
import type { ConfigRecord, Destinations, FileRecord } from "./config_record.ts";
import {
  ageOf,
  type Alert,
  type AlertChannel,
  type AlertIncident,
  audienceOf,
  channelsToRemind,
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
  /** Why the file does not load, or is unconfirmed. Undefined if it is accepted. */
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
  /** No alert will report the end of this incident, so it is forgotten once its alerts have arrived. */
  readonly isLastAlert?: true;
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
  const sibling = others.find(({ alerts }) => alerts !== undefined);
  const errors = new Map(
    Map.groupBy(files, ({ refusal }) => refusal?.evidence).entries()
      .map(([evidence, { length }]) => [evidence, { files: length, told: new Set<string>() }]),
  );
  const present = files.map((file) =>
    file.refusal === undefined ? afterAcceptance(file, record[file.path], occasion) : afterError(
      { ...file, refusal: file.refusal, common: errors.get(file.refusal.evidence) },
      record[file.path],
      sibling,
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

const hasReceiver = (destinations: Pick<Destinations, "alerts"> | undefined): boolean =>
  audienceOf(destinations?.alerts).channels.length > 0;

/** The key of the problem that a file has lost its receivers. */
const RECEIVERS = "receivers";
/** The former receivers may no longer exist, so the last alert is given up after this time. */
const LAST_ALERT_MS = 86_400_000;

/** Updates the incident of an accepted file. If the file has lost its receivers, they get one last alert. */
function afterAcceptance(file: LoadedFile, record: FileRecord = {}, occasion: Occasion): FileTransition {
  const { path } = file;
  const { valid: former, reported, incident } = record;
  const valid = destinationsIn(file);
  const since = incident?.firstSeen[RECEIVERS];
  const destinations = since === undefined ? former : reported;
  if (hasReceiver(valid) || destinations === undefined || !hasReceiver(destinations)) {
    return afterLoad(path, valid, record, occasion);
  }
  // End the earlier incident first. The next run still finds the former receivers.
  if (incident !== undefined && since === undefined) return afterLoad(path, destinations, record, occasion);

  const ended = { path, isBroken: false, valid, destinations, isLastAlert: true } as const;
  if (since !== undefined && ageOf(since, occasion.time) > LAST_ALERT_MS) {
    return { ...ended, alerts: [], incident: undefined };
  }
  const refusal: Refusal = {
    rule: "config",
    evidence: `${path} no longer has a receiver under \`alerts:\`, so this is its last alert`,
    unblock: advise({ unless: "that is intended", restore: "`alerts:`" }),
    preconditions: [{ kind: "configured", key: "alerts" }],
  };
  const open = incident ?? { ...newIncident(occasion.time), firstSeen: { [RECEIVERS]: occasion.time } };
  return {
    ...report({ path, destinations, refusal, key: RECEIVERS, isForced: true }, open, occasion),
    ...ended,
  };
}

/**
 * Updates the incident of a file that does not load, or looks cut off. `sibling` is another file in the folder. Its receivers are used
 * for a file that has never loaded, and for the folder itself.
 */
function afterError(
  file: LoadedFile & Pick<FileProblem, "refusal" | "common">,
  { valid, reported, incident: recorded }: FileRecord = {},
  sibling: Pick<Destinations, "alerts"> | undefined,
  occasion: Occasion,
): FileTransition {
  const { path, isCheckable, refusal, common } = file;
  const isCutOff = isAboutCutOff(refusal);
  // What is left of `alerts:` may be half a URL.
  const formerAlerts = isCutOff ? reported?.alerts ?? valid?.alerts : undefined;
  const destinations = {
    // Keep the service names that were first reported, because pagers identify an incident by the name of its first
    // service.
    services: reported?.services ?? valid?.services ?? file.services ?? [],
    alerts: formerAlerts ?? file.alerts ?? valid?.alerts ?? reported?.alerts ??
      (valid === undefined ? sibling?.alerts : undefined),
    textfile: reported?.textfile ?? valid?.textfile ?? file.metrics?.textfile,
  };
  const incident = recorded === undefined || recorded.ended !== undefined
    ? newIncident(occasion.time)
    : recorded;
  if (!isCutOff) {
    const key = isCheckable ? "playbook" : "file";
    const transition = report(
      { path, destinations, refusal, common, key, isForced: false },
      incident,
      occasion,
    );
    return { ...transition, path, isBroken: true, valid, destinations };
  }
  // This alert also reports the loss of `alerts:`, so the receivers get no second one after the confirmation.
  const isForced = !hasReceiver(file);
  const transition = report({ path, destinations, refusal, key: "cutOff", isForced }, incident, occasion);
  return { ...transition, path, isBroken: true, valid: destinationsIn(file), destinations };
}

interface FileProblem {
  readonly path: string;
  readonly destinations: Destinations;
  readonly refusal: Refusal;
  readonly key: string;
  /** The alert is sent even if `alerts.on` does not list refusals, because no other alert will follow. */
  readonly isForced: boolean;
  readonly common?: CommonError | undefined;
}

/** An error that may stop several configs, such as one in their shared keys. Each destination gets one alert about it. */
interface CommonError {
  readonly files: number;
  /** The destinations that the files so far have. */
  readonly told: Set<string>;
}

/** The receivers that an earlier file with the same error does not have. Adds them to `told`. */
function furtherChannels(alerts: Receivers | undefined, told: Set<string>): readonly AlertChannel[] {
  const further = receiversOf(alerts).filter((receiver) => !told.has(destinationOf(receiver)));
  for (const receiver of further) if (receiver.on.includes("refusal")) told.add(destinationOf(receiver));
  return further.map(({ name }) => name);
}

function report(
  { path, destinations, refusal, key, isForced, common = { files: 1, told: new Set() } }: FileProblem,
  incident: AlertIncident,
  occasion: Occasion,
): Transition {
  const problem = { ...refusal, kind: "refusal", key, mayPass: false } as const;
  const extent = common.files > 1 ? ` That error stops ${common.files} configs.` : "";
  const text = `${sentence(refusal.evidence)}${extent} Fix: ${refusal.unblock}.`;
  const message = configMessage(path, destinations, text, [refusal], incident.since, occasion);
  const alertOf = (channel: AlertChannel): Alert => ({ channel, message, reports: [problem.key] });
  const reminded = channelsToRemind(destinations.alerts);
  const sent = {
    [problem.key]: (incident.sent[problem.key] ?? []).filter((channel) => !reminded.includes(channel)),
  };
  return raise(
    { ...incident, sent: { ...incident.sent, ...sent } },
    {
      ...audienceOf(destinations.alerts),
      channels: furtherChannels(destinations.alerts, common.told),
      ...isForced && { on: () => ["refusal"] },
    },
    () => [problem],
    alertOf,
  );
}

/** Ends the incident of a file that loads again. `valid` is undefined if the file was removed from its folder instead. */
function afterLoad(
  path: string,
  valid: Destinations | undefined,
  { reported, incident }: FileRecord = {},
  occasion: Occasion,
): FileTransition {
  const destinations = {
    services: [],
    ...reported,
    alerts: hasReceiver(valid) ? valid?.alerts : reported?.alerts,
  };
  const state = incident?.sent["cutOff"] === undefined ? "loads again" : "is complete";
  const text = `Resolved: ${path} ${valid === undefined ? "no longer has an error" : state}.`;
  const transition = resolve(
    incident,
    audienceOf(destinations.alerts),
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
