/**
 * Sends alerts and writes metrics, during a run and after it. A failure here is a warning, and never changes the run's outcome.
 *
 * @module
 */
import { dirname } from "node:path";
import type { Receivers } from "../config/alerts.ts";
import type { Config } from "../config/config.ts";
import { writeAside } from "../state/atomic_write.ts";
import { reasonOf } from "../state/state_error.ts";
import type { Event } from "../model/event.ts";
import type { Policy } from "../model/observation.ts";
import { add, interimOf, type RunSummary } from "./run_summary.ts";
import { deliver } from "./delivery.ts";
import { isPager } from "./slack_pagerduty_alertmanager.ts";
import { type AlertedRun, dueAlerts } from "./due_alerts.ts";
import type { Alert } from "./incident.ts";
import { joined } from "./message.ts";
import { metricsText, samplesIn, updated } from "./metrics.ts";
import { openSentRecord } from "./sent_record.ts";
import { isOfManager } from "./problems.ts";
import { recordMetricsWrite } from "./metrics_failure.ts";
import type { Protection } from "../model/protection.ts";
import { servicePaths, statePaths } from "../state/paths.ts";

export interface Signals {
  onEvent(event: Event): void;
  /** The state of a service's protections after its run. */
  onProtections(service: string, protections: readonly Protection[]): void;
  /** Writes the newest check of a run that continues into the metrics. */
  interimMetrics(service: string): Promise<void>;
  /** Returns the function that sends the alerts for the check that is the newest now. `cures`: the run is about to end an alarm. */
  interimAlerts(service: string, cures?: "alarm"): () => Promise<void>;
  /** Sends the alerts of a run that has ended. */
  ended(service: string): Promise<void>;
  /** Writes the metrics of the runs that have ended, and sends the alerts that waited for other runs. Each is done only once. */
  flush(): Promise<void>;
  /** All runs have ended. */
  close(): Promise<void>;
}

interface SignalOptions {
  /** The state directory. */
  readonly dir: string;
  readonly host: string;
  readonly version: string;
  readonly warn: (text: string) => void;
  /** Some services could not be loaded. Their metrics stay, so that an alert on their age fires. */
  readonly torn: boolean;
  /** How long to wait for the lock of another process. */
  readonly patienceMs?: number;
}

/** After this time the alerts are sent without the lock, so that a frozen process cannot suppress them. */
const PATIENCE_MS = 5_000;
const RETRY_MS = 100;

/** The parts of a config that concern alerts and metrics. */
export interface Signalled extends Pick<Config, "metrics"> {
  readonly alerts?: Receivers;
  readonly services: readonly {
    readonly name: string;
    readonly policy: Pick<Policy, "alertAfterMs">;
  }[];
}

interface Delivery {
  readonly alert: Alert;
  readonly receivers: Receivers;
}

const isManagerProblem = ({ message }: Alert): boolean => isOfManager(message.service, message.fingerprint);

/** Whether it is about the management node, and so about all its services. */
const isCommon = (alert: Alert): boolean =>
  isManagerProblem(alert) || alert.message.protection === "metrics" ||
  alert.message.protection === "scheduler";

/** A broken protection of the management node must not delay an alert about the service. */
const waitsForOthers = (alerts: readonly Alert[]): boolean =>
  alerts.some(isManagerProblem) || (alerts.length > 0 && alerts.every(isCommon));

/** The alerts and metrics of these configs. Configs that name the same metrics file share it. */
export function signals(configs: readonly Signalled[], options: SignalOptions): Signals {
  const { dir, host, version, warn, torn, patienceMs = PATIENCE_MS } = options;
  /** One process at a time. If a lock is not available in time, a duplicate alert is better than none. */
  async function locked(paths: readonly string[], work: () => Promise<void>): Promise<void> {
    const files = await Promise.all(paths.map((path) => lock(path, patienceMs)));
    await work().finally(() => files.forEach((file) => file?.close()));
  }
  const summaries = new Map<string, RunSummary>();
  const hasEnded = new Set<string>();
  const configured = new Map(
    configs.flatMap(({ alerts, services }) =>
      services.map(({ name, policy }) => [name, { alerts, policy }] as const)
    ),
  );
  /** Runs whose alerts are about the management node. They are sent as one message when all runs have ended. */
  const common: AlertedRun[] = [];
  const unwritten = (what: string, error: unknown): void =>
    warn(`${what} could not be written: ${reasonOf(error)}`);

  /** Sends the alerts of these runs and returns true, unless `waits` postpones them. */
  async function notify(
    runs: readonly AlertedRun[],
    waits: (alerts: readonly Alert[]) => boolean,
  ): Promise<boolean> {
    let isSent = false;
    await locked(runs.map(({ summary }) => servicePaths(dir, summary.service).alertsLock), async () => {
      const decided = await Promise.all(runs.map(async (run) => {
        const file = await openSentRecord(dir, run.summary.service);
        return { ...run, ...dueAlerts(file.record, run, host), file };
      }));
      if (waits(decided.flatMap(({ alerts }) => alerts))) return;
      isSent = true;
      const errors = await send(
        decided.flatMap(({ alerts, receivers }) => alerts.map((alert) => ({ alert, receivers }))),
      );
      for (const { summary, file, recordAfter } of decided) {
        await file.write(recordAfter(errors)).catch((error) =>
          unwritten(
            `which alerts of ${summary.service} were sent (each run sends these alerts again until ${dir} can be written)`,
            error,
          )
        );
      }
    });
    return isSent;
  }

  /** Sends these, and returns the error of each that did not arrive. */
  async function send(deliveries: readonly Delivery[]): Promise<ReadonlyMap<Alert, string>> {
    const groups = Map.groupBy(
      deliveries,
      ({ alert, receivers }) =>
        // A change is reported for its own service.
        isCommon(alert) && alert.message.changes.length === 0 &&
          !(alert.channel === "webhook" && isPager(receivers.format))
          ? JSON.stringify([
            alert.channel,
            receivers[alert.channel],
            alert.message.kind,
            alert.message.protection,
          ])
          : alert,
    );
    const failed = await Promise.all([...groups.values()].map(async (group) => {
      const [first, ...others] = group;
      if (first === undefined) return [];
      const { alert: { channel, message }, receivers } = first;
      const messages = joined([message, ...others.map((one) => one.alert.message)]);
      const error = await deliver(channel, receivers, messages, dir);
      if (error === undefined) return [];
      const names = group.map((one) => one.alert.message.service).join(", ");
      warn(`the ${message.kind} alert of ${names} was not sent: ${error}`);
      return group.map((one) => [one.alert, error] as const);
    }));
    return new Map(failed.flat());
  }

  /** Updates one file with those of these runs that belong to it. */
  async function writeMetrics(textfile: string, runs: readonly RunSummary[]): Promise<void> {
    const names = configs.filter((c) => c.metrics?.textfile === textfile).flatMap((c) =>
      c.services.map((one) => one.name)
    );
    await locked([statePaths(dir).metricsLock], async () => {
      try {
        const text = await Deno.readTextFile(textfile).catch((error) => {
          if (error instanceof Deno.errors.NotFound) return "";
          throw error;
        });
        const named = new Set(names);
        const mine = runs.filter((summary) => named.has(summary.service));
        // Read by another user.
        const before = samplesIn(text);
        const samples = updated(before, mine, torn ? undefined : names);
        await writeAside(textfile, metricsText(samples, version, textfile), 0o644);
        await recordMetricsWrite(dir, textfile, undefined);
      } catch (error) {
        unwritten(`the metrics ${textfile}`, error);
        const isMissing = error instanceof Deno.errors.NotFound;
        await recordMetricsWrite(dir, textfile, isMissing ? "its folder did not exist" : reasonOf(error));
      }
    });
  }

  async function finish(services: readonly string[]): Promise<void> {
    const finished = services.flatMap((name) => summaries.get(name) ?? []);
    const byName = Map.groupBy(common.splice(0), (one) => one.summary.service);
    for (const name of services) summaries.delete(name);
    const textfiles = new Set(configs.flatMap(({ metrics }) => metrics?.textfile ?? []));
    for (const textfile of textfiles) await writeMetrics(textfile, finished);
    // In the order of the configs, whichever run ended first: receivers know an incident by the first name.
    const inOrder = [...configured.keys()].flatMap((name) => byName.get(name) ?? []);
    if (inOrder.length > 0) await notify(inOrder, () => false);
  }

  return {
    onEvent: (event) => void summaries.set(event.service, add(summaries.get(event.service), event)),
    onProtections(service, protections) {
      const summary = summaries.get(service);
      if (summary !== undefined) summaries.set(service, { ...summary, protections });
    },
    async interimMetrics(service) {
      const textfile = configs.find((c) => c.services.some(({ name }) => name === service))?.metrics
        ?.textfile;
      const summary = summaries.get(service);
      if (textfile === undefined || summary === undefined) return;
      // `close` counts the run.
      const { end: _, ...unended } = summary;
      await writeMetrics(textfile, [unended]);
    },
    interimAlerts(service, cures) {
      const summary = summaries.get(service);
      const { alerts, policy } = configured.get(service) ?? {};
      return async () => {
        if (alerts === undefined || policy === undefined || summary === undefined) return;
        await notify([{
          summary: interimOf(summary, cures),
          receivers: alerts,
          alertAfterMs: policy.alertAfterMs,
        }], () => false);
      };
    },
    async ended(service) {
      const summary = summaries.get(service);
      const { alerts, policy } = configured.get(service) ?? {};
      if (alerts !== undefined && policy !== undefined && summary?.end !== undefined) {
        const one = { summary, receivers: alerts, alertAfterMs: policy.alertAfterMs };
        if (!await notify([one], waitsForOthers)) common.push(one);
      }
      hasEnded.add(service);
    },
    flush: () => finish([...hasEnded]),
    close: () => finish([...summaries.keys()]),
  };
}

async function lock(path: string, patienceMs: number): Promise<Deno.FsFile | undefined> {
  try {
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const file = await Deno.open(path, { write: true, create: true, mode: 0o600 });
    const began = performance.now();
    while (!await file.tryLock(true) && performance.now() - began < patienceMs) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    return file;
  } catch {
    // The run itself reports a state directory that cannot be written.
    return undefined;
  }
}
