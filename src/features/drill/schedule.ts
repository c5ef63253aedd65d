/**
 * Runs the drills that `policy.drill.every` asks for. Like backups, they come after a pass, and repairs go on meanwhile.
 *
 * @module
 */
import { playbookRefusal } from "../../config/load_error.ts";
import { drillProblems, isDrillDue, readDrillRecord, writeDrillRecord } from "./record.ts";
import { lockFile } from "../../state/lock_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { ConfiguredRun, EndedPass } from "../job.ts";
import { servicePaths } from "../../state/paths.ts";

/** Runs the drills that are due. A service with an unhealthy voter is skipped, so that a drill adds no load to a repair. */
export async function dueDrills(pass: EndedPass): Promise<number> {
  const { dir, configs, runs, healthy, clock } = pass;
  const due: ConfiguredRun[] = [];
  await using locks = new AsyncDisposableStack();
  for (const run of runs) {
    const { name } = run.service;
    const everyMs = run.target.policy.drill?.everyMs;
    const nowMs = clock.wall();
    const record = readDrillRecord(dir, name);
    if (everyMs === undefined || pass.stop.aborted || !isDrillDue(record, everyMs, nowMs)) continue;
    // Skip a service whose playbook has an error, because a drill runs the playbook's steps.
    if (playbookRefusal(run.config, name) !== undefined) continue;
    try {
      if (record.dueMs === undefined) await writeDrillRecord(dir, name, { ...record, dueMs: nowMs });
      // The lock prevents a second drill, because the passes of `watch` may overlap.
      const lock = healthy.has(name) ? lockFile(servicePaths(dir, name).drillLock).take() : undefined;
      if (locks.use(lock) !== undefined) due.push(run);
    } catch (error) {
      pass.warn(
        `${name}: no drill runs, because its record cannot be stored in ${dir}: ${reasonOf(error)}`,
      );
    }
  }
  if (due.length === 0) return 0;
  const [{ drillWork }, { alertTest }] = await Promise.all([
    import("./run.ts"),
    import("./alerts.ts"),
  ]);
  const services = configs.flatMap((config) => config.services.map((service) => ({ config, service })))
    .filter(({ service }) => due.some((run) => run.service.name === service.name));
  const testAlerts = alertTest(services, dir);
  const problems = (): string =>
    JSON.stringify(
      due.map(({ target }) => drillProblems(dir, target.service, target.policy.drill, clock.wall())),
    );
  return await pass.besideRepairs(
    due,
    (stop) => async (run, emit) => {
      // Record the attempt first, so that an interrupted drill does not start again in every run.
      const { name } = run.service;
      await writeDrillRecord(dir, name, { ...readDrillRecord(dir, name), triedMs: clock.wall() }).catch((
        error,
      ) => pass.warn(`${name}: the start of the drill cannot be stored in ${dir}: ${reasonOf(error)}`));
      return await drillWork(pass, { services, testAlerts, stop })(run, emit);
    },
    problems,
  );
}
