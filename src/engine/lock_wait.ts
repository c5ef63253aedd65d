/**
 * Waits for the turn of a run while another run holds the local lock, the lease or the node locks of its service.
 *
 * The run is simply started again. A run that yields has changed nothing, so each attempt is as safe as a new run.
 *
 * @module
 */
import type { Happening } from "../model/event.ts";
import { type Applied, LOCAL_HOLDER } from "./run_lock.ts";
import type { ServiceRun } from "./outside.ts";

/** The run that is in the way. */
export interface OtherRun {
  /** "host:pid since TIME". */
  readonly holder: string;
  /** It holds the lock of this state directory. */
  readonly local: boolean;
  /** What it changes, such as "add n4"; "members" if that is not known. Undefined: it has only checked so far. */
  readonly changing: string | undefined;
}

/** How a run waits. */
export interface Patience {
  /** Whether to wait longer for this run. Asked before each further attempt. */
  waits(other: OtherRun, waitedMs: number): boolean;
  /** The result for a run that stops waiting, as one sentence. Undefined: it leaves the work to the other run. */
  why(other: OtherRun, waitedMs: number): string | undefined;
}

/** A check of a service with a dead host takes 10 s by default, and one that waits for an election 15 s more. */
export const CHECK_MS = 30_000;
/** An attempt at the local lock is one system call. Any other attempt connects to hosts. */
const POLL_MS = { local: 100, remote: 2_000 } as const;

/** "add n4, by mgmt:4242 since …" */
export const otherRunText = ({ holder, changing }: OtherRun): string =>
  changing === undefined ? holder : `${changing}, by ${holder}`;

/** Repeats `attempt` while it yields. Only the last attempt reports that it yielded, and how it ended. */
export async function inTurn(
  { outside: { clock, store } }: ServiceRun,
  patience: Patience,
  emit: (h: Happening) => void,
  stop: AbortSignal,
  attempt: (emit: (h: Happening) => void) => Promise<Applied>,
): Promise<Applied> {
  const began = clock.now();
  for (;;) {
    const seen: { checked: boolean; holder?: string } = { checked: false };
    const end = await attempt((h) => {
      if (h.event === "observed") seen.checked = true;
      if (h.event === "changeStarted") store.announce?.(`${h.case} ${h.subject}`);
      if (h.event === "yielded") seen.holder = h.holder;
      else if (h.event !== "runEnded") emit(h);
      else if (h.outcome !== "yielded") {
        if (seen.holder !== undefined) emit({ event: "yielded", holder: seen.holder });
        emit(h);
      }
    });
    if (end.outcome !== "yielded") return end;
    const { holder = LOCAL_HOLDER } = seen;
    const note = holder === LOCAL_HOLDER ? store.holder?.() : undefined;
    // The lease is taken before the check, and the node locks only for a change.
    const other: OtherRun = holder === LOCAL_HOLDER
      ? { local: true, holder: note?.holder ?? holder, changing: note?.changing }
      : { local: false, holder, changing: seen.checked ? "members" : undefined };
    const waits = (): boolean => !stop.aborted && patience.waits(other, clock.now() - began);
    if (waits()) {
      await clock.sleep(other.local ? POLL_MS.local : POLL_MS.remote, stop);
      if (waits()) continue;
    }
    const ms = clock.now() - began;
    const why = patience.why(other, ms);
    emit({ event: "yielded", holder: other.holder });
    emit({ event: "runEnded", ...end, ms, ...(why === undefined ? {} : { why }) });
    return end;
  }
}
