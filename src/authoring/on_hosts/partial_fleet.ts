/**
 * Makes hosts unreachable for the runs of a check, without a change to their network.
 *
 * @module
 */
import type { Fleet, Reply } from "../../model/io/fleet.ts";

const DOWN: Reply = {
  kind: "unreachable",
  trouble: {
    code: "unreachable",
    detail: "the check treats this host as powered off",
    unblock: "wait for the end of the scenario",
  },
};

/** `down` may change at any time. Closing the result leaves the connections open. */
export const partialFleet = (fleet: Fleet, down: ReadonlySet<string>): Fleet => ({
  run: (node, ...rest) => down.has(node) ? Promise.resolve(DOWN) : fleet.run(node, ...rest),
  fetch: (node, ...rest) => down.has(node) ? Promise.resolve(DOWN) : fleet.fetch(node, ...rest),
  lock: (node, path) =>
    down.has(node) ? Promise.resolve({ kind: "failed", reply: DOWN }) : fleet.lock(node, path),
  close: () => Promise.resolve(),
});
