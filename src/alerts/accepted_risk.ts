/**
 * The alert that an operator has accepted a risk. It is sent before the change, whatever `alerts.on` lists.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import { receiversOf } from "../config/receivers.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { type Risk, riskTexts } from "../model/problems/risk.ts";
import type { ServiceState } from "../model/problems/service_state.ts";
import { serviceStateText } from "../report/state_text.ts";
import { deliver } from "./delivery.ts";
import type { Message } from "./message.ts";

export const acceptedText = (
  by: string,
  { rule, evidence, risk }: Refusal & { readonly risk: Risk },
): string =>
  `${by} has accepted a risk (${rule}): ${evidence}. What may happen: ${riskTexts[risk.name].mayHappen}`;

interface Accepted {
  readonly service: string;
  readonly run: string;
  readonly text: string;
  readonly refusal: Refusal;
  /** The state of the service at the check that raised the objection. */
  readonly state: ServiceState | undefined;
}

/** Sends the alert, and returns a warning for each channel that did not receive it. */
export async function alertAccepted(
  receivers: Receivers | undefined,
  { service, run, text, refusal, state }: Accepted,
  dir: string,
): Promise<readonly string[]> {
  if (receivers === undefined) return [];
  const host = Deno.hostname();
  const message: Message = {
    schemaVersion: 1,
    kind: "change",
    service,
    outcome: "unfinished",
    text: `${service}: ${serviceStateText(state)} ${text}. (quorate on ${host})`,
    state: serviceStateText(state),
    fingerprint: `accepted-${run}`,
    time: new Date().toISOString(),
    run,
    host,
    changes: [],
    refusals: [],
    accepted: refusal,
  };
  const errors = await Promise.all(receiversOf(receivers).map((receiver) => deliver(receiver, message, dir)));
  return errors.flatMap((error) =>
    error === undefined ? [] : [`the alert about the accepted risk of ${service} was not sent: ${error}`]
  );
}
