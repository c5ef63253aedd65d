/**
 * Finds the nodes whose data belongs to another cluster. Each suspect is left out in turn, and is compared with the cluster
 * that the other nodes show. `src/rules/data/s15_foreign_data.ts` decides whether `rebuild` may set that data aside. Pure.
 *
 * @module
 */
import { confirmationOf } from "../model/facts/foreign_data.ts";
import type { NodeFacts, RecordedMember } from "../model/facts/node.ts";
import { type ForeignData, formerClusters, type Observation, voters } from "../model/facts/observation.ts";
import { hasTrustedList } from "../model/quorum/member_lists.ts";
import { keepsForeignData } from "../rules/data/s15_foreign_data.ts";
import { asImpostor } from "./joiners.ts";
import { readPosition } from "./position.ts";

interface Comparison {
  /** Observes the service again, with these facts in place of that node's. */
  readonly observeWith: (facts: NodeFacts) => Observation;
  /** Whether this entry of a member list has the address of that node. */
  readonly isAt: (member: RecordedMember, node: string) => boolean;
  /** The data that an operator has given up (`confirmationOf`). */
  readonly confirmed: string | undefined;
}

/** Adds the findings. If the confirmed data may be set aside, the result is the observation without that data. */
export function withForeignData(seen: Observation, comparison: Comparison): Observation {
  const foreignData = Object.values(seen.nodes).filter((facts) => isSuspect(facts, seen))
    .flatMap((facts) => foreignDataIn(facts, comparison) ?? []);
  if (foreignData.length === 0) return seen;
  const givenUp = foreignData.find((one) =>
    one.objection === undefined && confirmationOf(one) === comparison.confirmed
  );
  return givenUp === undefined ? { ...seen, foreignData } : { ...givenUp.without, foreignData: [givenUp] };
}

/** A standalone server has no member list, so it causes no conflict. */
const isStandalone = ({ process, view, unshared }: NodeFacts): boolean =>
  process === "yes" && view?.pristine !== "yes" && unshared !== undefined && !unshared.neverJoined;

const isSuspect = (facts: NodeFacts, seen: Observation): boolean =>
  facts.impostor === undefined && facts.data.state !== "pristine" && facts.view?.pristine !== "yes" &&
  (isStandalone(facts) || (seen.conflicts.length > 0 && clusterIdOf(facts) !== undefined));

function clusterIdOf({ view, data }: NodeFacts): string | undefined {
  const identity = view?.identity ?? data.identity;
  return typeof identity === "object" ? identity.clusterId : undefined;
}

function foreignDataIn(facts: NodeFacts, { observeWith, isAt }: Comparison): ForeignData | undefined {
  const { join: _, ...unjoined } = facts;
  const without = observeWith(asImpostor(unjoined));
  const clusterId = clusterIdOf(facts);
  if (without.state !== "held" || formerClusters(without.nodes).has(clusterId ?? "")) return undefined;

  const { node, view, data, unshared, storedMembers, storedPositions = [] } = facts;
  const serving = voters(without).filter(({ health }) => health === "healthy");
  const isServingMember = (member: RecordedMember): boolean =>
    serving.some((voter) => voter.node !== undefined && isAt(member, voter.node));
  const hasQuorum = view !== undefined && hasTrustedList(view);
  const list = view?.members ?? storedMembers;
  const hasOtherId = clusterId !== undefined && clusterId !== without.clusterId;
  const identity = view?.identity ?? data.identity;
  const others = list?.filter(({ id }) => typeof identity === "string" || id !== identity.memberId);
  // Its own id proves nothing: every ZooKeeper ensemble has a server 1.
  const servesApart = hasQuorum && !list?.some(isServingMember) &&
    !others?.some((other) => serving.some(({ id }) => id === other.id));
  const serves = isStandalone(facts) || hasQuorum;
  if (!hasOtherId && !servesApart && !isStandalone(facts)) return undefined;

  const found = {
    node,
    facts,
    clusterId,
    serves,
    neverJoined: view?.neverJoined === true || unshared?.neverJoined === true,
    otherMembers: isStandalone(facts) ? [] : others?.map(({ name, id }) => name || id),
    position: (hasQuorum ? view.committed : unshared?.position) ??
      Object.fromEntries(storedPositions.flatMap(Object.entries)),
    clusterPosition: readPosition(without, () => true)?.highest ?? {},
    without,
  };
  return { ...found, objection: keepsForeignData(found, others?.every(isServingMember) ?? true) };
}
