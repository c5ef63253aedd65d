/**
 * Resolves the alert for a lost quorum when the quorum returns but the incident goes on, as when one of two dead hosts is back.
 *
 * @module
 */
import type { Asked, Incident, Judged, Owed } from "./incident.ts";
import { messageOf } from "./message.ts";
import { hashOf, quorumFingerprint, standingOf, type Trouble } from "./problems.ts";
import type { Account } from "./run_summary.ts";
import { withMissed } from "./undelivered.ts";

/**
 * Adds "serves again" for each channel that knows of the loss. The loss is forgotten for a channel once that message has
 * arrived, so the next loss is sent at once. `due`: the problems that remain.
 */
export function withQuorumReturn(
  judged: Judged,
  recorded: Incident | undefined,
  account: Account,
  due: readonly Trouble[],
  { channels, on, host, late }: Asked,
): Judged {
  const { owed, incident } = judged;
  const { service, seen, end } = account;
  const fingerprint = quorumFingerprint(service);
  const isBack = seen?.state === "held" && end?.outcome !== "quorumLost";
  if (!isBack || incident === undefined || recorded === undefined || recorded.ended !== undefined) {
    return judged;
  }
  const knew = channels.filter((channel) => recorded.told[fingerprint]?.includes(channel));
  if (knew.length === 0) return judged;
  const waiting = on.includes("recovery") ? knew : [];
  const remaining = due.filter((t) => on.includes(t.kind)).map((t) => t.fingerprint);
  const about = { host, fingerprint, since: recorded.since, remaining };
  const returns = waiting.map((channel): Owed => {
    const missed = owed.some((one) => one.channel === channel) ? undefined : late?.[channel];
    return {
      channel,
      message: messageOf("recovery", withMissed(account, missed), about, standingOf(due, account)),
      // The channel must stay in the record, or it would miss the end of the incident.
      tells: [hashOf([service, "quorumReturned"])],
      resolves: fingerprint,
    };
  });
  return {
    owed: [...returns, ...owed],
    incident: { ...incident, told: { ...incident.told, [fingerprint]: waiting } },
  };
}
