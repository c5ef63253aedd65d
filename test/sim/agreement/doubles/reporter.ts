/** Passes the events of a run to the simulator too, which checks its invariants with them. */
import * as real from "../../../../src/cli/reporter.ts";
import { current } from "./current.ts";

export * from "../../../../src/cli/reporter.ts";

export const reporter: typeof real.reporter = (...args) => {
  const report = real.reporter(...args);
  return {
    ...report,
    onEvent(event) {
      current().onEvent(event);
      report.onEvent(event);
    },
  };
};
