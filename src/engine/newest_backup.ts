/**
 * Finds the time of the newest backup, with which the advice compares data that was set aside.
 *
 * @module
 */
import type { Input } from "../classify/input.ts";
import { lastSetAsideData } from "../classify/set_aside_way.ts";
import type { Observation } from "../model/observation.ts";
import type { ServiceRun } from "./outside.ts";

/**
 * Finds the time of the newest backup. The search contacts every copy target, so it runs only if all other data seems
 * lost.
 */
export async function newestBackupOf(
  run: ServiceRun,
  input: Input,
): Promise<Pick<Observation, "newestBackupMs">> {
  if (lastSetAsideData(input) === undefined) return {};
  const [newest] = (await run.outside.existingBackups?.())?.found ?? [];
  return newest === undefined ? {} : { newestBackupMs: newest.takenMs };
}
