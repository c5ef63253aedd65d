/**
 * Collects from the events of one simulated run what its judges and the operator need.
 *
 * @module
 */
import type { Happening } from "../model/runs/event.ts";
import type { Refusal } from "../model/problems/refusal.ts";

export class RunEvents {
  refusals: readonly Refusal[] = [];
  /** The newest change, such as "add:n4". A replacement counts as its addition. */
  change = "";
  /** The host on which a step has failed. */
  failedOn: string | undefined;
  /** By the number of the step: the nodes whose data a recovery has loaded in a test. */
  readonly #loaded: string[][] = [];
  /** The run has tried to undo a change of the members. */
  undone = false;
  /** A step has failed because its member made no progress. */
  stalled = false;
  /** A step has had an effect that it did not declare (S13). */
  isHalted = false;
  #hasFailed = false;

  /** `onFailure` is called at once, because a manager that is killed right after a failure may have recorded it. */
  constructor(readonly onFailure: (change: string) => void) {}

  /** The nodes whose data has loaded, in the order in which the message offers them. */
  get loaded(): readonly string[] {
    return this.#loaded.flat();
  }

  note(happening: Happening): void {
    switch (happening.event) {
      case "refused":
        this.refusals = happening.refusals;
        break;
      case "quorumLost":
        this.refusals = [happening.refusal];
        break;
      case "changeStarted":
        this.change = happening.case === "replace"
          ? `add:${happening.subject.split("→")[1]}`
          : `${happening.case}:${happening.subject}`;
        // A run may go on after a failed change, and fail at the next one too.
        this.#hasFailed = false;
        break;
      case "undone":
        // The undo of a start only stops the process. It does not remove the learner, so it does not count.
        this.undone ||= !happening.ok || !happening.step.startsWith("start-");
        break;
      case "stepDone":
        if (happening.step.id.startsWith("load:")) {
          this.#loaded[happening.step.index] = [happening.step.id.slice("load:".length)];
        }
        break;
      case "stepFailed":
        this.stalled ||= happening.failure.stalled === true;
        this.isHalted ||= happening.failure.cause === "undeclaredEffect";
        this.failedOn = happening.failure.on;
        this.#noteFailure();
        break;
      case "runEnded":
        if (happening.outcome === "failed") this.#noteFailure();
    }
  }

  #noteFailure(): void {
    if (!this.#hasFailed) this.onFailure(this.change);
    this.#hasFailed = true;
  }
}
