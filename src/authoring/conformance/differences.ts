/**
 * Where an observation differs from the one that `project()` predicts of a step's declared effect.
 *
 * Compared, for every node that can be reached:
 * - the unit: loaded or not, enabled or not, on (active, or on the way there) or off; whether a process is alive;
 * - the data: present, empty or pristine, where it is stored, and whose it is where the prediction names that;
 * - the marks: latch with its voters, intent, started, fenced;
 * - the version of the installed program, where another one was installed;
 *
 * and, while a quorum is held, for every member (by its node): that it is recorded, its role, its peer URLs, that it is
 * healthy where that is predicted, and that it no longer leads after a transfer of leadership.
 *
 * Not compared, because no effect predicts them:
 * - new ids and URLs, terms, indexes, times, versions, pids, counters and settings;
 * - the leader, which any election may change;
 * - the process of a removed member, which may exit when it learns of its removal;
 * - the health of a member that is predicted to be down: a new voter counts as down until it is seen to serve (S6);
 * - the member list while no quorum is held.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";

export interface Difference {
  /** E.g. `n1.latch`. */
  readonly field: string;
  /** The parts of `field`. A member has the name of its node, if it has one. */
  readonly about: "node" | "member" | "cluster";
  readonly name: string;
  readonly fact: string;
  readonly predicted: unknown;
  readonly observed: unknown;
}

/**
 * All differences between the prediction and the observation. `effect` is that of the step between them, and decides which
 * facts can be predicted.
 */
export function differences(
  predicted: Observation,
  observed: Observation,
  effect?: Effect,
): readonly Difference[] {
  return [...nodeDifferences(predicted, observed, effect), ...memberDifferences(predicted, observed, effect)];
}

function nodeDifferences(
  predicted: Observation,
  observed: Observation,
  effect?: Effect,
): readonly Difference[] {
  const leaving = effect?.does === "removes"
    ? Object.values(observed.nodes).find((facts) => idOf(facts) === effect.member)?.node
    : undefined;
  return Object.values(predicted.nodes).flatMap((expected) => {
    const { node } = expected;
    const actual = observed.nodes[node];
    if (!actual?.reached || !expected.reached) return [];
    const installs = effect?.does === "configures" && effect.node === node && effect.program !== undefined;
    const fieldsOf = (facts: NodeFacts): Fields => ({
      ...nodeFields(facts, node === leaving),
      ...installs && { installed: facts.installed },
    });
    return compare("node", node, fieldsOf(expected), fieldsOf(actual));
  });
}

function memberDifferences(
  predicted: Observation,
  observed: Observation,
  effect?: Effect,
): readonly Difference[] {
  // The members of a stopped cluster are unknown until it runs.
  if (predicted.state !== "held" || predicted.members.length === 0) return [];
  if (observed.state !== "held") {
    return [{
      field: "state",
      about: "cluster",
      name: "",
      fact: "state",
      predicted: predicted.state,
      observed: observed.state,
    }];
  }
  const nodeOrId = (member: Member): string => member.node ?? member.id;
  const names = new Set([...predicted.members, ...observed.members].map(nodeOrId));
  return [...names].flatMap((name) => {
    const expected = predicted.members.find((member) => nodeOrId(member) === name);
    const actual = observed.members.find((member) => nodeOrId(member) === name);
    const wasLeader = effect?.does === "movesLeaderFrom" && expected?.id === effect.member;
    return compare(
      "member",
      name,
      memberFields(expected, expected, wasLeader),
      memberFields(actual, expected, wasLeader),
    );
  });
}

const idOf = (facts: NodeFacts): string | undefined =>
  typeof facts.data.identity === "string" ? undefined : facts.data.identity.memberId;

type Fields = Readonly<Record<string, unknown>>;
/** A value that a prediction leaves open: a plan's `<id of n4>`, or whose data it will be. */
const isOpen = (value: unknown): boolean =>
  value === "unknown" || (typeof value === "string" && value.startsWith("<"));

function compare(
  about: "node" | "member",
  name: string,
  predicted: Fields,
  observed: Fields,
): readonly Difference[] {
  const subject = about === "node" ? name : `member ${name}`;
  return Object.keys({ ...predicted, ...observed })
    .filter((fact) => !isOpen(predicted[fact]) && predicted[fact] !== observed[fact])
    .map((fact) => ({
      field: `${subject}.${fact}`,
      about,
      name,
      fact,
      predicted: predicted[fact],
      observed: observed[fact],
    }));
}

function nodeFields(facts: NodeFacts, leaving: boolean): Fields {
  const { data, latch, intent, started } = facts;
  const on = facts.unit.active === "active" || facts.unit.active === "activating" ? "on" : "off";
  return {
    "unit.load": facts.unit.load,
    "unit.enabled": facts.unit.enabled,
    ...(leaving ? {} : { "unit.active": on, process: facts.process, fenced: facts.fenced }),
    "data.state": data.state,
    "data.identity": typeof data.identity === "string" ? data.identity : data.identity.memberId,
    "data.place": data.place === undefined ? undefined : `${data.place.dataPath} ${data.place.fsId}`,
    ...(typeof latch === "string" ? { latch } : {
      "latch.clusterId": latch.clusterId,
      "latch.memberId": latch.memberId,
      "latch.place": `${latch.dataPath} ${latch.fsId}`,
      "latch.voters": latch.voters.toSorted().join(),
    }),
    intent: typeof intent === "string" ? intent : `${intent.token} ${intent.members.join()}`,
    started: typeof started === "string" ? started : `${started.dataPath} ${started.fsId}`,
  };
}

/** The fields of a member for which `predicted` has a value. */
function memberFields(member: Member | undefined, predicted: Member | undefined, wasLeader: boolean): Fields {
  if (member === undefined) return { recorded: "no" };
  return {
    recorded: "yes",
    role: member.role,
    ...(predicted?.peerUrls.length ? { peerUrls: member.peerUrls.toSorted().join() } : {}),
    ...(predicted?.health === "healthy" ? { health: member.health } : {}),
    ...(wasLeader ? { leader: member.leader } : {}),
  };
}
