/**
 * The second loss of one night: a service has begun again on one host, and the disk there is lost before anybody has joined.
 * Other hosts have data from before the recovery, and a person decides to go back to it.
 *
 * @module
 */
import type { Observation, Target } from "../../src/model/observation.ts";
import type { Refusal } from "../../src/model/refusal.ts";
import type { Surveyed } from "../../src/playbook/contract/plugin.ts";
import { judgeRecovery, type Recovery } from "../../src/rules/recovery/s19_recover_newest_disk.ts";
import type { RecoveryOptions } from "../../src/rules/recovery/s19_new_cluster.ts";
import { survivorsOf } from "../../src/playbook/survey/survivors.ts";
import { erase, type Host } from "../../src/sim/host.ts";
import type { World } from "../../src/sim/world.ts";

/** Takes the disk of the one host that has data of the new cluster, if there is one and others have older data. */
export function losesItsOnlyDisk(world: World): boolean {
  const hosts = [...world.hosts.values()];
  const holders = hosts.filter((h) => isInPlace(h));
  const [only] = holders;
  const older = hosts.some((h) => h.own.disk?.pristine === false && h !== only);
  // A monitor that has just begun to join would serve with the next host that is back, before a person could decide on its older data.
  const joins = hosts.some((h) => h.process && h.own.disk?.pristine === true);
  if (only === undefined || holders.length > 1 || !only.up || !older || joins) return false;
  world.tell(only.name, "loses the only disk of the new cluster");
  // Whatever the members did until then, they did with the disk.
  world.end(only, "exit-code");
  erase(only.own);
  only.own.aside = [];
  only.next = undefined;
  // Nobody has any more what was written since the recovery.
  world.acknowledged = undefined;
  return true;
}

function isInPlace(host: Host): boolean {
  const latch = host.marks.get("latch");
  return latch?.has("former") === true && host.own.disk?.clusterId === latch.get("clusterId");
}

/** What a person comes to who reads that only older data is left, and names the host that has it. */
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
