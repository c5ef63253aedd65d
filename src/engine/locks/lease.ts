/**
 * With several management nodes, only the one that holds the lease of a service works on it.
 *
 * A lease spreads the work, but safety does not depend on it. A process can freeze between checking its lease and
 * acting, so no lease can keep two managers from acting at once. The node locks do that (S20), because the shell that
 * holds a lock also runs the commands. Losing the lease stops a run before its next effect, but holding it permits
 * nothing.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";

/** The lease of one service, in a store that all managers share. */
export interface Leases {
  /** Takes the lease if it is free. It does not wait. */
  take(): Promise<LeaseReply>;
}

export type LeaseReply =
  | { readonly kind: "held"; readonly lease: Lease }
  /** Another manager has the lease. `holder` is "host:pid since …". */
  | { readonly kind: "busy"; readonly holder: string }
  /** The store does not answer. */
  | { readonly kind: "refused"; readonly refusal: Refusal };

/** Whether this manager still holds the lease. */
export type LeaseHold =
  | { readonly kind: "held" }
  /** The lease has expired, or another manager has taken it. */
  | { readonly kind: "lost"; readonly holder: string }
  /** The holder is unknown, so the run must not act (S24). */
  | { readonly kind: "refused"; readonly refusal: Refusal };

export interface Lease extends AsyncDisposable {
  /** A number that increases each time any manager takes the lease. Undefined if the run has only the node locks. */
  readonly token?: string | undefined;
  /** Why there is no token. */
  readonly without?: string | undefined;
  /** Asks the lease store whether this manager still holds the lease. Call it before each step that changes something. */
  holds(): Promise<LeaseHold>;
}

/** Stands in for the lease of a run that has none. The node locks alone keep it safe. */
export const nodeLocksOnly = (without?: string): Lease => ({
  without,
  holds: () => Promise.resolve({ kind: "held" }),
  [Symbol.asyncDispose]: () => Promise.resolve(),
});
