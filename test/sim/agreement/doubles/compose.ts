/** Gives each run the simulator's clock, memory and hosts. */
import * as real from "../../../../src/manager/compose.ts";
import { current } from "./current.ts";

export * from "../../../../src/manager/compose.ts";

export const compose: typeof real.compose = (...args) => {
  const composed = real.compose(...args);
  const { service, outside } = current();
  return {
    ...composed,
    runs: (request, only) => composed.runs(request, only).map((run) => ({ ...run, service, outside })),
  };
};
