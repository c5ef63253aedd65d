/**
 * What `apply` and `watch` report about the config itself: the files that do not load or look cut off, and the heartbeats of the others.
 *
 * @module
 */
import { resolve } from "node:path";
import type { LoadedFile } from "../alerts/config_incidents.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import { loadRefusal } from "../config/load_error.ts";
import { readableParts } from "../config/readable_parts.ts";
import { cutOffRefusalOf } from "../manager/accepted_config.ts";
import { clock } from "../manager/compose.ts";
import type { Manager } from "../manager/manager.ts";
import type { Event } from "../model/runs/event.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { type ServiceState, stateAtCheck } from "../model/problems/service_state.ts";
import { pathExists } from "../state/path_exists.ts";
import { statePaths } from "../state/paths.ts";
import type { ReadFile, ReadFiles } from "./config.ts";
import type { Reporter } from "./reporter.ts";
import { VERSION } from "./version.ts";

/** How long an alert about the config waits for the services' first check, because it begins with their state. */
const CHECK_MS = 15_000;

interface Options {
  readonly cwd: string;
  /** The state directory. */
  readonly dir: string;
  /** The metrics file of a config that names none. */
  readonly textfile?: string | undefined;
  warn(text: string): void;
}

export class ConfigSignals {
  readonly #states = new Map<string, ServiceState>();
  readonly #unchecked: Set<string>;
  readonly #allChecked = new AbortController();
  /** The heartbeat URLs of the files that do not load. */
  #withheld: Promise<readonly string[]> = Promise.resolve([]);

  /** `services` lists the services that are going to be checked. */
  constructor(readonly read: ReadFiles, services: readonly string[], readonly options: Options) {
    this.#unchecked = new Set(services);
    if (services.length === 0) this.#allChecked.abort();
  }

  onEvent(event: Event): void {
    if (event.event === "observed") this.#states.set(event.service, stateAtCheck(event));
    if (event.event === "observed" || event.event === "runEnded") this.#unchecked.delete(event.service);
    if (this.#unchecked.size === 0) this.#allChecked.abort();
  }

  /**
   * Opens and resolves the incidents of the files. Call it in parallel with the runs: it waits for their checks, or for
   * `ended`.
   */
  async report(ended?: AbortSignal): Promise<void> {
    await (this.#withheld = this.#report(ended));
  }

  async #report(ended: AbortSignal | undefined): Promise<readonly string[]> {
    const { cwd, dir, textfile, warn } = this.options;
    const files = this.read.files.map((file) => loadedFile(file, cwd, textfile));
    const hasDestination = files.some(({ alerts, metrics }) => (alerts ?? metrics) !== undefined);
    if (!hasDestination && !pathExists(statePaths(dir).configs)) return [];
    await clock.sleep(CHECK_MS, AbortSignal.any([this.#allChecked.signal, ...ended ? [ended] : []]));
    const { reportConfig } = await import("../alerts/config_notifier.ts");
    const occasion = {
      time: new Date().toISOString(),
      run: crypto.randomUUID(),
      host: Deno.hostname(),
      states: this.#states,
    };
    return await reportConfig(resolve(cwd, this.read.path), files, occasion, { dir, version: VERSION, warn });
  }

  /**
   * Requests the heartbeat of each config once, unless a file with the same URL does not load, or a service withholds it.
   * A failure is a warning.
   */
  async heartbeat(
    configs: readonly Config[],
    { unconfirmedCopies, withheld }: Pick<Manager, "unconfirmedCopies" | "withheld">,
  ): Promise<void> {
    // A copy of a cluster sends no heartbeat, because that would hide that the original's runs have stopped.
    const isManaged = ({ name, brokenPlaybook }: ServiceConfig): boolean =>
      brokenPlaybook === undefined && !unconfirmedCopies.has(name);
    const timeouts = new Map(
      configs.filter((config) => config.services.every(isManaged))
        .flatMap(({ alerts }) =>
          alerts?.heartbeat === undefined ? [] : [[alerts.heartbeat, alerts.timeoutMs]]
        ),
    );
    if (timeouts.size === 0) return;
    for (const url of await this.#withheld) timeouts.delete(url);
    for (const { alerts, services } of configs) {
      const [why] = services.flatMap(({ name }) => withheld.get(name) ?? []);
      if (why === undefined || !timeouts.delete(alerts?.heartbeat ?? "")) continue;
      this.options.warn(`the heartbeat is withheld, because ${why}`);
    }
    const { sendHeartbeat } = await import("../alerts/heartbeat.ts");
    const errors = await Promise.all([...timeouts].map(([url, timeoutMs]) => sendHeartbeat(url, timeoutMs)));
    for (const error of errors) if (error !== undefined) this.options.warn(error);
  }
}

/** A reporter whose events also go to `signals`. */
export const withSignals = (
  report: Reporter,
  signals: ConfigSignals,
): Pick<Reporter, "onEvent" | "warn"> => ({
  warn: report.warn,
  onEvent(event) {
    report.onEvent(event);
    signals.onEvent(event);
  },
});

/** The refusal for a config file that does not load. Undefined if the file has loaded. */
export function refusalOfFile({ errors: [error], checkable }: ReadFile): Refusal | undefined {
  return error && loadRefusal(checkable === undefined ? "the config" : "the playbook", error);
}

function loadedFile(file: ReadFile, cwd: string, textfile: string | undefined): LoadedFile {
  const config = file.config ?? file.checkable;
  const parts = config === undefined
    ? readableParts(file)
    : { services: config.services.map(({ name }) => name), alerts: config.alerts, metrics: config.metrics };
  const errors = file.errors.map((error) => ({ ...error, path: resolve(cwd, error.path) }));
  return {
    ...parts,
    metrics: parts.metrics ?? (textfile === undefined ? undefined : { textfile }),
    path: resolve(cwd, file.path),
    refusal: refusalOfFile({ ...file, errors }) ?? (config && cutOffRefusalOf(config)),
    isCheckable: file.checkable !== undefined,
  };
}
