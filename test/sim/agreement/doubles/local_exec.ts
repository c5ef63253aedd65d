/** Runs scripts on the simulated management node. */
import type * as real from "../../../../src/manager/local_exec.ts";
import { current } from "./current.ts";

export * from "../../../../src/manager/local_exec.ts";

export const here: typeof real.here = (script, options) => current().outside.here(script, options);
