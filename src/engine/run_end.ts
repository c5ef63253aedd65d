/**
 * The ways in which a run ends early. Each reports its event, and returns the outcome.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import type { Verdict } from "../model/runs/change.ts";
import type { Happening } from "../model/runs/event.ts";
import type { Observation } from "../model/facts/observation.ts";
import { eachOf, type Refusal } from "../model/problems/refusal.ts";
import type { Lease } from "./locks/lease.ts";
import type { ServiceRun } from "./outside.ts";
import type { End } from "./locks/run_lock.ts";
import { whyStopped } from "./steps/step_context.ts";

export type Ending = Omit<End, "changed">;

/** What the loop does next: it checks the nodes again, or it ends. */
export type Next = "checkAgain" | Ending;

/** Changes that need no quorum and take their own locks, such as those of certificates. They come before any other. */
export interface Preparation {
  isDue(seen: Observation): boolean;
  /** Returns the end of the run if it cannot go on. */
  carryOut(seen: Observation): Promise<Ending | undefined>;
  /** The obstacles to these changes. They block no other change, but may be the cause of a refusal or of a lost quorum. */
  readonly refusals: readonly Refusal[];
}

export class RunEnd {
  /** A step has changed something, so an early end leaves the run unfinished. */
  hasActed = false;
  /**
   * Set if the newest check has found the quorum lost. The run then ends with that outcome, whatever else has stopped
   * it.
   */
  outage: Refusal | undefined;
  /** The refusals or the lost quorum that the run has reported as its end. */
  verdict: Verdict | undefined;

  constructor(
    readonly clock: ServiceRun["outside"]["clock"],
    readonly lease: Lease,
    readonly emit: (event: Happening) => void,
    readonly stop: AbortSignal,
    public deadlineAt: number,
    readonly preparation?: Preparation,
  ) {}

  /** Whether the run has to end: it was asked to stop, or its deadline has passed. */
  isDue(): boolean {
    return this.stop.aborted || this.clock.now() > this.deadlineAt;
  }

  interrupted(): Ending {
    return {
      outcome: "unfinished",
      why: this.stop.aborted ? whyStopped(this.stop) : "policy.deadline has passed",
    };
  }

  yielded(holder: string): Ending {
    this.emit({ event: "yielded", holder });
    return { outcome: this.hasActed ? "unfinished" : "yielded" };
  }

  async quorumLost(refusal: Refusal): Promise<Ending> {
    const other = await this.#takenOver();
    if (other !== undefined) return other;
    const cause = this.preparation?.refusals[0];
    const explained = cause && {
      evidence: `${refusal.evidence}; ${cause.evidence}`,
      unblock: advise(cause.unblock, "otherwise", refusal.unblock),
    };
    const reported: Refusal = { ...refusal, ...explained };
    const lost = refusal.reason?.kind === "quorumLost" ? refusal.reason.missing : [];
    this.verdict = { kind: "quorumLost", lost, refusal: reported };
    this.emit({ event: "quorumLost", refusal: reported });
    return { outcome: "quorumLost", why: refusal.evidence };
  }

  async refused(combined: readonly Refusal[]): Promise<Ending> {
    const refusals = combined.flatMap(eachOf);
    if (this.outage !== undefined) return await this.quorumLost(refusals[0] ?? this.outage);
    const other = await this.#takenOver();
    if (other !== undefined) return other;
    const reported = [...this.preparation?.refusals ?? [], ...refusals];
    this.verdict = { kind: "refused", refusals: reported };
    this.emit({ event: "refused", refusals: reported });
    return { outcome: this.hasActed ? "unfinished" : "refused", why: refusals[0]?.evidence ?? "" };
  }

  /** Another manager took the lease while this one was frozen. That manager sends the alert. */
  async #takenOver(): Promise<Ending | undefined> {
    const hold = await this.lease.holds();
    return hold.kind === "lost" ? this.yielded(hold.holder) : undefined;
  }
}
