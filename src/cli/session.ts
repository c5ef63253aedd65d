/**
 * What the commands that run passes have in common: their output, their signals and their manager.
 *
 * @module
 */
import type { Composed } from "../manager/compose.ts";
import { Manager } from "../manager/manager.ts";
import { type Cli, warningLine } from "./cli.ts";
import type { Configs, Selection } from "./config.ts";
import { stopSignals } from "./process/signals.ts";
import { type Reporter, reporter, type RunFlags } from "./reporter.ts";
import { VERSION } from "./version.ts";

interface Session extends Disposable {
  readonly report: Reporter;
  readonly stop: ReturnType<typeof stopSignals>;
}

/** Reports events and listens for signals until it is disposed. */
export function openSession(cli: Cli, flags: RunFlags): Session {
  const report = reporter(cli, flags);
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

/** Carries out `policy.reboot`. Undefined unless a service asks for it and the run has all services, which may share hosts. */
export function rebootsOf(
  { configs, broken, services }: Selection,
): ((manager: Manager, stop: AbortSignal) => Promise<number>) | undefined {
  const hasAll = broken === 0 && services.length === configs.flatMap((one) => one.services).length;
  if (!hasAll || services.every(({ service }) => service.policy.reboot === undefined)) return undefined;
  return async (manager, stop) => (await import("../features/maintenance/reboot_policy.ts")).rebootByPolicy(manager, stop);
}
