/**
 * Reports a metadata.version that could be raised, and removed controllers that are still registered. Kafka raises that version only
 * as far as every registered controller supports it (KAFKA-20295).
 *
 * @module
 */
import * as q from "quorate";
import { run, sh, step } from "quorate";
import type { DescribedQuorum } from "../check/answers.ts";
import { fetchingObservers } from "../check/progress.ts";
import type { Context } from "../context.ts";
import { type ControllerDetails, detailsOf } from "../details.ts";
import { endpoint, nodeIdIn } from "../options.ts";
import { toolIn, type Tools } from "../tools.ts";
import { decode, type Reader, withHeaderTags } from "../wire/reader.ts";

/** The tagged fields of ApiVersionsResponse. */
const SUPPORTED_FEATURES_TAG = 0;
const FINALIZED_FEATURES_TAG = 2;

/** The level of metadata.version 3.7-IV0. Below it, controllers do not register, and Kafka's tools reject `--bootstrap-controller`. */
const LEVEL_WITH_REGISTRATION = 15;
/** The level of metadata.version 4.4-IV2. */
const LEVEL_WITH_UNREGISTRATION = 33;

/**
 * The highest level of each feature in the releases 3.9, 4.0, 4.1, 4.2 and 4.3: `LATEST_PRODUCTION` of its class in Kafka's
 * server-common. All of them support kraft.version 1.
 */
const RELEASES = ["3.9", "4.0", "4.1", "4.2", "4.3"];
const HIGHEST_LEVELS: Readonly<Record<string, readonly number[]>> = {
  "metadata.version": [21, 25, 27, 29, 30],
  "eligible.leader.replicas.version": [0, 1, 1, 1, 1],
  "group.version": [0, 1, 1, 1, 1],
  "share.version": [0, 0, 1, 1, 1],
  "streams.version": [0, 0, 0, 1, 1],
  "transaction.version": [0, 2, 2, 2, 2],
};

/**
 * The log has the levels of the features, whichever release wrote it. A controller exits if it does not support one of them, even if
 * only brokers use that feature (`FeatureControlManager.replay`).
 */
export function readsMetadata([major, minor]: q.Version, seen: q.Observation): q.Tri {
  const release = RELEASES.indexOf(`${major}.${minor}`);
  const leaders = Object.values(seen.nodes).filter((facts) => detailsOf(facts).metadataLevel !== undefined);
  if (release < 0 || leaders.length === 0) return "unknown";
  const levelOn = (facts: q.NodeFacts, feature: string): number =>
    feature === "metadata.version"
      ? detailsOf(facts).metadataLevel ?? 0
      : Number(facts.running?.[`feature.${feature}`]?.value ?? 0);
  const isSupported = Object.entries(HIGHEST_LEVELS).every(([feature, highest]) =>
    leaders.every((facts) => levelOn(facts, feature) <= (highest[release] ?? 0))
  );
  return isSupported ? "yes" : "no";
}

/** ApiVersionsResponse v4: the levels of the features that are supported at most, and in force. */
function levels(reader: Reader) {
  reader.int16(); // error
  reader.structs(() => reader.bytes(6)); // requests
  reader.int32(); // throttle time
  const tags = reader.tags();
  return {
    supported: levelsIn(tags.get(SUPPORTED_FEATURES_TAG)),
    finalized: levelsIn(tags.get(FINALIZED_FEATURES_TAG)),
  };
}

/**
 * Reads the highest level of each feature in a list. Each feature has a name and two
 * levels, whose order differs between the two lists.
 */
function levelsIn(features: Reader | undefined): ReadonlyMap<string, number> {
  return new Map(
    features?.structs(() => [features.string(), Math.max(features.int16(), features.int16())]),
  );
}

/** DescribeClusterResponse v1: the endpoints by node id. */
function registrations(reader: Reader): Readonly<Record<string, string>> {
  reader.bytes(6); // throttle time and error
  reader.string(); // error text
  reader.bytes(1); // endpoint type
  reader.string(); // cluster id
  reader.int32(); // the leader's id
  const entries = reader.structs(() => {
    const entry = [`${reader.int32()}`, endpoint(reader.string(), reader.int32())] as const;
    reader.string(); // rack
    return entry;
  });
  reader.int32(); // permissions
  reader.tags();
  return Object.fromEntries(entries);
}

interface Features extends Pick<ControllerDetails, "metadataLevel" | "featuresVia" | "registered"> {
  /** The level of each feature that is in force. */
  readonly finalized?: q.Settings;
  readonly notices: readonly q.Notice[];
}

/** Reads the last two answers of `kafka_quorum`. `address` is that of the controller that answered. */
export function featuresIn(
  asks: q.Asks,
  quorum: DescribedQuorum | undefined,
  address: string,
  tools: Tools,
): Features {
  const [versions = "", cluster] = asks.quorum?.out.split("\n").slice(3) ?? [];
  const all = decode(withHeaderTags(versions), levels);
  const supported = all?.supported.get("metadata.version") ?? 0;
  const finalized = all?.finalized.get("metadata.version");
  if (quorum === undefined || finalized === undefined) return { notices: [] };
  const featuresVia = finalized >= LEVEL_WITH_REGISTRATION
    ? `--bootstrap-controller ${address}`
    : "--bootstrap-server BROKER:PORT";

  const texts: string[] = [];
  if (finalized < supported) {
    const command = `${
      toolIn(tools, "features")
    } ${featuresVia} upgrade --feature metadata.version=${supported}`;
    texts.push(
      `metadata.version is at level ${finalized}, and the leader supports ${supported}. ` +
        `When all controllers and brokers run its release, you can run \`${command}\`. That rules out a downgrade`,
    );
  }

  const inUse = [...quorum.voters.map(({ id }) => id), ...fetchingObservers(quorum)].map(nodeIdIn);
  const registered = decode(cluster, registrations);
  const removed = Object.keys(registered ?? {}).filter((id) => !inUse.includes(id));
  for (const id of removed) {
    const advice = finalized >= LEVEL_WITH_UNREGISTRATION
      ? `Run \`${toolIn(tools, "cluster")} unregister-controller ${featuresVia} --id ${id}\``
      : "Kafka can unregister it only from metadata.version 4.4 on. If it blocks the rise, run an observer with that node.id and the new release once";
    texts.push(
      `controller ${id} is no voter, but is still registered, which can block a rise of metadata.version. ${advice}`,
    );
  }
  const notices = texts.map((text): q.Notice => ({ code: "version", certainty: "proven", text }));
  const inForce = Object.fromEntries([...all?.finalized ?? []].map(([name, level]) => [name, String(level)]));
  return { metadataLevel: finalized, finalized: inForce, featuresVia, registered, notices };
}

/**
 * Unregisters a former member. This follows the fence, because a running controller would register again. If it
 * fails, the change is still complete, and `status` reports the leftover registration.
 */
export function unregister(memberId: string, { seen }: Context) {
  const nodeId = nodeIdIn(memberId);
  const isSupported = Object.values(seen.nodes).some((facts) =>
    (detailsOf(facts).metadataLevel ?? 0) >= LEVEL_WITH_UNREGISTRATION
  );
  // Kafka has one registration for each node id, so it belongs to any other member with that id.
  const isInherited = seen.members.some(({ id }) => id !== memberId && nodeIdIn(id) === nodeId);
  return q.given(isSupported && !isInherited, () => [
    step("unregister", run(sh`kafka_unregister ${q.derived("leader")} ${nodeId} || :`), {
      title: `try to unregister controller ${nodeId}`,
      on: q.anyVoter({ not: memberId }),
      effect: q.nothing,
      idempotent: true,
    }),
  ]);
}
