/**
 * Reads the state of a controller from the answers of its node check.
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
  upgradeMarksIn,
} from "quorate";
import { formatIn, overridesIn } from "../adopt/start.ts";
import { advertisingAdvice } from "../advertised.ts";
import { isBroker, metadataDirIn } from "../broker/broker.ts";
import type { ControllerDetails } from "../details.ts";
import { endpointOf, type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { logOf, votersOf } from "../recovery/survey.ts";
import { coldStartNotices } from "../security/cold_start.ts";
import { isStaticId, staticIdOf } from "../static/ids.ts";
import { missingList, successionIn } from "../static/voter_list.ts";
import { featuresIn } from "../upgrade/features.ts";
import { ERRORS, errorText } from "../wire/errors.ts";
import { type Answers, answersIn, type Quorum } from "./answers.ts";
import { committedPosition } from "./position.ts";
import { fetchingObservers, hasCommitted, hasReached, leaderOf, progressIn, replicaIn } from "./progress.ts";
import { settingsIn, unsupportedOn } from "./settings.ts";
import { accessOf } from "./access.ts";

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

export function readController(asks: Asks, node: HostNode, options: KafkaKraftOptions): NodeReading {
  const disk = diskOf(asks.disk);
  const answers = answersIn(asks.quorum);
  const settings = settingsIn(asks);
  const quorum = [answers.last, answers.first].find((one) => typeof one === "object");
  const isStatic = quorum?.voters.some(({ id }) => isStaticId(id)) || undefined;
  const confluent = outputOf(asks.program)?.startsWith("share/") || undefined;
  const features = featuresIn(asks, quorum, endpointOf(node, options), { home: options.home, confluent });
  const unsupported = unsupportedOn(node, asks, options);
  // With these, the check cannot tell a healthy member from an unhealthy one.
  const isBlind = unsupported?.what === "idleInterval" || unsupported?.what === "listenerSecurity";
  const view = typeof disk === "object" && asks.quorum !== undefined
    ? isBlind
      ? NO_ANSWER
      : withMarks(viewOf(answers, quorum, disk, asks.quorum, options), disk, asks, node, options)
    : withoutData(asks, options);
  const trouble = view?.linearizable === "yes" ? undefined : unsupported?.evidence ?? view?.trouble;
  const joining = asks.joining?.code === 0;
  const { log } = logOf(asks["log-end"]);
  const own = typeof disk === "object" ? view?.members?.find(({ id }) => id === disk.memberId) : undefined;
  const advice = advertisingAdvice(node, own?.peerUrls[0], settings, options);
  const succession = successionIn(asks.successor, settings?.["node.id"]);
  const { members: stored } = votersOf(asks.voters, options.listener);
  const obstacles = settings === undefined || typeof disk !== "object" || asks.quorum === undefined ? [] : [
    ...coldStartNotices(asks, settings, (quorum?.voters ?? stored)?.length, options),
    ...missingList(asks, settings, options),
  ];
  return {
    view: view &&
      {
        ...view,
        ...accessOf(asks, answers, unsupported),
        durable: view.linearizable,
        trouble,
        version: versionIn(asks.arguments) ?? versionIn(asks.jar),
      },
    disk,
    damage: asks.disk?.code === 3 ? lastErrorOf(asks.disk) : undefined,
    // A founder of a new quorum starts on nothing but the snapshot that `format` wrote.
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true &&
      !(asks.intent?.code === 0 && asks.formatted !== undefined),
    latchOutdated: joining,
    dataPath: metadataDirIn(settings),
    sharesProcess: isBroker(settings),
    tookOver: succession && { from: succession.from, to: succession.to },
    settings,
    details: {
      unsupported,
      observers: quorum && fetchingObservers(quorum),
      format: formatIn(asks) ?? (asks.command?.code === 0 ? "none" : undefined),
      confluent,
      joining: joining || undefined,
      staticQuorum: isStatic,
      metadataLevel: features.metadataLevel,
      featuresVia: features.featuresVia,
      voterSince: succession?.since,
      registered: features.registered,
      overridesAdvertised: overridesIn(asks).has("advertised.listeners") || undefined,
      ...upgradeMarksIn(asks),
      restartDue: asks.restartDue === undefined ? undefined : true,
    } satisfies ControllerDetails,
    installed: versionIn(asks.program),
    logEnd: typeof log === "object" ? log : undefined,
    storedMembers: stored,
    notices: unsupported === undefined
      ? [...features.notices, ...advice, ...obstacles]
      : [{ code: "unit", certainty: "proven", text: unsupported.evidence }, ...obstacles],
  };
}

/** `kafka_ids`. */
function diskOf(asked: Asked | undefined): NodeReading["disk"] {
  if (asked?.code === 1) return "none";
  const [, clusterId, memberId] =
    /^([\w-]+(?:\.\d+)?) (\d+:[\w-]{22})(?: blank)?\n$/.exec(outputOf(asked) ?? "") ?? [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/** Confluent Platform 7.9 is Kafka 3.9, and 8.1 is 4.1. */
function versionIn(asked: Asked | undefined): string | undefined {
  const [, major, rest, confluent] =
    /kafka-clients-(\d+)(\.\d+\.\d+)(-ccs|-ce)?/.exec(outputOf(asked) ?? "") ?? [];
  return major && `${Number(major) - (confluent ? 4 : 0)}${rest}`;
}

function withoutData(asks: Asks, { port, unit, dataDir }: KafkaKraftOptions): ServiceView | undefined {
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
  quorum: Quorum | undefined,
  identity: Identity,
  asked: Asked,
  options: KafkaKraftOptions,
): ServiceView {
  const { own } = answers;
  const { memberId } = identity;
  const failure = lastErrorOf(asked) ??
    (asked.code === 0 ? "an answer was incomplete" : "a request timed out");
  if (own === undefined) return { ...NO_ANSWER, trouble: failure };
  if (own.error !== 0) {
    const trouble = own.error === ERRORS.INCONSISTENT_CLUSTER_ID
      ? "the controller that answers belongs to another cluster than the data on the disk"
      : `the controller answered with ${errorText(own.error)}`;
    return { ...NO_ANSWER, trouble };
  }
  const answering = { ...NO_ANSWER, identity, term: own.epoch === undefined ? undefined : BigInt(own.epoch) };
  if (own.leader === undefined) {
    return { ...answering, local: "no", linearizable: "no", trouble: "the controller knows no leader" };
  }
  const following: ServiceView = {
    ...answering,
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
  const error = [answers.first, answers.last].find((one) => typeof one === "number");
  if (error !== undefined) {
    const trouble = `its leader, controller ${own.leader}, answered with ${errorText(error)}`;
    return { ...following, linearizable: "no", trouble };
  }
  const progress = progressIn(answers);
  if (progress === undefined) {
    const trouble = answers.last === undefined
      ? failure
      : "the leader or the voters changed during the check";
    return { ...following, trouble };
  }
  if (hasReached(progress, memberId)) {
    return { ...following, linearizable: "yes", committed: committedPosition(progress.last) };
  }
  const trouble = hasCommitted(progress)
    ? "the controller does not get the leader's newest records"
    : "the leader commits no records";
  return { ...following, linearizable: "no", trouble };
}

const memberOf = (id: string, role: RecordedMember["role"], url: string | undefined): RecordedMember => {
  const urls = url === undefined ? [] : [url];
  return { id, name: `controller ${nodeIdIn(id)}`, role, peerUrls: urls, clientUrls: urls };
};

/** Observers are left out: the leader lists brokers, removed controllers and joining ones alike. */
const membersOf = ({ voters, endpoints }: Quorum, options: KafkaKraftOptions): readonly RecordedMember[] =>
  voters.toSorted((a, b) => a.nodeId - b.nodeId)
    .map(({ id, nodeId }) => memberOf(id, "voter", endpoints.get(nodeId)?.get(options.listener)));

/** What only Quorate's marks can tell: that an observer is joining, and whether a single voter is the cluster that was latched. */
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
