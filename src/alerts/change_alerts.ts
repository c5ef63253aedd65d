/**
 * Decides whether a run's changes are reported to a channel that gets no alert about an incident.
 *
 * @module
 */
import type { NamedChange } from "../model/runs/change.ts";
import { EXPIRY_TASK } from "../model/policy/maintenance.ts";
import type { AlertOptions } from "./alert_options.ts";
import { isUpgradePause } from "../report/headline.ts";
import type { Alert, AlertChannel } from "./incident.ts";
import { messageOf } from "./message.ts";
import { hashOf } from "./problems.ts";
import type { RunSummary } from "./run_summary.ts";
import { withMissed } from "./undelivered.ts";

/**
 * The alert about a run's changes, if one is due. While the service has problems, only completed changes count, so that
 * a failing attempt is not alerted again and again.
 */
export function changeAlerts(
  channel: AlertChannel,
  summary: RunSummary,
  options: AlertOptions,
  hasProblems: boolean,
): readonly Alert[] {
  const { on, host, begun, tasks } = options;
  const missed = options.missed?.[channel];
  const whole = withMissed(summary, missed);
  const isNews = (change: NamedChange): boolean =>
    tasks?.includes(channel) || change.case !== "task" || change.subject.startsWith(`${EXPIRY_TASK} `);
  const pause = summary.refusals.find(isUpgradePause)?.reason;
  const continues = summary.end?.outcome === "unfinished" && !hasProblems && pause === undefined;
  const changes = (continues ? whole.changes : whole.done).filter(isNews);
  if ((changes.length === 0 && pause === undefined) || !on(channel).includes("change")) return [];
  const fingerprint = hashOf(
    pause === undefined ? [summary.service, summary.end?.outcome, changes.at(-1)] : [summary.service, pause],
  );
  if (fingerprint === begun?.[channel] && !whole.done.some(isNews)) return [];
  const about = { host, fingerprint, ...missed && { since: missed.since } };
  // If this run changed nothing, it is not in the journal, so refer to the run that made the missed changes.
  const run = summary.changes.length === 0 ? missed?.run ?? summary.run : summary.run;
  return [{ channel, message: messageOf("change", { ...whole, changes, run }, about), reports: [] }];
}
