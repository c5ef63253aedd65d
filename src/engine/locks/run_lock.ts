/**
 * Wraps a run: takes the local lock and the service's lease first, and reports the result at the end.
 *
 * @module
 */
import { planOfRun } from "../../model/policy/approved_plan.ts";
import {
  ASSESSED,
  type Assessed,
  type Happening,
  type Outcome,
  type SideEffect,
} from "../../model/runs/event.ts";
import { type Lease, nodeLocksOnly } from "./lease.ts";
import type { ServiceRun } from "../outside.ts";
import { StateError } from "../../state/state_error.ts";
import { isUnconfirmedCopy } from "../../model/policy/unconfirmed_copy.ts";

export interface ApplyResult {
  readonly outcome: Outcome;
  /** Changes that were completed. */
  readonly changed: number;
  /** The planned work that the run has left for its time, as a clause. */
  readonly waiting?: string;
}

/** The result of a run. */
export interface End extends ApplyResult {
  readonly why?: string;
  readonly assessed?: Assessed | undefined;
  readonly sideEffects?: readonly SideEffect[];
}

/** The lease and the state of the local lock, which a run holds once it has begun. */
export interface Held {
  readonly lease: Lease;
  /** Why the state directory cannot be written. The run then checks the nodes, but changes nothing. */
  readonly unwritten: string | undefined;
}

/** The name that is reported as the holder if another process has the local lock. */
export const LOCAL_HOLDER = "another process on this host";

/** Runs `work` under the local lock and the lease. It yields if another run holds either. */
export async function begin(
  { outside, target }: ServiceRun,
  emit: (event: Happening) => void,
  work: (held: Held) => Promise<End>,
): Promise<ApplyResult> {
  const startedAt = outside.clock.now();
  const end = ({ outcome, changed, why, waiting, assessed, sideEffects = [] }: End): ApplyResult => {
    const ms = outside.clock.now() - startedAt;
    emit({
      event: "runEnded",
      outcome,
      changed,
      ms,
      ...why !== undefined && { why },
      ...waiting && { waiting },
      ...sideEffects.length > 0 && { sideEffects },
      ...assessed && { [ASSESSED]: assessed },
    });
    // What waits after the end of an approved plan, such as the members after a canary, is no part of this command.
    const isPlanFinished = assessed && planOfRun(assessed.seen, assessed.target)?.isFinished;
    return { outcome, changed, ...waiting && !isPlanFinished && { waiting } };
  };
  const yielded = (holder: string): ApplyResult => {
    emit({ event: "yielded", holder });
    return end({ outcome: "yielded", changed: 0 });
  };
  let unwritten: string | undefined;
  await using local = await outside.store.lock().catch((error) => {
    if (!(error instanceof StateError)) throw error;
    unwritten = error.message;
    return undefined;
  });
  if (local === undefined && unwritten === undefined) return yielded(LOCAL_HOLDER);
  // S33: a copied `lock:` still names the original's lease, and holding that would delay the original's repairs.
  const leases = isUnconfirmedCopy(target) ? undefined : outside.leases;
  const taken = await leases?.take() ?? { kind: "held", lease: nodeLocksOnly() };
  if (taken.kind === "busy") return yielded(taken.holder);
  if (taken.kind === "refused") {
    emit({ event: "refused", refusals: [taken.refusal] });
    return end({ outcome: "refused", changed: 0, why: taken.refusal.evidence });
  }
  await using lease = taken.lease;
  const { token, without } = lease;
  if (token !== undefined) emit({ event: "leased", token });
  if (without !== undefined) emit({ event: "leaseless", why: without });
  return end(await work({ lease, unwritten }));
}
