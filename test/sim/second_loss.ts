/**
 * A second loss during a recovery: the new cluster runs on one host, and that disk is lost before any other
 * member has joined. Other hosts have data from before the recovery, and the operator decides to go back to
 * it.
 *
 * @module
 */
import type { Observation, Target } from "../../src/model/facts/observation.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { Surveyed } from "../../src/playbook/contract/plugin.ts";
import { judgeRecovery, type Recovery } from "../../src/rules/recovery/s19_recover_newest_disk.ts";
import type { RecoveryOptions } from "../../src/rules/recovery/s19_new_cluster.ts";
import { survivorsOf } from "../../src/playbook/survey/survivors.ts";
import { erase, type Host } from "../../src/sim/host.ts";
import type { World } from "../../src/sim/world.ts";

/**
 * Erases the disk of the only host that has data of the new cluster, provided that other hosts have older
 * data. Returns whether it did.
 */
export function losesItsOnlyDisk(world: World): boolean {
  const hosts = [...world.hosts.values()];
  const holders = hosts.filter((h) => isInPlace(h));
  const [only] = holders;
  const older = hosts.some((h) => h.own.disk?.pristine === false && h !== only);
  // Skip this if a monitor has just begun to join. It would serve with the next host that is back, before an
  // operator could decide about the older data.
  const joins = hosts.some((h) => h.process && h.own.disk?.pristine === true);
  if (only === undefined || holders.length > 1 || !only.up || !older || joins) return false;
  world.tell(only.name, "loses the only disk of the new cluster");
  // Stop the process before the disk is erased, so that the members' earlier actions still count as done with
  // that disk.
  world.end(only, "exit-code");
  erase(only.own);
  only.own.aside = [];
  only.next = undefined;
  // The writes since the recovery are now lost everywhere.
  world.acknowledged = undefined;
  return true;
}

function isInPlace(host: Host): boolean {
  const latch = host.marks.get("latch");
  return latch?.has("former") === true && host.own.disk?.clusterId === latch.get("clusterId");
}

/**
 * The recovery that an operator chooses after reading that only older data is left, by naming the host that
 * has it.
 */
export function withOlderData(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: RecoveryOptions,
): Recovery | readonly Refusal[] {
  const found = judgeRecovery(target, seen, surveyed, wishes);
  const [older] = survivorsOf(target, seen, surveyed, wishes.known).replaced;
  return "kind" in found || found[0]?.reason?.kind !== "noData" || older === undefined
    ? found
    : judgeRecovery(target, seen, surveyed, { ...wishes, from: older.node.name });
}
