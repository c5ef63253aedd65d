/**
 * Decides when a service withholds the heartbeat, so that the monitor raises the alarm that no other receiver can.
 *
 * @module
 */
import { type Receiver, receiversOf } from "../config/receivers.ts";
import type { AlertedRun } from "./due_alerts.ts";
import { ageOf, ifOpen, kindFor, SERVICE } from "./incident.ts";
import { problemsOf } from "./problems.ts";
import type { RunSummary } from "./run_summary.ts";
import type { SentRecord } from "./sent_format.ts";

/** Why the heartbeat is withheld, as a clause. Undefined if it may be sent. `record` is the record after the run. */
export function whyWithheld(record: SentRecord, run: AlertedRun): string | undefined {
  const { summary, receivers } = run;
  const { service, end } = summary;
  // A receiver of changes alone does not report trouble, however well it works.
  const all = receiversOf(receivers);
  const [worst] = problemsOf(summary);
  const subscribed = all.filter(({ on }) => worst === undefined ? on.some(isTrouble) : kindFor(on, worst));
  if (haveFailed(subscribed, record, run) || haveFailed(all, record, run)) {
    return `the alerts of ${service} reach nobody`;
  }
  if (all.some(({ on }) => on.some(isTrouble))) return undefined;
  if (end?.outcome === "quorumLost") return `${service} has lost its quorum`;
  // A run that has no result proves nothing, so one ping of it must not end the monitor's alarm.
  if (summary.seen === undefined || end?.outcome === "yielded" || end?.isInterim) {
    return ifOpen(record.incidents[SERVICE]) && `${service} has an open incident`;
  }
  const isBlocked = summary.refusals.length > 0 || problemsOf(summary).length > 0;
  return isBlocked && needsRepair(summary) ? `a repair of ${service} is blocked` : undefined;
}

const isTrouble = (kind: string): boolean => kind !== "change" && kind !== "recovery";

/** Whether each of these receivers has rejected the due alerts for `policy.alertAfter`. */
function haveFailed(
  receivers: readonly Receiver[],
  { unsent }: SentRecord,
  { summary, alertAfterMs }: AlertedRun,
): boolean {
  // A time in the future, as after the clock was set back, must not keep the heartbeat going.
  const overdue = unsent.filter(({ since }) => Math.abs(ageOf(since, summary.time)) >= alertAfterMs);
  return receivers.length > 0 &&
    receivers.every(({ name }) => overdue.some(({ channel }) => channel === name));
}

/** A problem of a healthy cluster does not count. It may last for weeks, and its alarm would hide an outage. */
function needsRepair({ state, assessed }: RunSummary): boolean {
  if (state?.availability !== "serving") return true;
  // A member that was removed for its repair, and cannot join again, is no unhealthy voter.
  const lacksVoters = state.quorum.voters < (assessed?.target.desired.length ?? 0);
  return lacksVoters || Object.values(state.faults).some((fault) => fault !== "maintenance");
}
