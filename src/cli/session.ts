/**
 * What the commands that run passes have in common: their output, their signals and their manager.
 *
 * @module
 */
import type { Composed } from "../manager/compose.ts";
import { type HostJobs, hostJobsOf } from "../manager/host_jobs.ts";
import { Manager } from "../manager/manager.ts";
import type { ScreenOptions } from "../report/first_screen.ts";
import { type Cli, warningLine } from "./cli.ts";
import type { Configs, Selection } from "./config.ts";
import { stopSignals } from "./process/signals.ts";
import { type LineFilter, type Reporter, reporter, type RunFlags } from "./reporter.ts";
import { VERSION } from "./version.ts";

interface Session extends Disposable {
  readonly report: Reporter;
  readonly stop: ReturnType<typeof stopSignals>;
}

/** Reports events and listens for signals until it is disposed. */
export function openSession(cli: Cli, flags: RunFlags, screen?: ScreenOptions, filter?: LineFilter): Session {
  const report = reporter(cli, flags, screen, filter);
  const stop = stopSignals(cli.signals, (text) => report.say([warningLine(text)]));
  return {
    report,
    stop,
    [Symbol.dispose]() {
      report.close();
      stop.close();
    },
  };
}

/** `dir` is the state directory. Without configs, the manager sends no alerts and writes no metrics. */
export const managerOf = (
  composed: Composed,
  dir: string,
  { onEvent, warn }: Pick<Reporter, "onEvent" | "warn">,
  { configs, broken }: Omit<Configs, "path"> = { configs: [], broken: 0 },
): Manager => new Manager(composed, { dir, version: VERSION, configs, torn: broken > 0, onEvent, warn });

/** The jobs on whole hosts. Undefined unless a service wants one and the run has all services. */
export function hostJobsFor({ configs, broken, services }: Selection): HostJobs | undefined {
  const hasAll = broken === 0 && services.length === configs.flatMap((one) => one.services).length;
  return hasAll ? hostJobsOf(services) : undefined;
}
