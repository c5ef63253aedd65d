/**
 * The interfaces through which the engine uses nodes, time, randomness and files. The simulator implements them too.
 *
 * @module
 */
import type { FailedHooks } from "../model/runs/failed_hook.ts";
import type { Fleet, Reply } from "../model/io/fleet.ts";
import type { BackupStatus } from "../model/policy/backup_policy.ts";
import type { PauseRecord } from "../model/policy/pause.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Disturbance } from "../model/facts/stability.ts";
import type { Request } from "../model/runs/request.ts";
import type { Acceptances } from "../model/problems/risk.ts";
import type { Member, Observation, Target } from "../model/facts/observation.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import type { Store } from "../model/io/store.ts";
import type { ExistingBackups } from "../model/history/existing_backups.ts";
import type { StoredBackups } from "../model/history/stored_backups.ts";
import type { Clock } from "./clock.ts";
import type { Leases } from "./locks/lease.ts";
import type { Checks } from "./view/node_checks.ts";

export type { Clock };

/** Files on the nodes that record when a manager last saw a member come back after downtime. Neither method throws. */
export interface ReturnNotes {
  /** Records on the node `on` that the member of `node` is no longer down. Returns false if the write has failed. */
  write(on: string, node: string): Promise<boolean>;
  /**
   * The age of the note about `node` on the node `on`, in milliseconds. Infinite if there is no note, and undefined if
   * it cannot be read.
   */
  ageMs(on: string, node: string): Promise<number | undefined>;
}

/** The copies of the record of an operator's pauses. No method throws: a failed write returns its error. */
export interface PauseCopies {
  /** The text in the state directory. Undefined if there is none, and empty if it cannot be read. */
  read(): string | undefined;
  /**
   * Replaces the record in the state directory, with no other write in between. `change` gets undefined for a damaged
   * record, and returns undefined to leave it.
   */
  update(change: (stored: PauseRecord | undefined) => PauseRecord | undefined): Promise<string | undefined>;
  /** Replaces the mark on a node, unless it is no longer the text that was `checked`. */
  replaceOn(node: string, checked: string | undefined, record: PauseRecord): Promise<string | undefined>;
}

export interface Outside {
  readonly fleet: Fleet;
  /** The node checks that use `fleet`. All services of a run share them. */
  readonly checks: Checks;
  /** Runs a script on the management node itself, for steps that an operator adds there. */
  here(script: string, options: { readonly timeoutMs: number }): Promise<Reply>;
  readonly clock: Clock;
  /**
   * Sleeps in the background while other work continues. A simulated clock that advances with each sleep omits it, and
   * then no checks run during a command.
   */
  readonly timer?: Clock["sleep"];
  readonly store: Store;
  /** The lease of this service, if several managers share the service. Omitted if this is the only manager. */
  readonly leases?: Leases;
  readonly returns?: ReturnNotes;
  readonly pauses?: PauseCopies;
  readonly failedHooks?: FailedHooks;
  /**
   * Publishes the addresses of these members for clients, and returns the error if that fails. `onChange` is called
   * when it has written a file, or starts a command. Omitted if the config has no `publish:`.
   */
  publish?(members: readonly Member[], onChange?: () => void): Promise<string | undefined>;
  /** The size of the service's data on a node, for reports of progress. Undefined if it cannot be measured. */
  readonly dataBytes?: (node: string) => Promise<number | undefined>;
  /** The size of the snapshots and temporary copies that Quorate has on a node. Undefined if it cannot be measured. */
  readonly copiedBytes?: (node: string) => Promise<number | undefined>;
  /** Searches the management node and the copy targets for backups. Omitted if there can be no backups. */
  existingBackups?(): Promise<ExistingBackups>;
  /** The backups among which `restore` chooses by default. Omitted if there can be no backups. */
  ownBackups?(seen: Observation | undefined, limitMs: number, only?: "local"): Promise<StoredBackups>;
  /** Runs `ask` lines (shell queries) about settings on a node. The simulator omits it. */
  ask?(service: Service, node: HostNode, text: string, timeoutMs: number): Promise<Asks | undefined>;
  /** Called with each observation on which the loop bases a decision. */
  onObserved?(seen: Observation): void;
  /** The loop awaits this after each check, before it stores anything from that check. */
  beforeStoring?(seen: Observation): Promise<void>;
  /**
   * Called after each check of all members, even during a change. `outage` is set if the quorum is proven lost. It must
   * not throw.
   */
  onChecked?(seen: Observation, outage: Refusal | undefined): void;
  /** Called with the elections and exits that were counted after the last check of a run. It must not throw. */
  onLateDisturbances?(added: readonly Disturbance[]): void;
  /**
   * Called with the answers so far, while a check still waits for the `slow` hosts. No decision may use this partial
   * observation.
   */
  onSlowHosts?(seen: Observation, slow: readonly string[]): void;
  /** Shows the state of a cluster without a leader, while a report waits up to `limitMs` for an election. It must not reject. */
  onElectionWait?(run: ServiceRun, seen: Observation, limitMs: number): Promise<void>;
  /** A fresh one-time token: 128 random bits in hex. */
  token(): string;
  /** Identifies this process in lock files, as "host:pid". */
  readonly holder: string;
  /**
   * Names the run for the logs of the nodes, as the journal does: its id, its user such as "alice@mgmt", and the change
   * that is in progress, such as "add n4".
   */
  describeRun?(): { readonly id?: string; readonly user: string; readonly change?: string | undefined };
}

/** One service of a config, with all that a run needs to manage it. */
export interface ServiceRun {
  readonly service: Service;
  readonly target: Target;
  readonly outside: Outside;
  readonly request?: Request | undefined;
  /** The risks that the operator has accepted. Only set for a command with `--accept`. */
  readonly accepted?: Acceptances | undefined;
  /** The operator says that the clients have the addresses of the desired members. */
  readonly clientsUpdated?: boolean | undefined;
  /** The operator has asked to forget the failed hooks instead of repeating them. */
  readonly dismissesHooks?: boolean | undefined;
  /** The run adds the other members to the cluster that its `recover` or `restore` has started. */
  readonly afterRecovery?: true;
  /** The run is a part of `recover` or `restore`, which a stated pause does not hold back. */
  readonly passesPause?: true;
  /** Reads the current state of the backups. Only set if the config schedules backups. */
  backupStatus?(): BackupStatus;
}
