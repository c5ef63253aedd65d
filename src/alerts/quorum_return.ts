/**
 * Resolves the critical alert as soon as clients get service again, even if the run or the incident continues, as when
 * one of two dead hosts is back.
 *
 * @module
 */
import type { AlertOptions } from "./alert_options.ts";
import { type Alert, type AlertIncident, kindFor, only, type Transition, wasSent } from "./incident.ts";
import { messageOf } from "./message.ts";
import { criticalFingerprints, standingOf, type TrackedProblem, WARNED } from "./problems.ts";
import type { RunSummary } from "./run_summary.ts";
import { withMissed } from "./undelivered.ts";

/**
 * Adds a "serves again" alert for each channel that got a critical one. Once it has arrived, the outage is forgotten for
 * the channel, so the next one is sent again. `due` has the problems that remain.
 */
export function withQuorumReturn(
  transition: Transition,
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  due: readonly TrackedProblem[],
  { channels, on, host, missed }: AlertOptions,
): Transition {
  const { alerts, incident } = transition;
  const isBack = summary.seen?.state === "held" && !due.some(({ isCritical }) => isCritical);
  if (!isBack || incident === undefined || recorded === undefined || recorded.ended !== undefined) {
    return transition;
  }
  const critical = criticalFingerprints(summary.service);
  const returns = channels.filter((channel) => on(channel).includes("recovery")).flatMap(
    (channel): Alert[] => {
      const received = Object.keys(recorded.sent).filter((key) => wasSent(recorded, key, channel));
      const ended = received.filter((key) => critical.includes(key));
      const fingerprint = ended.at(-1);
      if (fingerprint === undefined) return [];
      const remaining = due.filter((problem) => kindFor(on(channel), problem)).map(({ key }) => key);
      // Without another open alert, this is the channel's only closing message.
      const continues = remaining.length > 0 || received.includes(WARNED);
      const about = { host, fingerprint, since: recorded.since, ...continues && { remaining } };
      const message = messageOf(
        "recovery",
        withMissed(summary, missed?.[channel]),
        about,
        standingOf(due, summary),
      );
      return [{
        channel,
        message,
        reports: continues ? [...remaining, WARNED] : [],
        resolves: continues ? ended : received,
      }];
    },
  );
  const isReturning = (channel: string): boolean => returns.some((one) => one.channel === channel);
  // The return lists the hosts that were lost with the quorum. A new problem has an alert of its own.
  const isNews = (key: string): boolean => key !== WARNED && !(key in recorded.sent);
  const others = alerts.filter(({ channel, reports }) => !isReturning(channel) || reports.some(isNews));
  const open = returns.flatMap(({ resolves = [] }) => resolves).filter((key) => critical.includes(key))
    .map((key) => [key, recorded.sent[key]?.filter(isReturning) ?? []] as const);
  const sent = { ...only(incident.sent, (key) => !critical.includes(key)), ...Object.fromEntries(open) };
  return { alerts: [...returns, ...others], incident: { ...incident, sent } };
}
