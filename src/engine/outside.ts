/**
 * The interfaces through which the engine uses nodes, time, randomness and files. The simulator implements them too.
 *
 * @module
 */
import type { FailedHooks } from "../model/failed_hook.ts";
import type { Fleet, Reply } from "../model/fleet.ts";
import type { BackupStatus } from "../model/backup_policy.ts";
import type { HostNode } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Disturbance } from "../model/stability.ts";
import type { Request } from "../model/request.ts";
import type { Acceptances } from "../model/risk.ts";
import type { Member, Observation, Target } from "../model/observation.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import type { Store } from "../model/store.ts";
import type { ExistingBackups } from "../model/existing_backups.ts";
import type { Clock } from "./clock.ts";
import type { Leases } from "./lease.ts";
import type { Checks } from "./facts/node_checks.ts";

export type { Clock };

/** Notes on the nodes that say when a manager last saw a member return. Neither method fails. */
export interface ReturnNotes {
  /** Notes on the node `on` that the member of `node` is no longer down. False if that has failed. */
  write(on: string, node: string): Promise<boolean>;
  /** The age of that note in milliseconds; infinite if there is none, and undefined if it cannot be read. */
  ageMs(on: string, node: string): Promise<number | undefined>;
}

export interface Outside {
  readonly fleet: Fleet;
  /** The node checks over that fleet, shared by all services of a run. */
  readonly checks: Checks;
  /** Runs a script on the management node itself, for steps that an operator adds there. */
  here(script: string, options: { readonly timeoutMs: number }): Promise<Reply>;
  readonly clock: Clock;
  /** Sleeps beside other work. Left out where each sleep advances the clock; then nothing is checked while a command runs. */
  readonly timer?: Clock["sleep"];
  readonly store: Store;
  /** The lease of this service, where several managers share it; left out: this is the only manager. */
  readonly leases?: Leases;
  readonly returns?: ReturnNotes;
  readonly failedHooks?: FailedHooks;
  /** Gives clients the addresses of these members, and returns why that failed. Left out: the config has no `publish:`. */
  publish?(members: readonly Member[]): Promise<string | undefined>;
  /** The size of the service's data on a node, for reports of progress. Undefined if it cannot be measured. */
  readonly dataBytes?: (node: string) => Promise<number | undefined>;
  /** The same for the snapshots and temporary copies that Quorate has on a node. */
  readonly copiedBytes?: (node: string) => Promise<number | undefined>;
  /** Searches the management node and the copy targets. Left out: there can be no backups. */
  existingBackups?(): Promise<ExistingBackups>;
  /** Runs lines of `ask` on a node, for questions about settings. Left out: the hosts are simulated, and have no answers. */
  ask?(service: Service, node: HostNode, text: string, timeoutMs: number): Promise<Asks | undefined>;
  /** Gets each observation that the loop decides by. */
  onObserved?(seen: Observation): void;
  /** Gets each check of all members, also those during a change. `outage`: the quorum is proven lost. It must not throw. */
  onChecked?(seen: Observation, outage: Refusal | undefined): void;
  /** Gets the elections and exits that were counted after the last check of a run. It must not throw. */
  onLateDisturbances?(added: readonly Disturbance[]): void;
  /** Gets what the other hosts have answered while a check waits for the `slow` ones. No decision may use it. */
  onSlowHosts?(seen: Observation, slow: readonly string[]): void;
  /** Shows the state of a cluster without a leader, while a report waits up to `limitMs` for an election. It must not reject. */
  onElectionWait?(run: ServiceRun, seen: Observation, limitMs: number): Promise<void>;
  /** A fresh one-time token: 128 random bits in hex. */
  token(): string;
  /** "host:pid", written into locks. */
  readonly holder: string;
}

/** One service of a config, with all that a run needs to manage it. */
export interface ServiceRun {
  readonly service: Service;
  readonly target: Target;
  readonly outside: Outside;
  readonly request?: Request | undefined;
  /** Only for a command with `--accept`. */
  readonly accepted?: Acceptances | undefined;
  /** The operator says that the clients have the addresses of the desired members. */
  readonly clientsUpdated?: boolean | undefined;
  /** The operator does not need the failed hooks any more. */
  readonly dismissesHooks?: boolean | undefined;
  /** The run adds the other members to the cluster that its `recover` or `restore` has started. */
  readonly afterRecovery?: true;
  /** With scheduled backups: reads their current state. */
  backupStatus?(): BackupStatus;
}
