/**
 * The installed timer, as `status`, `edit` and `alert --test` need it.
 *
 * @module
 */
import type { CommandWrapper } from "../alerts/delivery.ts";
import type { Config } from "../config/config.ts";
import { quote } from "../playbook/dsl/render.ts";
import { here } from "../manager/local_exec.ts";
import { type Installed, installedFor, localMachine } from "../features/schedule/protection.ts";
import type { ManagementNode } from "../features/protection_sources.ts";
import { SERVICE, WATCH } from "../features/schedule/systemd.ts";
import { messageOf } from "../state/state_error.ts";
import { metricsFolders, ownFolders } from "../features/schedule/writable_folders.ts";

/** The timer that applies this config, or the folder that it is in. `path` is absolute. */
export function timerOf(
  path: string,
  machine: ManagementNode = localMachine(here),
): Pick<Installed, "kind" | "asked"> | undefined {
  const installed = installedFor(path, machine);
  return installed && { kind: installed.kind, asked: installed.asked };
}

/** Whether the timer must be reinstalled, because these configs differ in its writable folders or its time limit. */
export function changesTimer(before: Config | undefined, after: Config): boolean {
  const timerInputs = (config: Config): string =>
    JSON.stringify([
      [...ownFolders([config]), ...metricsFolders([config])].sort(),
      Math.max(...config.services.map(({ policy }) => policy.deadlineMs)),
    ]);
  return before === undefined || timerInputs(before) !== timerInputs(after);
}

/** Matches the unit settings that only say how its own command runs, and so are not restrictions. */
const NO_LIMIT =
  /^(?:Exec\w+|Type|SuccessExitStatus|Timeout\w+|KillMode|Syslog\w+|Standard\w+|Restart\w*|Watchdog\w*|NotifyAccess|Environment\w*)=/;

/**
 * Starts a command in a transient unit with the restrictions of the timer's service, drop-ins included. If systemd
 * cannot start such a unit, it returns the reason instead.
 */
export async function underLimits(
  timeoutMs: number,
  machine: ManagementNode = localMachine(here),
): Promise<CommandWrapper | string> {
  try {
    const unit = (await machine.sh(`systemctl cat ${SERVICE} 2>/dev/null || systemctl cat ${WATCH}`))
      .replaceAll(
        "\\\n",
        " ",
      );
    const limits = unit.split(/^(?=\[)/m).filter((section) => section.startsWith("[Service]"))
      .flatMap((section) => section.split("\n").filter((line) => /^\w+=/.test(line) && !NO_LIMIT.test(line)));
    const launch: CommandWrapper = (words) => [
      ...["systemd-run", "--quiet", "--pipe", "--wait", "--collect", "-p", `RuntimeMaxSec=${timeoutMs}ms`],
      ...limits.flatMap((line) => ["-p", line.replaceAll("%%", "%")]),
      "--",
      // Escape `$`, because systemd expands variables in arguments.
      ...words.map((word, i) => i === 0 ? word : word.split("$").join("$$")),
    ];
    await machine.sh(`${launch(["/bin/true"]).map(quote).join(" ")} </dev/null`);
    return launch;
  } catch (error) {
    return messageOf(error);
  }
}
