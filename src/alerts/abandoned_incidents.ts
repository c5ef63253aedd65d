/**
 * Ends the incidents of a cluster that no run checks any more, because its config now describes another cluster.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import type { ProtectionName } from "../model/problems/protection.ts";
import { sentence } from "../report/sentence.ts";
import { sendInBatches } from "./batches.ts";
import { afterDelivery, audienceOf, resolve, SERVICE } from "./incident.ts";
import { type Message, messageOf } from "./message.ts";
import type { RunSummary } from "./run_summary.ts";
import { openSentRecord } from "./sent_record.ts";

/** The incidents in another cluster's state directory. */
export interface AbandonedIncidents {
  readonly dir: string;
  /** The key with which their alerts were sent. */
  readonly clusterKey: string | undefined;
  /** The config that has last managed that cluster. */
  readonly config: string | undefined;
  /** Why they end, as a clause. */
  readonly why: string;
}

interface Sender {
  /** The manager's state directory. */
  readonly dir: string;
  readonly host: string;
  /** The absolute path of the config. */
  readonly config: string | undefined;
  readonly receivers: Receivers;
  warn(text: string): void;
}

/** Sends the end of each incident. A channel that misses it gets it in the next run. Throws the file system's error. */
export async function endAbandoned(
  { dir, clusterKey, why, config: managedBy }: AbandonedIncidents,
  summary: RunSummary,
  { host, config, receivers, warn, ...sender }: Sender,
): Promise<void> {
  const { record, write } = await openSentRecord(dir, summary.service);
  // The incidents of another config are not abandoned: its next run would raise them again.
  if (config === undefined || (record.config ?? managedBy) !== config) return;
  const ends = Object.entries(record.incidents).map(([subject, incident]) => {
    const message = (about: Pick<Message, "fingerprint" | "since">): Message => ({
      ...messageOf("recovery", { ...summary, changes: [], refusals: [] }, { host, ...about }),
      ...subject !== SERVICE && { protection: subject as ProtectionName },
      text: `${summary.service}: This incident has ended. ${sentence(why)} (quorate on ${host})`,
    });
    return { subject, ...resolve(incident, audienceOf(receivers), {}, (_, about) => message(about)) };
  });
  if (ends.length === 0) return;
  const alerts = ends.flatMap((end) => end.alerts);
  const errors = await sendInBatches(
    alerts.map((alert) => ({ alert, receivers, clusterKey })),
    sender.dir,
    warn,
  );
  const delivered = new Set(alerts.filter((alert) => !errors.has(alert)));
  const remaining = ends.flatMap((end) => {
    const incident = afterDelivery(end, delivered);
    return incident === undefined ? [] : [[end.subject, incident] as const];
  });
  await write({ ...record, incidents: Object.fromEntries(remaining), outage: undefined });
}
