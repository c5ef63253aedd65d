/**
 * The interface of unattended work. Each feature implements it in its `job.ts`, and `src/manager/jobs.ts` lists them. A job decides
 * from its record and from facts whether it is due, so it resumes after a crash. It imports its other modules only then.
 *
 * @module
 */
import type { Config } from "../config/config.ts";
import type { Clock, ServiceRun } from "../engine/outside.ts";
import type { ApplyResult } from "../engine/run_lock.ts";
import type { Event, Happening } from "../model/event.ts";
import type { Policy } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Requester } from "./requester.ts";

/** A job has a method for each point of a pass at which it works. */
export interface Job {
  /** The task by which `plan` shows that the job is due. Runs leave that task to the job. */
  readonly plannedAs?: string;
  /** Its problems, for scripts that read the event `observed`. Alerts come from the feature's protection instead. */
  problems?(run: ConfiguredRun): readonly Refusal[] | undefined;
  /** Work that precedes all changes of a service. Returns what applies the service with that work; undefined if there is none. */
  beforeChanges?(run: ConfiguredRun): Apply | undefined;
  /** Work at the end of each service's run. Returns the work of the run with it. */
  afterRun?(work: Work, pass: JobPass): Work;
  /** `afterRun` also follows an operator's command, such as `restart`. */
  readonly followsCommands?: true;
  /** Long work when all services have been applied. Returns an exit code. */
  afterPass?(pass: EndedPass): Promise<number>;
  /** Work on whole hosts, which needs all services of the configs. */
  readonly onHosts?: {
    isWanted(policy: Policy): boolean;
    /** Returns an exit code. */
    run(pass: HostPass): Promise<number>;
  };
}

/** A service, and the config file that it is in. */
export interface ConfiguredRun extends ServiceRun {
  readonly configPath: string;
  readonly config?: Config;
  /** The state directory of its cluster. It differs from the manager's for a further cluster with the same service name. */
  readonly stateDir?: string;
  /** The id in its events, once a manager has started it. */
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
  /** Some config files have errors, so the metrics of their services are kept. */
  readonly torn: boolean;
  readonly clock: Clock;
  readonly stop: AbortSignal;
  warn(text: string): void;
}

export interface EndedPass extends JobPass {
  readonly runs: readonly ConfiguredRun[];
  /** The names of the services that held their quorum at their last check. */
  readonly serving: ReadonlySet<string>;
  /** Those of them whose voters were all healthy. */
  readonly healthy: ReadonlySet<string>;
  /**
   * Does long work for one service after the other, and keeps repairing all services meanwhile. If the text of `problems` changes
   * with the work, a last check sends the alerts. Returns the worst exit code.
   */
  besideRepairs(
    due: readonly ConfiguredRun[],
    work: (stop: AbortSignal) => Work,
    problems: () => string,
  ): Promise<number>;
}

export interface HostPass extends JobPass {
  /** Its requests send no alerts. `onEvent` gets their events, and `warn` their warnings. */
  requester(onEvent: (event: Event) => void, warn: (text: string) => void): Requester<ConfiguredRun>;
}
