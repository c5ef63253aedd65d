/**
 * The installed timer, as `status`, `edit` and `alert --test` need it.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import type { Launch } from "../alerts/delivery.ts";
import type { Config } from "../config/config.ts";
import { quote } from "../playbook/dsl/render.ts";
import { here } from "../manager/local_exec.ts";
import { find, kindOf, type Machine } from "../schedule/machine.ts";
import { runsOf } from "../schedule/runs.ts";
import { type Asked, askedIn, type Kind } from "../schedule/schedule.ts";
import { SERVICE, WATCH } from "../schedule/systemd.ts";
import { messageOf } from "../state/state_error.ts";
import { metricsFolders, ownFolders } from "../schedule/writable_folders.ts";

const SH_MS = 10_000;

const thisMachine: Machine = {
  root: "",
  async sh(line) {
    const reply = await here(line, { timeoutMs: SH_MS });
    if (reply.kind === "exited" && reply.code === 0) return new TextDecoder().decode(reply.stdout);
    throw new Error(
      reply.kind === "exited" ? new TextDecoder().decode(reply.stderr).trim() : `no answer: ${line}`,
    );
  },
};

interface Timer {
  readonly kind: Kind;
  readonly asked: Asked;
}

/** The timer that applies this config, or the folder that it is in. `path` is absolute. */
export function timerOf(path: string, on: Machine = thisMachine): Timer | undefined {
  let found: ReturnType<typeof find>;
  try {
    found = find(on, []);
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return undefined;
    throw error;
  }
  const kind = kindOf(found);
  const [asked] = found.flatMap(({ ours, text }) => (ours && text !== undefined && askedIn(text)) || []);
  const applies = asked !== undefined && [resolve(path), dirname(path)].includes(resolve(asked.config));
  return kind !== undefined && applies ? { kind, asked } : undefined;
}

/** The last run of the timer of this config, in words. `stopped`: no next run will start. */
export async function timerState(
  path: string,
): Promise<{ readonly text: string; readonly stopped: boolean }> {
  const timer = timerOf(path);
  if (timer === undefined) {
    return { text: "none for this config (`quorate schedule install`)", stopped: false };
  }
  try {
    const { last, next, stopped } = await runsOf(thisMachine, timer.kind, timer.asked, new Date());
    return { text: `last run: ${last}${stopped ? `; next run: ${next}` : ""}`, stopped };
  } catch (error) {
    return { text: `unknown: ${messageOf(error)}`, stopped: false };
  }
}

/** Whether the timer's unit depends on something that differs between these configs: its writable folders, or its time limit. */
export function changesTimer(before: Config | undefined, after: Config): boolean {
  const needs = (config: Config): string =>
    JSON.stringify([
      [...ownFolders([config]), ...metricsFolders([config])].sort(),
      Math.max(...config.services.map(({ policy }) => policy.deadlineMs)),
    ]);
  return before === undefined || needs(before) !== needs(after);
}

/** Settings of the unit that say how its own command runs, and restrict nothing. */
const NO_LIMIT =
  /^(?:Exec\w+|Type|SuccessExitStatus|Timeout\w+|KillMode|Syslog\w+|Standard\w+|Restart\w*|Watchdog\w*|NotifyAccess|Environment\w*)=/;

/**
 * Starts a command in a transient unit with the restrictions of the timer's service, drop-ins included. Returns the reason
 * instead where systemd starts no such unit.
 */
export async function underLimits(timeoutMs: number, on: Machine = thisMachine): Promise<Launch | string> {
  try {
    const unit = (await on.sh(`systemctl cat ${SERVICE} 2>/dev/null || systemctl cat ${WATCH}`)).replaceAll(
      "\\\n",
      " ",
    );
    const limits = unit.split(/^(?=\[)/m).filter((section) => section.startsWith("[Service]"))
      .flatMap((section) => section.split("\n").filter((line) => /^\w+=/.test(line) && !NO_LIMIT.test(line)));
    const launch: Launch = (words) => [
      ...["systemd-run", "--quiet", "--pipe", "--wait", "--collect", "-p", `RuntimeMaxSec=${timeoutMs}ms`],
      ...limits.flatMap((line) => ["-p", line.replaceAll("%%", "%")]),
      "--",
      // systemd expands variables in arguments.
      ...words.map((word, i) => i === 0 ? word : word.split("$").join("$$")),
    ];
    await on.sh(`${launch(["/bin/true"]).map(quote).join(" ")} </dev/null`);
    return launch;
  } catch (error) {
    return messageOf(error);
  }
}
