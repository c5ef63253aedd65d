/**
 * The steps of combined nodes, whose process and directories also hold topics.
 *
 * A combined node gains and loses its vote like any controller, so the same rules protect the quorum. Without a vote it is an observer,
 * as every broker is, and needs no fence. After the loss of its metadata log it gets a new directory id, and cannot cast its former vote.
 *
 * @module
 */
import * as q from "quorate";
import { type Arg, type Command, type HostNode, node, type Observation, run, sh, step } from "quorate";
import { advertising } from "../advertised.ts";
import { joinsWithOwnList } from "../settings/bootstrap_servers.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpointOf } from "../options.ts";
import { brokerListeners, combinedOn, isBroker, isCombined, logDirsIn } from "./broker.ts";
import { checkReplicas } from "./replica_check.ts";

/** Before every planned stop of a broker. */
export function stopCheck(
  n: HostNode,
  nodes: readonly HostNode[],
  seen: Observation,
  home: string,
): Command | undefined {
  const settings = seen.nodes[n.name]?.settings;
  return isBroker(settings)
    ? checkReplicas("stop", n, settings?.["node.id"] ?? "", nodes, seen, home)
    : undefined;
}

/** Kafka starts the controller first. The broker may still fail on new properties or a new release, and then ends the process. */
export function waitBroker(n: HostNode, c: Context) {
  const addresses = brokerListeners(n, c.seen.nodes[n.name]?.settings)
    .map(({ name, bound }) => `${name}://${bound}`);
  return q.given(combinedOn(n, c.seen) && addresses.length > 0, () => [
    step(`wait-broker:${n.name}`, run(sh`kafka_broker_serves ${c.options.unit} ${addresses}`), {
      title: `wait until the broker on ${n.name} serves`,
      on: node(n),
      effect: q.nothing,
      idempotent: true,
      retry: { forMs: c.joinTimeoutMs, everyMs: 1_000, when: "waiting: " },
      timeoutMs: 180_000,
    }),
  ]);
}

/** Whether the node is a broker of this cluster already, which only needs its vote. */
export const hasBrokerData = (n: HostNode, { seen }: Context): boolean =>
  combinedOn(n, seen) && seen.nodes[n.name]?.data.state === "present";

/** Skips a check of a join if the node has started. On an empty disk, a process may be only the `format` of a unit that keeps restarting. */
export function unlessStarted(
  n: HostNode,
  { seen }: Context,
): { readonly unless: q.Probe } | { readonly idempotent: true } {
  const facts = seen.nodes[n.name];
  return facts?.data.state === "present" || detailsOf(facts).joining
    ? { unless: q.running(n) }
    : { idempotent: true };
}

/** The command that checks or formats the directories that hold only topics. */
export function topicDirs(
  action: "check" | "format",
  n: HostNode,
  nodeId: string,
  cluster: Arg,
  c: Context,
): Command {
  const { unit, dataDir } = c.options;
  const dirs = logDirsIn(c.seen.nodes[n.name]?.settings).filter((dir) => dir !== dataDir.replace(/\/$/, ""));
  return combinedOn(n, c.seen) && dirs.length > 0
    ? sh`kafka_topic_dirs ${action} ${unit} ${cluster} ${nodeId} ${dirs} && `
    : sh``;
}

/**
 * A broker that returns empty as the last in-sync replica becomes the leader, and the other replicas then delete their records. An
 * `add` may be the rest of an interrupted repair; that repair had another broker to ask.
 */
export function joinCheck(n: HostNode, nodeId: string, c: Context, isRepair: boolean) {
  const hasOthers = c.nodes.some(({ name }) => name !== n.name && isBroker(c.seen.nodes[name]?.settings));
  return q.given(combinedOn(n, c.seen) && !hasBrokerData(n, c) && (isRepair || hasOthers), () => [
    step(`replicas:${n.name}`, run(checkReplicas("join", n, nodeId, c.nodes, c.seen, c.options.home)), {
      title: `check that other brokers lead the partitions that ${n.name} has lost`,
      on: node(n),
      effect: q.preflightOn(n),
      ...unlessStarted(n, c),
      retry: { forMs: 120_000, everyMs: 2_000, when: "waiting: " },
      timeoutMs: 180_000,
    }),
  ]);
}

/** A former voter needs this before it starts. */
export const dropOwnVote = ({ options: o }: Context): Command =>
  sh`kafka_drop_own_vote ${o.unit} ${o.dataDir}`;

/** The mark makes an observer a learner. A stopped one may know none of the present voters. */
export function markBroker(n: HostNode, c: Context) {
  const servers = joinsWithOwnList(n, c)
    ? sh``
    : sh`kafka_bootstrap_servers ${c.options.config} ${q.derived("healthyEndpoints")} && `;
  const mark = sh`kafka_mark_joining ${c.service} ${c.options.dataDir}`;
  const facts = c.seen.nodes[n.name];
  const lines = isCombined(facts?.settings) ? advertising(endpointOf(n, c.options), facts, c.options) : [];
  const advertise = lines.length === 0 ? sh`` : sh`kafka_configure ${c.options.config} ${lines} && `;
  return q.configureStep(n, layout(c), sh`${dropOwnVote(c)} && ${servers}${advertise}${mark}`, {
    title: `mark the broker on ${n.name} as joining`,
  });
}

/** `retire` of a broker that has lost its vote. Its start guard stays: a `format` in its unit could found a second cluster. */
export const release = (n: HostNode, c: Context) =>
  step(
    `leave-latch:${n.name}`,
    run(sh`${dropOwnVote(c)} && kafka_release ${c.service}`),
    {
      title: `delete the recorded member id on ${n.name} (latch); its broker keeps running`,
      on: node(n),
      effect: q.effect("unlatches", n),
      idempotent: true,
    },
  );
