/**
 * Adds up the events of one run of one service, for metrics and alerts.
 *
 * @module
 */
import { type NamedChange, nameIn } from "../model/change.ts";
import type { Event, Failure, Outcome } from "../model/event.ts";
import type { Quorum } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Protection } from "../protections/protection.ts";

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
  };
  /** As they are after the run. Left out: it did not check the nodes. */
  readonly protections?: readonly Protection[];
  /** There once it has ended. */
  readonly end?: {
    readonly outcome: Outcome;
    readonly changed: number;
    readonly ms: number;
    readonly why?: string;
  };
}

/** The account with one more event. */
export function add(before: Account | undefined, event: Event): Account {
  const { service, run, time } = event;
  const now: Account = { changes: [], done: [], refusals: [], ...before, service, run, time };
  switch (event.event) {
    case "observed": {
      const { state, quorum, manageable = {}, troubles = [], maintenance, expiries } = event;
      const optional = {
        ...(event.case === "steady" && { isInSync: true as const }),
        ...(maintenance && { maintenance }),
        ...(expiries && { expiries }),
      };
      return { ...now, seen: { state, quorum, manageable, troubles, ...optional } };
    }
    case "changeStarted":
      return { ...now, changes: [...now.changes, nameIn(event)] };
    case "changeDone":
      return { ...now, done: [...now.done, nameIn(event)] };
    case "stepFailed":
      return { ...now, failure: { ...event.failure, step: event.step.id } };
    case "refused":
      return { ...now, refusals: event.refusals };
    case "quorumLost":
      return { ...now, refusals: [event.refusal] };
    case "runEnded": {
      const { outcome, changed, ms, why } = event;
      return { ...now, end: { outcome, changed, ms, ...(why === undefined ? {} : { why }) } };
    }
    default:
      return now;
  }
}
