/** Connects to the simulated hosts. */
import type * as real from "../../../../src/ssh/fleet.ts";
import { current } from "./current.ts";

export * from "../../../../src/ssh/fleet.ts";

export const sshFleet: typeof real.sshFleet = () => current().outside.fleet;
