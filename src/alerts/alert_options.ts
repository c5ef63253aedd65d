/**
 * The settings and earlier results that decide the alerts of a run, apart from the run itself and its incidents.
 *
 * @module
 */
import type { AlertChannel, Audience } from "./incident.ts";
import type { MissedChanges } from "./undelivered.ts";

export interface AlertOptions extends Audience {
  /** The name of the management node. */
  readonly host: string;
  /** How long a problem that may clear without an operator must last before it is alerted. */
  readonly alertAfterMs: number;
  /** The channels that also get a change alert for completed routine tasks. */
  readonly tasks?: readonly AlertChannel[] | undefined;
  /** Changes of earlier runs whose alert has not arrived. */
  readonly missed?: MissedChanges | undefined;
  /**
   * By channel: the fingerprint of the alert that was sent about an unfinished change. Later runs that continue the
   * change do not repeat that alert.
   */
  readonly begun?: Readonly<Partial<Record<AlertChannel, string>>> | undefined;
}
