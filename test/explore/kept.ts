/**
 * The shrunk scenarios that have found a bug. Each is a file in `kept/`, and kept_test.ts plays them.
 *
 * @module
 */
import { parse } from "yaml";
import { scenarioOf } from "./scenario.ts";
import type { Scenario } from "./types.ts";

export interface Kept {
  readonly name: string;
  /** The bug that the scenario has found. */
  readonly found: string;
  readonly scenario: Scenario;
  /** The scenario is part of the default test run. The others need `--long`. */
  readonly ci: boolean;
}

const folder = new URL("./kept/", import.meta.url);

export const keptScenarios = (): readonly Kept[] =>
  [...Deno.readDirSync(folder)].map(({ name }) => name).sort().map((file) => {
    const { found, scenario, ci = false } = parse(Deno.readTextFileSync(new URL(file, folder)));
    return { name: file.replace(/\.yaml$/, ""), found, scenario: scenarioOf(scenario), ci };
  });
