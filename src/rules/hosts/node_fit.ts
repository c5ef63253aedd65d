/**
 * What a node needs before Quorate acts on it: SSH, root, its programs, a usable disk, and a unit that no operator has
 * taken out of service.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseOn } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { holdText } from "../../model/policy/maintenance.ts";
import type { HostNode, NodeFacts, WriteFault } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { FULL_BYTES } from "../../model/advice/precondition.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { NEXT_RUN, toReach } from "../../model/advice/usual_advice.ts";
import type { RuleInput } from "../rule.ts";

const readOnlyAdvice = (node: string): AdviceText =>
  advise(
    { findCause: node },
    "and",
    { remount: "the disk" },
    { if: "the disk is broken", mount: "an empty one in its place" },
    { note: "`quorate status` then prints the next step" },
  );

/**
 * All reasons why Quorate cannot act on this node, or undefined. Without root, only that is reported, because the other
 * results of the check are unreliable.
 */
export function unfit(node: Pick<HostNode, "name">, facts: NodeFacts | undefined): Refusal | undefined {
  if (facts === undefined || !facts.reached) {
    return {
      rule: "S4",
      evidence: `${node.name} cannot be reached: ${facts?.trouble?.detail ?? "it was not checked"}`,
      unblock: toReach(node.name, facts?.trouble),
      reason: { kind: "unreachable", node: node.name, trouble: facts?.trouble?.code },
    };
  }
  if (facts.notRoot) return notRoot([node.name]);
  return allObjections([
    facts.missing.length === 0 ? undefined : {
      rule: "node",
      evidence: `${node.name} lacks ${facts.missing.join(", ")}`,
      unblock: advise({ install: facts.missing.join(", "), on: node.name }),
      reason: { kind: "lacksPrograms", node: node.name, programs: facts.missing },
    },
    facts.disk?.readOnly !== true ? undefined : {
      rule: "node",
      evidence: `the disk with the ${facts.disk.holds ?? "data"} directory of ${node.name} is read-only`,
      unblock: readOnlyAdvice(node.name),
      reason: { kind: "diskReadOnly", node: node.name },
    },
  ]);
}

const notRoot = (nodes: readonly [string, ...string[]]): Refusal => ({
  rule: "node",
  evidence: `the SSH user on ${nodes.join(", ")} is not root`,
  unblock: advise({ logInAs: "root", on: nodes.join(", ") }, "or", { set: "`ssh.become: sudo`" }),
  reason: { kind: "notRoot", node: nodes[0] },
  ...nodes.length > 1 && { nodes },
  remedies: [{ do: "set", key: "ssh.become", value: "sudo" }],
});

/** Set if no node was checked as root. Quorate then knows too little to name any other problem. */
export function lacksRootEverywhere({ nodes }: Observation): Refusal | undefined {
  const reached = Object.values(nodes).filter((facts) => facts.reached);
  const [first, ...others] = reached.map(({ node }) => node);
  return first !== undefined && reached.every((facts) => facts.notRoot)
    ? notRoot([first, ...others])
    : undefined;
}

/** Whether the check had root and all its tools on this node, so that its results about data and processes are reliable. */
export const isFullyChecked = (facts: NodeFacts): boolean =>
  facts.reached && !facts.notRoot && facts.missing.length === 0;

/** Refuses to start a member on a full data disk, because the member would exit at its next write. */
export function full({ name }: Pick<HostNode, "name">, facts: NodeFacts | undefined): Refusal | undefined {
  if (facts?.disk === undefined || facts.disk.freeBytes >= FULL_BYTES) return undefined;
  const { path, holds = "data", noInodes } = facts.disk;
  const directory = path ?? `the ${holds} directory`;
  const [oldest] = facts.aside;
  const oldData = oldest &&
    advise({ note: `the data of former members is kept there, the oldest in ${oldest.path}` });
  return {
    rule: "node",
    evidence: `the disk with ${directory} on ${name} ${noInodes ? "has no free inode" : "is full"}`,
    unblock: advise({ free: noInodes ? "some inodes" : "some space", on: name }, ";", oldData, NEXT_RUN),
    reason: { kind: "diskFull", node: name },
    preconditions: [
      noInodes
        ? { kind: "freeInodes", node: name, path }
        : { kind: "freeSpace", node: name, bytes: FULL_BYTES, path },
    ],
  };
}

/**
 * Refuses a change if its node has no space for the files that it writes. A refusal does not count as a failed try, so
 * the change is made as soon as there is space. Removals and starts are exempt: a removal does not depend on the old
 * host, and a start writes no mark.
 */
export function noRoomFor(change: Change, facts: NodeFacts | undefined): Refusal | undefined {
  if (facts === undefined || !("node" in change) || change.node === undefined || change.case === "remove") {
    return undefined;
  }
  if (change.case === "repairCrashed") return full(change.node, facts);
  const writesMarks = change.case !== "prune" && change.case !== "task";
  if (writesMarks && facts.noRoomIn !== undefined) return noRoomForMarks(facts);
  // A node can be fenced while its data disk is full. Only the steps after the fence need room there.
  const isFenced = change.case === "retire" && facts.fenced === "yes";
  return isFenced ? full(change.node, facts) : undefined;
}

/** Why Quorate cannot write a mark or a fence on this node, or undefined. */
export function noRoomForMarks(facts: NodeFacts): Refusal | undefined {
  if (facts.noRoomIn === undefined) return undefined;
  return {
    rule: "node",
    evidence:
      `the disk with ${facts.noRoomIn} on ${facts.node} is full, so Quorate cannot write its own files there`,
    unblock: advise({ free: "some space", on: facts.node }, NEXT_RUN),
    reason: { kind: "diskFull", node: facts.node },
    preconditions: [{ kind: "freeSpace", node: facts.node, bytes: FULL_BYTES, path: facts.noRoomIn }],
  };
}

/** Why a running member cannot be relied on to store the next write. */
export function diskFault({ node, disk }: NodeFacts): WriteFault | undefined {
  if (disk === undefined) return undefined;
  const diskText = `the disk with its ${disk.holds ?? "data"} directory${disk.path ? ` (${disk.path})` : ""}`;
  if (disk.readOnly) {
    return { why: `${diskText} is read-only`, fix: readOnlyAdvice(node) };
  }
  if (disk.noInodes) {
    return { why: `${diskText} has no free inode`, fix: advise({ free: "some inodes", on: node }) };
  }
  // A file system without a size, such as ramfs, reports no free space either.
  const isFull = disk.totalBytes > 0 && disk.freeBytes + (disk.reservedBytes ?? 0) < FULL_BYTES;
  return isFull ? { why: `${diskText} is full`, fix: advise({ free: "some space", on: node }) } : undefined;
}

/**
 * Refuses a node that an operator has taken out of service, by maintenance or by masking its unit. Quorate's fence
 * never masks a unit, so only an operator can have masked it. With `stopped`, a disabled unit counts too, unless
 * Quorate has disabled it.
 */
export function heldByPerson(
  { name }: Pick<HostNode, "name">,
  facts: NodeFacts,
  level: "masked" | "stopped",
): Refusal | undefined {
  const { unit } = facts;
  if (facts.hold !== undefined) return inMaintenance(name, facts);
  if (unit.load === "masked" || unit.enabled.startsWith("masked")) return maskedUnit(name, facts);
  if (level === "masked" || unit.load !== "loaded" || unit.enabled !== "disabled") return undefined;
  // Quorate keeps the unit disabled during a bootstrap or a join, and while the node is fenced.
  const isInBootstrap = typeof facts.intent !== "string" && facts.latch === "none";
  if (isInBootstrap || facts.joining === true || facts.fenced === "yes") return undefined;
  return disabledUnit(name, facts);
}

const maskedUnit = (node: string, { unit }: NodeFacts): Refusal => ({
  rule: "masked",
  evidence: `the unit on ${node} is masked, so an operator has taken the node out of service`,
  unblock: advise({
    if: "the member should run again",
    unmask: "the unit",
    on: node,
    with: systemctl("unmask", unit),
  }),
  reason: { kind: "heldByPerson", node, unit: "masked" },
  remedies: [{ do: "unit", node, verb: "unmask" }],
});

function disabledUnit(node: string, { unit, latch }: NodeFacts): Refusal {
  const reason = { kind: "heldByPerson", node, unit: "disabled" } as const;
  if (unit.disabled !== undefined) {
    return {
      rule: "masked",
      evidence: `${node} stays stopped: ${unit.disabled.what}`,
      unblock: adviseOn(node, unit.disabled.now),
      preconditions: [{ kind: "serviceWorks", node }],
      reason,
    };
  }
  const orReinstalled = latch === "none" ? ", or the host was reinstalled" : "";
  const enable = systemctl("enable", unit);
  return {
    rule: "masked",
    evidence: `the unit on ${node} is stopped and disabled: an operator disabled it${orReinstalled}`,
    unblock: advise(
      { if: "the member should run again", enable: "the unit", on: node, with: enable },
      { note: "the next `quorate apply` starts it" },
    ),
    reason,
    remedies: [{ do: "unit", node, verb: "enable" }],
  };
}

/**
 * Refuses a node that is in maintenance. Its member counts as down, but that does not prove that it is dead, or that
 * its data may be discarded.
 */
export const inMaintenance = (node: string, facts: NodeFacts | undefined): Refusal | undefined =>
  facts?.hold && {
    rule: "masked",
    evidence: holdText(node, facts.hold),
    unblock: advise(
      { wait: "until the maintenance has ended" },
      "or",
      { to: "end it", run: `quorate maintain ${node} --done` },
    ),
    reason: { kind: "inMaintenance", node },
    actionable: false,
  };

export const lacksRoom = ({ seen }: RuleInput, change: Change): Refusal | undefined =>
  "node" in change ? noRoomFor(change, seen.nodes[change.node?.name ?? ""]) : undefined;
