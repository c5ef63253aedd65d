/**
 * Sends alerts. An alert about the management node is the same for all its services, so it is sent as one message.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import { destinationOf, receiverNamed } from "../config/receivers.ts";
import { deliver } from "./delivery.ts";
import type { Alert } from "./incident.ts";
import { joined, withClusterKey } from "./message.ts";
import { criticalFingerprints, isOfManager } from "./problems.ts";
import { isPager } from "./slack_pagerduty_alertmanager.ts";

interface Delivery {
  readonly alert: Alert;
  readonly receivers: Receivers;
  readonly clusterKey?: string | undefined;
}

const isManagerProblem = ({ message }: Alert): boolean => isOfManager(message.service, message.fingerprint);

const isAboutSilence = ({ message }: Alert): boolean =>
  criticalFingerprints(message.service).includes(message.fingerprint);

/** Whether the alert is about the management node, and so about all its services. */
const isCommon = (alert: Alert): boolean =>
  isManagerProblem(alert) || alert.message.protection === "metrics" ||
  alert.message.protection === "scheduler";

/**
 * Whether these alerts wait for the other services' runs, so that they can be sent as one message. A broken protection
 * of the management node must not delay an alert about the service itself.
 */
export const waitsForOthers = (alerts: readonly Alert[]): boolean =>
  alerts.some(isManagerProblem) || (alerts.length > 0 && alerts.every(isCommon));

function batchKey({ alert, receivers, clusterKey }: Delivery): string | Alert {
  const { channel, message: { kind, protection, changes, remaining } } = alert;
  const receiver = receiverNamed(receivers, channel);
  if (receiver === undefined) return alert;
  // The hosts of one service may return before the others, and a program pairs each alert with its own end.
  const isChat = receiver.format === "slack" || receiver.format === "mattermost";
  const goesToPager = isPager(receiver.format) || (!isChat && isAboutSilence(alert));
  // Do not merge the alert if it reports changes or other problems, which belong to one service, or if it goes to a pager, which keeps a
  // state for each service.
  const isOfService = changes.length > 0 || remaining !== undefined;
  if (!isCommon(alert) || isOfService || goesToPager || clusterKey !== undefined) return alert;
  return JSON.stringify([channel, destinationOf(receiver), kind, protection]);
}

/** Sends the alerts, and returns the error of each alert that did not arrive. `dir` is the state directory. */
export async function sendInBatches(
  deliveries: readonly Delivery[],
  dir: string,
  warn: (text: string) => void,
): Promise<ReadonlyMap<Alert, string>> {
  const groups = Map.groupBy(deliveries, batchKey);
  const failed = await Promise.all([...groups.values()].map(async (group) => {
    const [first, ...others] = group;
    if (first === undefined) return [];
    const { alert: { channel, message }, receivers, clusterKey } = first;
    const messages = joined([message, ...others.map((delivery) => delivery.alert.message)]);
    const receiver = receiverNamed(receivers, channel);
    const error = receiver && await deliver(receiver, withClusterKey(messages, clusterKey), dir);
    if (error === undefined) return [];
    const names = group.map((delivery) => delivery.alert.message.service).join(", ");
    warn(`the ${message.kind} alert of ${names} was not sent: ${error}`);
    return group.map((delivery) => [delivery.alert, error] as const);
  }));
  return new Map(failed.flat());
}
