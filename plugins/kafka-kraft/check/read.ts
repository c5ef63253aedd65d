/**
 * Reads the state of a controller from the answers of its node check.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  type HostNode,
  lastErrorOf,
  type NodeReading,
  outputOf,
  upgradeMarksIn,
} from "quorate";
import { votingOverridesIn } from "../adopt/join_overrides.ts";
import { formatIn, overridesIn } from "../adopt/start.ts";
import { advertisingAdvice } from "../advertised.ts";
import { autoJoinNotices } from "../auto_join/setting.ts";
import { isBroker, metadataDirIn } from "../broker/broker.ts";
import { shutdownNotices } from "../broker/shutdown.ts";
import type { ControllerDetails } from "../details.ts";
import { endpointOf, type KafkaKraftOptions } from "../options.ts";
import { logOf, votersOf } from "../recovery/survey.ts";
import { certificatePrincipal, coldStartNotices } from "../security/cold_start.ts";
import { givenIn, runningIn } from "../settings/running.ts";
import { sampleIn, withoutSample } from "../settings/sample.ts";
import { listedVotersIn, otherListThanLeader } from "../static/differing_lists.ts";
import { isStaticId } from "../static/ids.ts";
import { missingList, successionIn } from "../static/voter_list.ts";
import { featuresIn } from "../upgrade/features.ts";
import { describedIn } from "../wire/configs.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { answersIn } from "./answers.ts";
import { storedPositions } from "./position.ts";
import { fetchingObservers } from "./progress.ts";
import { settingsIn, unsupportedOn } from "./settings.ts";
import { statedIdsIn } from "./stated_ids.ts";
import { accessOf } from "./access.ts";
import { readView } from "./view.ts";

/** The exit codes of `kafka_ids`. */
const NO_DATA = 1;
const DAMAGED = 3;

/** `CLUSTER_ID[.RECOVERY_EPOCH] NODE_ID:DIRECTORY_ID`, followed by `blank` if there is no log. */
const DISK_IDS = /^([\w-]+(?:\.\d+)?) (\d+:[\w-]{22})(?: blank)?\n$/;
/** Such as `kafka-clients-4.1.0`, or Confluent's `kafka-clients-8.1.0-ccs`. */
const CLIENTS_JAR = /kafka-clients-(\d+)(\.\d+\.\d+)(-ccs|-ce)?/;

export function readController(allAsks: Asks, node: HostNode, options: KafkaKraftOptions): NodeReading {
  const sample = sampleIn(allAsks, node, options);
  const asks = withoutSample(allAsks, sample);
  const disk = diskOf(asks.disk);
  const answers = answersIn(asks.quorum);
  const settings = settingsIn(asks);
  const quorum = [answers.last, answers.first].find((answer) => typeof answer === "object");
  const isStatic = quorum?.voters.some(({ id }) => isStaticId(id)) || undefined;
  const confluent = outputOf(asks.program)?.startsWith("share/") || undefined;
  const features = featuresIn(asks, quorum, endpointOf(node, options), { home: options.home, confluent });
  const unsupported = unsupportedOn(node, asks, options);

  const view = readView(asks, { disk, answers, quorum, unsupported }, node, options);
  const trouble = view?.linearizable === "yes" ? undefined : unsupported?.evidence ?? view?.trouble;
  const joining = asks.joining?.code === 0;
  const { log } = logOf(asks["log-end"]);
  const ownMember = typeof disk === "object"
    ? view?.members?.find(({ id }) => id === disk.memberId)
    : undefined;
  const advice = advertisingAdvice(node, ownMember?.peerUrls[0], settings, options);
  const succession = successionIn(asks.successor, settings?.["node.id"]);
  const { members: storedMembers } = votersOf(asks.voters, options.listener);
  const runsOnData = typeof disk === "object" && asks.quorum !== undefined;
  const hasStaticVoters = quorum === undefined ? asks.static !== undefined : isStatic;
  const listedVoters = hasStaticVoters ? listedVotersIn(settings) : undefined;
  const running = runningIn(asks, features.finalized ?? {}, options);
  const runsWithAutoJoin = describedIn(asks.described)?.get(AUTO_JOIN)?.value === "true";
  const votingOverrides = votingOverridesIn(asks);
  const isLatchedVoter = ownMember !== undefined && !isStatic && asks.latch?.code === 0;
  const obstacles = settings === undefined || !runsOnData ? [] : [
    ...coldStartNotices(asks, settings, (quorum?.voters ?? storedMembers)?.length, options),
    ...isLatchedVoter ? autoJoinNotices({ ...settings, ...votingOverrides }, runsWithAutoJoin) : [],
    ...shutdownNotices({ settings, running }),
    ...missingList(asks, settings, options),
    ...otherListThanLeader(listedVoters, quorum, options),
  ];
  // Each election raises the epoch, and each leader begins with a record in the log.
  const neverJoined = view?.term === 0n && view.local === "no" && isBlank(asks);
  return {
    view: view &&
      {
        ...view,
        ...accessOf(asks, answers, unsupported),
        ...neverJoined && { neverJoined },
        durable: view.linearizable,
        trouble,
        version: versionIn(asks.arguments) ?? versionIn(asks.jar),
      },
    disk,
    statedIds: typeof disk === "object"
      ? statedIdsIn(asks, settings, endpointOf(node, options), options)
      : [],
    damage: asks.disk?.code === DAMAGED ? lastErrorOf(asks.disk) : undefined,
    blank: isBlank(asks),
    latchOutdated: joining,
    dataPath: metadataDirIn(settings),
    sharesProcess: isBroker(settings),
    tookOver: succession && { from: succession.from, to: succession.to },
    settings,
    running,
    details: {
      unsupported,
      observers: quorum && fetchingObservers(quorum),
      format: formatIn(asks) ?? (asks.command?.code === 0 ? "none" : undefined),
      confluent,
      principal: settings && certificatePrincipal(asks, settings, options),
      joining: joining || undefined,
      staticQuorum: isStatic,
      metadataLevel: features.metadataLevel,
      featuresVia: features.featuresVia,
      voterSince: succession?.since,
      registered: features.registered,
      overridesAdvertised: overridesIn(asks).has("advertised.listeners") || undefined,
      votingOverrides,
      runsWithAutoJoin: runsWithAutoJoin || undefined,
      sample,
      given: givenIn(asks, options),
      listedVoters,
      ...upgradeMarksIn(asks),
      restartDue: asks.restartDue === undefined ? undefined : true,
    } satisfies ControllerDetails,
    installed: versionIn(asks.program),
    logEnd: typeof log === "object" ? log : undefined,
    ...typeof log === "object" && { storedPositions: storedPositions(outputOf(asks["log-end"]) ?? "") },
    storedMembers,
    notices: unsupported === undefined
      ? [...features.notices, ...advice, ...obstacles]
      : [{ code: "unit", certainty: "proven", text: unsupported.evidence }, ...obstacles],
  };
}

/** The directory has ids, but no log. That is normal for a founder, which starts on the snapshot that `format` wrote. */
function isBlank(asks: Asks): boolean {
  const isFounder = asks.intent?.code === 0 && asks.formatted !== undefined;
  return !isFounder && outputOf(asks.disk)?.endsWith(" blank\n") === true;
}

/** Reads the output of `kafka_ids`. */
function diskOf(asked: Asked | undefined): NodeReading["disk"] {
  if (asked?.code === NO_DATA) return "none";
  const [, clusterId, memberId] = DISK_IDS.exec(outputOf(asked) ?? "") ?? [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/** Confluent Platform 7.9 is Kafka 3.9, and 8.1 is 4.1. */
function versionIn(asked: Asked | undefined): string | undefined {
  const [, major, rest, confluent] = CLIENTS_JAR.exec(outputOf(asked) ?? "") ?? [];
  return major && `${Number(major) - (confluent ? 4 : 0)}${rest}`;
}
