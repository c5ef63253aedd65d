/**
 * Decides whether a run carries out `policy.reboot`.
 *
 * @module
 */
import type { Manager } from "../manager/manager.ts";
import type { Selection } from "./config.ts";

/** Undefined unless a service asks for reboots and the run has all services: any of them may share a host. */
export function rebootsOf(
  { configs, broken, services }: Selection,
): ((manager: Manager, stop: AbortSignal) => Promise<number>) | undefined {
  const hasAll = broken === 0 && services.length === configs.flatMap((one) => one.services).length;
  if (!hasAll || services.every(({ service }) => service.policy.reboot === undefined)) return undefined;
  return async (manager, stop) => (await import("../manager/reboot_policy.ts")).rebootByPolicy(manager, stop);
}
