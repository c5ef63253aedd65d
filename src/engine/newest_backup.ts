/**
 * Finds the newest backup, with which the advice compares older data on the nodes.
 *
 * @module
 */
import type { Input } from "../classify/input.ts";
import { lastSetAsideData } from "../classify/advice/set_aside.ts";
import { onlyReplacedData } from "../classify/advice/data_order.ts";
import { Descent } from "../model/descent.ts";
import type { Observation } from "../model/observation.ts";
import type { ServiceRun } from "./outside.ts";

/** The search contacts every copy target, so it runs only if the nodes have nothing but set-aside or replaced data. */
export async function newestBackupOf(
  { outside }: ServiceRun,
  input: Input,
): Promise<Pick<Observation, "newestBackupMs" | "newestBackupOf" | "hasNoBackup">> {
  if (lastSetAsideData(input) === undefined && onlyReplacedData(input).length === 0) return {};
  const { found, isComplete } = await outside.ownBackups?.() ?? { found: [], isComplete: true };
  const descent = new Descent(input.memory, input.seen.nodes);
  const [newest] = found.filter((backup) => !descent.isSuperseded(backup, found))
    .toSorted((one, other) => other.takenMs - one.takenMs);
  if (newest === undefined) return isComplete ? { hasNoBackup: true } : {};
  return { newestBackupMs: newest.takenMs, ...newest.clusterId && { newestBackupOf: newest.clusterId } };
}
