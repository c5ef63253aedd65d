/**
 * Adds up the events of one run of one service, for metrics and alerts.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import { type NamedChange, nameIn } from "../model/runs/change.ts";
import type { Diagnosis } from "../model/problems/diagnosis.ts";
import {
  ASSESSED,
  type Assessed,
  type Event,
  type Failure,
  outageAfter,
  type Outcome,
} from "../model/runs/event.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Protection, SpareUse } from "../model/problems/protection.ts";
import { type ServiceState, stateAtCheck } from "../model/problems/service_state.ts";
import { SEE_STATUS } from "../model/advice/usual_advice.ts";
import { isRecovery } from "../report/headline.ts";

/** A lost quorum. Times are ISO 8601 in UTC. */
export interface QuorumLoss {
  /** When Quorate noticed the loss. */
  readonly since: string;
  /** When Quorate first saw the quorum again. Omitted if it is still lost. */
  readonly until?: string;
}

export interface RunSummary {
  readonly service: string;
  readonly run: string;
  /** The time of the newest event; ISO 8601 in UTC. */
  readonly time: string;
  /** The changes that were started, in their order. */
  readonly changes: readonly NamedChange[];
  /** The changes that were completed. The others were refused halfway, failed, or were left to another manager. */
  readonly done: readonly NamedChange[];
  /** The refusals with which the run ended, including that of a lost quorum. */
  readonly refusals: readonly Refusal[];
  readonly failure?: Failure & { readonly step: string };
  /** The state in which the run has ended. Omitted if it continues, or it ended before it classified the service. */
  readonly assessed?: Assessed;
  /** The diagnoses of the members that are still unhealthy after the run. */
  readonly diagnoses?: readonly Diagnosis[];
  /** The result of the newest check. */
  readonly seen?: {
    readonly state: string;
    readonly quorum: Quorum;
    /** The members match the config. */
    readonly isInSync?: true;
    readonly maintenance?: number;
    readonly expiries?: Readonly<Record<string, Readonly<Record<string, number>>>>;
    readonly health?: Readonly<Record<string, boolean>>;
    readonly manageable: Readonly<Record<string, boolean>>;
    /** Problems that need an operator, although no change is due. */
    readonly troubles: readonly Refusal[];
    /** Set if the quorum is lost, and an election cannot explain that. */
    readonly outage?: Refusal;
  };
  /** The state of the service at the newest check. */
  readonly state?: ServiceState;
  /** True if a step has started since the newest check, so `state` may be outdated. */
  readonly isStateOutdated?: boolean;
  /** The reports of settings that a change has altered although its plan did not show that. */
  readonly unplanned?: readonly string[];
  /** The newest outage that this run has seen. */
  readonly outage?: QuorumLoss;
  /** Since when every check of this run has found the quorum held. */
  readonly heldSince?: string | undefined;
  /** The state of the protections after the run. Omitted if the run did not check the nodes. */
  readonly protections?: readonly Protection[];
  /** Present once the run has ended. */
  readonly end?: {
    readonly outcome: Outcome;
    readonly changed: number;
    readonly ms: number;
    readonly why?: string;
    /** Set if the run is still going on. The other fields then say how it would end, judging by its newest check. */
    readonly isInterim?: true;
  };
}

/** The summary with one more event. */
export function add(before: RunSummary | undefined, event: Event): RunSummary {
  const { service, run, time } = event;
  const summary: RunSummary = { changes: [], done: [], refusals: [], ...before, service, run, time };
  switch (event.event) {
    case "observed": {
      const { state, quorum, manageable = {}, troubles = [], maintenance, expiries, health } = event;
      const outage = outageAfter(summary.seen?.outage, event);
      const optional = {
        ...(event.case === "steady" && { isInSync: true as const }),
        ...(maintenance && { maintenance }),
        ...(health && { health }),
        ...(expiries && { expiries }),
        ...(outage && { outage }),
      };
      const seen = { state, quorum, manageable, troubles, ...optional };
      const checked = { seen, state: stateAtCheck(event), isStateOutdated: false };
      if (state !== "held") {
        return { ...outage ? withLoss(summary) : summary, ...checked, heldSince: undefined };
      }
      const ended = summary.outage && { outage: { until: time, ...summary.outage } };
      return { ...summary, ...checked, heldSince: summary.heldSince ?? time, ...ended };
    }
    case "changeStarted":
      return { ...summary, changes: [...summary.changes, nameIn(event)] };
    case "stepStarted":
      return { ...summary, isStateOutdated: true };
    case "changeDone":
      return { ...summary, done: [...summary.done, nameIn(event)] };
    case "warned":
      return event.unplanned ? { ...summary, unplanned: [...summary.unplanned ?? [], event.text] } : summary;
    case "stepFailed":
      return { ...summary, failure: { ...event.failure, step: event.step.id } };
    case "refused":
      return { ...summary, refusals: event.refusals };
    case "quorumLost":
      return { ...withLoss(summary), refusals: [event.refusal] };
    case "runEnded": {
      const { outcome, changed, ms, why, diagnoses, leaves, [ASSESSED]: assessed } = event;
      return {
        ...summary,
        ...diagnoses && { diagnoses },
        ...assessed && { assessed },
        ...leaves && { state: leaves, isStateOutdated: false },
        end: { outcome, changed, ms, ...(why === undefined ? {} : { why }) },
      };
    }
    default:
      return summary;
  }
}

const withLoss = (summary: RunSummary): RunSummary =>
  summary.outage !== undefined && summary.outage.until === undefined
    ? summary
    : { ...summary, outage: { since: summary.time } };

const REPAIRING = advise({
  nothing: "Quorate is repairing this problem, and will send another alert with the result",
});

/**
 * The summary of a running run, as if it had ended with its newest check. `cures` is set if the run is about to clear
 * an alarm.
 */
export function interimOf(summary: RunSummary, cures?: "alarm"): RunSummary {
  const { seen, failure: _failure, protections: _protections, ...rest } = summary;
  const troubles = seen?.troubles.map((problem) =>
    cures && problem.reason?.kind === "refusesWrites" ? { ...problem, unblock: REPAIRING } : problem
  );
  const outcomeWithQuorum = cures ? "refused" : "unfinished";
  const outcome = seen?.outage === undefined ? outcomeWithQuorum : "quorumLost";
  const unblock = advise(
    SEE_STATUS,
    ".",
    { note: "Quorate is still working on this, and will send another alert with the result" },
  );
  return {
    ...rest,
    ...seen && troubles && { seen: { ...seen, troubles } },
    // Leave out the changes, which are reported at the end of the run.
    changes: [],
    done: [],
    refusals: seen?.outage === undefined ? [] : [{ ...seen.outage, unblock }],
    end: { outcome, changed: 0, ms: 0, isInterim: true },
  };
}

/** Whether the run has ended with the service matching the config. */
export const matchesConfig = ({ end }: Pick<RunSummary, "end">): boolean =>
  end?.outcome === "steady" || end?.outcome === "converged";

/** Whether the run has failed only by a hook, which the protection `hooks` then reports in an incident of its own. */
export const failedByHook = ({ end, failure, protections = [] }: RunSummary): boolean =>
  end?.outcome === "failed" &&
  protections.some(({ name, problems }) =>
    name === "hooks" && problems?.some(({ subject }) => subject === failure?.hook)
  );

/** Whether this run has brought a lost cluster back. */
export const servesAgain = ({ done, end }: Pick<RunSummary, "done" | "end">): boolean =>
  done.some(isRecovery) && end?.outcome !== "quorumLost";

export const sparesIn = ({ protections }: RunSummary): SpareUse | undefined =>
  protections?.find(({ name }) => name === "spares")?.spares;

/** The spares that these changes have made members. */
export const joinsOfSpares = (summary: RunSummary, changes: RunSummary["changes"]): SpareUse["inUse"] =>
  sparesIn(summary)?.inUse.filter(({ spare }) =>
    changes.some((one) => JOINS.includes(one.case) && one.subject.split("→").at(-1) === spare)
  ) ?? [];

const JOINS = ["replace", "add"];
