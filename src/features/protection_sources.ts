/**
 * What the state of the protections is derived from.
 *
 * @module
 */
import type { Config } from "../config/config.ts";
import type { ServiceRun } from "../engine/outside.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { Readiness } from "../model/problems/readiness.ts";

/** A service, and the config that it is in. */
export interface ProtectedRun extends ServiceRun {
  readonly configPath: string;
  /**
   * The state directory of this service's cluster. It differs from the manager's if another cluster already uses the
   * same service name.
   */
  readonly stateDir?: string;
  readonly config?: Pick<Config, "metrics" | "alerts" | "services">;
}

export interface Sources {
  /** The state directory. */
  readonly dir: string;
  readonly seen: Observation;
  /** The results of the readiness checks. Undefined if there are no current results. */
  readonly readiness: Readiness | undefined;
  /** The management node. Services that share a `localMachine` ask systemd only once. */
  readonly machine?: ManagementNode;
}

/** The management node. */
export interface ManagementNode {
  /** The root of the file system. Tests use a temporary folder instead of `/`. */
  readonly root: string;
  /** Runs a line of `sh`, and throws its error output if it fails. */
  sh(line: string): Promise<string>;
}
