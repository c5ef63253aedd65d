/**
 * The interface of unattended work. Each feature implements it in its `job.ts`, and `src/manager/jobs.ts` lists them. A
 * job decides from its record and from facts whether it is due, so it resumes after a crash. It imports its other
 * modules only when it is due.
 *
 * @module
 */
import type { Config } from "../config/config.ts";
import type { Clock, ServiceRun } from "../engine/outside.ts";
import type { ApplyResult } from "../engine/locks/run_lock.ts";
import type { Event, Happening } from "../model/runs/event.ts";
import type { Policy } from "../model/facts/observation.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Requester } from "./requester.ts";

/** Unattended work. A job implements a method for each stage of a pass in which it has something to do. */
export interface Job {
  /** The name of the task with which `plan` shows that the job is due. The loop of `apply` skips that task. */
  readonly plannedAs?: string;
  /** The job's problems, for scripts that read the event `observed`. Alerts come from the feature's protection instead. */
  problems?(run: ConfiguredRun): readonly Refusal[] | undefined;
  /**
   * Work that precedes all changes of a service. Returns a function that applies the service including that work, or
   * undefined if there is no such work.
   */
  beforeChanges?(run: ConfiguredRun): Apply | undefined;
  /** Work at the end of each service's run. Returns `work`, wrapped so that it includes the job's work. */
  afterRun?(work: Work, pass: JobPass): Work;
  /** If set, `afterRun` also runs after an operator's command, such as `restart`. */
  readonly followsCommands?: true;
  /** Long-running work after all services have been applied. Returns an exit code. */
  afterPass?(pass: EndedPass): Promise<number>;
  /** Work on whole hosts, which needs all services of the configs. */
  readonly onHosts?: {
    isWanted(policy: Policy): boolean;
    /** Does the work on the hosts, and returns an exit code. */
    run(pass: HostPass): Promise<number>;
  };
}

/** A service, and the config file that it is in. */
export interface ConfiguredRun extends ServiceRun {
  readonly configPath: string;
  readonly config?: Config;
  /**
   * The state directory of this service's cluster. It differs from the manager's if another cluster already uses the
   * same service name.
   */
  readonly stateDir?: string;
  /** The run's id in its events, once a manager has started the run. */
  readonly id?: string;
}

/** The work of a pass on one service. It emits the end of its run, and returns the exit code. */
export type Work = (run: ConfiguredRun, emit: (happening: Happening) => void) => Promise<number>;

type Apply = (emit: (happening: Happening) => void, stop: AbortSignal) => Promise<ApplyResult>;

/** What the manager gives to every job. */
export interface JobPass {
  /** The state directory. */
  readonly dir: string;
  readonly version: string;
  /** The configs whose alerts and metrics are wanted. */
  readonly configs: readonly Config[];
  /** True if some config files have errors. The existing metrics of their services are then kept. */
  readonly torn: boolean;
  readonly clock: Clock;
  readonly stop: AbortSignal;
  warn(text: string): void;
}

export interface EndedPass extends JobPass {
  readonly runs: readonly ConfiguredRun[];
  /** The names of the services that held their quorum at their last check. */
  readonly serving: ReadonlySet<string>;
  /** The names of the services whose voters were all healthy at their last check. */
  readonly healthy: ReadonlySet<string>;
  /**
   * Does long-running work for one service at a time, and keeps repairing all services meanwhile. If the work changes
   * the text of `problems`, a final check sends the alerts. Returns the worst exit code.
   */
  besideRepairs(
    due: readonly ConfiguredRun[],
    work: (stop: AbortSignal) => Work,
    problems: () => string,
  ): Promise<number>;
}

export interface HostPass extends JobPass {
  /** Creates a requester whose requests send no alerts. `onEvent` gets their events, and `warn` their warnings. */
  requester(onEvent: (event: Event) => void, warn: (text: string) => void): Requester<ConfiguredRun>;
}
