/**
 * Lets each receiver get the alerts of a service at its own pace, so that one that hangs delays no other.
 *
 * A round is one occasion for alerts, such as the end of a run. Each receiver goes through the rounds in order. What is
 * due for it depends on what it has accepted before, so the earlier rounds are replayed, which is pure. A round is
 * stored once all receivers have had their turn.
 *
 * @module
 */
import { receiversOf } from "../config/receivers.ts";
import { type AlertedRun, dueAlerts } from "./due_alerts.ts";
import { takeLock } from "./file_locks.ts";
import type { Alert, AlertChannel } from "./incident.ts";
import type { SentRecord } from "./sent_format.ts";
import { openSentRecord } from "./sent_record.ts";

/** One receiver's part of a round. */
class Turn {
  readonly ended = Promise.withResolvers<void>();
  /** The results in the order of the receiver's alerts. Undefined until the turn has ended. */
  results: readonly { readonly kind: string; readonly error: string | undefined }[] | undefined;

  end(results: NonNullable<Turn["results"]>): void {
    this.results ??= results;
    this.ended.resolve();
  }
}

export interface AlertRound {
  readonly run: AlertedRun;
  readonly turns: ReadonlyMap<AlertChannel, Turn>;
}

interface OutboxPlace {
  /** The state directory that has the record. */
  readonly dir: string;
  readonly service: string;
  readonly lock: string;
  readonly patienceMs: number;
  readonly host: string;
}

const NOT_TRIED = "the receiver was still busy with an earlier alert";

/** The outboxes in use. They are shared, because the passes of `watch` overlap while a receiver hangs. */
const inUse = new Map<string, Outbox>();

export class Outbox implements Disposable {
  /** Await this before any method. */
  readonly opened: Promise<void>;
  /** The record before the first of `#rounds`. */
  #record!: SentRecord;
  readonly #rounds: AlertRound[] = [];
  #stored: Promise<unknown> = Promise.resolve();
  #lock: Deno.FsFile | undefined;
  #users = 0;

  private constructor(readonly key: string, readonly place: OutboxPlace) {
    this.opened = this.#open();
  }

  /** The service's lock is held until the last user has disposed of the outbox. */
  static at(place: OutboxPlace): Outbox {
    const key = JSON.stringify([place.dir, place.service]);
    const outbox = inUse.get(key) ?? new Outbox(key, place);
    inUse.set(key, outbox);
    outbox.#users++;
    return outbox;
  }

  [Symbol.dispose](): void {
    if (--this.#users > 0) return;
    inUse.delete(this.key);
    this.#lock?.close();
  }

  async #open(): Promise<void> {
    const { dir, service, lock, patienceMs } = this.place;
    this.#lock = await takeLock(lock, patienceMs);
    this.#record = (await openSentRecord(dir, service)).record;
  }

  /** The alerts of a run after these rounds. An alert whose receiver has not answered yet counts as undelivered. */
  due(run: AlertedRun, earlier: readonly AlertRound[] = this.#rounds): readonly Alert[] {
    const record = earlier.reduce((before, round) => this.#after(before, round), this.#record);
    return dueAlerts(record, run, this.place.host).alerts;
  }

  /** Appends a round. `store` is called with its record when it and all earlier rounds have ended. */
  add(
    run: AlertedRun,
    store: (record: SentRecord) => Promise<void>,
  ): { readonly round: AlertRound; readonly stored: Promise<void> } {
    const round = { run, turns: new Map(receiversOf(run.receivers).map(({ name }) => [name, new Turn()])) };
    this.#rounds.push(round);
    const turns = [...round.turns.values()].map(({ ended }) => ended.promise);
    const stored = Promise.allSettled([this.#stored, ...turns]).then(() => {
      this.#rounds.shift();
      this.#record = this.#after(this.#record, round);
      return store(this.#record);
    });
    this.#stored = stored;
    return { round, stored };
  }

  /** Waits until the receiver is done with the earlier rounds, and returns its alerts of this one. */
  async turnOf(channel: AlertChannel, round: AlertRound): Promise<readonly Alert[]> {
    const earlier = (): readonly AlertRound[] => this.#rounds.slice(0, this.#rounds.indexOf(round));
    await Promise.all(earlier().map(({ turns }) => turns.get(channel)?.ended.promise));
    if (round.turns.get(channel)?.results !== undefined) return [];
    return this.due(round.run, earlier()).filter((alert) => alert.channel === channel);
  }

  /** Ends the receiver's turn. `errors` has the alerts that did not arrive. */
  sent(
    channel: AlertChannel,
    round: AlertRound,
    alerts: readonly Alert[],
    errors: ReadonlyMap<Alert, string>,
  ): void {
    round.turns.get(channel)?.end(
      alerts.map((alert) => ({ kind: alert.message.kind, error: errors.get(alert) })),
    );
    if (alerts.length === 0) return;
    // A receiver that has fallen behind continues with the newest round, which reports the changes that it has missed.
    for (const { turns } of this.#rounds.slice(0, -1)) turns.get(channel)?.end([]);
  }

  #after(before: SentRecord, { run, turns }: AlertRound): SentRecord {
    const { alerts, recordAfter } = dueAlerts(before, run, this.place.host);
    const errors = [...Map.groupBy(alerts, ({ channel }) => channel)].flatMap(([channel, own]) =>
      own.flatMap((alert, at) => {
        const result = turns.get(channel)?.results?.[at];
        const error = result?.kind === alert.message.kind ? result.error : NOT_TRIED;
        return error === undefined ? [] : [[alert, error] as const];
      })
    );
    return recordAfter(new Map(errors));
  }
}
