/**
 * The memory of one service during a run. A write that fails does not end the run, but forbids further changes.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Memory } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { StateError } from "../../state/state_error.ts";
import type { ServiceRun } from "../outside.ts";

export class RunMemory {
  now: Memory = { attempts: {} };

  /** `unwritten` is set if the state directory cannot be written, and gives the reason. */
  constructor(readonly store: ServiceRun["outside"]["store"], public unwritten: string | undefined) {}

  async read(): Promise<void> {
    this.now = await this.store.readMemory();
  }

  async write(memory: Memory): Promise<void> {
    if (memory === this.now) return;
    this.now = memory;
    try {
      await this.store.writeMemory(memory);
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      this.unwritten = error.message;
    }
  }

  /** Why a change could not be recorded now. */
  async obstacle(): Promise<string | undefined> {
    return this.unwritten ?? await this.store.trouble();
  }
}

/**
 * The refusal if the state directory cannot be written. Quorate makes no change that it cannot record, because neither
 * the next run nor an operator would know what was tried.
 */
export const cannotRecord = (evidence: string): Refusal => ({
  rule: "state",
  evidence,
  unblock: advise(
    { free: "some space", in: "the state directory" },
    ",",
    { make: ["it", "writable"] },
    "or",
    { choose: "another one", with: "--state" },
    ".",
    { note: "Quorate checks the nodes meanwhile, but changes nothing" },
  ),
  reason: { kind: "notWritable" },
});
