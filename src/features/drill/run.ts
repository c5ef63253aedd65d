/**
 * Runs a drill as the work of a pass, and keeps its result: the record, the report and the journal entry.
 *
 * @module
 */
import { join } from "node:path";
import type { Chosen } from "../../config/config.ts";
import type { AlertTest } from "./alerts.ts";
import { testHarmless } from "./harmless.ts";
import { readDrillRecord, withOpenFailures, writeDrillRecord } from "./record.ts";
import { whyStopped } from "../../engine/steps/step_context.ts";
import { type Drill, verdictOf } from "../../model/policy/drill.ts";
import type { Happening } from "../../model/runs/event.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { drillReport, drillText } from "./report.ts";
import { ink } from "../../report/lines.ts";
import { writeAside } from "../../state/atomic_write.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { JobPass, Work } from "../job.ts";
import { servicePaths } from "../../state/paths.ts";

type Place = Pick<JobPass, "dir" | "version">;

interface DrillOrder {
  readonly services: readonly Chosen[];
  readonly testAlerts: AlertTest;
  readonly identity?: string | undefined;
  readonly stop: AbortSignal;
  /** Called with the result of each drill that was not interrupted. */
  onDrill?(drill: Drill): void;
}

/** The work for the part of a drill that changes no member. An interrupted drill leaves no result. */
export const drillWork = (place: Place, job: DrillOrder): Work => async (run, emit) => {
  const { stop } = job;
  const { name, plugin } = run.service;
  const startedAt = new Date().toISOString();
  const chosen = job.services.find(({ service }) => service.name === name);
  if (chosen === undefined) throw new TypeError(`Cannot drill ${name}: it is in no config`);
  await Deno.mkdir(place.dir, { recursive: true, mode: 0o700 }).catch(() => {});
  const checks = await testHarmless({ run, emit, stop }, chosen, job.testAlerts, job.identity);
  if (stop.aborted) {
    const ms = Date.now() - Date.parse(startedAt);
    emit({ event: "runEnded", outcome: "unfinished", changed: 0, ms, why: `drill: ${whyStopped(stop)}` });
    return exitCodeOf.unfinished;
  }
  const drill = { service: name, plugin, startedAt, endedAt: new Date().toISOString(), checks };
  job.onDrill?.(drill);
  return await concludeDrill({ ...place, dir: run.stateDir ?? place.dir }, drill, emit);
};

/** Stores the result, and emits the end of the run. Returns 1 if the drill has failed or cannot be stored, and otherwise 0. */
export async function concludeDrill(
  place: Place,
  drill: Drill,
  emit: (happening: Happening) => void,
): Promise<number> {
  const verdict = verdictOf(drill.checks);
  const stored = await store(place, drill).catch((error) => new Error(reasonOf(error)));
  const causes = drill.checks.flatMap(({ part, subject, result, evidence }) =>
    result === verdict && result !== "passed" ? `${`${part} ${subject}`.trim()}: ${evidence}` : []
  );
  const why = [
    `drill ${verdict === "unproven" ? "not proven" : verdict}`,
    ...causes,
    stored instanceof Error
      ? `its report cannot be stored in ${place.dir}: ${stored.message}`
      : `report: ${stored}`,
  ].join("; ");
  const hasFailed = verdict === "failed" || stored instanceof Error;
  const outcome = verdict === "refused" ? "refused" : "converged";
  emit({
    event: "runEnded",
    outcome: hasFailed ? "failed" : outcome,
    changed: 0,
    ms: Date.parse(drill.endedAt) - Date.parse(drill.startedAt),
    why,
  });
  return hasFailed ? exitCodeOf.failed : 0;
}

/** How many drill reports are kept for each service. That is more than two years of daily drills. */
const KEPT_REPORTS = 1_000;

/** Stores the drill's record and report, and returns the path of the report. */
async function store({ dir, version }: Place, drill: Drill): Promise<string> {
  const folder = servicePaths(dir, drill.service).drillReports;
  const path = join(folder, `${drill.startedAt.replaceAll(/[-:.]/g, "")}.txt`);
  const last = withOpenFailures(drill, readDrillRecord(dir, drill.service).last);
  await writeDrillRecord(dir, drill.service, { last });
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  await writeAside(path, ink(drillText(drillReport([drill], version, Deno.hostname())), false));
  const names = [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) =>
    /^\d{8}T\d{9}Z\.txt$/.test(name)
  );
  for (const name of names.sort().slice(0, -KEPT_REPORTS)) await Deno.remove(join(folder, name));
  return path;
}
