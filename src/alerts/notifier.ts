/**
 * Sends alerts and writes metrics, during a run and after it. A failure here is a warning, and never changes the run's outcome.
 *
 * @module
 */
import { dirname, join } from "node:path";
import type { Receivers } from "../config/alerts.ts";
import type { Config } from "../config/config.ts";
import { writeAside } from "../state/atomic_write.ts";
import { reasonOf } from "../state/state_error.ts";
import { fileNameOf } from "../state/store.ts";
import type { Event } from "../model/event.ts";
import type { Policy } from "../model/observation.ts";
import { type Account, add, interimOf } from "./run_summary.ts";
import { deliver } from "./delivery.ts";
import { isPager } from "./slack_pagerduty_alertmanager.ts";
import { after, CHANNELS, judge, type Owed, reminder } from "./incident.ts";
import { missedAfter } from "./undelivered.ts";
import { isWell, joined } from "./message.ts";
import { metricsText, samplesIn, updated } from "./metrics.ts";
import { recordAt, recordPath, type Told } from "./sent_record.ts";
import { outageAfter, withOutage, withoutProvisional, withProvisional } from "./outage.ts";
import { isOfManager } from "./problems.ts";
import { recordMetricsWrite } from "./metrics_failure.ts";
import { judgeProtections, withoutProtectionProblems } from "./protection_incidents.ts";
import type { Protection } from "../model/protection.ts";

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
  /** There are services that could not be read: what was measured of them stays, so that an alert on its age fires. */
  readonly torn: boolean;
  /** How long another process is waited for. */
  readonly patienceMs?: number;
}

/** People are told, and the run ends, whatever the other process does. */
const PATIENCE_MS = 5_000;
const RETRY_MS = 100;

/** A config, as far as it has to do with signals. */
export interface Signalled extends Pick<Config, "metrics"> {
  readonly alerts?: Receivers;
  readonly services: readonly {
    readonly name: string;
    readonly policy: Pick<Policy, "alertAfterMs">;
  }[];
}

/** A service whose run has ended, and who is told of it. */
interface Ended {
  readonly account: Account;
  readonly alerts: Receivers;
  readonly alertAfterMs: number;
}

interface Letter {
  readonly owed: Owed;
  readonly alerts: Receivers;
}
const isOutage = ({ message }: Owed): boolean => isOfManager(message.service, message.fingerprint);

/** Whether it is about the management node, and so about all its services. */
const isCommon = (owed: Owed): boolean =>
  isOutage(owed) || owed.message.protection === "metrics" || owed.message.protection === "scheduler";

/** A broken protection of the management node must not delay an alert about the service. */
const waitsForOthers = (owed: readonly Owed[]): boolean =>
  owed.some(isOutage) || (owed.length > 0 && owed.every(isCommon));

/** What these configs ask for, each for its own services; those that name the same file of metrics share it. */
export function signals(configs: readonly Signalled[], options: SignalOptions): Signals {
  const { dir, host, version, warn, torn, patienceMs = PATIENCE_MS } = options;
  /** One process at a time. Where there can be no lock, or not in time, a message twice is better than none. */
  async function locked(names: readonly string[], work: () => Promise<void>): Promise<void> {
    const files = await Promise.all(names.map((name) => lock(join(dir, "locks", name), patienceMs)));
    await work().finally(() => files.forEach((file) => file?.close()));
  }
  const accounts = new Map<string, Account>(), hasEnded = new Set<string>();
  const configured = new Map(
    configs.flatMap(({ alerts, services }) =>
      services.map(({ name, policy }) => [name, { alerts, policy }] as const)
    ),
  );
  /** Their trouble, or its end, is the management node's: told when all runs have ended, in one message. */
  const common: Ended[] = [];
  const unwritten = (what: string, error: unknown): void =>
    warn(`${what} could not be written: ${reasonOf(error)}`);

  /** Tells of these, unless one of the messages shall wait for the others; whether it did. */
  async function tell(ended: readonly Ended[], waits: (owed: readonly Owed[]) => boolean): Promise<boolean> {
    let told = false;
    await locked(ended.map((one) => `.alerts-${fileNameOf(one.account.service)}`), async () => {
      const judged = await Promise.all(ended.map(async ({ account: own, alerts, alertAfterMs }) => {
        const record = await recordAt(recordPath(dir, own.service));
        const { incident, outage, protections: open = {}, ...changes } = record.told;
        const account = withOutage(own, outage), before = withoutProvisional(incident, account, outage);
        const channels = CHANNELS.filter((channel) => alerts[channel] !== undefined);
        const asked = { channels, on: alerts.on, tasks: alerts.tasks, host, alertAfterMs, ...changes };
        const now = judge(before, account, asked);
        // Alertmanager forgets its alerts when it restarts, and expects clients to repeat them.
        const again = alerts.format === "alertmanager" ? reminder(now.incident, account, asked) : undefined;
        const isSent = now.owed.some((one) => one.channel === "webhook" && one.tells.length > 0);
        const ofProtections = judgeProtections(open, account, asked, now.owed);
        const repeated: readonly Owed[] = [
          ...again === undefined || isSent
            ? []
            : [{ channel: "webhook", message: again, tells: [] } as const],
          ...alerts.format === "alertmanager" ? ofProtections.reminders : [],
        ];
        return { ...now, ofProtections, repeated, account, alerts, record };
      }));
      const letters = judged.flatMap(({ ofProtections, repeated, alerts }) =>
        [...ofProtections.owed, ...repeated].map((one): Letter => ({ owed: one, alerts }))
      );
      if (waits(letters.map(({ owed }) => owed))) return;
      told = true;
      const errors = await send(letters);
      const done = new Set(letters.map((one) => one.owed).filter((one) => !errors.has(one)));
      for (const { account, record, incident, owed, ofProtections, repeated } of judged) {
        const sent = owed.filter((one) => done.has(one)), { outage } = record.told;
        const next = withProvisional(after(incident, owed, sent), account, outage);
        // The alert of a protection may have taken the place of one about changes.
        const withChanges = ofProtections.owed.slice(0, owed.length);
        const late = missedAfter(record.told.late ?? {}, account, withChanges, done);
        try {
          await record.keep({
            ...(next === undefined ? {} : { incident: next }),
            protections: ofProtections.after(done),
            late,
            outage: outageAfter(account, outage, owed, sent),
            ...begunAfter(record.told, account, done),
            ...unsentAfter(record.told, account, [...ofProtections.owed, ...repeated], errors),
          });
        } catch (error) {
          unwritten(
            `which alerts of ${account.service} were sent (each run sends these alerts again until ${dir} can be written)`,
            error,
          );
        }
      }
    });
    return told;
  }

  /** Sends these, and returns the error of each that did not arrive. */
  async function send(letters: readonly Letter[]): Promise<ReadonlyMap<Owed, string>> {
    const groups = Map.groupBy(
      letters,
      ({ owed, alerts }) =>
        // A change is told of its own service.
        isCommon(owed) && owed.message.changes.length === 0 &&
          !(owed.channel === "webhook" && isPager(alerts.format))
          ? JSON.stringify([owed.channel, alerts[owed.channel], owed.message.kind, owed.message.protection])
          : owed,
    );
    const failed = await Promise.all([...groups.values()].map(async (group) => {
      const [first, ...others] = group;
      if (first === undefined) return [];
      const { owed: { channel, message }, alerts } = first;
      const messages = joined([message, ...others.map((one) => one.owed.message)]);
      const trouble = await deliver(channel, alerts, messages, dir);
      if (trouble === undefined) return [];
      const names = group.map((one) => one.owed.message.service).join(", ");
      warn(`the ${message.kind} alert of ${names} was not sent: ${trouble}`);
      return group.map((one) => [one.owed, trouble] as const);
    }));
    return new Map(failed.flat());
  }

  /** Updates one file with those of these runs that belong to it. */
  async function writeMetrics(textfile: string, runs: readonly Account[]): Promise<void> {
    const names = configs.filter((c) => c.metrics?.textfile === textfile).flatMap((c) =>
      c.services.map((one) => one.name)
    );
    await locked([".metrics"], async () => {
      try {
        const text = await Deno.readTextFile(textfile).catch((error) => {
          if (error instanceof Deno.errors.NotFound) return "";
          throw error;
        });
        const named = new Set(names);
        const mine = runs.filter((account) => named.has(account.service));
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
    const finished = services.flatMap((name) => accounts.get(name) ?? []);
    const byName = Map.groupBy(common.splice(0), (one) => one.account.service);
    for (const name of services) accounts.delete(name);
    const textfiles = new Set(configs.flatMap(({ metrics }) => metrics?.textfile ?? []));
    for (const textfile of textfiles) await writeMetrics(textfile, finished);
    // In the order of the configs, whichever run ended first: receivers know an incident by the first name.
    const inOrder = [...configured.keys()].flatMap((name) => byName.get(name) ?? []);
    if (inOrder.length > 0) await tell(inOrder, () => false);
  }

  return {
    onEvent: (event) => void accounts.set(event.service, add(accounts.get(event.service), event)),
    onProtections(service, protections) {
      const account = accounts.get(service);
      if (account !== undefined) accounts.set(service, { ...account, protections });
    },
    async interimMetrics(service) {
      const textfile = configs.find((c) => c.services.some(({ name }) => name === service))?.metrics
        ?.textfile;
      const account = accounts.get(service);
      if (textfile === undefined || account === undefined) return;
      // `close` counts the run.
      const { end: _, ...unended } = account;
      await writeMetrics(textfile, [unended]);
    },
    interimAlerts(service, cures) {
      const account = accounts.get(service), { alerts, policy } = configured.get(service) ?? {};
      return async () => {
        if (alerts === undefined || policy === undefined || account === undefined) return;
        const interim = withoutProtectionProblems(interimOf(account, cures));
        await tell([{ account: interim, alerts, alertAfterMs: policy.alertAfterMs }], () => false);
      };
    },
    async ended(service) {
      const account = accounts.get(service);
      const { alerts, policy } = configured.get(service) ?? {};
      if (alerts !== undefined && policy !== undefined && account?.end !== undefined) {
        const one = {
          account: withoutProtectionProblems(account),
          alerts,
          alertAfterMs: policy.alertAfterMs,
        };
        if (!await tell([one], waitsForOthers)) common.push(one);
      }
      hasEnded.add(service);
    },
    flush: () => finish([...hasEnded]),
    close: () => finish([...accounts.keys()]),
  };
}

/** The alerts that are still not delivered, for `status`. */
function unsentAfter(
  { unsent: before = [] }: Told,
  { time, end }: Account,
  owed: readonly Owed[],
  errors: ReadonlyMap<Owed, string>,
): Pick<Told, "unsent"> {
  const unsent = CHANNELS.flatMap((channel) => {
    const former = before.find((one) => one.channel === channel);
    const own = owed.filter((one) => one.channel === channel);
    // Neither a run that left the service to another one nor one that continues has tried again.
    if (own.length === 0 && (end?.outcome === "yielded" || end?.isInterim)) return former ?? [];
    const [why] = own.flatMap((one) => errors.get(one) ?? []);
    return why === undefined ? [] : { channel, since: former?.since ?? time, why };
  });
  return unsent.length === 0 ? {} : { unsent };
}

/** Who has heard of a change that goes on, and of which. */
function begunAfter(
  { begun }: Told,
  account: Account,
  done: ReadonlySet<Owed>,
): Pick<Told, "begun"> {
  if (isWell(account)) return {};
  const told = [...done].filter(({ message }) =>
    message.service === account.service && message.kind === "change"
  );
  const all = {
    ...begun,
    ...Object.fromEntries(told.map(({ channel, message }) => [channel, message.fingerprint])),
  };
  return Object.keys(all).length === 0 ? {} : { begun: all };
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
    // The state directory cannot be written: who needs it says so.
    return undefined;
  }
}
