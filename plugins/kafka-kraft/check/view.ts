/**
 * Builds a controller's view of the quorum from its own answers and those of its leader.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  type HostNode,
  type Identity,
  lastErrorOf,
  type NodeReading,
  outputOf,
  type RecordedMember,
  type ServiceView,
} from "quorate";
import type { Unsupported } from "../details.ts";
import { endpointOf, type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { staticIdOf } from "../static/ids.ts";
import { ERRORS, errorText } from "../wire/errors.ts";
import type { Answers, DescribedQuorum } from "./answers.ts";
import { committedPosition } from "./position.ts";
import { hasCommitted, hasReached, leaderOf, progressIn, replicaIn } from "./progress.ts";

/** The parts of the node check that are already decoded. */
interface Decoded {
  readonly disk: NodeReading["disk"];
  readonly answers: Answers;
  /** The leader's latest usable answer. */
  readonly quorum: DescribedQuorum | undefined;
  readonly unsupported: Unsupported | undefined;
}

/** Returns the controller's view of the quorum, or undefined if nothing runs on the node. */
export function readView(
  asks: Asks,
  { disk, answers, quorum, unsupported }: Decoded,
  node: HostNode,
  options: KafkaKraftOptions,
): ServiceView | undefined {
  if (typeof disk !== "object" || asks.quorum === undefined) return viewWithoutData(asks, options);
  // With these set-ups, the check cannot distinguish a healthy member from an unhealthy one.
  if (unsupported?.what === "idleInterval" || unsupported?.what === "listenerSecurity") return NO_ANSWER;
  return withMarks(viewOf(answers, quorum, disk, asks.quorum, options), disk, asks, node, options);
}

const NO_ANSWER: ServiceView = {
  identity: undefined,
  linearizable: "unknown",
  local: "unknown",
  members: undefined,
  leaderId: undefined,
  role: undefined,
  term: undefined,
  index: undefined,
  version: undefined,
  alarms: [],
  pristine: "no",
  trouble: undefined,
};

function viewWithoutData(asks: Asks, { port, unit, dataDir }: KafkaKraftOptions): ServiceView | undefined {
  if (asks.arguments !== undefined) {
    return { ...NO_ANSWER, trouble: `Kafka runs, but its ids cannot be read from ${dataDir}` };
  }
  return asks.port?.code === 0
    ? { ...NO_ANSWER, trouble: `port ${port} is in use, but not by ${unit}` }
    : undefined;
}

/**
 * No request returns a controller's own directory id, so the identity is that of the disk. The process confirms the cluster id, and
 * the leader confirms that a replica with these ids is fetching.
 */
function viewOf(
  answers: Answers,
  quorum: DescribedQuorum | undefined,
  identity: Identity,
  asked: Asked,
  options: KafkaKraftOptions,
): ServiceView {
  const { own: ownAnswer } = answers;
  const { memberId } = identity;
  const failure = lastErrorOf(asked) ??
    (asked.code === 0 ? "an answer was incomplete" : "a request timed out");
  if (ownAnswer === undefined) return { ...NO_ANSWER, trouble: failure };
  if (ownAnswer.error !== 0) {
    const trouble = ownAnswer.error === ERRORS.INCONSISTENT_CLUSTER_ID
      ? "the controller that answers belongs to another cluster than the data on the disk"
      : `the controller answered with ${errorText(ownAnswer.error)}`;
    return { ...NO_ANSWER, trouble };
  }
  const answeringView = {
    ...NO_ANSWER,
    identity,
    term: ownAnswer.epoch === undefined ? undefined : BigInt(ownAnswer.epoch),
  };
  if (ownAnswer.leader === undefined) {
    return { ...answeringView, local: "no", linearizable: "no", trouble: "the controller knows no leader" };
  }
  const followerView: ServiceView = {
    ...answeringView,
    local: "yes",
    ...quorum && {
      members: membersOf(quorum, options),
      leaderId: leaderOf(quorum)?.id,
      role: quorum.voters.some(({ id }) => id === memberId || id === staticIdOf(memberId))
        ? "voter"
        : "observer",
      index: replicaIn(quorum, memberId)?.logEnd,
    },
  };
  const error = [answers.first, answers.last].find((answer) => typeof answer === "number");
  if (error !== undefined) {
    const trouble = `its leader, controller ${ownAnswer.leader}, answered with ${errorText(error)}`;
    return { ...followerView, linearizable: "no", trouble };
  }
  const progress = progressIn(answers);
  if (progress === undefined) {
    const trouble = answers.last === undefined
      ? failure
      : "the leader or the voters changed during the check";
    return { ...followerView, trouble };
  }
  if (hasReached(progress, memberId)) {
    return { ...followerView, linearizable: "yes", committed: committedPosition(progress.last) };
  }
  const trouble = hasCommitted(progress)
    ? "the controller does not get the leader's newest records"
    : "the leader commits no records";
  return { ...followerView, linearizable: "no", trouble };
}

const memberOf = (id: string, role: RecordedMember["role"], url: string | undefined): RecordedMember => {
  const urls = url === undefined ? [] : [url];
  return { id, name: `controller ${nodeIdIn(id)}`, role, peerUrls: urls, clientUrls: urls };
};

/**
 * Returns the voters as members. Observers are left out, because the leader does not distinguish brokers,
 * removed controllers and joining controllers.
 */
export const membersOf = (
  { voters, endpoints }: DescribedQuorum,
  options: KafkaKraftOptions,
): readonly RecordedMember[] =>
  voters.toSorted((a, b) => a.nodeId - b.nodeId)
    .map(({ id, nodeId }) => memberOf(id, "voter", endpoints.get(nodeId)?.get(options.listener)));

/**
 * Adds two facts that only Quorate's marks provide: whether an observer is joining, and whether a single voter belongs
 * to the latched cluster.
 */
function withMarks(
  view: ServiceView,
  identity: Identity,
  asks: Asks,
  node: HostNode,
  options: KafkaKraftOptions,
): ServiceView {
  const { memberId } = identity;
  const isNamedBy = (mark: Asked | undefined): boolean =>
    outputOf(mark)?.split("\n").includes(`memberId=${memberId}`) === true;
  if (view.role !== "voter" && isNamedBy(asks.joining)) {
    const learner = memberOf(memberId, "learner", endpointOf(node, options));
    return { ...view, identity, learner, role: "learner", local: view.local === "yes" ? "yes" : "no" };
  }
  // `format --standalone` on an empty disk makes a second quorum with the same cluster id.
  const isAlone = view.role === "voter" && view.members?.length === 1;
  return isAlone && !isNamedBy(asks.latch) && !isNamedBy(asks.joining)
    ? { ...view, alwaysAlone: true }
    : view;
}
