/**
 * What a node must offer before Quorate acts on it. A unit that a person masked or disabled is respected and named.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import { findCause } from "../model/diagnosis.ts";
import { holdText } from "../model/maintenance.ts";
import type { HostNode, NodeFacts, WriteFault } from "../model/node.ts";
import { FULL_BYTES } from "../model/precondition.ts";
import { allObjections, type Refusal } from "../model/refusal.ts";
import { systemctl } from "../model/unit_command.ts";
import type { RuleInput } from "./rule.ts";

const readOnlyAdvice = (node: string): string =>
  `${findCause(node)}, and remount the disk read-write. ` +
  "If the disk is broken, mount an empty one in its place; `quorate status` then prints the next step";

/** Every reason why nothing can be done on this node, or undefined. Without root, the check proves nothing else. */
export function unfit(n: Pick<HostNode, "name">, f: NodeFacts | undefined): Refusal | undefined {
  if (f === undefined || !f.reached) {
    return {
      rule: "S4",
      evidence: `${n.name} cannot be reached: ${f?.trouble?.detail ?? "it was not checked"}`,
      unblock: f?.trouble?.unblock ?? `make ${n.name} reachable over SSH`,
      reason: { kind: "unreachable", node: n.name, trouble: f?.trouble?.code },
    };
  }
  if (f.notRoot) {
    return {
      rule: "node",
      evidence: `the SSH user on ${n.name} is not root`,
      unblock: `log in as root on ${n.name}, or set \`ssh.become: sudo\``,
      reason: { kind: "notRoot", node: n.name },
      remedies: [{ do: "set", key: "ssh.become", value: "sudo" }],
    };
  }
  return allObjections([
    f.missing.length === 0 ? undefined : {
      rule: "node",
      evidence: `${n.name} lacks ${f.missing.join(", ")}`,
      unblock: `install ${f.missing.join(", ")} on ${n.name}`,
      reason: { kind: "lacksPrograms", node: n.name, programs: f.missing },
    },
    f.disk?.readOnly !== true ? undefined : {
      rule: "node",
      evidence: `the disk with the ${f.disk.holds ?? "data"} directory of ${n.name} is read-only`,
      unblock: readOnlyAdvice(n.name),
      reason: { kind: "diskReadOnly", node: n.name },
    },
  ]);
}

/** The check had all that it needs on this node, so what it reports about data and processes counts. */
export const isFullyChecked = (f: NodeFacts): boolean => f.reached && !f.notRoot && f.missing.length === 0;

/** Why nothing can be started on this node although it can be acted on, or undefined. */
export function full(n: Pick<HostNode, "name">, f: NodeFacts | undefined): Refusal | undefined {
  if (f?.disk === undefined || f.disk.freeBytes >= FULL_BYTES) return undefined;
  const [oldest] = f.aside, { path } = f.disk;
  const kept = oldest && ` (data of former members is kept there, the oldest in ${oldest.path})`;
  return {
    rule: "node",
    evidence: `the disk with ${f.disk.path ?? `the ${f.disk.holds ?? "data"} directory`} on ${n.name} ${
      f.disk.noInodes ? "has no free inode" : "is full"
    }`,
    unblock: `free some ${f.disk.noInodes ? "inodes" : "space"} on ${n.name}${
      kept ?? ""
    }; the next run continues`,
    reason: { kind: "diskFull", node: n.name },
    preconditions: [
      f.disk.noInodes
        ? { kind: "freeInodes", node: n.name, path }
        : { kind: "freeSpace", node: n.name, bytes: FULL_BYTES, path },
    ],
  };
}

/**
 * Why a change cannot write what it has to on its own node. This is a refusal, not a failed try, so the change is made as soon as
 * there is room. A removal does not wait for the old host, and a start writes no mark.
 */
export function noRoomFor(change: Change, f: NodeFacts | undefined): Refusal | undefined {
  if (f === undefined || !("node" in change) || change.node === undefined || change.case === "remove") {
    return undefined;
  }
  if (change.case === "repairCrashed") return full(change.node, f);
  // A fence needs no room beside the data.
  const isFenced = change.case === "retire" && f.fenced === "yes";
  if (f.noRoomIn === undefined || change.case === "prune" || change.case === "task") {
    return isFenced ? full(change.node, f) : undefined;
  }
  return noRoomForMarks(f);
}

/** Why Quorate cannot write a mark or a fence on this node, or undefined. */
export function noRoomForMarks(f: NodeFacts): Refusal | undefined {
  return f.noRoomIn === undefined ? undefined : {
    rule: "node",
    evidence: `the disk with ${f.noRoomIn} on ${f.node} is full, so Quorate cannot write its own files there`,
    unblock: `free some space on ${f.node}; the next run continues`,
    reason: { kind: "diskFull", node: f.node },
    preconditions: [{ kind: "freeSpace", node: f.node, bytes: FULL_BYTES, path: f.noRoomIn }],
  };
}

/** Why a running member cannot be relied on to store the next write. */
export function diskFault({ node, disk }: NodeFacts): WriteFault | undefined {
  if (disk === undefined) return undefined;
  const its = `the disk with its ${disk.holds ?? "data"} directory${disk.path ? ` (${disk.path})` : ""}`;
  if (disk.readOnly) {
    return { why: `${its} is read-only`, fix: readOnlyAdvice(node) };
  }
  if (disk.noInodes) return { why: `${its} has no free inode`, fix: `delete files on that disk of ${node}` };
  // A file system without a size, such as ramfs, reports no free space either.
  const isFull = disk.totalBytes > 0 && disk.freeBytes + (disk.reservedBytes ?? 0) < FULL_BYTES;
  return isFull ? { why: `${its} is full`, fix: `free some space on ${node}` } : undefined;
}

/**
 * A person's own word on the unit. `stopped`: also a disabled unit counts, since a person stopped this member, unless a
 * fence of ours did that. A fence masks nothing: a mask is a person's, fence or not.
 */
export function heldByPerson(
  n: Pick<HostNode, "name">,
  f: NodeFacts,
  what: "masked" | "stopped",
): Refusal | undefined {
  if (f.hold !== undefined) return inMaintenance(n.name, f);
  const masked = f.unit.load === "masked" || f.unit.enabled.startsWith("masked");
  if (masked) {
    return {
      rule: "masked",
      evidence: `the unit on ${n.name} is masked, so an operator has taken the node out of service`,
      unblock: `if the member should run again, unmask the unit on ${n.name} with ${
        systemctl("unmask", f.unit)
      }`,
      reason: { kind: "heldByPerson", node: n.name, unit: "masked" },
      remedies: [{ do: "unit", node: n.name, verb: "unmask" }],
    };
  }
  // Until a bootstrap of ours gets there the unit is not enabled, by ourselves; it is before a latch is written.
  const ours = (typeof f.intent !== "string" && f.latch === "none") || f.joining === true;
  if (
    what === "stopped" && !ours && f.fenced !== "yes" && f.unit.load === "loaded" &&
    f.unit.enabled === "disabled"
  ) {
    if (f.unit.disabled !== undefined) {
      return {
        rule: "masked",
        evidence: `${n.name} stays stopped: ${f.unit.disabled.what}`,
        unblock: `on ${n.name}, ${f.unit.disabled.now}`,
        preconditions: [{ kind: "serviceWorks", node: n.name }],
        reason: { kind: "heldByPerson", node: n.name, unit: "disabled" },
      };
    }
    return {
      rule: "masked",
      evidence: `the unit on ${n.name} is stopped and disabled: an operator disabled it${
        f.latch === "none" ? ", or the host was reinstalled" : ""
      }`,
      unblock: `if the member should run again, enable the unit on ${n.name} with ${
        systemctl("enable", f.unit)
      }; the next \`quorate apply\` starts it`,
      reason: { kind: "heldByPerson", node: n.name, unit: "disabled" },
      remedies: [{ do: "unit", node: n.name, verb: "enable" }],
    };
  }
  return undefined;
}

/** Every reason why the member on this node cannot be restarted. */
export const cannotRestart = (n: HostNode, f: NodeFacts | undefined): Refusal | undefined =>
  allObjections([unfit(n, f), full(n, f), f && heldByPerson(n, f, "masked")]);

/** The operator works on this node. Its member counts as down, which is no proof that it is dead, or that its data may go. */
export const inMaintenance = (node: string, f: NodeFacts | undefined): Refusal | undefined =>
  f?.hold && {
    rule: "masked",
    evidence: holdText(node, f.hold),
    unblock: `wait until the maintenance has ended, or end it with \`quorate maintain ${node} --done\``,
    reason: { kind: "inMaintenance", node },
    actionable: false,
  };

export { isStarting, startsInVain } from "../model/member_process.ts";

export const lacksRoom = ({ seen }: RuleInput, change: Change): Refusal | undefined =>
  "node" in change ? noRoomFor(change, seen.nodes[change.node?.name ?? ""]) : undefined;
