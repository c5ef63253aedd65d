/**
 * The engine: what the command line calls.
 *
 * @module
 */
export { applyService } from "./apply.ts";
export { lookAt } from "./examine.ts";
export type { Applied } from "./run_lock.ts";
export { type Checks, nodeChecks } from "./facts/node_checks.ts";
export type { Clock, Outside, ServiceRun, SnapshotFile, Store } from "./outside.ts";
