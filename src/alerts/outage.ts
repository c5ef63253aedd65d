/**
 * Tracks a lost quorum from one run to the next, so that the alert about its end can say how long it lasted.
 *
 * @module
 */
import type { Channel, Incident, Owed } from "./incident.ts";
import { quorumFingerprint } from "./problems.ts";
import type { Account, Outage } from "./run_summary.ts";

/** An outage as the record of sent alerts has it. */
export interface RecordedOutage extends Outage {
  /** These channels got the alert while a repair was running. If the repair fails, they get another one with the cause. */
  readonly provisional?: readonly Channel[];
}

/** The account with the start of an outage that an earlier run has found. */
export function withOutage(account: Account, recorded: RecordedOutage | undefined): Account {
  const { outage, heldSince } = account;
  if (recorded === undefined || (recorded.until !== undefined && outage !== undefined)) return account;
  const until = recorded.until ?? (outage === undefined ? heldSince : outage.until);
  return { ...account, outage: { since: recorded.since, ...until !== undefined && { until } } };
}

/** The incident as if these channels had not heard of the lost quorum yet. */
export function withoutProvisional(
  incident: Incident | undefined,
  { service, end }: Account,
  { provisional = [] }: Partial<RecordedOutage> = {},
): Incident | undefined {
  const fingerprint = quorumFingerprint(service), sent = incident?.told[fingerprint];
  if (incident === undefined || sent === undefined || end?.outcome !== "quorumLost" || end.isInterim) {
    return incident;
  }
  return {
    ...incident,
    told: { ...incident.told, [fingerprint]: sent.filter((c) => !provisional.includes(c)) },
  };
}

/** Takes `withoutProvisional` back: a channel whose second alert has not arrived must still get the end of the outage. */
export function withProvisional(
  incident: Incident | undefined,
  { service, end }: Account,
  { provisional = [] }: Partial<RecordedOutage> = {},
): Incident | undefined {
  const fingerprint = quorumFingerprint(service), sent = incident?.told[fingerprint];
  if (incident === undefined || sent === undefined || end?.outcome !== "quorumLost") return incident;
  return { ...incident, told: { ...incident.told, [fingerprint]: [...new Set([...sent, ...provisional])] } };
}

/** What to record once `sent` of the `owed` alerts have arrived. An outage that has ended stays until all alerts have. */
export function outageAfter(
  { outage, end }: Account,
  recorded: RecordedOutage | undefined,
  owed: readonly Owed[],
  sent: readonly Owed[],
): RecordedOutage | undefined {
  if (outage?.until !== undefined) return sent.length === owed.length ? undefined : outage;
  const channels = sent.filter(({ message }) => message.kind === "quorumLost").map(({ channel }) => channel);
  const before = recorded?.provisional ?? [];
  const provisional = end?.isInterim ? [...before, ...channels] : before.filter((c) => !channels.includes(c));
  return outage && { ...outage, ...provisional.length > 0 && { provisional } };
}
