/**
 * S3: decides from the roster (the latches' record of each voter's machine and disks) what happened to a member whose
 * host has neither its data nor a mark. The argument is in docs/design/machines.md.
 *
 * @module
 */
import { firstName } from "../model/member_name.ts";
import type { HostNode, Machine, MountedDisk, NodeFacts } from "../model/node.ts";
import type { Member } from "../model/observation.ts";
import { isSameMachine, recordedEntries } from "../model/roster.ts";
import { pointOf } from "../node/mount_proof.ts";
import { canonicalIp } from "../playbook/formats/ip_address.ts";
import { isDead } from "../rules/s05_health.ts";
import type { Input } from "./input.ts";

type Reinstallation =
  /** The playbook's `repairWiped` is safe. */
  | { readonly needs: "repair" }
  /** The member needs a new id, because its old disk may return, and `repairWiped` would keep the old id. */
  | { readonly needs: "newId" }
  /**
   * `operator`: an operator has to decide. `settings`: the disks can be compared only after `provision`, or an
   * operator, has configured the host.
   */
  | { readonly needs: "operator" | "settings"; readonly why: string; readonly unblock?: string };

/**
 * What the member of a reinstalled host needs. Undefined if the host has marks or data, or if the roster gives no
 * answer.
 */
export function reinstallationOf({ seen, judge, target }: Input, member: Member): Reinstallation | undefined {
  const node = target.nodes.find(({ name }) => name === member.node);
  const facts = node && seen.nodes[node.name];
  const machine = facts?.machine;
  const newIds = judge.newIds?.(seen);
  if (!node || !facts || !machine || newIds === undefined) return undefined;
  if (seen.state !== "held" || !isDead(member) || !isUnused(facts)) return undefined;
  // Latches differ after an interrupted run, and nothing shows which is the newest. So the member's entry in every
  // latch has to permit the repair.
  const entries = recordedEntries(seen).filter((entry) => entry.member === member.id);
  if (entries.length === 0) return undefined;

  const isSame = entries.every((entry) => isSameMachine(seen, entry, facts));
  if (!isSame && !hasAddress(node, facts)) {
    return {
      needs: "operator",
      why: `SSH reaches a machine on which the address ${node.address} is not found`,
      unblock: `correct the host of ${node.name} under \`nodes:\``,
    };
  }
  const [why] = entries.flatMap(({ disks }) =>
    disks.flatMap((disk, at) => whyNotMounted(disk, machine.disks[at], machine, isSame) ?? [])
  );
  if (why !== undefined) return { needs: "operator", why };
  const otherDisks = entries.flatMap((entry) => entry.otherDisks ?? []);
  const obstacle = otherDiskObstacle(otherDisks, node, machine, isSame);
  if (obstacle !== undefined) return obstacle;

  if (judge.renaming !== undefined && !hasPlainDirectory(machine)) {
    return {
      needs: "operator",
      why:
        "its former disk could return with the same name, and a new name would not use its mount point or link",
    };
  }
  // Disks from one image share their UUID, so a file system with the recorded UUID may still be a new disk, and the old
  // disk may return.
  return { needs: newIds === "always" ? "repair" : "newId" };
}

function otherDiskObstacle(
  recorded: readonly MountedDisk[],
  { name }: HostNode,
  machine: Machine,
  isSame: boolean,
): Reinstallation | undefined {
  for (const disk of recorded) {
    const found = machine.otherDisks?.find(({ dataPath }) => dataPath === disk.dataPath);
    if (found === undefined) {
      return {
        needs: "settings",
        why: `it also had data in ${disk.dataPath}, which its settings no longer name`,
        unblock: `restore the service's settings and mounts on ${name}`,
      };
    }
    const why = whyNotMounted(disk, found, machine, isSame);
    if (why !== undefined) return { needs: "operator", why: `it also had data in ${disk.dataPath}; ${why}` };
  }
  return undefined;
}

/**
 * Whether the data directory is neither a mount point nor a link. Otherwise the directory of a renamed member, which is
 * created next to it, would be on another disk.
 */
export const hasPlainDirectory = ({ disks, hasLinkedData }: Machine): boolean =>
  !hasLinkedData && disks.every(({ mount, dataPath }) => pointOf(mount) !== dataPath);

/** Whether the host has only the default instance of a package, to which nothing was written. */
export const hasPackageDefault = ({ data, latch }: NodeFacts): boolean =>
  data.state === "pristine" && typeof data.identity === "object" && latch === "none";

function isUnused(facts: NodeFacts): boolean {
  if (facts.volatile !== undefined) return false;
  if (facts.latch !== "none" || facts.started !== "none" || facts.intent !== "none") return false;
  // `blank` data does not count as unused, because it may be an operator's restore.
  return facts.data.state === "pristine" || (facts.process === "no" && facts.data.state === "empty");
}

function hasAddress({ address }: HostNode, { addresses }: NodeFacts): boolean {
  if (addresses === undefined) return false;
  const ip = canonicalIp(address);
  if (ip !== undefined) return addresses.all.includes(ip);
  return addresses.named.length > 0 || addresses.isNameLoopback === true;
}

function whyNotMounted(
  recorded: MountedDisk,
  found: MountedDisk | undefined,
  machine: Machine,
  isSame: boolean,
): string | undefined {
  if (found === undefined || firstName(found.dataPath) !== firstName(recorded.dataPath)) {
    return `the other members have recorded it in ${recorded.dataPath}`;
  }
  if (!isRoot(recorded) && recorded.mount !== found.mount) {
    return `it was on a disk at ${pointOf(recorded.mount)}, which is not mounted`;
  }
  if (isSame && isRoot(recorded) && !isRoot(found)) {
    return `a file system is now mounted at ${pointOf(found.mount)}, and may hide the data`;
  }
  const { fsUuid } = recorded;
  if (fsUuid === undefined || fsUuid === found.fsUuid || !machine.attached.includes(fsUuid)) return undefined;
  return `its disk is attached, but not mounted there: the UUID is ${fsUuid}`;
}

const isRoot = ({ mount }: MountedDisk): boolean => pointOf(mount) === "/";
