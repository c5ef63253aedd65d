/**
 * S3: compares the disks of a host with those that the roster records (docs/design/membership.md).
 *
 * A join formats the empty directories in which the member's process keeps other data, such as a Kafka broker's topics. A
 * directory whose disk is not mounted is empty too, and a systemd mount or a ZFS dataset has no line in fstab. The broker would
 * return without its partitions, and fill the disk underneath. So such a directory must be on its recorded mount.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { firstName } from "../../model/quorum/member_name.ts";
import type { Machine, MountedDisk, RosterEntry } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isSameMachine, recordedEntries } from "../../model/quorum/roster.ts";
import { pointOf } from "../../node/mount_proof.ts";
import type { RuleInput } from "../rule.ts";

/** Refuses a join that would format a directory whose recorded disk is missing. */
export function formatsOtherDisk({ seen }: RuleInput, change: Change): Refusal | undefined {
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  const { name } = change.node;
  const facts = seen.nodes[name];
  const machine = facts?.machine;
  if (machine === undefined) return undefined;
  // The member's own directory has stricter proofs, and an operator can confirm its loss.
  const toFormat = (machine.otherDisks ?? []).filter(({ isUnused, dataPath }) =>
    isUnused && machine.disks.every((own) => own.dataPath !== dataPath)
  );
  // An interrupted repair continues as an `add`, so a member that has left counts too, unless its machine was another.
  const concernsHost = (entry: RosterEntry): boolean =>
    entry.node === name &&
    (entry.machine === undefined || machine.id === undefined || entry.machine === machine.id);
  for (const entry of recordedEntries(seen).filter(concernsHost)) {
    const host = { name, machine, isSame: isSameMachine(seen, entry, facts) };
    for (const found of toFormat) {
      const recorded = entry.otherDisks?.find(({ dataPath }) => dataPath === found.dataPath);
      const doubt = recorded && diskDoubt(recorded, found, host);
      if (doubt === undefined) continue;
      return {
        rule: "S3",
        evidence: `the data in ${found.dataPath} is not found on ${name}: ${doubt.why}`,
        unblock: advise(doubt.unblock, ";", {
          if: "that data is gone for good",
          correct: `${found.dataPath} to a new directory in the service's settings on ${name}`,
        }),
        reason: { kind: "dataMissing", node: name, member: entry.member },
      };
    }
  }
  return undefined;
}

/** `isSame`: it is the machine that the roster records. */
export interface ComparedHost {
  readonly name: string;
  readonly machine: Machine;
  readonly isSame: boolean;
}

interface DiskDoubt {
  readonly why: string;
  readonly unblock: AdviceText;
}

/** Why the data on the recorded disk may still exist, although its directory is empty. */
export function diskDoubt(
  recorded: MountedDisk,
  found: MountedDisk | undefined,
  { name, machine, isSame }: ComparedHost,
): DiskDoubt | undefined {
  const doubt = (why: string, unblock: AdviceText): DiskDoubt => ({ why, unblock });
  if (found === undefined || firstName(found.dataPath) !== firstName(recorded.dataPath)) {
    const why = `the other members have recorded it in ${recorded.dataPath}`;
    return doubt(why, advise({ correct: `the path of the data on ${name}, or in the config` }));
  }
  const mount = advise({ mount: "the right disk", on: name });
  if (!isRoot(recorded) && recorded.mount !== found.mount) {
    return doubt(`it was on a disk at ${pointOf(recorded.mount)}, which is not mounted`, mount);
  }
  if (isSame && isRoot(recorded) && !isRoot(found)) {
    const point = pointOf(found.mount);
    const why = `a file system is now mounted at ${point}, and may hide the data`;
    return doubt(why, advise({ unmount: point, on: name }, "and", { check: "whether the data is there" }));
  }
  const { fsUuid } = recorded;
  if (fsUuid === undefined || fsUuid === found.fsUuid || !machine.attached.includes(fsUuid)) return undefined;
  return doubt(`its disk is attached, but not mounted there: the UUID is ${fsUuid}`, mount);
}

const isRoot = ({ mount }: MountedDisk): boolean => pointOf(mount) === "/";
