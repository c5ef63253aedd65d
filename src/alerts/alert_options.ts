/**
 * What decides the alerts of a run, apart from the run and its incidents.
 *
 * @module
 */
import type { AlertChannel, Audience } from "./incident.ts";
import type { MissedChanges } from "./undelivered.ts";

export interface AlertOptions extends Audience {
  /** The management node. */
  readonly host: string;
  /** How long a problem that may end without an operator must have lasted. */
  readonly alertAfterMs: number;
  /** Completed routine tasks send a change alert, too. */
  readonly tasks?: boolean | undefined;
  /** Changes of earlier runs whose alert has not arrived. */
  readonly missed?: MissedChanges | undefined;
  /** By channel: the fingerprint of the alert about an unfinished change. Later runs that continue it do not repeat the alert. */
  readonly begun?: Readonly<Partial<Record<AlertChannel, string>>> | undefined;
}
