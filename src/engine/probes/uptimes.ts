/**
 * Reads the age of the members' processes. Only `status` needs it, so it is not part of the node check.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";

const UPTIME_MS = 3_000;
/** USER_HZ, the unit of times in /proc. */
const TICKS_PER_SECOND = 100;

/** The age of each main process in seconds. */
export async function uptimesOf(
  { outside }: ServiceRun,
  seen: Observation,
): Promise<Readonly<Record<string, number>>> {
  const findings = await Promise.all(
    Object.values(seen.nodes).map(async ({ node, reached, unit: { mainPid } }) => {
      if (!reached || mainPid === undefined) return [];
      const reply = await outside.fleet.run(node, `cat /proc/uptime /proc/${mainPid}/stat`, {
        timeoutMs: UPTIME_MS,
      });
      if (reply.kind !== "exited" || reply.code !== 0) return [];
      const text = new TextDecoder().decode(reply.stdout);
      // proc_pid_stat(5): field 22 is the start time. The name before the fields may contain blanks.
      const started = Number(text.slice(text.lastIndexOf(")") + 2).split(" ")[19]) / TICKS_PER_SECOND;
      const seconds = Math.floor(Number.parseFloat(text) - started);
      return seconds >= 0 ? [[node, seconds] as const] : [];
    }),
  );
  return Object.fromEntries(findings.flat());
}
