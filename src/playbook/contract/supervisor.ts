/**
 * The supervisor contract: what starts, stops and fences the process of a service on a node. systemd is the default
 * (`src/supervisors/systemd`). A supervisor does no I/O: it supplies shell functions, and parses their output.
 *
 * @module
 */
import type { UnitFacts } from "../../model/facts/node.ts";
import type { Asks } from "./asks.ts";

/** The answers of `sv_check`, decoded. */
export interface UnitReading {
  readonly facts: UnitFacts;
  /** The unit's own name, if it is known. The config may have an alias. */
  readonly id: string | undefined;
  /** The supervisor has loaded the unit without a fence, so a fence on the disk has no effect yet. */
  readonly ignoresFence: boolean;
  /** How the process of a failed unit has exited, such as `exit code 2`. Default: unknown. */
  readonly exit?: string | undefined;
}

/** What a supervisor can do beyond starting, stopping and fencing a process. */
export interface SupervisorCapabilities {
  /** It defines `sv_guard`, `sv_has_guard`, `sv_unguard` and `sv_check_guard`, which keep a member without its data from starting. */
  readonly startGuard: boolean;
  /** It defines `sv_can_start`, its part of the restart preflight. */
  readonly restartPreflight: boolean;
  /** The service's unit is one of systemd, so the audit can ask systemd what happens after an exit and at boot. */
  readonly systemdUnit: boolean;
}

/** Runs the process of a service. `test/unit/supervisors/contract.ts` tests an implementation. */
export interface Supervisor {
  /** POSIX sh that defines the `sv_*` functions; `primitives.sh` and `queries.sh` in `src/supervisors/systemd` specify them. */
  readonly shell: string;
  readonly capabilities: SupervisorCapabilities;
  /** Functions that replace those of `shell` or of `src/node/shell`. Each can call the one that it replaces as `plain_NAME`. */
  readonly overrides?: string;
  /** The programs that these shell functions need on a node. */
  readonly programs: readonly string[];
  /** Where an operator finds the log of the service. Default: in the journal of its unit. */
  readonly logs?: string;
  /** The systemd unit of a supervisor that itself starts the process after every exit and boot. If omitted, it has none. */
  readonly ownUnit?: string;
  /** Parses the answers of `sv_check`. A missing answer must be read as unknown. */
  read(asks: Asks): UnitReading;
}
