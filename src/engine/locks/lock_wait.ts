/**
 * Makes a run wait while another run holds the local lock, the lease or the node locks of its service.
 *
 * The waiting run is simply started again. A run that yields has changed nothing, so each attempt is as safe as a new
 * run.
 *
 * @module
 */
import type { Happening } from "../../model/runs/event.ts";
import type { Store } from "../../model/io/store.ts";
import { type ApplyResult, LOCAL_HOLDER } from "./run_lock.ts";
import type { ServiceRun } from "../outside.ts";

/** The other run that holds a lock. */
export interface OtherRun {
  /** The process of the other run, as "host:pid since TIME". */
  readonly holder: string;
  /** True if the other run holds the local lock of this state directory. */
  readonly local: boolean;
  /**
   * What the other run is changing, such as "add n4", or "members" if that is unknown. Undefined if it has only checked
   * the nodes so far.
   */
  readonly changing: string | undefined;
}

/** Decides how long a run waits for another run. */
export interface Patience {
  /** Whether to keep waiting for the other run. It is called before each further attempt. */
  waits(other: OtherRun, waitedMs: number): boolean;
  /**
   * The failure message for a run that stops waiting, as one sentence. Undefined if it simply leaves the work to the
   * other run.
   */
  why(other: OtherRun, waitedMs: number): string | undefined | Promise<string | undefined>;
}

/**
 * How long another run may need just to check the nodes. With a dead host a check takes 10 s by default, and waiting
 * for an election adds 15 s.
 */
export const CHECK_MS = 30_000;
/** The pause between attempts. Trying the local lock is one system call, but trying the other locks connects to hosts. */
const POLL_MS = { local: 100, remote: 2_000 } as const;

/** Describes the other run, for example "add n4, by mgmt:4242 since …". */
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
    const why = await patience.why(other, ms);
    emit({ event: "yielded", holder: other.holder });
    emit({ event: "runEnded", ...end, ms, ...(why === undefined ? {} : { why }) });
    return end;
  }
}

/** Makes one attempt. If the attempt yields to another run, its final events are not reported. */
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
  // The lease is taken before the nodes are checked. So if this run yielded after its check, it met node locks, which
  // means that the other run is making a change.
  if (holder !== LOCAL_HOLDER) return { local: false, holder, changing: hasChecked ? "members" : undefined };
  const note = store.holder?.();
  return { local: true, holder: note?.holder ?? holder, changing: note?.changing };
}
