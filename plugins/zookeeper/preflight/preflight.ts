/**
 * Checks that ZooKeeper can start on a new node before a member of a static ensemble is fenced or removed for it (S12). In
 * a dynamic ensemble, the new server joins as an observer first.
 *
 * The node starts ZooKeeper once, as its own unit does and with its own zoo.cfg. Only the list of servers
 * differs: it has this server alone, so that it comes up without the others. That takes a second or two.
 *
 * @module
 */
import {
  discardPackageData,
  given,
  type HostNode,
  joinedWithData,
  node,
  type Observation,
  preflightOn,
  run,
  sh,
  step,
  type TestOn,
  voters,
} from "quorate";
import { serverSpec, type ZooKeeperOptions } from "../options.ts";
import { keysToJoin, stageStep, writeUnit } from "../configure_steps.ts";
import { type Context, layout } from "../context.ts";
import { settingWords } from "../settings/first_start.ts";
import { optionsToJoin } from "../settings/joiner.ts";

/** Captures the host and the election port of `10.0.0.11:2888:3888` or `[fd00::11]:2888:3888`. */
const PEER_ADDRESS = /^\[?(.*?)\]?:\d+(:\d+)$/;

/** `HOST:ELECTIONPORT` of each other healthy voter. The quorum port is of no use here: only the leader listens on it. */
export function electionAddresses(seen: Observation, { name }: HostNode): readonly string[] {
  const others = voters(seen).filter((member) => member.health === "healthy" && member.node !== name);
  return others.flatMap((member) => member.peerUrls).map((url) => url.replace(PEER_ADDRESS, "$1$2"));
}

/** The list of servers for a test start, in which the server is alone. */
const singleServerList = (host: HostNode, options: ZooKeeperOptions): string =>
  `server.1=${serverSpec(host, "participant", options)}`;

/** Tests that a running server could start again. */
export const restartPreflightOf =
  (service: string, options: ZooKeeperOptions): TestOn<"restart"> => (node, seen, settings) => {
    const list = singleServerList(node, options);
    const peers = electionAddresses(seen, node).join(" ");
    const changes = settingWords(settings);
    return sh`zk_can_return ${service} ${options.config} ${options.quorumPort} ${list} ${peers} ${changes}`;
  };

export function preflight(host: HostNode, context: Context) {
  const peers = electionAddresses(context.seen, host);
  return [
    ...discardPackageData(host, context.seen, layout(context)),
    ...writeUnit(host, context),
    ...given(peers.length > 0 && host, (target) => [testStart(target, peers.join(" "), context)]),
    stageStep(host, context),
  ];
}

function testStart(host: HostNode, peers: string, context: Context) {
  const { options, service } = context;
  const { unit, dataDir, config, quorumPort } = options;
  const list = singleServerList(host, options);
  const keys = keysToJoin(host, context);
  const defaults = Object.entries(keys.defaults).map((pair) => pair.join("=")).join(" ");
  // Alone in its list, the server would otherwise run standalone.
  const settings = settingWords({ ...keys.own, standaloneEnabled: "false" });
  const present = context.seen.nodes[host.name]?.settings ?? {};
  const added = Object.entries(optionsToJoin(host, context).settings)
    .filter(([key, value]) => present[key] !== value).map(([key]) => key).join(", ");
  const addedWord = added === "" ? sh`` : sh`zk_added=${added} && `;
  const command =
    sh`${addedWord}zk_try ${host.name} ${service} ${unit} ${dataDir} ${config} ${quorumPort} ${list} ${peers} ${defaults} ${settings}`;
  return step(`try:${host.name}`, run(command), {
    title: `check that ZooKeeper can start on ${host.name}`,
    on: node(host),
    effect: preflightOn(host),
    timeoutMs: 120_000,
    unless: joinedWithData(host),
  });
}
