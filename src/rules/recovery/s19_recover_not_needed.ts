/**
 * S19: `recover` is not needed while the members can form a quorum again. This rule only avoids a needless new cluster. The
 * safety of a recovery rests on the fences (`s19_split_brain.ts`), so an operator can overrule it with `--from`, unless `apply`
 * still has something to try.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { toRenew } from "../../model/facts/certificate_expiry.ts";
import { failedChanges } from "../../model/runs/change_key.ts";
import { commandText, commandWords } from "../../model/advice/command_line.ts";
import { limitOnAll } from "../../model/quorum/eligible_leaders.ts";
import { hasFailed, hasMoved, logsDamage, ownErrorOf } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { adviceOf, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { voterLists, votersOf } from "../../model/quorum/voters.ts";
import { isSuspect, type Survivor } from "../../playbook/survey/survivors.ts";
import { divergedOnDisk } from "../data/s27_stored_histories.ts";
import { cannotRun } from "./s19_member_can_start.ts";
import type { RecoveryOptions } from "./s19_new_cluster.ts";
import { notAVoter } from "./s19_not_a_voter.ts";

/** The arguments for a dry run of `recover` from this node's disk. They repeat the operator's `--gone` hosts. */
export const recoverFrom = (
  service: string,
  node: string | undefined,
  gone: readonly string[],
): readonly string[] => commandWords("recover", service, { from: node, gone, dryRun: true });

/**
 * Refuses a recovery while enough members for a quorum have usable data. `survivors`: the most advanced first. `from` is
 * the disk that the operator has named, if any. `isStored`: the members in `seen` come from the newest data, so the latches add nothing.
 */
export function recoveryNotNeeded(
  seen: Observation,
  survivors: readonly Survivor[],
  { from, gone, known }: RecoveryOptions,
  isStored: boolean,
): Refusal | undefined {
  // If the disks hold different histories, none of them is the newest, so the operator has to choose one.
  const divergence = divergedOnDisk(seen, survivors.map(({ node }) => node.name));
  if (divergence !== undefined && from === undefined) return divergence;

  const failedStarts = failedChanges(known ?? {}).flatMap((change) =>
    change.case === "restart" ? change.nodes : []
  );
  const majority = majorityWithData(seen, usableDisks(seen, survivors, failedStarts), isStored);
  const newest = (survivors.find(({ node }) => !logsDamage(seen.nodes[node.name])) ?? survivors[0])?.node
    .name;
  if (majority === undefined || newest === undefined) return undefined;

  const able = majority.holders.filter(({ node }) => cannotRun(seen, { name: node }) === undefined);
  const sound = able.filter((facts) => !hasFailed(facts));
  // A start can help if these members are a quorum, and one of them is not running yet.
  const canStart = (members: readonly NodeFacts[]): boolean =>
    members.length >= majority.needed && members.some(({ process }) => process === "no");
  // `apply` starts the disabled units of an unfinished bootstrap. With `--from`, the operator may have stopped them on purpose (S27).
  const enabled = sound.filter(({ unit, fenced }) => unit.enabled !== "disabled" || fenced === "yes");
  if (from !== undefined && !canStart(enabled)) return undefined;
  // `apply` would refuse to start members with different histories.
  if (divergedOnDisk(seen, able.map(({ node }) => node)) !== undefined) return divergence;

  // Use the error on the host as well as the memory. A failed start may not be in this manager's memory, if its run was
  // interrupted or belonged to another manager.
  const untried = able.filter((facts) =>
    !hasFailed(facts) || (failedStarts.length === 0 && ownErrorOf(facts) === undefined)
  );
  if (canStart(untried)) {
    return {
      ...enoughData(seen, majority),
      unblock: advise({ note: `\`quorate apply ${seen.service}\` starts them` }),
      remedies: [quorate("apply", seen.service)],
    };
  }
  return renewFirst(seen, majority) ?? repairFirst(seen, majority, survivors, newest, gone);
}

/** A list of voters, of which a majority still has usable data. */
interface Majority {
  readonly voters: readonly string[];
  readonly needed: number;
  /** The voters with usable data. */
  readonly holders: readonly NodeFacts[];
}

/** The survivors whose members could return with their data. */
function usableDisks(
  seen: Observation,
  survivors: readonly Survivor[],
  failedStarts: readonly string[],
): readonly NodeFacts[] {
  const damaged = survivors.filter(({ replayable }) => replayable).map(({ node }) => node.name);
  return survivors.flatMap(({ node }) => seen.nodes[node.name] ?? []).filter((facts) => {
    if (facts.data.state !== "present") return false;
    // `apply` never starts data that may be a copy (S3). Such a disk counts only if it is on the member's own machine,
    // and nothing is known to answer at the recorded address.
    const copy = facts.possibleCopy;
    if (copy !== undefined && (copy.machine !== "same" || copy.original === "answers")) return false;
    // The survey has found this data damaged, even if the node check has missed the member's error.
    if (damaged.includes(facts.node) && hasFailed(facts)) return false;
    // The host no longer has the member's address, and a start without that address has not brought the member back.
    if (hasMoved(facts) && (facts.process !== "no" || hasFailed(facts))) return false;
    // Only a latch still names this member, and it has exited again after a start: an operator has removed it.
    const isRemoved = !votersOf(seen).includes(facts.node) && facts.process === "no" &&
      failedStarts.includes(facts.node);
    return !isRemoved;
  });
}

function majorityWithData(
  seen: Observation,
  usable: readonly NodeFacts[],
  isStored: boolean,
): Majority | undefined {
  const allVoters = votersOf(seen);
  const lists = isStored ? [allVoters] : [allVoters, ...voterLists(seen)];
  for (const voters of lists) {
    const { needed } = quorumOf(voters.length, 0);
    const holders = usable.filter(({ node, process }) =>
      voters.includes(node) && (process !== "yes" || notAVoter(seen, node, voters.length) === undefined)
    );
    if (voters.length === 0 || holders.length < needed) continue;
    // A majority elects no leader if none of its members may lead.
    if (limitOnAll(seen.members, holders.map(({ node }) => node)) !== undefined) continue;
    // A shorter list of voters may date from before the cluster grew. It is considered possible until all its members
    // run and still find no leader.
    const mayBeCurrent = voters.length === allVoters.length ||
      holders.some(({ process }) => process !== "yes");
    if (mayBeCurrent) return { voters, needed, holders };
  }
  return undefined;
}

/** The refusal that enough members have their data, without its advice. */
function enoughData(
  seen: Observation,
  { voters, needed, holders }: Majority,
): Pick<Refusal, "rule" | "evidence" | "reason"> {
  const names = holders.map(({ node }) => node);
  const count = `${names.length} of ${voters.length} voters have their own data (${names.join(", ")}), ` +
    `and ${needed} are enough for a quorum`;
  return {
    rule: "S19",
    evidence: [count, ...holders.flatMap((facts) => obstacleOn(seen, facts) ?? [])].join("; "),
    reason: { kind: "enoughData", nodes: names, voters: voters.length },
  };
}

function obstacleOn(seen: Observation, facts: NodeFacts): string | undefined {
  const { node, lastError } = facts;
  const obstacle = cannotRun(seen, { name: node });
  if (obstacle !== undefined || !hasFailed(facts)) return obstacle;
  return lastError === undefined ? `${node} has failed` : `${node} has failed: ${lastError}`;
}

/** The refusal if expired certificates explain the outage. */
function renewFirst(seen: Observation, majority: Majority): Refusal | undefined {
  const { voters, needed, holders } = majority;
  const withoutData = voters.filter((voter) => !holders.some(({ node }) => node === voter));
  const renewal = toRenew(seen, holders.length - needed, withoutData);
  return renewal &&
    {
      ...enoughData(seen, majority),
      unblock: renewal.unblock,
      ...adviceOf([], renewal.preconditions) ?? { preconditions: [{ kind: "certificateValid" }] },
    };
}

/** Advises to remove the cause, and offers `--from` as the last resort. */
function repairFirst(
  seen: Observation,
  majority: Majority,
  survivors: readonly Survivor[],
  newest: string,
  gone: readonly string[],
): Refusal {
  const hasObstacle = majority.holders.some((facts) => obstacleOn(seen, facts) !== undefined);
  const repair = causesIn(seen)?.cure ??
    (hasObstacle
      ? advise({ correct: "that" }, "and", { run: `quorate apply ${seen.service}` })
      : advise({ note: "they run and find no leader" }, ":", { findCause: newest }));
  // The disk to suggest for `--from`. Avoid a suspect disk, because the newest one may be the disk on which the service
  // cannot start.
  const fallback = (survivors.find((survivor) => !isSuspect(seen, survivor)) ?? survivors[1])?.node.name ??
    newest;

  const otherDisks = [...new Set([fallback, ...survivors.map(({ node }) => node.name)])].filter((node) =>
    node !== newest
  );
  const argsFor = (node: string): readonly string[] => recoverFrom(seen.service, node, gone);
  const disk = newest === survivors[0]?.node.name
    ? "the newest disk"
    : "an older disk, whose member logs no damage";

  return {
    ...enoughData(seen, majority),
    unblock: advise(
      repair,
      ";",
      { if: "that is impossible", start: `again from ${disk}`, with: commandText(argsFor(newest)) },
      ";",
      fallback !== newest && { if: "its data is unusable", use: `\`--from ${fallback}\`` },
    ),
    remedies: [quorate(...argsFor(newest)), ...otherDisks.map((node) => quorate(...argsFor(node)))],
  };
}
