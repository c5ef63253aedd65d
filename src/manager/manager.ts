/**
 * A manager runs passes over its services. Each pass has its own run id, facts, alerts and metrics, and its own bindings of
 * the plugins. Only the connections outlive it, so a process can run any number of passes.
 *
 * @module
 */
import { applyWithJobs, jobs } from "./jobs.ts";
import type { Config } from "../config/config.ts";
import { whyStopped } from "../engine/steps/step_context.ts";
import { type Event, type Happening, withAllPreconditions } from "../model/runs/event.ts";
import { exitCodeOf, worstExit } from "../model/problems/exit_codes.ts";
import type { Request } from "../model/runs/request.ts";
import { isUnconfirmedCopy } from "../model/policy/unconfirmed_copy.ts";
import { changeWatch } from "../state/file_stamp.ts";
import { messageOf, StateError } from "../state/state_error.ts";
import type { EndedPass, JobPass, Work } from "../features/job.ts";
import { besideRepairs, type Rounds } from "./beside_repairs.ts";
import { checksOf, clock, type Composed, type Composition } from "./compose.ts";
import { shuffled, sideBySide } from "./parallel.ts";
import { runLog } from "./run_log.ts";
import { whileRepairing } from "./while_repairing.ts";
import { withInterimSignals } from "./interim_signals.ts";
import { withFormerHosts } from "./former_hosts/mod.ts";
import { alertKeyOf, inOwnState, recordingCluster } from "./own_cluster.ts";
import { abandonedIncidents } from "./own_state/original.ts";

interface ManagerSettings extends Omit<JobPass, "clock" | "stop"> {
  onEvent(event: Event): void;
}

interface Pass {
  readonly stop: AbortSignal;
  readonly request?: Request | undefined;
  /** The maximum number of services that run at a time. Unlimited if omitted. */
  readonly parallel?: number | undefined;
  /** The names of the services to run. All services if omitted. */
  readonly only?: ReadonlySet<string> | undefined;
  /**
   * The services that get their own node checks, because a shared check ends only when its slowest service has
   * answered.
   */
  readonly apart?: ReadonlySet<string> | undefined;
  /** If set, the services that have finished are applied again while a slow service is still running. */
  readonly repairsMeanwhile?: boolean;
  /**
   * The history begins only with the run's first change. A `restore` that is refused may have used another cluster's
   * state directory.
   */
  readonly isTentative?: boolean;
  /** Called when the run of a service has ended. The next one need not wait for a receiver of its alerts. */
  onEnded?(service: string): void;
}

export class Manager {
  readonly #isOutdated: () => boolean;
  /** The services that last ran as unconfirmed copies. Their config may still have the original's metrics file and heartbeat. */
  readonly unconfirmedCopies = new Set<string>();
  /** By service: why it withholds the heartbeat, if it does. */
  readonly withheld = new Map<string, string | undefined>();

  constructor(readonly composed: Composed, readonly settings: ManagerSettings) {
    this.#isOutdated = changeWatch(filesOf(settings.configs));
  }

  /** Does the work for all services in parallel, and then runs the jobs that are due. Returns the worst exit code. */
  async pass(work: Work, pass: Pass): Promise<number> {
    const { configs } = this.settings;
    const { stop, parallel, only, apart } = pass;
    const runs = this.#runs(pass.request, only, apart);
    const serving = new Set<string>();
    const healthy = new Set<string>();
    // A pass without configs is an operator's command.
    const isCommand = configs.length === 0;
    const forJobs: JobPass = { ...this.settings, clock, stop };
    const withJobs: Work = (run, emit) => {
      const inOwnDir = { ...forJobs, dir: run.stateDir ?? forJobs.dir };
      return jobs.filter((job) => !isCommand || job.followsCommands)
        .reduce((all, job) => job.afterRun?.(all, inOwnDir) ?? all, work)(run, emit);
    };
    const notingHealth: Work = (run, emit) =>
      withJobs(run, (happening) => {
        if (happening.event === "observed") {
          const isHeld = happening.state === "held";
          serving[isHeld ? "add" : "delete"](run.service.name);
          healthy[isHeld && happening.quorum.healthy === happening.quorum.voters ? "add" : "delete"](
            run.service.name,
          );
        }
        emit(happening);
      });
    const moved = new Map<Composition, Composition>();
    const code = await this.#round(runs, notingHealth, pass, configs, moved);
    if (isCommand) return code;
    const rounds: Rounds = {
      stop,
      isOutdated: this.#isOutdated,
      quietly: (run, work) => this.#round([run], work, { stop }, []),
      repair: () => this.repair({ stop, parallel, only, apart }),
    };
    const ended: EndedPass = {
      ...forJobs,
      runs: runs.map((run) => moved.get(run) ?? run),
      serving,
      healthy,
      besideRepairs: (due, work, problems) => besideRepairs(due, work, problems, rounds),
    };
    const codes = [code];
    for (const job of jobs) codes.push(await job.afterPass?.(ended) ?? 0);
    return worstExit(codes);
  }

  /** Applies the services once more while other work of this process continues. It skips the jobs that follow a pass. */
  async repair(pass: Pass): Promise<void> {
    const { stop, only, apart } = pass;
    // Do nothing if the config has changed. Another run may have applied the new config, and the old one would revert
    // that.
    if (only?.size === 0 || this.#isOutdated()) return;
    const work: Work = async (run, emit) => exitCodeOf[(await applyWithJobs(run, emit, stop)).outcome];
    await this.#round(this.#runs(undefined, only, apart), work, pass, this.settings.configs);
  }

  #runs(request: Pass["request"], only: Pass["only"], apart: Pass["apart"]): readonly Composition[] {
    return this.composed.runs(request, only).map((run) =>
      apart?.has(run.service.name) ? withOwnChecks(run) : run
    );
  }

  /**
   * Runs the work once for each service. `configs` are the configs whose alerts and metrics are wanted. `moved` is
   * called with each run once it uses the state directory of its cluster.
   */
  async #round(
    runs: readonly Composition[],
    work: Work,
    { stop, parallel, onEnded, repairsMeanwhile, isTentative }: Pass,
    configs: readonly Config[],
    moved = new Map<Composition, Composition>(),
  ): Promise<number> {
    const { dir, version, torn, onEvent, warn } = this.settings;
    const id = crypto.randomUUID();
    const ownRuns = new Map<string, Composition>();
    const dirOf = (service: string): string => ownRuns.get(service)?.stateDir ?? dir;
    const keys = new Map<string, string | undefined>();
    const clusterKeyOf = (service: string): string | undefined => keys.get(service);
    const { unconfirmedCopies } = this;
    const options = {
      dir,
      dirOf,
      clusterKeyOf,
      abandonedBy: (service: string) => abandonedIncidents(ownRuns.get(service)?.origin),
      unconfirmedCopies,
      withheld: this.withheld,
      host: Deno.hostname(),
      version,
      warn,
      torn,
    };
    const notifier = configs.every((one) => one.alerts === undefined && one.metrics === undefined)
      ? undefined
      : (await import("../alerts/notifier.ts")).signals(configs, options);
    const recording = recordingCluster(work, clock.wall(), warn);
    const fullWork = notifier === undefined
      ? recording
      : (await import("./report_protections.ts")).withProtections(recording, dir, notifier.onProtections);

    const ended = new Set<string>();
    const repairEnded = async (): Promise<void> => {
      const only = new Set(ended);
      // Report the finished runs now. If that waited for the end of this round, their results would overwrite those of
      // the repair.
      await notifier?.flush();
      await this.repair({ stop, parallel, only });
    };
    const runOne = async (listed: Composition): Promise<number> => {
      const own = stop.aborted ? listed : await inOwnState(listed, true);
      moved.set(listed, own);
      const { name } = own.service;
      ownRuns.set(name, own);
      keys.set(name, alertKeyOf(own));
      if (isUnconfirmedCopy(own.target)) unconfirmedCopies.add(name);
      else unconfirmedCopies.delete(name);
      // An operator's command, such as `recover`, acts only on the hosts of the config. But an id covers the former hosts too.
      const isOnlyListed = configs.length === 0 && own.target.policy.planId === undefined;
      const run = isOnlyListed || stop.aborted ? own : await withFormerHosts(own, stop);
      const log = runLog(run, id, this.settings, isTentative);
      const alerts = notifier && withInterimSignals(notifier, clock);
      const report = (happening: Happening): Event => {
        const event = { time: new Date().toISOString(), run: id, service: run.service.name, ...happening };
        onEvent(withJobProblems(run, event));
        alerts?.onEvent(event);
        return event;
      };
      const emit = (happening: Happening): void => log.record(report(withAllPreconditions(happening)));
      emit(log.started());
      // Yield to the event loop, so that a deadline which has passed meanwhile can fire.
      await clock.sleep(0);
      if (stop.aborted) {
        // This run is reported, but not written to the journal, which a deadline that is too short would fill with such
        // runs.
        const why = `not begun: ${whyStopped(stop)}`;
        report({ event: "runEnded", outcome: "unfinished", changed: 0, ms: 0, why });
        return exitCodeOf.unfinished;
      }
      try {
        return await fullWork({ ...withoutPlannedJobs(log.run), id }, emit);
      } catch (error) {
        const why = error instanceof StateError ? error.message : `a defect: ${messageOf(error)}`;
        emit({ event: "runEnded", outcome: "failed", changed: 0, ms: 0, why });
        if (!(error instanceof StateError)) throw error;
        return exitCodeOf.failed;
      } finally {
        const sent = alerts?.ended(run.service.name);
        onEnded?.(run.service.name);
        await sent;
        ended.add(run.service.name);
      }
    };
    try {
      // A defect in one service must not interrupt a change of another.
      const all = sideBySide(shuffled(runs), parallel ?? runs.length, clock, runOne);
      const ends = await (repairsMeanwhile && runs.length > 1 ? whileRepairing(all, repairEnded, stop) : all);
      const broken = ends.find((end) => end.status === "rejected");
      if (broken !== undefined) throw broken.reason;
      return worstExit(ends.flatMap((end) => end.status === "fulfilled" ? [end.value] : []));
    } finally {
      await notifier?.close();
    }
  }
}

const withOwnChecks = (run: Composition): Composition => ({
  ...run,
  outside: { ...run.outside, checks: checksOf(run.outside.fleet) },
});

/** The configs and the files of their services. */
function filesOf(configs: readonly Config[]): readonly string[] {
  const services = configs.flatMap((one) => one.services);
  return [...configs, ...services.flatMap((s) => [s.own, s.playbook, s.brokenPlaybook])].flatMap((file) =>
    file?.path ?? []
  );
}

function withoutPlannedJobs(run: Composition): Composition {
  const { service } = run;
  const tasks = service.tasks?.filter(({ name }) => jobs.every((job) => job.plannedAs !== name));
  return tasks === undefined || tasks.length === service.tasks?.length
    ? run
    : { ...run, service: { ...service, tasks } };
}

function withJobProblems(run: Composition, event: Event): Event {
  if (event.event !== "observed") return event;
  const lists = jobs.map((job) => job.problems?.(run)).filter((list) => list !== undefined);
  return lists.length === 0 ? event : { ...event, troubles: [...event.troubles ?? [], ...lists.flat()] };
}
