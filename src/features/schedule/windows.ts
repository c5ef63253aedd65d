/**
 * Whether a window for unattended work is usable: a run falls into it, and it opens at the time that the config means.
 *
 * @module
 */
import { resolve } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import { inTimeWindow, windowLengthMs, zoneOffset } from "../../model/policy/time_window.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { cronStarts } from "./cron.ts";
import type { ManagementNode, ProtectedRun, Sources } from "../protection_sources.ts";
import { jitterS } from "./schedule.ts";
import { runningWatch } from "../../state/watch_presence.ts";
import {
  broken,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
} from "../../model/problems/protection.ts";
import { installedFor, localMachine, schedulerState } from "./protection.ts";
import { sameClusterDir } from "../../state/cluster_dirs.ts";

/** The state of the scheduler. It also counts as broken if its runs do not make the changes that wait for `policy.window`. */
export async function schedulerInWindowState(run: ProtectedRun, sources: Sources): Promise<ProtectionState> {
  const { window } = run.target.policy;
  const scheduler = await schedulerState(run, sources);
  if (window === undefined || scheduler.state === "broken") return scheduler;
  const problems = await windowProblems("policy.window", window, run, sources);
  return problems.length === 0 ? scheduler : broken("the window for planned changes does not work", problems);
}

/** The problems of one time window. `key` is the window's key in the config. */
export async function windowProblems(
  key: string,
  window: string,
  run: ProtectedRun,
  sources: Sources,
): Promise<readonly ProtectionProblem[]> {
  const { machine = localMachine(run.outside.here) } = sources;
  const nowMs = run.outside.clock.wall();
  return [
    ...missed(key, window, run, sources.dir, machine),
    ...await otherOffset(key, window, nowMs, machine),
  ];
}

/**
 * Reports a window in which no scheduled run starts, so that its work never happens. The start times of cron are known,
 * but those of a timer and of `watch` drift.
 */
function missed(
  key: string,
  window: string,
  run: ProtectedRun,
  dir: string,
  machine: ManagementNode,
): readonly ProtectionProblem[] {
  const installed = installedFor(resolve(run.configPath), machine);
  const { service } = run.target;
  const root = installed === undefined ? dir : `${machine.root}${installed.asked.state}`;
  const watch = runningWatch(sameClusterDir(run.stateDir ?? root, service, root), service);
  const everyMs = watch?.intervalMs ?? installed?.asked.everyMs;
  const lengthMs = windowLengthMs(window);
  if (everyMs === undefined || everyMs <= lengthMs) return [];
  const isCron = watch === undefined && installed?.kind === "cron";
  const pauseMs = 1000 * jitterS({ everyMs });
  const isInside = (ms: number): boolean => inTimeWindow(window, ms) && inTimeWindow(window, ms + pauseMs);
  if (isCron && cronStarts(everyMs, run.outside.clock.wall(), 8).some(isInside)) return [];
  return [{
    subject: "interval",
    preconditions: [{ kind: "managerAccess", to: "timer" }],
    rule: "state",
    evidence: `${key} is open for ${spanText(lengthMs)}, but a run starts only every ${
      spanText(everyMs)
    }, so the runs can miss it`,
    unblock: advise(
      { set: "a wider window" },
      "or",
      watch === undefined
        ? { set: "a shorter interval", with: "`quorate schedule install --every`" }
        : { set: "a shorter interval for `watch`" },
    ),
  }];
}

/**
 * Reports if the runtime and the machine disagree about the offset of the window's time zone. The runtime has its own
 * time zone data, which no update of the machine changes.
 */
async function otherOffset(
  key: string,
  window: string,
  nowMs: number,
  machine: ManagementNode,
): Promise<readonly ProtectionProblem[]> {
  const own = zoneOffset(window, nowMs);
  if (own === undefined) return [];
  // Check that the zone's file exists, because `date` silently treats an unknown zone as UTC.
  const file = quote(`/usr/share/zoneinfo/${own.zone}`);
  const output = await machine.sh(`[ ! -f ${file} ] || TZ=:${file} date -d @${Math.floor(nowMs / 1000)} +%z`);
  const system = /^[+-]\d{4}$/m.exec(output)?.[0];
  return system === undefined || system === own.offset ? [] : [{
    subject: "zone",
    preconditions: [{ kind: "managerAccess", to: "timer" }],
    rule: "state",
    evidence:
      `${key} may open at the wrong time: Quorate has the offset ${own.offset} for ${own.zone}, but this machine's tzdata has ${system}`,
    unblock: advise(
      { upgrade: "tzdata" },
      ";",
      { if: "the offsets still differ", upgrade: "Quorate" },
      "or",
      { set: "the window in UTC" },
    ),
  }];
}
