/**
 * The steps that prepare a controller for its first start: its unit, its properties, and a formatted directory.
 *
 * `format` runs on a temporary directory. That tests Java, Kafka and the properties before any member changes (S12). Later the
 * result is moved into the data directory, which takes no JVM. No unit or script ever gets a `format` command.
 *
 * A host's own settings could spoil a join (Kafka 3.9 and 4.3: `KafkaRaftClient`, `KafkaConfig`). Quorate writes the
 * node id, the voters and the bootstrap servers, and formats the disk before a `format` in the unit can make it a
 * voter. It refuses the join if an `--override`, a directory or a listener contradicts those properties. It does not
 * see these:
 *
 * - A script that writes the properties again at each start, until the joiner runs.
 * - A variable in a static voter's `--override` of the list.
 * - The list of a running static follower whose file has been corrected since its start.
 * - A unit that another unit starts at boot although it is disabled.
 * - `early.start.listeners` without the controller's listener.
 *
 * @module
 */
import * as q from "quorate";
import { type Arg, type HostNode, run, sh, step, text } from "quorate";
import { advertising } from "./advertised.ts";
import { withoutAutoJoin } from "./auto_join/setting.ts";
import { combinedOn, logDirsIn } from "./broker/broker.ts";
import { hasBrokerData, markBroker, topicDirs, unlessStarted } from "./broker/steps.ts";
import { type Context, layout } from "./context.ts";
import { detailsOf } from "./details.ts";
import { endpointOf, type KafkaKraftOptions, nodeIdFor } from "./options.ts";
import { joinsWithOwnList, SERVERS } from "./settings/bootstrap_servers.ts";
import { propertiesLikePeers } from "./settings/joiner.ts";
import { listenersLikePeers, lostWithFile, type PeersContext } from "./settings/like_peers.ts";
import { fromLines, toLines } from "./settings/lines.ts";
import { sampleDeletions } from "./settings/sample.ts";

/**
 * The unit for a node that has none. Java exits with 143 when it is stopped. After a fatal error Kafka exits
 * with 1, and the restart is left to `repairCrashed`.
 */
function unitFile({ unit, user, home, config }: KafkaKraftOptions, isConfluent = false): string {
  const logs = unit.replace(/\.service$/, "").replaceAll(":", "-");
  return `[Unit]
Description=Kafka controller (kept by Quorate)
Wants=network-online.target
After=network-online.target

[Service]
User=${user}
LogsDirectory=${logs}
Environment=LOG_DIR=/var/log/${logs}
ExecStart=${q.unitCommand([`${home}/bin/kafka-server-start${isConfluent ? "" : ".sh"}`, config])}
SuccessExitStatus=143
Restart=on-abnormal
RestartSec=1
LimitNOFILE=100000

[Install]
WantedBy=multi-user.target
`;
}

/** Quorate writes a unit only if the node has none. */
export function writeUnit(node: HostNode, { seen, options }: Context) {
  const facts = seen.nodes[node.name];
  if (facts?.unit.load !== "not-found") return [];
  const file = unitFile(options, detailsOf(facts).confluent);
  return [step(`unit:${node.name}`, run(sh`kafka_write_unit ${options.unit} ${options.user} ${file}`), {
    title: `write ${options.unit} on ${node.name}`,
    on: q.node(node),
    effect: q.configures(node, "unchanged"),
    idempotent: true,
  })];
}

/**
 * Prepares the node for a join. The data directory of a broker is left unchanged.
 *
 * A unit may run its own `format`, which would make the empty directory a voter. So the unit does not start, not even at
 * boot, until `configure` has moved an observer's directory into place and enables it.
 */
export function stage(node: HostNode, context: Context) {
  const { service, seen, options: { unit, dataDir } } = context;
  const isFormatted = hasBrokerData(node, context) || detailsOf(seen.nodes[node.name]).joining;
  const hold = seen.state === "held" && !isFormatted ? sh`kafka_hold_unit ${unit} && ` : sh``;
  // `[_b]*` matches what an interrupted `format` leaves: __cluster_metadata-0 and bootstrap.checkpoint.
  const clear = combinedOn(node, seen)
    ? sh``
    : sh`quorate_clear_remains ${dataDir} kafka_disk_id ${unit} java '[_b]*' && `;
  return q.stageNode(node, layout(context), sh`${hold}${clear}quorate_stage ${service} ${unit} ${dataDir}`);
}

/** `forbids` refuses a node without an id, so the placeholder only appears in explanations. */
export const nodeIdOf = (node: HostNode, cluster: PeersContext): string =>
  nodeIdFor(node.name, cluster.options, cluster.seen) ?? `<node.id of ${node.name}>`;

/** The keys that Quorate sets, besides the voters. The listeners of an existing file stay; the check has compared them with the options. */
export function propertiesToJoin(node: HostNode, cluster: PeersContext): q.Settings {
  const { seen, options } = cluster;
  const facts = seen.nodes[node.name];
  const current = facts?.settings ?? {};
  const common = {
    "node.id": nodeIdOf(node, cluster),
    ...withoutAutoJoin(facts),
    // Empty controller.quorum.voters, because with that list and an empty log the controller would act as a
    // voter of a static quorum.
    ...current["controller.quorum.voters"] && { "controller.quorum.voters": "" },
    ...options.settings,
    ...propertiesLikePeers(node, seen, options),
  };
  // The check has compared an existing value with the options.
  const logDirs: q.Settings = logDirsIn(current).length === 0 ? { "log.dirs": options.dataDir } : {};
  const advertised = fromLines(advertising(endpointOf(node, options), facts, options));
  // The operator has written the file of a broker, so it has its roles and listeners.
  if (combinedOn(node, seen)) return { ...common, ...logDirs, ...advertised };
  const missingListeners = Object.entries(listenersLikePeers(node, cluster))
    .filter(([key]) => current[key] === undefined);
  return {
    "process.roles": "controller",
    ...logDirs,
    ...advertised,
    ...Object.fromEntries(missingListeners),
    ...lostWithFile(node, cluster),
    ...common,
  };
}

const propertyLines = (
  node: HostNode,
  context: Context,
  bootstrapServers: string | q.Late,
): readonly Arg[] => [
  ...sampleDeletions(node, context.seen),
  ...toLines(propertiesToJoin(node, context)),
  ...joinsWithOwnList(node, context) ? [] : [text`${SERVERS}=${bootstrapServers}`],
];

/** Formats a temporary directory. `voters`: the founders of a new quorum, "static", or empty for an observer. */
export const format = (
  { service, options }: Context,
  cluster: Arg,
  voters: string,
  keys: readonly Arg[],
) =>
  sh`kafka_format ${service} ${options.unit} ${options.home} ${options.config} ${cluster} ${voters} ${keys}`;

/** Moves the formatted directory into place. */
export function activate(node: HostNode, { service, seen, options }: Context, cluster: Arg) {
  // With `blank`, the data directory may already hold topics, as long as it has no metadata records.
  const mode = combinedOn(node, seen) ? sh` blank` : sh``;
  return sh`kafka_activate ${service} ${options.unit} ${options.dataDir} ${cluster}${mode}`;
}

/** The command prefix that checks or formats a broker's topic directories. It ends in `&&`, or is empty. */
const ownTopicDirs = (action: "check" | "format", node: HostNode, context: Context, cluster: Arg) =>
  topicDirs(action, node, nodeIdOf(node, context), cluster, context);

/** The `voters` of `format` for a directory that has no vote. */
const AS_OBSERVER = "";
export const FORMAT_MS = 180_000;
const clusterId = q.derived("clusterId");
const voterEndpoints = q.derived("healthyEndpoints");

/**
 * Tests a node before it joins. A joining controller is an observer with a new directory id, so it cannot
 * cast the vote of a lost disk.
 */
export function preflight(node: HostNode, context: Context) {
  const checkTopicDirs = ownTopicDirs("check", node, context, clusterId);
  const formatObserver = format(
    context,
    clusterId,
    AS_OBSERVER,
    propertyLines(node, context, voterEndpoints),
  );
  return step(`try:${node.name}`, run(sh`${checkTopicDirs}${formatObserver}`), {
    title: `check that Kafka runs on ${node.name}: format a temporary directory for an observer`,
    on: q.node(node),
    effect: q.preflightOn(node),
    ...unlessStarted(node, context),
    timeoutMs: FORMAT_MS,
  });
}

export function configure(node: HostNode, context: Context) {
  if (hasBrokerData(node, context)) return markBroker(node, context);
  const { service, options } = context;
  const formatTopicDirs = ownTopicDirs("format", node, context, clusterId);
  const write = sh`kafka_configure ${options.config} ${propertyLines(node, context, voterEndpoints)}`;
  const mark = sh`kafka_mark_joining ${service} ${options.dataDir}`;
  const command = sh`${formatTopicDirs}${write} && ${activate(node, context, clusterId)} && ${mark}`;
  return q.configureStep(node, layout(context), command, {
    title: `configure ${node.name} as an observer of the voters, and move the formatted directory into place`,
  });
}

/**
 * The ids of a new cluster are derived from the random token of its intent, so a resumed bootstrap uses the
 * same ids. Kafka's ids are 22 digits of base64, of which the last has only two bits.
 */
const newClusterId = (token: string): string => `${token.slice(0, 21)}A`;
const newDirectoryId = (token: string, nodeId: string): string =>
  `${token.slice(21, 32)}${nodeId.padStart(10, "0")}A`;

/**
 * `--initial-controllers` gives a directory the vote of a founder. On a wiped disk that would lose acknowledged writes, so it must
 * happen only once on each node. `quorate_first` ensures that, as for any member that starts as `new` (S1).
 */
export function configureNew(node: HostNode, context: Context, { token }: q.ChangeOf<"bootstrap">) {
  const { desired, options } = context;
  const founders = desired.map((founder) => {
    const nodeId = nodeIdOf(founder, context);
    return `${nodeId}@${endpointOf(founder, options)}:${newDirectoryId(token, nodeId)}`;
  });
  const endpoints = desired.map((founder) => endpointOf(founder, options));
  const lines = propertyLines(node, context, endpoints.join(","));
  const checkTopicDirs = ownTopicDirs("check", node, context, newClusterId(token));
  const formatFounder = format(context, newClusterId(token), founders.join(","), lines);
  const command = sh`${checkTopicDirs}${formatFounder} && kafka_configure ${options.config} ${lines}`;
  return { ...q.configureNewStep(node, layout(context), command), timeoutMs: FORMAT_MS };
}

export function startNew(node: HostNode, context: Context, { token }: q.ChangeOf<"bootstrap">) {
  const { service, options: { unit, dataDir } } = context;
  const command = sh`kafka_start_new ${service} ${unit} ${dataDir} ${newClusterId(token)}`;
  return q.startNew(
    node,
    layout(context),
    sh`${ownTopicDirs("format", node, context, newClusterId(token))}${command}`,
  );
}
