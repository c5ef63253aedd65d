/**
 * S27: all members must hold the same data. A member can lose writes and still follow the leader, for example after a crash between
 * two commits of its database. Its copy must not spread:
 *
 * - A member that disagrees with a majority of the voters counts as unhealthy. So it gives no snapshot, never takes over
 *   leadership, and adds nothing to the margin.
 * - While it has a vote, the only changes are those that take its data away, and those that copy no data and take no vote.
 * - Nothing joins while it leads, because a new member copies the leader's data.
 * - If no group is a majority, only an operator can tell which data is right.
 * - While it cannot be compared, a healthy member gives up its data only if the compared copies stay a majority, and nothing
 *   joins unless the leader or a majority was compared.
 * - It gets no first latch, because its data may be that of another cluster (S3).
 *
 * Source: etcd-io/etcd#13766 and #9630. Reproduced on 3.5.30, where two replacements copied the bad data to the majority.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { dataAside, followProcedure } from "../../model/advice/procedures.ts";
import { caseTraits, type Change } from "../../model/runs/change.ts";
import {
  type Member,
  memberById,
  memberOn,
  memberText,
  type Memory,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { adviceOf, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { toReach } from "../../model/advice/usual_advice.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { RuleInput } from "../rule.ts";

/** The difference between the members' data, as a problem that needs an operator. */
export function diverged(seen: Observation): Refusal | undefined {
  if (seen.divergence === undefined) return undefined;
  const { at, groups, minority } = seen.divergence;
  const values = groups.map((group) => `${namesOf(seen, group.members)}: ${group.is}`);
  const comparison = `at ${at}, ${values.join("; ")}`;
  if (minority.length > 0) return minorityDiffers(seen, minority, comparison);
  return {
    rule: "S27",
    evidence: `the members hold different data, and no majority has the same data (${comparison})`,
    unblock: toChooseData(seen),
    reason: {
      kind: "diverged",
      groups: groups.map((group) => group.members.toSorted()).sort(),
      minority: [],
    },
    preconditions: [{ kind: "changedByHand", what: "chooseData" }],
  };
}

const namesOf = (seen: Observation, ids: readonly string[]): string =>
  ids.flatMap((id) => memberById(seen, id) ?? []).map(memberText).join(", ");

function toChooseData({ service, members, nodes }: Observation): AdviceText {
  const disable = systemctl("disable --now", ...members.flatMap(({ node = "" }) => nodes[node]?.unit ?? []));
  const hasLatch = Object.values(nodes).some(({ latch }) => typeof latch === "object");
  return advise(
    { if: "a member is down", bringBack: "it", soThat: "there is a majority" },
    "otherwise",
    { findOut: "which member has the right data" },
    "then",
    { stop: "all members", with: disable },
    "and",
    { run: `quorate recover ${service} --from NODE` },
    !hasLatch &&
      {
        if: "it cannot identify the data, because no member has an identity record yet",
        see: "quorate explain S27",
      },
  );
}

function minorityDiffers(seen: Observation, minority: readonly string[], comparison: string): Refusal {
  const problem = {
    rule: "S27",
    evidence: `the data of ${namesOf(seen, minority)} has diverged from the majority (${comparison})`,
    // The groups are left out, because the comparable members vary from run to run while the problem stays the same.
    reason: { kind: "diverged", groups: [], minority: minority.toSorted() },
  } as const;
  const observers = minority.filter((id) => memberById(seen, id)?.role === "observer");
  const nodes = minority.filter((id) => !observers.includes(id)).flatMap((id) =>
    memberById(seen, id)?.node ?? []
  );
  const rebuilds = adviceOf(nodes.map((node) => quorate("rebuild", seen.service, node)));
  if (rebuilds !== undefined) {
    const commands = advise(
      ...nodes.flatMap((node) =>
        [advise({ run: `quorate rebuild ${seen.service} ${node}` }), "then"] as const
      ),
    );
    return {
      ...problem,
      unblock: advise({ to: "replace the diverged data with a copy from the majority", do: commands }),
      ...rebuilds,
    };
  }
  if (observers.length > 0) {
    const observerData = observers.flatMap((id) => seen.nodes[memberById(seen, id)?.node ?? ""] ?? []);
    return {
      ...problem,
      unblock: advise(
        { note: "Quorate does not manage observers" },
        observerData.length === observers.length
          ? dataAside(observerData)
          : followProcedure("move-data-aside", `for all data directories of ${namesOf(seen, observers)}`),
        "then",
        { give: ["the observer", "its id again"] },
        "and",
        { start: "it" },
      ),
      preconditions: [{ kind: "changedByHand", what: "observer" }],
    };
  }
  return {
    ...problem,
    unblock: advise({ listHost: "the member's host", soThat: "Quorate can remove the member" }),
    preconditions: [{ kind: "configured", key: "nodes" }],
  };
}

/** Whether the change writes the first latch of a member whose data Quorate did not create. */
export const isFirstLatch = (change: Change, seen: Observation): boolean =>
  change.case === "repairConfig" && change.latchOnly && seen.nodes[change.node.name]?.latch === "none";

/** Refuses a change that could spread diverged data, or weaken the majority. */
export function whileDiverged(seen: Observation, change: Change): Refusal | undefined {
  const isUndecided = isFirstLatch(change, seen) && seen.divergence?.minority.length === 0;
  const isHarmless = change.case === "repairCrashed" || change.case === "retire" ||
    (change.case === "repairConfig" && change.latchOnly && !isUndecided);
  const discardsItsData =
    (change.case === "remove" || change.case === "replace" || change.case === "rebuild") &&
    (change.member.diverged === true || change.member.role === "learner");
  return isHarmless || discardsItsData ? undefined : diverged(seen);
}

/**
 * Refuses to drop a healthy member's copy if an earlier run has found a difference, and the other copies that were compared
 * now are no majority. A voter that could not be compared may be the one that differs.
 */
export function dropsCopyInDoubt({ seen, memory }: RuleInput, change: Change): Refusal | undefined {
  if (memory.diverged !== true || seen.divergence !== undefined) return undefined;
  if (change.case !== "remove" && change.case !== "replace" && change.case !== "rebuild") return undefined;
  const { member } = change;
  if (member.role !== "voter" || member.health !== "healthy") return undefined;
  const others = voters(seen).filter(({ id }) => id !== member.id);
  const missing = others.find((other) => isUncompared(seen, other));
  const agreeing = others.filter((other) => other.health === "healthy" && !isUncompared(seen, other));
  const { needed } = quorumOf(others.length + (change.case === "remove" ? 0 : 1), 0);
  if (missing === undefined || agreeing.length >= needed) return undefined;
  const evidence =
    `an earlier run has found that the members hold different data, and ${memberText(missing)} ` +
    `cannot be compared now. So ${memberText(member)} may be needed for a majority with the right data`;
  return notCompared(seen, missing, evidence);
}

/** Applies `leaderInDoubt` to a whole change, so that no member is removed for a join that would be refused. */
export function copiesLeaderInDoubt({ seen, memory }: RuleInput, change: Change): Refusal | undefined {
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  // A healthy member leaves only after its successor has joined.
  const grows = change.case === "add" || (change.case === "replace" && !change.dead);
  return leaderInDoubt(seen, memory, change.node.name, grows ? 1 : 0);
}

/** Applies `leaderInDoubt` to a step, because an election may have changed the leader since the change began. */
export function stepCopiesLeaderInDoubt(
  seen: Observation,
  memory: Memory,
  effect: Effect,
): Refusal | undefined {
  if (!copiesData(effect) || !("node" in effect)) return undefined;
  return leaderInDoubt(seen, memory, effect.node, memberOn(seen, effect.node)?.role === "voter" ? 0 : 1);
}

/**
 * Refuses a join if an earlier run has found a difference, and the leader's data could not be compared now. The joiner would
 * copy that data. `growth`: how many more voters the cluster has afterwards.
 */
function leaderInDoubt(
  seen: Observation,
  memory: Memory,
  joiner: string,
  growth: number,
): Refusal | undefined {
  if (memory.diverged !== true || seen.divergence !== undefined) return undefined;
  const leader = seen.members.find((member) => member.leader);
  if (leader === undefined) return undefined;
  const others = voters(seen).filter(({ id, node, health }) =>
    id !== leader.id && node !== joiner && health !== "unhealthy"
  );
  const compared = others.filter((other) => !isUncompared(seen, other));
  // The compared copies stay a majority, whatever the leader's data is. A slow leader may never give a hash.
  const { needed } = quorumOf(voters(seen).length + growth, 0);
  if (compared.length >= needed) return undefined;
  // The leader's hash proves nothing without the hash of another voter.
  const missing = [leader, ...compared.length === 0 ? others : []].find((one) => isUncompared(seen, one));
  if (missing === undefined) return undefined;
  const evidence =
    `an earlier run has found that the members hold different data, and ${memberText(missing)} ` +
    `cannot be compared now. So ${joiner} could copy wrong data from the leader`;
  return notCompared(seen, missing, evidence);
}

/** Whether the voter may serve, and the last comparison has not included its data. */
const isUncompared = ({ uncompared, nodes }: Observation, { id, health, node = "" }: Member): boolean =>
  health !== "unhealthy" && (uncompared?.includes(id) === true || nodes[node]?.reached !== true);

function notCompared({ nodes }: Observation, member: Member, evidence: string): Refusal {
  const problem = { rule: "S27", evidence } as const;
  const { node } = member;
  if (node === undefined) {
    return {
      ...problem,
      unblock: advise({ listHost: `the host of ${memberText(member)}` }),
      reason: { kind: "notInConfig", node: member.name },
      preconditions: [{ kind: "configured", key: "nodes" }],
    };
  }
  if (nodes[node]?.reached !== true) {
    return {
      ...problem,
      unblock: toReach(node, nodes[node]?.trouble),
      reason: { kind: "unreachable", node },
    };
  }
  return {
    ...problem,
    unblock: advise({ findOut: `why ${node} gives no hash of its data` }, "and", { fix: "it" }),
    reason: { kind: "unreadable", node, what: "data" },
  };
}

/** Whether this effect makes a new member copy the leader's data. */
export const copiesData = (effect: Effect): boolean =>
  effect.does === "registersLearner" || effect.does === "promotes" ||
  (effect.does === "starts" && effect.as === "existing");

/**
 * Refuses the whole change if its steps let a member join while a diverged member still leads. Such a change would stop
 * halfway in every run.
 */
export function joinsTooEarly(seen: Observation, effects: readonly Effect[]): Refusal | undefined {
  const leader = seen.members.find((member) => member.leader && member.diverged);
  if (leader === undefined) return undefined;
  const endsItsLeadership = (effect: Effect): boolean =>
    effect.does === "fences"
      ? effect.node === leader.node
      : (effect.does === "removes" || effect.does === "movesLeaderFrom") && effect.member === leader.id;
  const first = effects.find((effect) => endsItsLeadership(effect) || copiesData(effect));
  return first !== undefined && copiesData(first) ? diverged(seen) : undefined;
}

/** Refuses a step that would copy data from a leader whose data is not known to be the majority's. */
export function copiesDiverged(seen: Observation): Refusal | undefined {
  const leader = seen.members.find((member) => member.leader);
  const isTrusted = (seen.divergence?.minority.length ?? 0) > 0 && leader !== undefined && !leader.diverged;
  return isTrusted ? undefined : diverged(seen);
}

/**
 * Whether the members' data must be compared by hashes before this change. That is the case if it drops a copy of the
 * data, makes a new copy, adopts one, or takes a snapshot.
 *
 * It includes replacing a dead member: the new member copies the leader's data, and two bad copies out of three are a
 * majority. An upgrade is compared only at its beginning, because the hashes of different versions need not agree.
 */
export const needsComparison = (change: Change, seen: Observation): boolean =>
  caseTraits(change.case).renewsData || isFirstLatch(change, seen) ||
  (change.case === "repairConfig" && change.peerUrl !== undefined) ||
  ((change.case === "upgrade" || change.case === "downgrade") &&
    voters(seen).every((member) => member.version === change.from));

/** Refuses if no majority has the same data, because then no member's copy is known to be the right one. */
export const noAgreedData = ({ seen }: RuleInput): Refusal | undefined =>
  seen.divergence?.minority.length === 0 ? diverged(seen) : undefined;
