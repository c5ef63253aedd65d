/**
 * The scenarios that have found a fault, shrunk. Each is a file in `kept/`, and kept_test.ts plays them.
 *
 * @module
 */
import { parse } from "yaml";
import { scenarioOf } from "./scenario.ts";
import type { Scenario } from "./types.ts";

export interface Kept {
  readonly name: string;
  /** The fault that it has found. */
  readonly found: string;
  readonly scenario: Scenario;
  /** It is part of the default run of the tests. The others need `--long`. */
  readonly ci: boolean;
}

const folder = new URL("./kept/", import.meta.url);

export const keptScenarios = (): readonly Kept[] =>
  [...Deno.readDirSync(folder)].map(({ name }) => name).sort().map((file) => {
    const { found, scenario, ci = false } = parse(Deno.readTextFileSync(new URL(file, folder)));
    return { name: file.replace(/\.yaml$/, ""), found, scenario: scenarioOf(scenario), ci };
  });
