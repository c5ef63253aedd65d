/**
 * Adds up the events of one run of one service, for metrics and alerts.
 *
 * @module
 */
import { type NamedChange, nameIn } from "../model/change.ts";
import { type Event, type Failure, outageAfter, type Outcome } from "../model/event.ts";
import type { Quorum } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Protection } from "../model/protection.ts";

/** A lost quorum. Times are ISO 8601 in UTC. */
export interface Outage {
  /** When Quorate noticed it. */
  readonly since: string;
  /** When Quorate first saw the quorum again. Left out: it is still lost. */
  readonly until?: string;
}

export interface Account {
  readonly service: string;
  readonly run: string;
  /** ISO 8601 in UTC: of the newest event. */
  readonly time: string;
  /** What was begun to be changed, in its order. */
  readonly changes: readonly NamedChange[];
  /** Those that were completed: of the others some were refused halfway, or turned out to be another manager's work. */
  readonly done: readonly NamedChange[];
  /** Of the end of the run; a lost quorum's is among them. */
  readonly refusals: readonly Refusal[];
  readonly failure?: Failure & { readonly step: string };
  /** What the newest look saw. */
  readonly seen?: {
    readonly state: string;
    readonly quorum: Quorum;
    /** The members match the config. */
    readonly isInSync?: true;
    readonly maintenance?: number;
    readonly expiries?: Readonly<Record<string, Readonly<Record<string, number>>>>;
    readonly manageable: Readonly<Record<string, boolean>>;
    /** What needs a person although nothing has to be changed. */
    readonly troubles: readonly Refusal[];
    /** The quorum is lost, and this is no election. */
    readonly outage?: Refusal;
  };
  /** The reports of settings that a change has altered although its plan did not show that. */
  readonly unplanned?: readonly string[];
  /** The newest one that this run has seen. */
  readonly outage?: Outage;
  /** Since when every check of this run has found the quorum held. */
  readonly heldSince?: string | undefined;
  /** As they are after the run. Left out: it did not check the nodes. */
  readonly protections?: readonly Protection[];
  /** There once it has ended. */
  readonly end?: {
    readonly outcome: Outcome;
    readonly changed: number;
    readonly ms: number;
    readonly why?: string;
    /** The run continues. This is how it would end by its newest check. */
    readonly isInterim?: true;
  };
}

/** The account with one more event. */
export function add(before: Account | undefined, event: Event): Account {
  const { service, run, time } = event;
  const now: Account = { changes: [], done: [], refusals: [], ...before, service, run, time };
  switch (event.event) {
    case "observed": {
      const { state, quorum, manageable = {}, troubles = [], maintenance, expiries } = event;
      const outage = outageAfter(now.seen?.outage, event);
      const optional = {
        ...(event.case === "steady" && { isInSync: true as const }),
        ...(maintenance && { maintenance }),
        ...(expiries && { expiries }),
        ...(outage && { outage }),
      };
      const seen = { state, quorum, manageable, troubles, ...optional };
      if (state !== "held") return { ...outage ? withLoss(now) : now, seen, heldSince: undefined };
      const ended = now.outage && { outage: { until: time, ...now.outage } };
      return { ...now, seen, heldSince: now.heldSince ?? time, ...ended };
    }
    case "changeStarted":
      return { ...now, changes: [...now.changes, nameIn(event)] };
    case "changeDone":
      return { ...now, done: [...now.done, nameIn(event)] };
    case "warned":
      return event.unplanned ? { ...now, unplanned: [...now.unplanned ?? [], event.text] } : now;
    case "stepFailed":
      return { ...now, failure: { ...event.failure, step: event.step.id } };
    case "refused":
      return { ...now, refusals: event.refusals };
    case "quorumLost":
      return { ...withLoss(now), refusals: [event.refusal] };
    case "runEnded": {
      const { outcome, changed, ms, why } = event;
      return { ...now, end: { outcome, changed, ms, ...(why === undefined ? {} : { why }) } };
    }
    default:
      return now;
  }
}

const withLoss = (account: Account): Account =>
  account.outage !== undefined && account.outage.until === undefined
    ? account
    : { ...account, outage: { since: account.time } };

const REPAIRING =
  "nothing to do yet: Quorate is repairing this problem, and will send another alert with the result";

/** A run that continues, as if it had ended with its newest check. `cures`: it is about to end an alarm. */
export function interimOf(account: Account, cures?: "alarm"): Account {
  const { seen, failure: _, protections: __, ...rest } = account;
  const troubles = seen?.troubles.map((r) =>
    cures && r.reason?.kind === "refusesWrites" ? { ...r, unblock: REPAIRING } : r
  );
  const outcome = seen?.outage !== undefined ? "quorumLost" : cures ? "refused" : "unfinished";
  const unblock =
    "see `quorate status`. Quorate is still working on this, and will send another alert with the result";
  return {
    ...rest,
    ...seen && troubles && { seen: { ...seen, troubles } },
    // The end of the run reports the changes.
    changes: [],
    done: [],
    refusals: seen?.outage === undefined ? [] : [{ ...seen.outage, unblock }],
    end: { outcome, changed: 0, ms: 0, isInterim: true },
  };
}
