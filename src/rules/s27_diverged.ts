/**
 * S27 the members hold the same data. A member can lose writes and still follow the leader, for example after a crash between
 * two commits of its database. Its copy must not spread:
 *
 * - A member that disagrees with a majority of the voters counts as unhealthy. So it gives no snapshot, never takes over
 *   leadership, and adds nothing to the margin.
 * - While it has a vote, the only changes are those that take its data away, and those that copy no data and take no vote.
 * - Nothing joins while it leads, because a new member copies the leader's data.
 * - If no group is a majority, only an operator can tell which data is right.
 * - It gets no first latch, because its data may be that of another cluster (S3).
 *
 * Source: etcd-io/etcd#13766 and #9630. Reproduced on 3.5.30, where two replacements copied the bad data to the majority.
 *
 * @module
 */
import { caseTraits, type Change } from "../model/change.ts";
import { memberById, memberText, type Observation, voters } from "../model/observation.ts";
import { adviceOf, type Refusal } from "../model/refusal.ts";
import { quorate, type Remedy } from "../model/remedy.ts";
import { systemctl } from "../model/unit_command.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import type { RuleInput } from "./rule.ts";

/** The difference between the members' data, as a problem that needs an operator. */
export function diverged(seen: Observation): Refusal | undefined {
  const { divergence, service } = seen;
  if (divergence === undefined) return undefined;
  const { at, groups, minority } = divergence;
  const named = (ids: readonly string[]): string =>
    ids.map((id) => memberById(seen, id)).flatMap((m) => m === undefined ? [] : memberText(m)).join(", ");
  const facts = `at ${at}, ${groups.map((g) => `${named(g.members)}: ${g.is}`).join("; ")}`;
  const reason = {
    kind: "diverged",
    // Which members are comparable varies from run to run; the problem stays the same one.
    groups: minority.length > 0 ? [] : groups.map((g) => g.members.toSorted()).sort(),
    minority: minority.toSorted(),
  } as const;
  if (minority.length === 0) {
    const units = seen.members.flatMap(({ node = "" }) => seen.nodes[node]?.unit ?? []);
    return {
      rule: "S27",
      evidence: `the members hold different data, and no majority has the same data (${facts})`,
      unblock: "if a member is down, bring it back, so that there is " +
        `a majority. Otherwise find out which member has the right data. Then run ${
          systemctl("disable --now", ...units)
        } on all members, and run ` +
        `\`quorate recover ${service} --from NODE\`${
          Object.values(seen.nodes).some(({ latch }) => typeof latch === "object")
            ? ""
            : ". If it cannot identify the data, because no member has a latch yet, see S27 in docs/refusals.md"
        }`,
      reason,
      preconditions: [{ kind: "changedByHand", what: "chooseData" }],
    };
  }
  const observers = minority.filter((id) => memberById(seen, id)?.role === "observer");
  const remedies = minority.filter((id) => !observers.includes(id)).flatMap((id): readonly Remedy[] => {
    const node = memberById(seen, id)?.node;
    return node === undefined ? [] : [quorate("rebuild", service, node)];
  });
  const commands = remedies.flatMap((r) => r.do === "quorate" ? `\`quorate ${r.args.join(" ")}\`` : []);
  return {
    rule: "S27",
    evidence: `the data of ${named(minority)} has diverged from the majority (${facts})`,
    unblock: commands.length > 0
      ? `replace the diverged data with a copy from the majority: ${commands.join(", then ")}`
      : observers.length > 0
      ? `Quorate does not manage observers. Stop ${
        named(observers)
      } by hand, move that data aside, and let the observer copy the voters' data`
      : "add the member's host under `nodes:`, so that Quorate can remove the member",
    reason,
    ...adviceOf(remedies) ??
      {
        preconditions: [
          observers.length > 0
            ? { kind: "changedByHand", what: "observer" }
            : { kind: "configured", key: "nodes" },
        ],
      },
  };
}

/** The change records the identity of a member whose data Quorate has not put there. */
export const isFirstLatch = (change: Change, seen: Observation): boolean =>
  change.case === "repairConfig" && change.latchOnly && seen.nodes[change.node.name]?.latch === "none";

/** Refuses a change that could spread diverged data, or weaken the majority. */
export function whileDiverged(seen: Observation, change: Change): Refusal | undefined {
  const isUndecided = isFirstLatch(change, seen) && seen.divergence?.minority.length === 0;
  const isHarmless = change.case === "repairCrashed" || change.case === "retire" ||
    (change.case === "repairConfig" && change.latchOnly && !isUndecided);
  const discards = (change.case === "remove" || change.case === "replace" || change.case === "rebuild") &&
    (change.member.diverged === true || change.member.role === "learner");
  return isHarmless || discards ? undefined : diverged(seen);
}

/** A new member gets the leader's data through this effect. */
export const copiesData = (effect: Effect): boolean =>
  effect.does === "registersLearner" || effect.does === "promotes" ||
  (effect.does === "starts" && effect.as === "existing");

/** Refuses a change as a whole if its steps let a member join while a diverged one still leads. It would stop halfway in every run. */
export function joinsTooEarly(seen: Observation, effects: readonly Effect[]): Refusal | undefined {
  const leader = seen.members.find((m) => m.leader && m.diverged);
  if (leader === undefined) return undefined;
  const deposes = (e: Effect): boolean =>
    e.does === "fences"
      ? e.node === leader.node
      : (e.does === "removes" || e.does === "movesLeaderFrom") && e.member === leader.id;
  const first = effects.find((e) => deposes(e) || copiesData(e));
  return first !== undefined && copiesData(first) ? diverged(seen) : undefined;
}

/** Refuses a step that would copy data from a leader whose data is not known to be the majority's. */
export function copiesDiverged(seen: Observation): Refusal | undefined {
  const leader = seen.members.find((m) => m.leader);
  const isTrusted = (seen.divergence?.minority.length ?? 0) > 0 && leader !== undefined && !leader.diverged;
  return isTrusted ? undefined : diverged(seen);
}

/**
 * Whether the members' data is compared by its hashes before this change: it drops a copy, makes a new one, adopts one, or takes a snapshot.
 * A dead member is no exception. Its successor copies the leader's data, and two such copies of three are a majority.
 * An upgrade takes its snapshot at the beginning. Later the members run different versions, whose hashes need not agree.
 */
export const needsComparison = (change: Change, seen: Observation): boolean =>
  caseTraits(change.case).renewsData || isFirstLatch(change, seen) ||
  (change.case === "repairConfig" && change.peerUrl !== undefined) ||
  ((change.case === "upgrade" || change.case === "downgrade") &&
    voters(seen).every((m) => m.version === change.from));

/** If no majority has the same data, no member's copy is known to be the service's. */
export const noAgreedData = ({ seen }: RuleInput): Refusal | undefined =>
  seen.divergence?.minority.length === 0 ? diverged(seen) : undefined;
