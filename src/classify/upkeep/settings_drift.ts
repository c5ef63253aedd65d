/**
 * Finds members whose settings or latch differ from the config.
 *
 * @module
 */
import type { Change, Changes } from "../../model/runs/change.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { hasCurrentHistory } from "../../model/history/latch_history.ts";
import { latchHolds, type Member, voters } from "../../model/facts/observation.ts";
import { MIN_MEMBERS } from "../../model/quorum/quorum.ts";
import { isInBootstrap } from "../no_quorum/bootstrap.ts";
import { backoff, dueUnless, type Finding, hostNode, type Input, isChangeOf, isDesired } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { findBegunUpgrade } from "./upgrades.ts";
import { hasCurrentRoster } from "../../model/quorum/roster.ts";

type MemberDrift = Changes["repairConfig"];

/**
 * Finds the latches and settings to correct, in this order: latches, because writing one restarts nothing; an upgrade
 * that lacks only its restart, which also precedes the latch of its own node; and settings that need a restart.
 */
export function findLatchesAndSettings(input: Input): readonly Finding[] {
  const findings = findDrift(input, (member) => !isUnhealthyAndLeaving(input, member));
  const latches = findings.filter(writesLatch);
  const upgrades = findBegunUpgrade(input);
  const isUpgrading = (latch: Finding): boolean => upgrades.map(nodeOf).includes(nodeOf(latch));
  return [
    ...latches.filter((latch) => !isUpgrading(latch)),
    ...upgrades,
    ...latches.filter(isUpgrading),
    ...findings.filter((finding) => !writesLatch(finding)),
  ];
}

/**
 * Finds the wrong settings of unhealthy members that the config no longer lists. Such a member is normally replaced
 * instead. If that is refused, its settings may be the cause.
 */
export const findDriftOfLeavingMembers = (input: Input): readonly Finding[] =>
  findDrift(input, (member) => isUnhealthyAndLeaving(input, member));

/** Finds the first latches of a cluster that another tool has built (S1). */
export function findFirstLatches(input: Input): readonly Finding[] {
  if (Object.values(input.seen.nodes).some(({ latch }) => typeof latch === "object")) return [];
  return findDrift(input, ({ node }) => isDesired(input, node)).filter(writesLatch);
}

/**
 * Finds the latches to write before an unfinished join. An adopted cluster may have a learner that is never promoted,
 * and the voters' latches must not wait for it.
 */
export function findLatchesBeforeJoin(input: Input): readonly Finding[] {
  const { members, nodes } = input.seen;
  if (!members.some(({ role }) => role === "learner")) return [];
  return findDrift(input, ({ node = "" }) => isDesired(input, node) && nodes[node]?.latch === "none").filter(
    writesLatch,
  );
}

/** Finds the interrupted joins that can be confirmed now. */
export const findJoinsToConfirm = (input: Input): readonly Finding[] =>
  findDrift(input, ({ node = "" }) => input.seen.nodes[node]?.join !== undefined).filter(writesLatch);

const isUnhealthyAndLeaving = (input: Input, { node, health }: Member): boolean =>
  health !== "healthy" && !isDesired(input, node);
const writesLatch = (finding: Finding): boolean =>
  isChangeOf(finding, "repairConfig") && finding.change.latchOnly;
const nodeOf = (finding: Finding): string | undefined =>
  isChangeOf(finding, "repairConfig", "upgrade", "downgrade") ? finding.change.node.name : undefined;

/**
 * The corrections for the selected voters. A missing latch comes first, because the other latches record it. The leader
 * comes last (S11).
 */
function findDrift(input: Input, isSelected: (member: Member) => boolean): readonly Finding[] {
  const isFirstLatch = ({ latchOnly, node }: MemberDrift): boolean =>
    latchOnly && input.seen.nodes[node.name]?.latch === "none";
  return input.seen.members.filter(isSelected)
    .flatMap((member) => correctableDrift(input, member))
    .sort((one, other) =>
      Number(other.latchOnly) - Number(one.latchOnly) ||
      Number(isFirstLatch(other)) - Number(isFirstLatch(one)) ||
      Number(one.member.leader) - Number(other.member.leader)
    )
    .map((drift) => correction(input, drift));
}

function correctableDrift(input: Input, member: Member): readonly MemberDrift[] {
  if (member.role !== "voter" || member.diverged || member.writeFault || member.maintenance) return [];
  if (member.health === "healthy") return driftOf(input, member);
  // A package's default instance is not the member.
  if (input.seen.nodes[member.node ?? ""]?.data.state === "pristine") return [];
  // Wrong settings may be why a running member stays unhealthy. It does not serve, so restarting it is safe.
  const isRunning = input.seen.nodes[member.node ?? ""]?.process === "yes";
  if (member.health !== "unhealthy" || input.mayWait || !isRunning) return [];
  return driftOf(input, member).filter(({ latchOnly }) => !latchOnly);
}

/** Finds the settings that the plugin needs on members before this change. The leader comes last (S11). */
export function findSettingsNeededBy(input: Input, change: Change): readonly Finding[] {
  return (input.judge.neededFirst?.(change, input.seen) ?? [])
    .toSorted((one, other) => Number(one.member.leader) - Number(other.member.leader))
    .flatMap((needed) => {
      const node = hostNode(input, needed.member.node);
      return node === undefined ? [] : correction(input, { ...needed, node, latchOnly: false });
    });
}

export function correction(input: Input, drift: MemberDrift): Finding {
  const { node, latchOnly } = drift;
  const refusal = nodeObjection(node, input.seen.nodes[node.name], latchOnly ? undefined : "start") ??
    backoff(input, caseKey("repairConfig", node.name));
  return dueUnless(refusal, { case: "repairConfig", ...drift });
}

/**
 * The corrections that a member's node needs. The latch is a separate change, so that a refused restart does not block
 * it.
 */
export function driftOf(input: Input, member: Member): readonly MemberDrift[] {
  const node = hostNode(input, member.node);
  const facts = node && input.seen.nodes[node.name];
  // An unfinished bootstrap writes its own latches.
  if (node === undefined || !facts?.reached || isInBootstrap(facts)) return [];
  const { settings, peerUrl, mayStop, repairs, firstStart = {}, shared, awaited } = input.judge.drift(
    facts,
    node,
    member,
    input.seen,
  );
  const isStaying = isDesired(input, node.name);
  const found: MemberDrift[] = [];

  // A latch must list the current voters. Otherwise it would give the wrong cluster size during an outage.
  const isLatched = typeof facts.latch === "object" && latchHolds(facts.latch, member, input.seen) &&
    hasCurrentRoster(facts.latch, input.seen) && hasCurrentHistory(facts, input.seen);
  // The change that writes the latch also confirms a join whose run was interrupted. A member that is to leave needs
  // that too, because it may first have to confirm the join of its successor.
  const confirmsJoin = facts.join !== undefined && member.health === "healthy";
  const firstStartDiffers = Object.keys(firstStart).length > 0;
  const needsLatch = confirmsJoin ||
    (isStaying ? !isLatched || firstStartDiffers : (firstStartDiffers && awaited) ||
      (facts.latch === "none" ? replacesInSmallCluster(input) : !isLatched && hasReinstalledVoter(input)));
  // A latch records where the data is, so the data has to be there (S3).
  if (needsLatch && facts.data.state === "present") {
    found.push({ member, node, settings: firstStart, latchOnly: true });
  }

  // A leaving member is restarted only for settings that all members must share.
  const needsRestart = Object.keys(settings).length > 0 || peerUrl !== undefined;
  if (needsRestart && (isStaying || shared)) {
    found.push(apartFromEdit(input, {
      member,
      node,
      settings,
      ...peerUrl !== undefined && { peerUrl },
      ...mayStop && { mayStop },
      ...repairs && { repairs },
      latchOnly: false,
    }));
  }
  return found;
}

/** A correction that repairs something does not take a waiting edit along. The edit follows as a change of its own. */
function apartFromEdit(input: Input, drift: MemberDrift): MemberDrift {
  const isRepair = drift.repairs || drift.mayStop || drift.member.health !== "healthy";
  if (!input.seen.settingsWait || !isRepair) return drift;
  const edited = editedKeys(input);
  const others = Object.entries(drift.settings).filter(([key]) => !edited.includes(key));
  return others.length > 0 || drift.peerUrl !== undefined
    ? { ...drift, settings: Object.fromEntries(others) }
    : { ...drift, isEdit: true };
}

/** The keys of the config that healthy voters lack. A key that differs only on a failed member is a fault of its node. */
function editedKeys(input: Input): readonly string[] {
  const { seen, judge } = input;
  return voters(seen).filter(({ health }) => health === "healthy").flatMap((member) => {
    const node = hostNode(input, member.node);
    const facts = node && seen.nodes[node.name];
    if (node === undefined || !facts?.reached) return [];
    const { settings, repairs, mayStop, shared } = judge.drift(facts, node, member, seen);
    const configured = judge.configured?.(node) ?? {};
    return Object.keys(settings).filter((key) => !(repairs || mayStop || shared) || key in configured);
  });
}

/** Whether a leaving member needs a latch with the cluster's size. Without it, its removal would look like a shrink (S10). */
const replacesInSmallCluster = ({ target: { desired }, seen }: Input): boolean =>
  desired.length < MIN_MEMBERS && voters(seen).length === desired.length;

/** Whether a voter has lost its marks with its data. Only the other latches then show what its former disk has recorded. */
const hasReinstalledVoter = ({ seen }: Input): boolean =>
  voters(seen).some(({ health, node = "" }) =>
    health === "unhealthy" && seen.nodes[node]?.latch === "none" && seen.nodes[node].data.state === "empty"
  );
