/**
 * The files that `quorate schedule` installs on this machine.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Config } from "../config/config.ts";
import { cronFile } from "../features/schedule/cron.ts";
import { logrotate } from "../features/schedule/logrotate.ts";
import { hasCron, hasLogrotate, runsSystemd } from "../features/schedule/machine.ts";
import type { ManagementNode } from "../features/protection_sources.ts";
import {
  type DesiredFile,
  flawOf,
  type Schedule,
  type SchedulerKind,
  type ScheduleSettings,
} from "../features/schedule/schedule.ts";
import { units, watchUnit } from "../features/schedule/systemd.ts";
import { servicesIn } from "./config.ts";
import { here } from "../manager/local_exec.ts";
import { KIND } from "./version.ts";
import { metricsFolders, ownFolders } from "../features/schedule/writable_folders.ts";

/** The time that a run gets after the longest deadline, to finish its step and to send alerts. */
const GRACE_MS = 5 * 60_000;
const SHELL_TIMEOUT_MS = 60_000;

export const machine: ManagementNode = {
  root: "",
  async sh(line) {
    const reply = await here(line, { timeoutMs: SHELL_TIMEOUT_MS });
    const failure = (why: string): ScheduleError => new ScheduleError(`\`${line}\`: ${why}`);
    if (reply.kind === "timedOut") throw failure(`no end within ${SHELL_TIMEOUT_MS / 1000} s`);
    if (reply.kind !== "exited") throw failure("it could not be started");
    const decoder = new TextDecoder();
    if (reply.code !== 0) throw failure(decoder.decode(reply.stderr).trim() || `exit code ${reply.code}`);
    return decoder.decode(reply.stdout);
  },
};

export class ScheduleError extends Error {
  override readonly name = "ScheduleError";
}

/** The files of a schedule, or why there can be none. */
export function filesOf(schedule: Schedule, kind: SchedulerKind): readonly DesiredFile[] | string {
  const flaw = flawOf(schedule, kind);
  if (flaw !== undefined) return flaw;
  const rotated = hasLogrotate(machine) ? [logrotate(schedule)] : [];
  if (kind !== "cron") {
    return runsSystemd(machine)
      ? [...(kind === "watch" ? [watchUnit(schedule)] : units(schedule)), ...rotated]
      : "systemd does not run here: use --with cron, or leave --with out";
  }
  if (!hasCron(machine)) return "this machine has no /etc/cron.d: install cron first";
  const file = cronFile(schedule);
  return typeof file === "string" ? file : [file, ...rotated];
}

export const scheduleOf = (asked: ScheduleSettings, configs: readonly Config[]): Schedule => ({
  ...asked,
  program: program(),
  limitMs: Math.max(
    ...servicesIn(configs).map(({ service }) =>
      service.policy.deadlineMs + (service.provision?.timeoutMs ?? 0)
    ),
  ) + GRACE_MS,
  unpacks: KIND === "self-extracting",
  writes: [...ownFolders(configs), ...metricsFolders(configs)],
});

/** The command line that starts this same Quorate. */
function program(): readonly string[] {
  if (KIND === "self-extracting") return [Deno.env.get("QUORATE_EXE") ?? Deno.execPath()];
  if (KIND === "deno compile") return [Deno.execPath()];
  // Pass the config explicitly, because npm installs the sources below `node_modules`, where Deno does not search for
  // one.
  const config = fileURLToPath(new URL("../../deno.json", import.meta.url));
  return [Deno.execPath(), "run", "-q", "-A", "-c", config, fileURLToPath(Deno.mainModule)];
}
