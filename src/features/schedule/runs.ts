/**
 * When an installed schedule runs next, and how the last run ended.
 *
 * @module
 */
import { lastRun } from "./cron.ts";
import { runsCron } from "./machine.ts";
import type { ManagementNode } from "../protection_sources.ts";
import type { SchedulerKind, ScheduleSettings } from "./schedule.ts";
import { SERVICE, TIMER, WATCH } from "./systemd.ts";

interface Runs {
  /** The time of the next run, as text for the operator. */
  readonly next: string;
  /** True if no further run is scheduled. */
  readonly stopped: boolean;
  readonly last: string;
}

/** Reads the runs from systemd, or from the file that the cron job writes. */
export function runsOf(
  machine: ManagementNode,
  kind: SchedulerKind,
  asked: ScheduleSettings,
  now: Date,
): Promise<Runs> {
  if (kind === "watch") return byWatch(machine);
  return kind === "systemd" ? bySystemd(machine, now) : byCron(machine, asked, now);
}

/**
 * A clause that quotes the last journal line which `selection`, a list of journalctl arguments, selects. Empty if there
 * is none.
 */
export async function lastLogged(machine: ManagementNode, selection: string): Promise<string> {
  const line = (await machine.sh(`journalctl -q -n 1 --no-pager -o cat ${selection} 2>/dev/null || :`))
    .trim();
  return line === "" ? "" : `; the last line of its log: ${line.slice(0, 300)}`;
}

async function byWatch(machine: ManagementNode): Promise<Runs> {
  const state = (await machine.sh(`systemctl show -p ActiveState --value ${WATCH}`)).trim();
  const stopped = state !== "active";
  const next = stopped
    ? `never: ${WATCH} is ${state}${await lastLogged(machine, `-u ${WATCH}`)}`
    : "as soon as something happens";
  return { next, last: "see `quorate journal`", stopped };
}

async function bySystemd(machine: ManagementNode, now: Date): Promise<Runs> {
  const propertiesOf = async (
    unit: string,
    ...names: readonly string[]
  ): Promise<ReadonlyMap<string, string>> => {
    const output = await machine.sh(`systemctl show ${names.map((n) => `-p ${n}`).join(" ")} ${unit}`);
    return new Map(
      output.trim().split("\n").map((line) => [line.split("=", 1)[0] ?? "", line.replace(/^[^=]*=/, "")]),
    );
  };
  const service = await propertiesOf(
    SERVICE,
    "ActiveState",
    "ExecMainStatus",
    "ExecMainExitTimestamp",
    "Result",
  );
  const timer = await propertiesOf(TIMER, "ActiveState", "NextElapseUSecMonotonic");
  const uptime = await machine.sh("cat /proc/uptime");
  const dueAtUptimeMs = spanMs(timer.get("NextElapseUSecMonotonic") ?? "");
  const running = service.get("ActiveState") === "activating";
  const stopped = timer.get("ActiveState") !== "active";
  const nextRun = (): string => {
    if (stopped) return `never: ${TIMER} is ${timer.get("ActiveState")}; \`systemctl start ${TIMER}\``;
    if (running) return "running now";
    return dueAtUptimeMs === undefined
      ? "unknown"
      : inTime(now, dueAtUptimeMs - Number.parseFloat(uptime) * 1000);
  };
  const previousRun = (): string => {
    const endedAt = service.get("ExecMainExitTimestamp");
    if (endedAt) return `${endedAt}, exit code ${service.get("ExecMainStatus")} (${service.get("Result")})`;
    // systemd forgets the previous run when the next one begins.
    return running ? "unknown while a run is active" : "none since this machine started";
  };
  return { next: nextRun(), last: previousRun(), stopped };
}

async function byCron(
  machine: ManagementNode,
  { state, everyMs }: ScheduleSettings,
  now: Date,
): Promise<Runs> {
  const { root } = machine;
  const stopped = !await runsCron(machine);
  const next = stopped
    ? "never: no cron daemon is running; `systemctl start cron`"
    : await nextCronRun(machine, everyMs, now);
  try {
    const path = `${root}${lastRun(state)}`;
    const code = Deno.readTextFileSync(path).trim();
    const at = Deno.statSync(path).mtime ?? now;
    const delayWarning = now.getTime() - at.getTime() > 3 * everyMs
      ? ", more than three intervals ago: cron does not start it, or a run takes long"
      : "";
    const last = code === ""
      ? `the first run started ${timeOf(at)} and has not ended`
      : `${timeOf(at)}, exit code ${code}`;
    return { next, last: last + delayWarning, stopped };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return { next, last: "none yet", stopped };
    if (error instanceof Deno.errors.PermissionDenied) {
      return { next, last: "unknown: only root can read it", stopped };
    }
    throw error;
  }
}

/** The time of the next cron run. cron uses the machine's time zone, which may differ from that of the operator's shell. */
async function nextCronRun(machine: ManagementNode, everyMs: number, now: Date): Promise<string> {
  if (everyMs > 3_600_000) return `every ${everyMs / 3_600_000} h from midnight on`;
  const localMs = now.getTime() + await offsetMs(machine, now);
  return inTime(now, everyMs - localMs % everyMs);
}

/** The offset of local time from UTC. */
async function offsetMs(machine: ManagementNode, at: Date): Promise<number> {
  const output = await machine.sh(`env -u TZ date -d @${Math.floor(at.getTime() / 1000)} +%z`);
  const [, sign, hours, minutes] = /^([+-])(\d\d)(\d\d)$/.exec(output.trim()) ?? [];
  return (Number(hours ?? 0) * 60 + Number(minutes ?? 0)) * (sign === "-" ? -60_000 : 60_000);
}

const timeOf = (at: Date): string => at.toISOString().replace("T", " ").replace(/\.\d+Z$/, "Z");
const inTime = (now: Date, ms: number): string =>
  `${timeOf(new Date(now.getTime() + ms))}, in ${Math.max(0, Math.round(ms / 1000))} s`;

const UNITS: Readonly<Record<string, number>> = {
  y: 31_557_600_000,
  month: 2_629_800_000,
  w: 604_800_000,
  d: 86_400_000,
  h: 3_600_000,
  min: 60_000,
  s: 1000,
  ms: 1,
  us: 0.001,
};

/** Parses a span as systemd prints it, "1h 2min 3.5s". Undefined for "infinity" and for any other text. */
export function spanMs(text: string): number | undefined {
  const parts = text.trim().split(/\s+/).map((part) => /^([\d.]+)(y|month|w|d|h|min|s|ms|us)$/.exec(part));
  return parts.some((part) => part === null)
    ? undefined
    : parts.reduce((sum, part) => sum + Number(part?.[1]) * (UNITS[part?.[2] ?? ""] ?? NaN), 0);
}
