/**
 * Waits for the turn of a run while another run holds the local lock, the lease or the node locks of its service.
 *
 * The run is simply started again. A run that yields has changed nothing, so each attempt is as safe as a new run.
 *
 * @module
 */
import type { Happening } from "../model/event.ts";
import type { Store } from "../model/store.ts";
import { type ApplyResult, LOCAL_HOLDER } from "./run_lock.ts";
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

type Attempt = (emit: (event: Happening) => void) => Promise<ApplyResult>;

/** Repeats `attempt` while it yields. Only the last attempt reports that it yielded, and how it ended. */
export async function inTurn(
  { outside: { clock, store } }: ServiceRun,
  patience: Patience,
  emit: (event: Happening) => void,
  stop: AbortSignal,
  attempt: Attempt,
): Promise<ApplyResult> {
  const startedAt = clock.now();
  while (true) {
    const { end, holder, hasChecked } = await attemptQuietly(store, attempt, emit);
    if (end.outcome !== "yielded") return end;
    const other = otherRunOf(store, holder, hasChecked);
    const waits = (): boolean => !stop.aborted && patience.waits(other, clock.now() - startedAt);
    if (waits()) {
      await clock.sleep(other.local ? POLL_MS.local : POLL_MS.remote, stop);
      if (waits()) continue;
    }
    const ms = clock.now() - startedAt;
    const why = patience.why(other, ms);
    emit({ event: "yielded", holder: other.holder });
    emit({ event: "runEnded", ...end, ms, ...(why === undefined ? {} : { why }) });
    return end;
  }
}

/** Makes one attempt. If it yields, the events of its end are not reported. */
async function attemptQuietly(
  store: Store,
  attempt: Attempt,
  emit: (event: Happening) => void,
): Promise<{ readonly end: ApplyResult; readonly holder: string; readonly hasChecked: boolean }> {
  let holder: string | undefined;
  let hasChecked = false;
  const end = await attempt((event) => {
    if (event.event === "observed") hasChecked = true;
    if (event.event === "changeStarted") store.announce?.(`${event.case} ${event.subject}`);
    if (event.event === "yielded") {
      holder = event.holder;
      return;
    }
    if (event.event === "runEnded") {
      if (event.outcome === "yielded") return;
      // The run had already changed something when it yielded, so it is not repeated.
      if (holder !== undefined) emit({ event: "yielded", holder });
    }
    emit(event);
  });
  return { end, holder: holder ?? LOCAL_HOLDER, hasChecked };
}

function otherRunOf(store: Store, holder: string, hasChecked: boolean): OtherRun {
  // The lease is taken before the check. So a run that yields after its check has met node locks, which only a change takes.
  if (holder !== LOCAL_HOLDER) return { local: false, holder, changing: hasChecked ? "members" : undefined };
  const note = store.holder?.();
  return { local: true, holder: note?.holder ?? holder, changing: note?.changing };
}
