/**
 * Sends alerts and writes metrics, during a run and after it. A failure here is a warning, and never changes the run's outcome.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Receivers } from "../config/alerts.ts";
import type { Config } from "../config/config.ts";
import { reasonOf } from "../state/state_error.ts";
import type { Event } from "../model/runs/event.ts";
import type { Policy } from "../model/facts/observation.ts";
import { add, interimOf, type RunSummary } from "./run_summary.ts";
import { type AbandonedIncidents, endAbandoned } from "./abandoned_incidents.ts";
import type { AlertedRun } from "./due_alerts.ts";
import { sendInBatches, waitsForOthers } from "./batches.ts";
import { PATIENCE_MS, withLocks } from "./file_locks.ts";
import { whyWithheld } from "./heartbeat_alarm.ts";
import type { Alert, AlertChannel } from "./incident.ts";
import { updated } from "./metrics.ts";
import { updateMetricsFile } from "./metrics_file.ts";
import { type AlertRound, Outbox } from "./outbox.ts";
import type { SentRecord } from "./sent_format.ts";
import { openSentRecord } from "./sent_record.ts";
import type { Protection } from "../model/problems/protection.ts";
import { servicePaths } from "../state/paths.ts";

export interface Signals {
  onEvent(event: Event): void;
  /** The state of a service's protections after its run. */
  onProtections(service: string, protections: readonly Protection[]): void;
  /** Writes the newest check of a run that continues into the metrics. */
  interimMetrics(service: string): Promise<void>;
  /**
   * Returns a function that sends the alerts for the run's newest check as of now. `cures` is set if the run is about
   * to clear an alarm.
   */
  interimAlerts(service: string, cures?: "alarm"): () => Promise<void>;
  /** Sends the alerts of a run that has ended. */
  ended(service: string): Promise<void>;
  /** Writes the metrics of the runs that have ended, and sends the alerts that waited for other runs. Each is done only once. */
  flush(): Promise<void>;
  /** Call this when all runs have ended. */
  close(): Promise<void>;
}

interface SignalOptions {
  /** The state directory. */
  readonly dir: string;
  /** The state directory of a service's cluster. Defaults to `dir`. */
  readonly dirOf?: (service: string) => string;
  /**
   * The key that distinguishes a service's cluster from others with the same name. Undefined for the first such
   * cluster.
   */
  readonly clusterKeyOf?: (service: string) => string | undefined;
  /** The incidents of other clusters that end when this service's cluster serves. */
  readonly abandonedBy?: (service: string) => readonly AbandonedIncidents[];
  /**
   * The services that are unconfirmed copies. Their runs write no metrics, because the existing samples belong to the
   * original cluster.
   */
  readonly unconfirmedCopies?: ReadonlySet<string>;
  /** Receives, for each service, why it withholds the heartbeat. */
  readonly withheld?: Map<string, string | undefined>;
  readonly host: string;
  readonly version: string;
  readonly warn: (text: string) => void;
  /** True if some services could not be loaded. Their old metrics are kept, so that an alert on their age fires. */
  readonly torn: boolean;
  /** How long to wait for the lock of another process. */
  readonly patienceMs?: number;
}

/** The parts of a config that concern alerts and metrics. */
export interface Signalled extends Pick<Config, "metrics"> {
  readonly path?: string;
  readonly alerts?: Receivers;
  readonly services: readonly {
    readonly name: string;
    readonly policy: Pick<Policy, "alertAfterMs">;
  }[];
}

/** The alerts and metrics of these configs. Configs that name the same metrics file share it. */
export function signals(configs: readonly Signalled[], options: SignalOptions): Signals {
  const { dir, dirOf = () => dir, host, warn, torn, patienceMs = PATIENCE_MS } = options;
  const summaries = new Map<string, RunSummary>();
  const hasEnded = new Set<string>();
  const configured = new Map(
    configs.flatMap(({ path, alerts, services }) =>
      services.map(({ name, policy }) => [name, { config: path && resolve(path), alerts, policy }] as const)
    ),
  );
  /** Runs whose alerts are about the management node. They are sent as one message when all runs have ended. */
  const postponed: AlertedRun[] = [];
  const warnUnwritten = (what: string, error: unknown): void =>
    warn(`${what} could not be written: ${reasonOf(error)}`);

  /** Sends the alerts of these runs and returns true, unless `waits` postpones them. */
  async function notify(
    runs: readonly AlertedRun[],
    waits: (alerts: readonly Alert[]) => boolean,
  ): Promise<boolean> {
    using stack = new DisposableStack();
    const opened = runs.map((run) => {
      const { service } = run.summary;
      const lock = servicePaths(dir, service).alertsLock;
      return { run, outbox: stack.use(Outbox.at({ dir: dirOf(service), service, lock, patienceMs, host })) };
    });
    await Promise.all(opened.map(({ outbox }) => outbox.opened));
    if (waits(opened.flatMap(({ run, outbox }) => outbox.due(run)))) return false;
    const added = opened.map(({ run, outbox }) => ({
      outbox,
      ...outbox.add(run, (record) => store(run, record)),
    }));
    const channels = new Set(added.flatMap(({ round }) => [...round.turns.keys()]));
    await Promise.all([
      ...[...channels].map((channel) => sendTo(channel, added)),
      ...added.map(({ stored }) => stored),
    ]);
    return true;
  }

  /** Sends one receiver its alerts of these rounds. */
  async function sendTo(
    channel: AlertChannel,
    rounds: readonly { readonly outbox: Outbox; readonly round: AlertRound }[],
  ): Promise<void> {
    try {
      const due = await Promise.all(
        rounds.map(async (one) => ({ ...one, alerts: await one.outbox.turnOf(channel, one.round) })),
      );
      const deliveries = due.flatMap(({ alerts, round: { run: { receivers, summary } } }) =>
        alerts.map((alert) => ({ alert, receivers, clusterKey: options.clusterKeyOf?.(summary.service) }))
      );
      const errors = await sendInBatches(deliveries, dir, warn);
      for (const { outbox, round, alerts } of due) outbox.sent(channel, round, alerts, errors);
    } finally {
      // After a defect, later rounds must not wait for this turn.
      for (const { round } of rounds) round.turns.get(channel)?.end([]);
    }
  }

  async function store(run: AlertedRun, record: SentRecord): Promise<void> {
    const { service } = run.summary;
    options.withheld?.set(service, whyWithheld(record, run));
    const file = await openSentRecord(dirOf(service), service);
    await file.write({ ...record, config: configured.get(service)?.config }).catch((error) =>
      warnUnwritten(
        `which alerts of ${service} were sent (each run sends these alerts again until ${dir} can be written)`,
        error,
      )
    );
  }

  async function endIncidentsOfOthers(summary: RunSummary, receivers: Receivers): Promise<void> {
    const { service, seen } = summary;
    const sender = { dir, host, config: configured.get(service)?.config, receivers, warn };
    for (const abandoned of seen?.state === "held" ? options.abandonedBy?.(service) ?? [] : []) {
      const lock = servicePaths(dir, service).alertsLock;
      await withLocks([lock], patienceMs, () => endAbandoned(abandoned, summary, sender))
        .catch((error) => warnUnwritten(`the end of the incidents in ${abandoned.dir}`, error));
    }
  }

  /** Updates one metrics file with the runs that belong to it. */
  async function writeMetrics(textfile: string, runs: readonly RunSummary[]): Promise<void> {
    const sharing = configs.filter(({ metrics }) => metrics?.textfile === textfile);
    const names = new Set(sharing.flatMap(({ services }) => services.map(({ name }) => name)));
    const copies = names.intersection(options.unconfirmedCopies ?? new Set());
    const ownRuns = runs.filter(({ service }) => names.has(service) && !copies.has(service));
    if (copies.size > 0 && ownRuns.length === 0) return;
    // Keep the samples of other services if a config is broken or is a copy. The original's config may have services
    // that the copy's lacks.
    const keepsOthers = torn || copies.size > 0;
    await updateMetricsFile(
      textfile,
      (samples) => updated(samples, ownRuns, keepsOthers ? undefined : [...names]),
      options,
    );
  }

  async function finish(services: readonly string[]): Promise<void> {
    const finished = services.flatMap((name) => summaries.get(name) ?? []);
    const byName = Map.groupBy(postponed.splice(0), (one) => one.summary.service);
    for (const name of services) summaries.delete(name);
    const textfiles = new Set(configs.flatMap(({ metrics }) => metrics?.textfile ?? []));
    for (const textfile of textfiles) await writeMetrics(textfile, finished);
    // Use the order of the configs, whichever run ended first, because receivers identify an incident by its first
    // service name.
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
      const textfile = configs.find((config) => config.services.some(({ name }) => name === service))?.metrics
        ?.textfile;
      const summary = summaries.get(service);
      if (textfile === undefined || summary === undefined) return;
      // Leave out the run's end, so that the run is counted only once, by `close`.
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
        if (!await notify([one], waitsForOthers)) postponed.push(one);
        await endIncidentsOfOthers(summary, alerts);
      }
      hasEnded.add(service);
    },
    flush: () => finish([...hasEnded]),
    close: () => finish([...summaries.keys()]),
  };
}
