/**
 * The format of the mark `maintenance`. It has one line for each node that ever was in maintenance: `node.NAME=SEQ` after it has
 * ended, else `node.NAME=SEQ UNTIL TOKEN CLUSTER BY WHY`, with the last three percent-encoded.
 *
 * An open-ended maintenance has the year 9999 as UNTIL, and `TOKEN@OVERDUE` as its token. So a management node with Quorate 0.9.0
 * keeps the member stopped too, and copies the line unchanged.
 *
 * @module
 */
import type { Hold, MaintenanceEntry } from "../model/policy/maintenance.ts";
import type { Asked } from "../playbook/contract/plugin.ts";

type Entries = Readonly<Record<string, MaintenanceEntry>>;

const LINE = /^node\.([^=\n]+)=(\d{1,15})(?: (\d{1,15}) (\S+) (\S*) (\S+) (\S*))?$/gm;

const NEVER_MS = Date.UTC(9999, 0);

export const maintenanceLines = (entries: Entries): readonly string[] =>
  Object.entries(entries).map(([node, { seq, hold }]) => {
    if (hold === undefined) return `node.${node}=${seq}`;
    const texts = [hold.cluster, hold.by, hold.why].map(encoded).join(" ");
    const end = hold.isOpenEnded
      ? `${NEVER_MS} ${hold.token}@${hold.untilMs}`
      : `${hold.untilMs} ${hold.token}`;
    return `node.${node}=${seq} ${end} ${texts}`;
  });

/**
 * Parses the mark `maintenance`. `nowMs` is the node's clock. An unreadable mark counts as missing, which is safe
 * because a majority of the members has a copy.
 */
export function readMaintenance(asked: Asked, nowMs: number | undefined): Entries {
  const completeLines = asked.code === 0 ? asked.out.slice(0, asked.out.lastIndexOf("\n") + 1) : "";
  return Object.fromEntries(
    [...completeLines.matchAll(LINE)].map(([, node, seq, until, token, cluster = "", by = "", why = ""]) => {
      if (token === undefined) return [node, { seq: Number(seq) }];
      const hold = {
        ...endOf(Number(until), token),
        cluster: decoded(cluster),
        by: decoded(by),
        why: decoded(why),
      };
      const isExpired = nowMs !== undefined && hold.untilMs <= nowMs;
      return [node, { seq: Number(seq), hold, ...isExpired && { expired: true } }];
    }),
  );
}

function endOf(untilMs: number, written: string): Pick<Hold, "untilMs" | "token" | "isOpenEnded"> {
  const [, token, overdue] = /^(.+)@(\d{1,15})$/.exec(written) ?? [];
  return token === undefined
    ? { untilMs, token: written }
    : { untilMs: Number(overdue), token, isOpenEnded: true };
}

const encoded = (text: string): string => encodeURIComponent(text.toWellFormed());

function decoded(text: string): string {
  try {
    return decodeURIComponent(text).replaceAll(/\p{Cc}/gu, " ");
  } catch {
    return text;
  }
}
