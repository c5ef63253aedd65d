/**
 * S3: decides from the roster (the latches' record of each voter's machine and disks) what happened to a member whose
 * host has neither its data nor a mark. The argument is in docs/design/membership.md.
 *
 * An operator decides if a recorded mount is missing, whatever fstab says, or if its disk is attached elsewhere. If
 * rosters differ, each must permit the repair. A missing or damaged roster permits nothing.
 *
 * A reinstalled host has the package's disabled unit, but a disabled unit may also be an operator's hold on a host that
 * Quorate has never written to. So it counts as the package's only if the machine id differs from the roster's, or if
 * the host has lost marks that it had. A latch lists another voter as `served` only after a check has found a mark on
 * that voter's host.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { servedMemberIds } from "../../model/history/latch_history.ts";
import type { HostNode, Machine, MountedDisk, NodeFacts } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import { hasPlaceholder, isSameMachine, recordedEntries } from "../../model/quorum/roster.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { pointOf } from "../../node/mount_proof.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import { type ComparedHost, diskDoubt } from "../../rules/identity/s03_recorded_disks.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import type { Input } from "../input.ts";

/**
 * Why the roster does not show a reinstallation. `operator`: an operator has to decide. `settings`: the disks can be
 * compared only after `provision`, or an operator, has configured the host.
 */
interface Doubt {
  readonly needs: "operator" | "settings";
  readonly why: string;
  readonly unblock: AdviceText;
}

/**
 * What the member of a reinstalled host needs. `repair`: the playbook's `repairWiped` is safe. `newId`: its old disk may
 * return, and `repairWiped` would keep the old id. Undefined if the host has marks or data, or if the roster gives no answer.
 */
export function reinstallationOf(
  input: Input,
  member: Member,
): { readonly needs: "repair" | "newId" | Doubt["needs"] } | undefined {
  const { seen, judge } = input;
  const newIds = judge.newIds?.(seen);
  if (newIds === undefined || seen.state !== "held" || !isDead(member)) return undefined;
  const found = compareWithRoster(input, member);
  if (found !== "reinstalled") return found;

  // The former disk could return with the same name, and a new name would not use its mount point or link.
  const machine = seen.nodes[member.node ?? ""]?.machine;
  if (judge.renaming !== undefined && machine && !hasPlainDirectory(machine)) return { needs: "operator" };
  // Disks from one image share their UUID, so a file system with the recorded UUID may still be a new disk, and the old
  // disk may return.
  return { needs: newIds === "always" ? "repair" : "newId" };
}

/** A host without data and marks counts as reinstalled if it lacks no disk that the roster records for its member. */
export function compareWithRoster(
  { seen, target }: Input,
  member: Member,
): "reinstalled" | Doubt | undefined {
  const node = target.nodes.find(({ name }) => name === member.node);
  const facts = node && seen.nodes[node.name];
  const machine = facts?.machine;
  if (!node || !facts || !machine || !isUnused(facts)) return undefined;
  // Latches differ after an interrupted run, and nothing shows which is the newest. So the member's entry in every
  // latch has to permit the repair.
  const entries = recordedEntries(seen).filter((entry) => entry.member === member.id);
  if (entries.length === 0) return undefined;

  const isSame = entries.every((entry) => isSameMachine(seen, entry, facts));
  if (!isSame && !hasAddress(node, facts)) {
    return {
      needs: "operator",
      why: `SSH reaches a machine on which the address ${node.address} is not found`,
      unblock: advise({ correct: `the host of ${node.name} under \`nodes:\`` }),
    };
  }
  const host = { name: node.name, machine, isSame };
  const [doubt] = entries.flatMap(({ disks }) =>
    disks.flatMap((disk, at) => doubtAbout(disk, machine.disks[at], host) ?? [])
  );
  return doubt ?? otherDiskDoubt(entries.flatMap((entry) => entry.otherDisks ?? []), host) ??
    disabledUnitDoubt(seen, member, facts) ?? "reinstalled";
}

/**
 * Whether the missing marks on the member's host prove a new system: the host had marks before, or it is another machine.
 * A host that Quorate has never written to has no marks either.
 */
export function hasNewSystem(seen: Observation, member: Member, { machine }: NodeFacts): boolean {
  if (servedMemberIds(seen).includes(member.id)) return true;
  const recordedIds = recordedEntries(seen).filter((entry) => entry.member === member.id)
    .map((entry) => entry.machine);
  const isOther = (id: string | undefined): boolean =>
    id !== undefined && id !== machine?.id && !hasPlaceholder(machine, id);
  return machine?.id !== undefined && recordedIds.length > 0 && recordedIds.every(isOther);
}

/** An operator may have disabled the unit, and moved the data for offline work. */
function disabledUnitDoubt(seen: Observation, member: Member, facts: NodeFacts): Doubt | undefined {
  const { node, unit, process } = facts;
  const isDisabled = process === "no" && unit.load === "loaded" && unit.enabled === "disabled";
  if (!isDisabled || hasNewSystem(seen, member, facts)) return undefined;
  return {
    needs: "operator",
    why: "its unit is disabled, and nothing shows that the host was reinstalled",
    unblock: advise({ enable: "the unit", on: node, with: systemctl("enable", unit) }),
  };
}

export const reinstalledText = ({ node, id }: Member): string =>
  `${node} was reinstalled, and no longer has the data of member ${id}`;

function otherDiskDoubt(recorded: readonly MountedDisk[], host: ComparedHost): Doubt | undefined {
  const { name, machine } = host;
  for (const disk of recorded) {
    const found = machine.otherDisks?.find(({ dataPath }) => dataPath === disk.dataPath);
    if (found === undefined) {
      return {
        needs: "settings",
        why: `it also had data in ${disk.dataPath}, which its settings no longer name`,
        unblock: advise({ restore: "the service's settings and mounts", on: name }),
      };
    }
    const doubt = doubtAbout(disk, found, host);
    if (doubt !== undefined) return { ...doubt, why: `it also had data in ${disk.dataPath}; ${doubt.why}` };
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

function doubtAbout(...compared: Parameters<typeof diskDoubt>): Doubt | undefined {
  const doubt = diskDoubt(...compared);
  return doubt && { needs: "operator", ...doubt };
}
