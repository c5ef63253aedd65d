/**
 * The steps that prepare a controller for its first start: its unit, its properties, and a formatted directory.
 *
 * `format` runs on a temporary directory. That tests Java, Kafka and the properties before any member changes (S12). Later the
 * result is moved into the data directory, which takes no JVM. No unit or script ever gets a `format` command.
 *
 * @module
 */
import * as q from "quorate";
import { type Arg, type HostNode, node, run, sh, step, text } from "quorate";
import { withoutAutoJoin } from "./adopt/auto_join.ts";
import { advertising } from "./advertised.ts";
import { combinedOn, logDirsIn } from "./broker/broker.ts";
import { hasBrokerData, markBroker, topicDirs, unlessStarted } from "./broker/steps.ts";
import { type Context, layout } from "./context.ts";
import { detailsOf } from "./details.ts";
import { endpointOf, type KafkaKraftOptions, nodeIdFor } from "./options.ts";
import { joinsWithOwnList, SERVERS } from "./settings/bootstrap_servers.ts";
import { type Cluster, listenersLikePeers, lostWithFile } from "./settings/like_peers.ts";

/** Java exits with 143 when it is stopped. After a fatal error Kafka exits with 1, which is left to `repairCrashed`. */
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

export const writeUnit = (n: HostNode, { seen, options: o }: Context) =>
  q.given(
    seen.nodes[n.name]?.unit.load === "not-found" && unitFile(o, detailsOf(seen.nodes[n.name]).confluent),
    (file) => [
      step(`unit:${n.name}`, run(sh`kafka_write_unit ${o.unit} ${o.user} ${file}`), {
        title: `write ${o.unit} on ${n.name}`,
        on: node(n),
        effect: q.configures(n, "unchanged"),
        idempotent: true,
      }),
    ],
  );

/** The directory of a broker stays as it is. */
export function stage(node: HostNode, context: Context) {
  const { service, options: { unit, dataDir } } = context;
  const clear = combinedOn(node, context.seen)
    ? sh``
    : sh`quorate_clear_remains ${dataDir} kafka_disk_id ${unit} java '[_b]*' && `;
  return q.stageNode(node, layout(context), sh`${clear}quorate_stage ${service} ${unit} ${dataDir}`);
}

/** `forbids` refuses a node without an id, so the placeholder only appears in explanations. */
export const nodeIdOf = (node: HostNode, cluster: Cluster): string =>
  nodeIdFor(node.name, cluster.options, cluster.seen) ?? `<node.id of ${node.name}>`;

/** The keys that Quorate sets, besides the voters. The listeners of an existing file stay; the check has compared them with the options. */
export function propertiesToJoin(node: HostNode, cluster: Cluster): q.Settings {
  const facts = cluster.seen.nodes[node.name];
  const there = facts?.settings ?? {};
  const { dataDir } = cluster.options;
  const pairs = (lines: readonly string[]) =>
    Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2)));
  const always = {
    "node.id": nodeIdOf(node, cluster),
    ...pairs(withoutAutoJoin(node, cluster.seen)),
    // With that list and an empty log, it would take itself for a voter of a static quorum.
    ...there["controller.quorum.voters"] && { "controller.quorum.voters": "" },
    ...cluster.options.settings,
  };
  // The operator has written the file of a broker.
  if (combinedOn(node, cluster.seen)) {
    return {
      ...always,
      ...logDirsIn(there).length === 0 && { "log.dirs": dataDir },
      ...pairs(advertising(endpointOf(node, cluster.options), facts, cluster.options)),
    };
  }
  const listeners = Object.entries(listenersLikePeers(node, cluster)).filter(([key]) =>
    there[key] === undefined
  );
  return {
    "process.roles": "controller",
    // The check has compared an existing value with the options.
    ...logDirsIn(there).length === 0 && { "log.dirs": dataDir },
    ...Object.fromEntries(listeners),
    ...lostWithFile(node, cluster),
    ...always,
  };
}

const properties = (node: HostNode, context: Context, bootstrapServers: string | q.Late): readonly Arg[] => [
  ...Object.entries(propertiesToJoin(node, context)).map(([key, value]) => `${key}=${value}`),
  ...joinsWithOwnList(node, context) ? [] : [text`${SERVERS}=${bootstrapServers}`],
];

export const format = (
  { service, options: o }: Context,
  cluster: Arg,
  voters: string,
  keys: readonly Arg[],
) => sh`kafka_format ${service} ${o.unit} ${o.home} ${o.config} ${cluster} ${voters} ${keys}`;

export const activate = (node: HostNode, { service, seen, options: o }: Context, cluster: Arg) =>
  sh`kafka_activate ${service} ${o.unit} ${o.dataDir} ${cluster}${
    combinedOn(node, seen) ? sh` blank` : sh``
  }`;

/** A command that ends in `&&`, or nothing. */
const dirs = (action: "check" | "format", node: HostNode, context: Context, cluster: Arg) =>
  topicDirs(action, node, nodeIdOf(node, context), cluster, context);

export const FORMAT_MS = 180_000;
const clusterId = q.derived("clusterId");
const voterEndpoints = q.derived("healthyEndpoints");

/** A joining controller is an observer with a new directory id, so it cannot cast the vote of a disk that was lost. */
export const preflight = (n: HostNode, context: Context) =>
  step(
    `try:${n.name}`,
    run(
      sh`${dirs("check", n, context, clusterId)}${
        format(context, clusterId, "", properties(n, context, voterEndpoints))
      }`,
    ),
    {
      title: `check that Kafka runs on ${n.name}: format a temporary directory for an observer`,
      on: node(n),
      effect: q.preflightOn(n),
      ...unlessStarted(n, context),
      timeoutMs: FORMAT_MS,
    },
  );

export function configure(node: HostNode, context: Context) {
  if (hasBrokerData(node, context)) return markBroker(node, context);
  const write = sh`${dirs("format", node, context, clusterId)}kafka_configure ${context.options.config} ${
    properties(node, context, voterEndpoints)
  }`;
  const mark = sh`kafka_mark_joining ${context.service} ${context.options.dataDir}`;
  return q.configureStep(
    node,
    layout(context),
    sh`${write} && ${activate(node, context, clusterId)} && ${mark}`,
    {
      title:
        `configure ${node.name} as an observer of the voters, and move the formatted directory into place`,
    },
  );
}

/**
 * The ids of a new cluster are made from the random token of its intent, so a resumed bootstrap uses the same ones. Kafka's ids are
 * 22 digits of base64, of which the last has only two bits.
 */
const newClusterId = (token: string): string => `${token.slice(0, 21)}A`;
const newDirectoryId = (token: string, nodeId: string): string =>
  `${token.slice(21, 32)}${nodeId.padStart(10, "0")}A`;

/**
 * `--initial-controllers` gives a directory the vote of a founder. On a wiped disk that would lose acknowledged writes, so it must
 * happen only once on each node. `quorate_first` ensures that, as for any member that starts as `new` (S1).
 */
export function configureNew(node: HostNode, context: Context, { token }: q.ChangeOf<"bootstrap">) {
  const voters = context.desired.map((m) =>
    `${nodeIdOf(m, context)}@${endpointOf(m, context.options)}:${newDirectoryId(token, nodeIdOf(m, context))}`
  );
  const keys = properties(
    node,
    context,
    context.desired.map((m) => endpointOf(m, context.options)).join(","),
  );
  const formats = format(context, newClusterId(token), voters.join(","), keys);
  const command = sh`${
    dirs("check", node, context, newClusterId(token))
  }${formats} && kafka_configure ${context.options.config} ${keys}`;
  return { ...q.configureNewStep(node, layout(context), command), timeoutMs: FORMAT_MS };
}

export function startNew(node: HostNode, context: Context, { token }: q.ChangeOf<"bootstrap">) {
  const { service, options: { unit, dataDir } } = context;
  const command = sh`kafka_start_new ${service} ${unit} ${dataDir} ${newClusterId(token)}`;
  return q.startNew(
    node,
    layout(context),
    sh`${dirs("format", node, context, newClusterId(token))}${command}`,
  );
}
