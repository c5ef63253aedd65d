/**
 * The format of the mark `maintenance`. It has one line for each node that ever was in maintenance: `node.NAME=SEQ` after it has
 * ended, else `node.NAME=SEQ UNTIL TOKEN CLUSTER BY WHY`, with the last three percent-encoded.
 *
 * @module
 */
import type { MaintenanceEntry } from "../model/maintenance.ts";
import type { Asked } from "../playbook/contract/plugin.ts";

type Entries = Readonly<Record<string, MaintenanceEntry>>;

const LINE = /^node\.([^=\n]+)=(\d{1,15})(?: (\d{1,15}) (\S+) (\S*) (\S+) (\S*))?$/gm;

export const maintenanceLines = (entries: Entries): readonly string[] =>
  Object.entries(entries).map(([node, { seq, hold }]) => {
    if (hold === undefined) return `node.${node}=${seq}`;
    const texts = [hold.cluster, hold.by, hold.why].map(encoded).join(" ");
    return `node.${node}=${seq} ${hold.untilMs} ${hold.token} ${texts}`;
  });

/**
 * Parses the mark `maintenance`. `nowMs` is the node's clock. An unreadable mark counts as missing, which is safe
 * because a majority of the members has a copy.
 */
export function readMaintenance(asked: Asked, nowMs: number | undefined): Entries {
  const completeLines = asked.code === 0 ? asked.out.slice(0, asked.out.lastIndexOf("\n") + 1) : "";
  return Object.fromEntries(
    [...completeLines.matchAll(LINE)].map(([, node, seq, until, token, cluster = "", by = "", why = ""]) => {
      const untilMs = Number(until);
      return [node, {
        seq: Number(seq),
        ...(token === undefined
          ? {}
          : { hold: { untilMs, token, cluster: decoded(cluster), by: decoded(by), why: decoded(why) } }),
        ...(nowMs !== undefined && untilMs <= nowMs ? { expired: true } : {}),
      }];
    }),
  );
}

const encoded = (text: string): string => encodeURIComponent(text.toWellFormed());

function decoded(text: string): string {
  try {
    return decodeURIComponent(text).replaceAll(/\p{Cc}/gu, " ");
  } catch {
    return text;
  }
}
