/**
 * What the standard steps need to know about a service: its unit, its process and its data directory.
 *
 * @module
 */

/** A service on one node. */
export interface ServiceLayout {
  readonly service: string;
  readonly unit: string;
  readonly dataDir: string;
  /** The name of the process, as in `/proc/PID/comm`. */
  readonly process: string;
  /** The name of the service in step titles. Default: `process`. */
  readonly called?: string;
  /**
   * The name of a shell function of the plugin. `DISKID DIR` prints `CLUSTER MEMBER` for the data in DIR, followed by
   * `pristine` if these are the ids of a package's default data. It returns 1 if there is no data. It returns 2 if it cannot
   * decide, with the reason on standard error, and 3 if the data is too damaged to identify.
   */
  readonly diskId: string;
}
