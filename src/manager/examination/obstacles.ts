/**
 * What keeps the next run from changing a service, although the nodes do not show it.
 *
 * @module
 */
import { resolve } from "node:path";
import { playbookRefusal } from "../../config/load_error.ts";
import { cannotRecord } from "../../engine/memory/run_memory.ts";
import { installedFor, ownScheduleOf } from "../../features/schedule/protection.ts";
import { distinct, type Refusal } from "../../model/problems/refusal.ts";
import { whyUnwritable } from "../../state/write_probe.ts";
import type { ManagementNode, ProtectedRun } from "../../features/protection_sources.ts";

/** A service on its management node. `dir` is the state directory of the command. */
export interface ManagedHere {
  readonly run: ProtectedRun;
  readonly machine: ManagementNode;
  readonly dir?: string;
}

/** The state directory of the scheduler that applies this config. Undefined if there is no scheduler. */
export function scheduledDirOf({ run, machine, dir }: ManagedHere): string | undefined {
  const installed = installedFor(resolve(run.configPath), machine);
  if (installed !== undefined) return `${machine.root}${installed.asked.state}`;
  return dir !== undefined && ownScheduleOf(run, dir)?.isActive ? dir : undefined;
}

export async function obstaclesTo(inquiry: ManagedHere): Promise<readonly Refusal[]> {
  const { run, dir } = inquiry;
  if (dir === undefined) return [];
  const unwritable = await Promise.all(
    [...new Set([dir, scheduledDirOf(inquiry) ?? dir])].map(whyUnwritable),
  );
  return distinct([
    playbookRefusal(run.config, run.service.name),
    ...unwritable.map((why) => why === undefined ? undefined : cannotRecord(why)),
  ]);
}
