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
  node,
  type Observation,
  preflightOn,
  recorded,
  run,
  sh,
  step,
  type TestOn,
  voters,
} from "quorate";
import { defaultSettings } from "../settings/drift.ts";
import { serverSpec, type ZooKeeperOptions } from "../options.ts";
import { stageStep, writeUnit } from "../configure_steps.ts";
import { type Context, layout } from "../context.ts";
import { ownWords, settingWords } from "../settings/first_start.ts";

/** Those of the other healthy voters. Of `ADDRESS:QUORUMPORT:ELECTIONPORT`, a follower listens only on the last. */
const electionPorts = (seen: Observation, { name }: HostNode): readonly string[] =>
  voters(seen).flatMap((member) =>
    member.health === "healthy" && member.node !== name
      ? member.peerUrls.map((url) => url.replace(/^\[?(.*?)\]?:\d+(:\d+)$/, "$1$2"))
      : []
  );

/** Tests that a running server could start again. */
export const restartPreflightOf =
  (service: string, options: ZooKeeperOptions): TestOn<"restart"> => (node, seen, settings) =>
    sh`zk_can_return ${service} ${options.config} ${options.quorumPort} ${`server.1=${
      serverSpec(node, "participant", options)
    }`} ${electionPorts(seen, node).join(" ")} ${settingWords(settings)}`;

export function preflight(host: HostNode, context: Context) {
  const { options: o, seen, service } = context;
  const peers = electionPorts(seen, host);
  const defaults = Object.entries(defaultSettings(o)).map(([key, value]) => `${key}=${value}`);
  return [
    ...discardPackageData(host, seen, layout(context)),
    ...writeUnit(host, context),
    ...given(peers.length > 0 && host, (at) => [
      step(
        `try:${at.name}`,
        run(
          sh`zk_try ${at.name} ${service} ${o.unit} ${o.dataDir} ${o.config} ${o.quorumPort} ${`server.1=${
            serverSpec(at, "participant", o)
          }`} ${peers.join(" ")} ${defaults.join(" ")} ${ownWords(o)}`,
        ),
        {
          title: `check that ZooKeeper can start on ${at.name}`,
          on: node(at),
          effect: preflightOn(at),
          timeoutMs: 120_000,
          unless: recorded(at),
        },
      ),
    ]),
    stageStep(host, context),
  ];
}
