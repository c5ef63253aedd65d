/**
 * The repair option `start` for a lost quorum: a majority of the members returns with its own data. That keeps the
 * cluster, so it comes before any new cluster.
 *
 * @module
 */
import { causesIn } from "../../model/problems/causes.ts";
import { limitOnAll } from "../../model/quorum/eligible_leaders.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { formerClusters } from "../../model/facts/observation.ts";
import type { Reason } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import { dispensableVoters } from "../../rules/recovery/s19_never_started.ts";
import { notAVoter } from "../../rules/recovery/s19_not_a_voter.ts";
import type { Input } from "../input.ts";
import { objectionsToRunning } from "../objections.ts";
import type { CandidateWay } from "./candidate.ts";
import type { Copies } from "./copies.ts";
import { lossInSameCluster } from "./loss.ts";
import { displacedMember, obstaclesOf } from "./obstacles.ts";

/** The option to start the members again. Undefined if too few members have their data. */
export function startAgain(
  input: Input,
  { missing, needed, voters }: Reason<"quorumLost">,
  copies: Copies,
): CandidateWay | undefined {
  const { seen, target } = input;
  const awaited = awaitedVoters(input, missing, copies);
  const members = memberNodes(input, missing).filter(({ node }) =>
    !missing.includes(node) || awaited.includes(node)
  );
  const hasNoVote = (facts: NodeFacts): boolean =>
    missing.includes(facts.node) && displacedMember(facts) === undefined &&
    notAVoter(seen, facts.node, voters) !== undefined;
  // These members could vote once an operator has removed their obstacles.
  const allHindered = members.filter((facts) => !hasLostData(input, facts) && !hasNoVote(facts))
    .map((facts) => ({ node: facts.node, obstacles: obstaclesOf(seen, facts, missing.includes(facts.node)) }))
    .filter(({ obstacles }) => obstacles.length > 0);
  const hinderedButRunning = allHindered.filter(({ node }) => !missing.includes(node));
  const missingVotes = needed - (voters - missing.length - hinderedButRunning.length);

  // If none of the other members may lead, one that may has to be among those that return.
  const voting = members.map(({ node }) => node).filter((node) =>
    !missing.includes(node) && allHindered.every((member) => member.node !== node)
  );
  const mayLead = ({ node }: { readonly node: string }): boolean => !limitOnAll(seen.members, [node]);
  const lacksLeader = limitOnAll(seen.members, voting) !== undefined;
  if (lacksLeader && !allHindered.some(mayLead)) return undefined;
  const needsOnlyLeader = lacksLeader && missingVotes <= 1;
  const hindered = needsOnlyLeader ? allHindered.filter(mayLead) : allHindered;
  const votesToGain = needsOnlyLeader ? 1 : missingVotes;
  if (hindered.length < votesToGain) return undefined;

  const obstacles = hindered.flatMap((member) => member.obstacles);
  const way = {
    rung: "start",
    loses: lossInSameCluster(input),
    preconditions: obstacles.flatMap(({ preconditions }) => preconditions ?? []),
    remedies: obstacles.flatMap(({ remedies }) => remedies ?? []),
  } as const;
  if (votesToGain > 0) {
    const nodes = hindered.map(({ node }) => node);
    const objection = objectionToStart(input);
    const unlistedUrls = urlsOutsideConfig(input, awaited);
    return {
      ...way,
      action: { kind: "bringBack", count: votesToGain, nodes, obstacles, unlistedUrls, objection },
      command: objection === undefined ? ["apply", target.service] : undefined,
    };
  }
  // Enough members can vote, so something keeps them from electing a leader.
  const nodes = members.map(({ node }) => node).filter((node) => !missing.includes(node));
  const isExplained = causesIn(seen) !== undefined || hinderedButRunning.length > 0;
  return {
    ...way,
    action: { kind: "enableElection", nodes, obstacles, isExplained },
    preconditions: [...way.preconditions, { kind: "membersConnected", nodes }],
  };
}

/** The missing voters that are worth bringing back. One that has never started may be at an address without a host. */
export function awaitedVoters(
  { target, seen }: Input,
  missing: readonly string[],
  { surveyed }: Copies,
): readonly string[] {
  const dispensable = dispensableVoters(target, seen, surveyed);
  return missing.filter((name) => !dispensable.includes(name));
}

function memberNodes({ target, seen }: Input, missing: readonly string[]): readonly NodeFacts[] {
  const known = votersOf(seen);
  // Before the first latch, only the config names the members.
  const voters = known.length > 0 ? known : target.desired.map(({ name }) => name);
  return target.nodes.filter(({ name }) => missing.includes(name) || voters.includes(name))
    .flatMap(({ name }) => seen.nodes[name] ?? []);
}

/**
 * The objection of `policy` to starting the members (S23). Unlike an objection to a host, it remains when the hosts are
 * back.
 */
const objectionToStart = (input: Input): Refusal | undefined =>
  objectionsToRunning(input, { case: "restart", nodes: input.target.desired }).find(({ rule }) =>
    rule === "S23"
  );

/** The peer URLs of the missing voters that have no node in the config. `missing` has their member ids. */
function urlsOutsideConfig({ seen }: Input, missing: readonly string[]): readonly string[] {
  const listed = Object.values(seen.nodes).flatMap((facts) =>
    facts.view?.members ?? facts.storedMembers ?? []
  );
  return missing.filter((id) => seen.nodes[id] === undefined)
    .flatMap((id) => listed.find((member) => member.id === id)?.peerUrls[0] ?? []);
}

/**
 * The advice to add the missing voters to the config, so that Quorate can check them. Undefined if all of them are
 * listed.
 */
export function addUnlistedVoters(input: Input, missing: readonly string[]): CandidateWay | undefined {
  const urls = urlsOutsideConfig(input, missing);
  if (urls.length === 0) return undefined;
  return {
    rung: "start",
    action: { kind: "listVoters", urls },
    preconditions: [{ kind: "configured", key: "nodes" }],
    remedies: [],
    loses: null,
    restoresView: true,
  };
}

/** Whether the node is proven to lack the data of its member, or to have only a copy of it. */
function hasLostData({ seen }: Input, { reached, data, latch, possibleCopy }: NodeFacts): boolean {
  // A clone must not get the address of its original.
  if (possibleCopy?.machine === "other" || possibleCopy?.original === "answers") return true;
  if (!reached || data.state === "unknown") return false;
  if (data.state !== "present") return true;
  if (typeof data.identity !== "object") return false;
  const { clusterId, memberId } = data.identity;
  if (formerClusters(seen.nodes).has(clusterId)) return true;
  return typeof latch === "object" && latch.memberId !== memberId && latch.clusterId !== clusterId;
}
