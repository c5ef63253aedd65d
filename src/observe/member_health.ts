/**
 * Adds to each entry of the member list its node, its health and its progress (S5).
 *
 * @module
 */
import type { RecordedMember, ServiceView } from "../model/facts/node.ts";
import type { Member, Observation } from "../model/facts/observation.ts";
import { quorumOf } from "../model/quorum/quorum.ts";
import type { Tri } from "../model/facts/tri.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { healthOf, unprovenOf, writeFaultOf } from "../rules/quorum/s05_health.ts";
import { newestView, type SortedViews } from "./views.ts";

interface HealthEvidence {
  readonly nodes: Observation["nodes"];
  /** By member id: the name of its node. */
  readonly nodeOf: ReadonlyMap<string, string>;
  /** By member id: whether the member answers the other members. */
  readonly peers: Readonly<Record<string, Tri>>;
  readonly views: SortedViews;
  readonly hasQuorum: boolean;
  readonly divergence: Observation["divergence"];
}

export function judgeMembers(
  service: Pick<Service, "caughtUp" | "lacksAskPeers">,
  list: readonly RecordedMember[],
  { nodes, nodeOf, peers, views, hasQuorum, divergence }: HealthEvidence,
): readonly Member[] {
  const { accepted, trusted, rivals } = views;
  const withLeader = accepted.filter((view) => view.leaderId !== undefined && view.local === "yes");
  const leaderId = newestView(withLeader)?.leaderId;
  const leaderView = accepted.find((view) => view.identity?.memberId === leaderId) ??
    viewWithAllCommits(trusted, list);
  const inQuorum = new Set(trusted.flatMap((view) => view.inQuorum ?? []));

  function hasCaughtUp({ role }: RecordedMember, view: ServiceView | undefined): Tri {
    if (role !== "learner") return "no";
    if (view === undefined || leaderView === undefined) return "unknown";
    return service.caughtUp(view, leaderView);
  }

  return list.map((member): Member => {
    const node = nodeOf.get(member.id);
    const facts = node === undefined ? undefined : nodes[node];
    const view = facts?.view?.identity?.memberId === member.id ? facts.view : undefined;
    const answersPeers = view?.local === "yes" && inQuorum.has(member.id) ? "yes" : peers[member.id];
    const isRival = facts?.view !== undefined && rivals.has(facts.view);
    const health = isRival ? "unhealthy" : healthOf(member, facts, answersPeers);
    const serves = hasQuorum && health === "healthy";
    const writeFault = serves ? writeFaultOf(member, facts, trusted) : undefined;
    const isHealthyVoter = serves && member.role === "voter" && writeFault === undefined;
    const unproven = isHealthyVoter ? unprovenOf(member, facts, leaderView) : undefined;
    const hasDiverged = divergence?.minority.includes(member.id);
    return {
      ...member,
      node,
      leader: member.id === leaderId,
      health,
      ...writeFault && { health: "unhealthy", writeFault },
      ...unproven && { unproven },
      ...health === "unknown" && service.lacksAskPeers && { needsAskPeers: true },
      caughtUp: hasCaughtUp(member, view),
      version: view?.version,
      ...hasDiverged && { health: "unhealthy", caughtUp: "no", diverged: true },
    };
  });
}

/**
 * A view that has all committed writes, for use if the leader cannot be checked. If every majority includes one of
 * these voters, the newest of them has all commits.
 */
function viewWithAllCommits(
  trusted: readonly ServiceView[],
  list: readonly RecordedMember[],
): ServiceView | undefined {
  const voters = list.filter(({ role }) => role === "voter").length;
  const overlapsEveryMajority = trusted.length > voters - quorumOf(voters, 0).needed;
  return overlapsEveryMajority ? newestView(trusted) : undefined;
}
