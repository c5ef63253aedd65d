/**
 * Shell functions of the plugin, sent along where they are called; `mod.ts` lists them.
 *
 * @module
 */
import again from "./again.sh" with { type: "text" };
import apart from "./apart.sh" with { type: "text" };
import bootstrap from "./bootstrap.sh" with { type: "text" };
import check from "./check.sh" with { type: "text" };
import comparison from "./comparison.sh" with { type: "text" };
import copy from "./copy.sh" with { type: "text" };
import { provesDamageShell } from "./damage.ts";
import settings from "./settings.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };
import trial from "./trial.sh" with { type: "text" };
import upgrade from "./upgrade/upgrade.sh" with { type: "text" };

export const cephMonShell: string = [
  check,
  copy,
  provesDamageShell,
  settings,
  comparison,
  steps,
  apart,
  trial,
  again,
  bootstrap,
  upgrade,
].join("\n");
