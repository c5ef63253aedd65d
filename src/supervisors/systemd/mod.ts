/**
 * systemd as the supervisor of a service. Only systemd offers preflights, installation and replays.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import type { Supervisor, UnitReading } from "../../playbook/contract/supervisor.ts";
import { terse } from "../../playbook/dsl/render.ts";
import { standaloneReader } from "../start/mod.ts";
import boot from "./boot.sh" with { type: "text" };
import { exitText } from "./exit.ts";
import failureLog from "./failure_log.sh" with { type: "text" };
import guard from "./guard.sh" with { type: "text" };
import guardScript from "./guard_script.sh" with { type: "text" };
import hiddenUnit from "./hidden_unit.sh" with { type: "text" };
import hold from "./hold.sh" with { type: "text" };
import install from "./install.sh" with { type: "text" };
import ownership from "./ownership.sh" with { type: "text" };
import preflight from "./preflight.sh" with { type: "text" };
import primitives from "./primitives.sh" with { type: "text" };
import queries from "./queries.sh" with { type: "text" };
import slowStart from "./slow_start.sh" with { type: "text" };
import stoppedUnits from "./stopped_units.sh" with { type: "text" };
import unitless from "./unitless.sh" with { type: "text" };
import units from "./units.sh" with { type: "text" };
import upgrade from "./upgrade.sh" with { type: "text" };

/**
 * The functions of the start guard's script. They are indented, so that none of their braces ends the function that
 * prints them.
 */
const guardFunctions = terse(standaloneReader + guardScript).trimEnd().replace(/^/gm, "\t");
const guardPrinter =
  `systemd_print_guard_functions() {\n\tcat <<-'quorate_end'\n${guardFunctions}\n\tquorate_end\n}\n`;

export const systemd: Supervisor = {
  shell: [
    primitives,
    queries,
    units,
    failureLog,
    boot,
    slowStart,
    guard,
    preflight,
    install,
    upgrade,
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

/** The exit code of `systemd_at_boot` if nothing pulls the unit in. */
const NOT_STARTED_AT_BOOT = 1;
/**
 * The drop-in that gives one start other settings, and forbids restarts. The drop-in that extends a start's timeout is not
 * included: it matters only while the unit is "activating", and systemd still lists it for a while afterwards.
 */
const ONE_START_DROP_IN = /\/run\/systemd\/system\/\S+\/zz-quorate-join\.conf/;
const TYPES_WITHOUT_READINESS = ["simple", "exec", "idle", "forking"];
const LOAD_STATES = ["loaded", "masked", "not-found"] as const;
const ACTIVE_STATES = ["active", "activating", "deactivating", "inactive", "failed"] as const;
const oneOf = <T extends string>(known: readonly T[], value: string | undefined): T | "unknown" =>
  known.find((k) => k === value) ?? "unknown";

function read({ unit, dependents: dependentsAnswer, "at-boot": atBoot }: Asks): UnitReading {
  const lines = unit?.code === 0 ? unit.out.split("\n") : [];
  const property = (key: string) => lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1);
  const numberOf = (key: string) => (/^\d+$/.test(property(key) ?? "") ? Number(property(key)) : undefined);
  const dependents = dependentsAnswer?.out.split("\n").filter((name) => name !== "").sort() ?? [];
  const name = property("Id");
  const temporaryOverride = ONE_START_DROP_IN.exec(property("DropInPaths") ?? "")?.[0];
  const disabledTarget = atBoot?.code === NOT_STARTED_AT_BOOT ? atBoot.out.trim() : "";
  // A unit that waits for its automatic restart is "activating".
  const mayHaveExited = ["failed", "activating"].includes(property("ActiveState") ?? "");
  return {
    id: name,
    ignoresFence: property("LoadState") === "loaded" &&
      property("DropInPaths")?.includes("/quorate-fence.conf") === false,
    ...mayHaveExited &&
      { exit: exitText(numberOf("ExecMainCode"), numberOf("ExecMainStatus"), property("Result")) },
    facts: {
      ...name && { name },
      load: oneOf(LOAD_STATES, property("LoadState")),
      // systemd has a running process in the states "reloading" and "refreshing", so they count as active.
      active: oneOf(ACTIVE_STATES, property("ActiveState")?.replace(/^(reloading|refreshing)$/, "active")),
      enabled: property("UnitFileState") ?? "",
      restarts: numberOf("NRestarts"),
      result: property("Result") ?? "",
      mainPid: numberOf("MainPID") || undefined,
      ...TYPES_WITHOUT_READINESS.includes(property("Type") ?? "") && { isActiveAtOnce: true },
      ...temporaryOverride && { temporaryOverride },
      ...dependents.length > 0 && { dependents },
      ...disabledTarget !== "" && {
        disabled: {
          what: `${disabledTarget} is disabled, and nothing else starts the unit at boot`,
          now: advise({ shell: `systemctl enable ${disabledTarget}` }),
        },
      },
    },
  };
}
