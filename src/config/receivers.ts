/**
 * The receivers of a config's alerts, in one form for `alerts.webhook`, `alerts.command` and `alerts.receivers`.
 *
 * @module
 */
import type { Receivers } from "./alerts.ts";

/** A receiver has either a webhook or a command. */
export interface Receiver extends Omit<Receivers, "heartbeat" | "receivers"> {
  /** Records of sent alerts use this name. The receivers outside `alerts.receivers` are called `webhook` and `command`. */
  readonly name: string;
  /** The keys that lead to its settings. */
  readonly place: readonly string[];
}

export function receiversOf(alerts: Receivers | undefined): readonly Receiver[] {
  if (alerts === undefined) return [];
  const { webhook, command, heartbeat: _, receivers = {}, format, routingKeyFile, ...defaults } = alerts;
  const shared = { ...defaults, place: ["alerts"] };
  return [
    ...webhook === undefined ? [] : [{
      ...shared,
      name: "webhook",
      webhook,
      ...format && { format },
      ...routingKeyFile && { routingKeyFile },
    }],
    ...command === undefined ? [] : [{ ...shared, name: "command", command }],
    ...Object.entries(receivers).map(([name, own]) => ({
      ...defaults,
      ...own,
      name,
      place: ["alerts", "receivers", name],
    })),
  ];
}

export const receiverNamed = (alerts: Receivers | undefined, name: string): Receiver | undefined =>
  receiversOf(alerts).find((receiver) => receiver.name === name);

/** The URLs of the webhooks and the heartbeat, each with the keys that lead to it. */
export const urlsOf = (
  alerts: Receivers | undefined,
): readonly { readonly url: string; readonly place: readonly string[] }[] => [
  ...receiversOf(alerts).flatMap(({ webhook, place }) =>
    webhook === undefined ? [] : { url: webhook, place: [...place, "webhook"] }
  ),
  ...alerts?.heartbeat === undefined ? [] : [{ url: alerts.heartbeat, place: ["alerts", "heartbeat"] }],
];

/** The same for the receivers of different configs that deliver to one destination. */
export const destinationOf = ({ webhook, command, format = "json", routingKeyFile }: Receiver): string =>
  JSON.stringify([webhook, command, format, routingKeyFile]);
