/** Checks the simulated hosts. */
import type * as real from "../../../../src/engine/view/node_checks.ts";
import { current } from "./current.ts";

export * from "../../../../src/engine/view/node_checks.ts";

export const nodeChecks: typeof real.nodeChecks = () => current().outside.checks;
