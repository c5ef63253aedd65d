/**
 * What the shared steps have to know of a service: its unit, its process and its data directory.
 *
 * @module
 */

/** A service on one node. */
export interface ServiceLayout {
  readonly service: string;
  readonly unit: string;
  readonly dataDir: string;
  /** As `/proc/PID/comm` names it. */
  readonly process: string;
  /** As titles call it, where that is not the process's name. */
  readonly called?: string;
  /**
   * A shell function of the plugin: `DISKID DIR` prints `CLUSTER MEMBER` of the data that lies there, then `pristine`
   * where these are the ids of a package's default; returns 1 where there is no data, and 2 where it cannot tell, with
   * the reason on standard error. It returns 3 for data that is too damaged to say whose it is.
   */
  readonly diskId: string;
}
