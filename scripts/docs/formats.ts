/**
 * Describes the fields of the JSON documents, for docs/commands.md.
 *
 * @module
 */
import type { Message, MessageKind } from "../../src/alerts/message.ts";
import type { HelpRow } from "../../src/cli/help/layout.ts";

export const alertKinds: Readonly<Record<MessageKind, string>> = {
  change: "Quorate has completed a repair or another change.",
  failure: "A step or a hook has failed. The first failure is sent, although Quorate never stops trying.",
  refusal: "An operator is needed, as for an unreachable host, a blocked change or a failed backup.",
  quorumLost:
    "The quorum is lost, or unknown, as when no host answers. A receiver without this kind gets an unknown quorum as a `refusal`.",
  recovery: "A problem has ended. This is unrelated to the command `recover`.",
};

export const alertFields: Readonly<Record<keyof Message, string>> = {
  schemaVersion: "Always 1.",
  kind: "One of the kinds above, or `test`.",
  severity: "`critical` if clients are affected, and otherwise absent.",
  service: "The service's name.",
  services: "The names of all services, if the alert is about several.",
  clusterKey: "The key of a cluster copy, or of another cluster with the same service name.",
  host: "The management node.",
  run: "The id for `quorate journal RUN`.",
  outcome: "`converged`, `refused`, `failed`, `quorumLost`, `unfinished` or `steady`.",
  text: "The alert in one line.",
  state: "The sentences about the service's state, with which `text` begins.",
  details: "In an alert about trouble: all problems, with their evidence.",
  fingerprint: "The same value for the same problem.",
  since: "The start of the incident, in UTC.",
  time: "The current time, in UTC.",
  changes: "The completed changes.",
  refusals:
    "The [refusals](refusals.md#for-programs). `actionable` is false if no operator is needed, and `risk` is present if `--accept` applies.",
  accepted: "In a `change`: the refusal whose risk an operator has accepted.",
  failure: "The step that has failed, with its `cause`.",
  diagnoses: "The first findings about each unhealthy member.",
  outage: "`since` and `until` of a lost quorum, in the first alert after its return.",
  remaining: "The fingerprints of the problems that remain after clients get service again.",
  protection: "The protection's name, if the alert is only about that.",
  config: "The config file, if the alert is about one that does not load.",
};

export const journalFields: readonly HelpRow[] = [
  [
    "time, run, service",
    "In every event. The time is in UTC, and `run` is the same for all events of a run.",
  ],
  [
    "event",
    "The kind of event, such as `runStarted`, `changeStarted`, `stepDone`, `stepFailed`, `changeDone`, `refused` or `runEnded`.",
  ],
  [
    "user, command",
    "In `runStarted`: `USER@HOST`, and the command line without secrets. Under sudo, the user is the one who ran sudo. A scheduled run has the scheduler's user.",
  ],
  ["configChanges", "In `runStarted`: how the service's config differs from that of the previous run."],
  ["case, subject", "In `changeStarted` and `changeDone`: the [case](cases.md), and what it changes."],
  [
    "path, reason",
    "In `deleting`, which precedes the attempt: the snapshot, backup or copy, and `expired`, `diskSpace`, `incomplete` or `damaged`.",
  ],
  ["outcome, changed", "In `runEnded`: how the run has ended, and the number of changes."],
];

export const assessmentFields: readonly HelpRow[] = [
  ["availability", "`serving`, `refusesWrites`, `notServing`, `notCreated` or `unknown`."],
  ["problems", "The most urgent problem is first. Each has `nodes`, `evidence` and a `certainty`."],
  [
    "ways",
    "The action under `Next` is first. Each has `preconditions`, `remedies` and `loses`, which is null if nothing is lost.",
  ],
];
