/**
 * systemd as the supervisor of a service. Only systemd offers preflights, installation and replays.
 *
 * @module
 */
import type { Asks } from "../../playbook/contract/plugin.ts";
import type { Supervisor, UnitReading } from "../../playbook/contract/supervisor.ts";
import { terse } from "../../playbook/dsl/render.ts";
import { standaloneReader } from "../start/mod.ts";
import boot from "./boot.sh" with { type: "text" };
import { exitText } from "./exit.ts";
import guard from "./guard.sh" with { type: "text" };
import guardScript from "./guard_script.sh" with { type: "text" };
import hiddenUnit from "./hidden_unit.sh" with { type: "text" };
import hold from "./hold.sh" with { type: "text" };
import install from "./install.sh" with { type: "text" };
import ownership from "./ownership.sh" with { type: "text" };
import preflight from "./preflight.sh" with { type: "text" };
import primitives from "./primitives.sh" with { type: "text" };
import slowStart from "./slow_start.sh" with { type: "text" };
import stoppedUnits from "./stopped_units.sh" with { type: "text" };
import unitless from "./unitless.sh" with { type: "text" };
import units from "./units.sh" with { type: "text" };

/** The functions of the guard's script are indented, so that none of their braces ends the function that prints them. */
const guardFunctions = terse(standaloneReader + guardScript).trimEnd().replace(/^/gm, "\t");
const guardPrinter =
  `systemd_print_guard_functions() {\n\tcat <<-'quorate_end'\n${guardFunctions}\n\tquorate_end\n}\n`;

export const systemd: Supervisor = {
  shell: [
    primitives,
    units,
    boot,
    slowStart,
    guard,
    preflight,
    install,
    stoppedUnits,
    hold,
    hiddenUnit,
    ownership,
    unitless,
    guardPrinter,
  ].join(
    "\n",
  ),
  capabilities: { startGuard: true, restartPreflight: true, systemdUnit: true },
  programs: ["systemctl"],
  read,
};

const loads = ["loaded", "masked", "not-found"] as const;
const actives = ["active", "activating", "deactivating", "inactive", "failed"] as const;
const oneOf = <T extends string>(known: readonly T[], value: string | undefined): T | "unknown" =>
  known.find((k) => k === value) ?? "unknown";

function read({ unit, dependents: needing, boot: atBoot }: Asks): UnitReading {
  const lines = unit?.code === 0 ? unit.out.split("\n") : [];
  const get = (key: string) => lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1);
  const count = (key: string) => (/^\d+$/.test(get(key) ?? "") ? Number(get(key)) : undefined);
  const dependents = needing?.out.split("\n").filter((name) => name !== "").sort() ?? [];
  const name = get("Id");
  const target = atBoot?.code === 1 ? atBoot.out.trim() : "";
  return {
    id: name,
    ignoresFence: get("LoadState") === "loaded" &&
      get("DropInPaths")?.includes("/quorate-fence.conf") === false,
    ...["failed", "activating"].includes(get("ActiveState") ?? "") &&
      { exit: exitText(count("ExecMainCode"), count("ExecMainStatus"), get("Result")) },
    facts: {
      ...name && { name },
      load: oneOf(loads, get("LoadState")),
      // "reloading" and "maintenance" are states in which systemd has a process.
      active: oneOf(actives, get("ActiveState")?.replace(/^(reloading|refreshing)$/, "active")),
      enabled: get("UnitFileState") ?? "",
      restarts: count("NRestarts"),
      result: get("Result") ?? "",
      mainPid: count("MainPID") || undefined,
      ...(dependents.length === 0 ? {} : { dependents }),
      ...target !== "" && {
        disabled: {
          what: `${target} is disabled, and nothing else starts the unit at boot`,
          now: `run \`systemctl enable ${target}\``,
        },
      },
    },
  };
}
