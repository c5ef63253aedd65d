/**
 * Implements the engine's `Fleet` for real hosts, over SSH.
 *
 * @module
 */
export { sshFleet, type SshFleetOptions } from "./fleet.ts";
export type { SshSettings, SshTarget } from "./config/settings.ts";
