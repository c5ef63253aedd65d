/**
 * The shell functions that the monitors' steps can call. Each is documented at its definition.
 *
 * @module
 */
import recovery from "./recovery/recovery.sh" with { type: "text" };
import isolatedMonitor from "./preflight/isolated_monitor.sh" with { type: "text" };
import monitorCopy from "./monitor_copy.sh" with { type: "text" };
import bootstrap from "./bootstrap.sh" with { type: "text" };
import check from "./check/check.sh" with { type: "text" };
import comparison from "./check/comparison.sh" with { type: "text" };
import copy from "./check/store_copy.sh" with { type: "text" };
import { provesDamageShell } from "./check/damage.ts";
import damageTests from "./check/damage_tests.sh" with { type: "text" };
import osds from "./recovery/osds.sh" with { type: "text" };
import position from "./check/position.sh" with { type: "text" };
import proof from "./check/proof.sh" with { type: "text" };
import settings from "./settings/effective.sh" with { type: "text" };
import newName from "./settings/new_name.sh" with { type: "text" };
import monmapEntry from "./settings/monmap_entry.sh" with { type: "text" };
import joiner from "./settings/joiner.sh" with { type: "text" };
import { equalNamesShell } from "./settings/table.ts";
import commands from "./commands.sh" with { type: "text" };
import elections from "./elections.sh" with { type: "text" };
import firstStart from "./first_start.sh" with { type: "text" };
import join from "./join.sh" with { type: "text" };
import storeClone from "./store_clone.sh" with { type: "text" };
import archive from "./tasks/archive.sh" with { type: "text" };
import restartPreflight from "./preflight/restart.sh" with { type: "text" };
import preflight from "./preflight/preflight.sh" with { type: "text" };
import upgrade from "./upgrade/install.sh" with { type: "text" };
import load from "./recovery/load.sh" with { type: "text" };

export const cephMonShell: string = [
  check,
  proof,
  position,
  copy,
  damageTests,
  provesDamageShell,
  settings,
  equalNamesShell,
  joiner,
  comparison,
  commands,
  elections,
  firstStart,
  join,
  storeClone,
  archive,
  newName,
  monmapEntry,
  isolatedMonitor,
  monitorCopy,
  preflight,
  restartPreflight,
  recovery,
  load,
  osds,
  bootstrap,
  upgrade,
].join("\n");
