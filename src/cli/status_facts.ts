/**
 * Gathers what `status` and the status page show beyond the node check.
 *
 * @module
 */
import { dataDecisionsIn } from "../model/protection.ts";
import { openSentRecord } from "../alerts/sent_record.ts";
import { checkForReport } from "../engine/report_check.ts";
import { reassess } from "../features/audit/examine.ts";
import type { ReadinessRun } from "../features/readiness/node_tests.ts";
import { checkReadiness } from "../features/readiness/readiness.ts";
import { readReadiness } from "../features/readiness/record.ts";
import type { ServiceRun } from "../engine/outside.ts";
import type { Observation } from "../model/observation.ts";
import { asRunSeesIt, asScheduled } from "../manager/scheduled_runs.ts";
import { protectionsOf } from "../manager/protections.ts";
import type { ManagementNode, ProtectedRun } from "../features/protection_sources.ts";
import type { StatusResult } from "../features/status/many_services.ts";
import { StateError } from "../state/state_error.ts";
import { withDiagnostics } from "../engine/facts/diagnostics.ts";
import { withKeyStoreExpiry } from "../features/diagnosis/key_stores.ts";
import { ratesOnSymptom, withRates, withSlowMembers } from "../features/diagnosis/slow.ts";
import { diagnosesOf } from "../features/diagnosis/unhealthy.ts";
import { testRequirements, withRequirements } from "../features/diagnosis/requirements/mod.ts";
import { startProblems } from "../features/diagnosis/requirements/start_problems.ts";

/**
 * Checks one service without locks. `dir` is the state directory; if it cannot be read, only this service has failed. A
 * page that reloads passes `stored`, and shows the stored readiness results, because those checks start programs on
 * every node.
 */
export async function checkStatus(
  run: ReadinessRun & ProtectedRun,
  dir: string,
  results: "stored" | "current" = "stored",
  machine?: ManagementNode,
): Promise<StatusResult> {
  const ownDir = run.stateDir ?? dir;
  try {
    const checked = await checkForReport(asRunSeesIt(run));
    const [seen, uptimes, readiness, requirements, findings, rates, { record: { unsent } }] = await Promise
      .all([
        withDiagnostics(run, checked.seen).then((observation) =>
          results === "stored" ? observation : withKeyStoreExpiry(run, observation)
        ),
        uptimesOf(run, checked.seen),
        results === "stored" ? readReadiness(ownDir, run.service.name) : checkReadiness(run, checked.seen),
        testRequirements(run, checked.seen, { known: checked.testedPaths, allPaths: true }),
        diagnosesOf(run, checked.seen, ownDir),
        ratesOnSymptom(run, checked.seen),
        openSentRecord(ownDir, run.service.name),
      ]);
    const protections = await protectionsOf(run, { dir, seen, readiness, ...machine && { machine } });
    const { service: { plugin }, target } = run;
    const { paths } = requirements;
    const unmet = [...requirements.unmet, ...startProblems(findings)];
    const diagnoses = withRates(withRequirements(findings, requirements, seen), rates, seen);
    const decisions = dataDecisionsIn(protections);
    const assessment = reassess(run, { ...checked, seen: withSlowMembers(seen, rates) }, {
      unmet,
      decisions,
    });
    return await asScheduled(
      run,
      {
        plugin,
        target,
        ...checked,
        seen,
        assessment,
        uptimes,
        readiness,
        paths,
        diagnoses,
        unsent,
        protections,
      },
      dir,
      machine,
    );
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return { service: run.service.name, failed: error.message };
  }
}

const UPTIME_MS = 3_000;
/** USER_HZ, the unit of times in /proc. */
const TICKS_PER_SECOND = 100;

/** The age of each main process in seconds. Only `status` needs it, so it is not part of the node check. */
async function uptimesOf(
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
