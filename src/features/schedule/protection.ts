/**
 * Whether anything starts the next run: the systemd timer, cron, `watch`, or a scheduler of the operator's own.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import type { Outside } from "../../engine/outside.ts";
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { find, kindOf } from "./machine.ts";
import type { ManagementNode, ProtectedRun, Sources } from "../protection_sources.ts";
import { lastLogged, runsOf } from "./runs.ts";
import { askedIn, type SchedulerKind, type ScheduleSettings } from "./schedule.ts";
import { SERVICE, TIMER, WATCH } from "./systemd.ts";
import { type ObservedSchedule, observedScheduleOf } from "./unattended_runs.ts";
import { runningWatch } from "../../state/watch_presence.ts";
import {
  broken,
  notConfigured,
  type ProtectionState,
  spanText,
  working,
} from "../../model/problems/protection.ts";
import { servicePaths } from "../../state/paths.ts";
import { sameClusterDir } from "../../state/cluster_dirs.ts";

const SH_MS = 10_000;

/** Runs commands on the management node. Each result is cached, so create a new instance for each pass or command. */
export function localMachine(here: Outside["here"]): ManagementNode {
  const answers = new Map<string, Promise<string>>();
  const run = async (line: string): Promise<string> => {
    const reply = await here(line, { timeoutMs: SH_MS });
    if (reply.kind === "exited" && reply.code === 0) return new TextDecoder().decode(reply.stdout);
    throw new Error(
      reply.kind === "exited" ? new TextDecoder().decode(reply.stderr).trim() : `no answer: ${line}`,
    );
  };
  return {
    root: "",
    sh(line) {
      const answer = answers.get(line) ?? run(line);
      answers.set(line, answer);
      return answer;
    },
  };
}

export interface Installed {
  readonly kind: SchedulerKind;
  readonly asked: ScheduleSettings;
  /** The path of one of the scheduler's files. */
  readonly path: string;
}

/** The scheduler that applies this config, or the folder that it is in. `config` is absolute. */
export function installedFor(config: string, machine: ManagementNode): Installed | undefined {
  const installed = installedOn(machine);
  const applies = installed && [resolve(config), dirname(config)].includes(resolve(installed.asked.config));
  return applies ? installed : undefined;
}

/** The machine's scheduler, whichever config it applies. */
function installedOn(machine: ManagementNode): Installed | undefined {
  let found: ReturnType<typeof find>;
  try {
    found = find(machine, []);
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return undefined;
    throw error;
  }
  const kind = kindOf(found);
  const [file] = found.flatMap(({ ours, text, path }) => {
    const settings = ours && text !== undefined ? askedIn(text) : undefined;
    return settings === undefined ? [] : [{ asked: settings, path: `${machine.root}${path}` }];
  });
  return kind !== undefined && file !== undefined ? { kind, ...file } : undefined;
}

/** The display name, the unit and the `journalctl` arguments of each kind of scheduler. */
const KINDS: Readonly<
  Record<SchedulerKind, { readonly name: string; readonly unit: string; readonly log: string }>
> = {
  systemd: { name: TIMER, unit: TIMER, log: `-u ${SERVICE}` },
  cron: { name: "the cron daemon", unit: "cron", log: "-t quorate" },
  watch: { name: WATCH, unit: WATCH, log: `-u ${WATCH}` },
};

/** A run may exceed `policy.deadline` by this much before it is killed. */
const OVERRUN_MS = 900_000;

export async function schedulerState(run: ProtectedRun, sources: Sources): Promise<ProtectionState> {
  const { machine = localMachine(run.outside.here) } = sources;
  const state = await installedState(run, sources.dir, machine);
  const own = state.state === "working" ? undefined : ownScheduleOf(run, sources.dir);
  if (own === undefined) return state;
  const runs = `\`apply\` every ${spanText(own.everyMs)}`;
  if (own.isActive) {
    const dir = run.stateDir ?? sources.dir;
    return await workingUnlessOverdue(run, dir, `your own scheduler runs ${runs}`, own.everyMs, 0);
  }
  if (state.state !== "notConfigured") return state;
  // The operator may have removed that scheduler on purpose, so its end is not an incident.
  const age = spanText(run.outside.clock.wall() - own.lastStartMs);
  return notConfigured(`none: your own scheduler no longer runs ${runs}, last start ${age} ago`);
}

/** The schedule that the unattended runs of this service show. `dir` is the state directory. */
export const ownScheduleOf = (
  { configPath, target, outside }: ProtectedRun,
  dir: string,
): ObservedSchedule | undefined =>
  observedScheduleOf(dir, { config: resolve(configPath), service: target.service }, outside.clock.wall());

const stopped = (evidence: string, unblock: AdviceText): ProtectionState =>
  broken("nothing is checked or repaired", [{
    subject: "stopped",
    rule: "state",
    evidence,
    unblock,
    preconditions: [{ kind: "managerAccess", to: "timer" }],
  }]);

/**
 * The state of a scheduler that has been running since `sinceMs`. It is broken if no run checks the service. `dir` is the
 * state directory of the service's cluster, and `lastLog` quotes the scheduler's log.
 */
async function workingUnlessOverdue(
  run: ProtectedRun,
  dir: string,
  text: string,
  everyMs: number,
  sinceMs: number,
  lastLog?: () => Promise<string>,
): Promise<ProtectionState> {
  const { service, policy } = run.target;
  const nowMs = run.outside.clock.wall();
  // Each run writes to its service's lock file, so that file's modification time is the time of the last check.
  const checkedMs = writtenMs(servicePaths(dir, service).lock);
  const age = checkedMs === undefined ? "no check yet" : `last check ${spanText(nowMs - checkedMs)} ago`;
  const deadlineMs = Math.max(
    policy.deadlineMs,
    ...run.config?.services.map((s) => s.policy.deadlineMs) ?? [],
  );
  const isOverdue = nowMs - Math.max(checkedMs ?? 0, sinceMs) > 2 * everyMs + deadlineMs + OVERRUN_MS;
  if (!isOverdue) return working(`${text}, ${age}`);
  return stopped(
    `${text}, but no run checks ${service}: ${age}${await lastLog?.() ?? ""}`,
    advise({ run: "quorate validate" }, "and", { run: "quorate apply" }, { note: "they show the error" }),
  );
}

/** The state of `watch`, or of the scheduler that `schedule install` has set up. `ownDir` is this command's state directory. */
async function installedState(
  run: ProtectedRun,
  ownDir: string,
  machine: ManagementNode,
): Promise<ProtectionState> {
  const { service } = run.target;
  const installed = installedFor(resolve(run.configPath), machine);
  const root = installed === undefined ? ownDir : `${machine.root}${installed.asked.state}`;
  const dir = sameClusterDir(run.stateDir ?? root, service, root);
  const nowMs = run.outside.clock.wall();
  const watch = runningWatch(dir, service);
  if (watch !== undefined) {
    return await workingUnlessOverdue(run, dir, "watch running", watch.intervalMs, watch.sinceMs);
  }
  if (installed === undefined) {
    // A machine has one scheduler, so another installation would end the runs of that config.
    const other = installedOn(machine)?.asked.config;
    return notConfigured(
      other === undefined
        ? "none seen yet; a crontab line shows after its third run. Without one: `quorate schedule install`"
        : `none for this config (this machine's scheduler applies ${other})`,
    );
  }
  const { kind, asked: settings, path } = installed;
  const { name, unit, log } = KINDS[kind];
  if (kind === "systemd" && await isScheduledRun(machine)) return working(`${name} has started this run`);
  if ((await runsOf(machine, kind, settings, new Date(nowMs))).stopped) {
    return stopped(
      `${name} is not running${await lastLogged(machine, log)}`,
      advise({ shell: `systemctl start ${unit}` }),
    );
  }
  // Read the uptime through a shell, because the executable's Deno permissions do not cover /proc.
  const uptimeMs = 1000 * (Number.parseFloat(await machine.sh("cat /proc/uptime")) || Infinity);
  const sinceMs = Math.max(writtenMs(path) ?? 0, nowMs - uptimeMs);
  return await workingUnlessOverdue(
    run,
    dir,
    `${kind === "systemd" ? "timer" : kind} running`,
    settings.everyMs,
    sinceMs,
    () => lastLogged(machine, log),
  );
}

/** Whether the timer has started this process. If so, no call of `systemctl` is needed to know that it works. */
const isScheduledRun = async (machine: ManagementNode): Promise<boolean> =>
  /\/quorate\.service$/m.test(await machine.sh("cat /proc/self/cgroup"));

function writtenMs(path: string): number | undefined {
  try {
    return Deno.statSync(path).mtime?.getTime();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
