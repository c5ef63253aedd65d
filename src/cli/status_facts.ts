/**
 * Gathers what `status` and the status page show beyond the node check.
 *
 * @module
 */
import { openSentRecord } from "../alerts/sent_record.ts";
import { checkReadOnly } from "../engine/read_only_check.ts";
import type { ReadinessRun } from "../features/readiness/node_tests.ts";
import { checkReadiness } from "../features/readiness/readiness.ts";
import { readReadiness } from "../features/readiness/record.ts";
import type { ServiceRun } from "../engine/outside.ts";
import type { Observation } from "../model/observation.ts";
import { protectionsOf } from "../manager/protections.ts";
import type { Machine, ProtectedRun } from "../features/protection_sources.ts";
import { schedulerFacts } from "../features/status/protections.ts";
import type { StatusResult } from "../features/status/many_services.ts";
import { gistOfRun } from "../report/journal_text.ts";
import { type StatusPage, statusPage } from "../features/status/page.ts";
import { readJournal } from "../state/journal_reader.ts";
import { StateError } from "../state/state_error.ts";
import { withDiagnostics } from "../engine/facts/diagnostics.ts";
import { measurePaths } from "../engine/facts/path_matrix.ts";

/**
 * Checks one service without locks. `dir` is the state directory; if it cannot be read, only this service has failed. A page that
 * reloads shows the `stored` results of the readiness checks, because these start programs on every node.
 */
export async function checkStatus(
  run: ReadinessRun & ProtectedRun,
  dir: string,
  results: "stored" | "current" = "stored",
  machine?: Machine,
): Promise<StatusResult> {
  try {
    const checked = await checkReadOnly(run);
    const [seen, uptimes, readiness, paths, { record: { unsent } }] = await Promise.all([
      withDiagnostics(run, checked.seen),
      uptimesOf(run, checked.seen),
      results === "stored" ? readReadiness(dir, run.service.name) : checkReadiness(run, checked.seen),
      measurePaths(run, checked.seen, checked.testedPaths),
      openSentRecord(dir, run.service.name),
    ]);
    const protections = await protectionsOf(run, { dir, seen, readiness, ...machine && { machine } });
    const { service: { plugin }, target } = run;
    return { plugin, target, ...checked, seen, uptimes, readiness, paths, unsent, protections };
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return { service: run.service.name, failed: error.message };
  }
}

const UPTIME_MS = 3_000;
/** USER_HZ, the unit of times in /proc. */
const TICKS_PER_SECOND = 100;

/** The age of each main process in seconds. Only `status` needs it, so it is no part of the node check. */
async function uptimesOf(
  { outside }: ServiceRun,
  seen: Observation,
): Promise<Readonly<Record<string, number>>> {
  const found = await Promise.all(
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
  return Object.fromEntries(found.flat());
}

const TIMELINE_RUNS = 50;

/** The status page for these services, with the newest runs from the journal in the state directory `dir`. */
export async function renderStatusPage(
  services: readonly StatusResult[],
  dir: string,
  more: Partial<Pick<StatusPage, "audits" | "refreshSeconds" | "time">> = {},
): Promise<string> {
  const facts = schedulerFacts(services.flatMap((one) => "failed" in one ? [] : [one]));
  const page = { services, host: Deno.hostname(), time: new Date().toISOString(), ...more };
  const names = services.map((one) => "failed" in one ? one.service : one.seen.service);
  const [only] = names.length === 1 ? names : [];
  try {
    const filter = { runs: TIMELINE_RUNS, gist: gistOfRun, ...(only === undefined ? {} : { service: only }) };
    const { runs } = await readJournal(dir, filter);
    return statusPage({ ...page, facts, runs: runs.filter((run) => names.includes(run.service)) });
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return statusPage({ ...page, facts: [...facts, ["journal", ["red", error.message]]], runs: [] });
  }
}
