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
export function stage(n: HostNode, c: Context) {
  const { service, options: { unit, dataDir } } = c;
  const clear = combinedOn(n, c.seen)
    ? sh``
    : sh`quorate_clear_remains ${dataDir} kafka_disk_id ${unit} java '[_b]*' && `;
  return q.stageNode(n, layout(c), sh`${clear}quorate_stage ${service} ${unit} ${dataDir}`);
}

/** `forbids` refuses a node without an id, so the placeholder only appears in explanations. */
export const nodeIdOf = (n: HostNode, c: Cluster): string =>
  nodeIdFor(n.name, c.options, c.seen) ?? `<node.id of ${n.name}>`;

/** The keys that Quorate sets, besides the voters. The listeners of an existing file stay; the check has compared them with the options. */
export function propertiesToJoin(n: HostNode, c: Cluster): q.Settings {
  const facts = c.seen.nodes[n.name], there = facts?.settings ?? {}, { dataDir } = c.options;
  const pairs = (lines: readonly string[]) =>
    Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2)));
  const always = {
    "node.id": nodeIdOf(n, c),
    ...pairs(withoutAutoJoin(n, c.seen)),
    // With that list and an empty log, it would take itself for a voter of a static quorum.
    ...there["controller.quorum.voters"] && { "controller.quorum.voters": "" },
    ...c.options.settings,
  };
  // The operator has written the file of a broker.
  if (combinedOn(n, c.seen)) {
    return {
      ...always,
      ...logDirsIn(there).length === 0 && { "log.dirs": dataDir },
      ...pairs(advertising(endpointOf(n, c.options), facts, c.options)),
    };
  }
  const listeners = Object.entries(listenersLikePeers(n, c)).filter(([key]) => there[key] === undefined);
  return {
    "process.roles": "controller",
    // The check has compared an existing value with the options.
    ...logDirsIn(there).length === 0 && { "log.dirs": dataDir },
    ...Object.fromEntries(listeners),
    ...lostWithFile(n, c),
    ...always,
  };
}

const properties = (n: HostNode, c: Context, bootstrapServers: string | q.Late): readonly Arg[] => [
  ...Object.entries(propertiesToJoin(n, c)).map(([key, value]) => `${key}=${value}`),
  ...joinsWithOwnList(n, c) ? [] : [text`${SERVERS}=${bootstrapServers}`],
];

export const format = (
  { service, options: o }: Context,
  cluster: Arg,
  voters: string,
  keys: readonly Arg[],
) => sh`kafka_format ${service} ${o.unit} ${o.home} ${o.config} ${cluster} ${voters} ${keys}`;

export const activate = (n: HostNode, { service, seen, options: o }: Context, cluster: Arg) =>
  sh`kafka_activate ${service} ${o.unit} ${o.dataDir} ${cluster}${combinedOn(n, seen) ? sh` blank` : sh``}`;

/** A command that ends in `&&`, or nothing. */
const dirs = (action: "check" | "format", n: HostNode, c: Context, cluster: Arg) =>
  topicDirs(action, n, nodeIdOf(n, c), cluster, c);

export const FORMAT_MS = 180_000;
const clusterId = q.derived("clusterId"), voterEndpoints = q.derived("healthyEndpoints");

/** A joining controller is an observer with a new directory id, so it cannot cast the vote of a disk that was lost. */
export const preflight = (n: HostNode, c: Context) =>
  step(
    `try:${n.name}`,
    run(sh`${dirs("check", n, c, clusterId)}${format(c, clusterId, "", properties(n, c, voterEndpoints))}`),
    {
      title: `check that Kafka runs on ${n.name}: format a temporary directory for an observer`,
      on: node(n),
      effect: q.preflightOn(n),
      ...unlessStarted(n, c),
      timeoutMs: FORMAT_MS,
    },
  );

export function configure(n: HostNode, c: Context) {
  if (hasBrokerData(n, c)) return markBroker(n, c);
  const write = sh`${dirs("format", n, c, clusterId)}kafka_configure ${c.options.config} ${
    properties(n, c, voterEndpoints)
  }`;
  const mark = sh`kafka_mark_joining ${c.service} ${c.options.dataDir}`;
  return q.configureStep(n, layout(c), sh`${write} && ${activate(n, c, clusterId)} && ${mark}`, {
    title: `configure ${n.name} as an observer of the voters, and move the formatted directory into place`,
  });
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
export function configureNew(n: HostNode, c: Context, { token }: q.ChangeOf<"bootstrap">) {
  const voters = c.desired.map((m) =>
    `${nodeIdOf(m, c)}@${endpointOf(m, c.options)}:${newDirectoryId(token, nodeIdOf(m, c))}`
  );
  const keys = properties(n, c, c.desired.map((m) => endpointOf(m, c.options)).join(","));
  const formats = format(c, newClusterId(token), voters.join(","), keys);
  const command = sh`${
    dirs("check", n, c, newClusterId(token))
  }${formats} && kafka_configure ${c.options.config} ${keys}`;
  return { ...q.configureNewStep(n, layout(c), command), timeoutMs: FORMAT_MS };
}

export function startNew(n: HostNode, c: Context, { token }: q.ChangeOf<"bootstrap">) {
  const { service, options: { unit, dataDir } } = c;
  const command = sh`kafka_start_new ${service} ${unit} ${dataDir} ${newClusterId(token)}`;
  return q.startNew(n, layout(c), sh`${dirs("format", n, c, newClusterId(token))}${command}`);
}
