/**
 * The steps of combined nodes, whose process and directories also hold topics.
 *
 * A combined node gains and loses its vote like any controller, so the same rules protect the quorum. Without a vote it is an observer,
 * as every broker is, and needs no fence. After the loss of its metadata log it gets a new directory id, and cannot cast its former vote.
 *
 * On a reinstalled host the node keeps its broker id, which it needs to get its replicas back. Kafka assigns each
 * replica to a directory id (KIP-858), which the old disk lacks.
 *
 * @module
 */
import * as q from "quorate";
import { type Arg, type Command, type HostNode, type Observation, run, sh, step } from "quorate";
import { advertising } from "../advertised.ts";
import { withoutAutoJoin } from "../auto_join/setting.ts";
import { joinsWithOwnList } from "../settings/bootstrap_servers.ts";
import { brokerCorrections } from "../settings/joiner.ts";
import { toLines } from "../settings/lines.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpointOf } from "../options.ts";
import { brokerListeners, combinedOn, isBroker, isCombined, logDirsIn } from "./broker.ts";
import { checkReplicas } from "./replica_check.ts";

/**
 * The command that checks whether the partitions allow a planned stop. Undefined if the node is not a broker.
 */
export function stopCheck(
  node: HostNode,
  nodes: readonly HostNode[],
  seen: Observation,
  home: string,
): Command | undefined {
  const settings = seen.nodes[node.name]?.settings;
  return isBroker(settings)
    ? checkReplicas("stop", node, settings?.["node.id"] ?? "", nodes, seen, home)
    : undefined;
}

/**
 * Waits for the broker. Kafka starts the controller first, and the broker may still fail on new properties or
 * a new release, which ends the whole process.
 */
export function waitBroker(node: HostNode, context: Context) {
  const addresses = brokerListeners(node, context.seen.nodes[node.name]?.settings)
    .map(({ name, bound }) => `${name}://${bound}`);
  return q.given(combinedOn(node, context.seen) && addresses.length > 0, () => [
    step(`wait-broker:${node.name}`, run(sh`kafka_broker_serves ${context.options.unit} ${addresses}`), {
      title: `wait until the broker on ${node.name} serves`,
      on: q.node(node),
      effect: q.nothing,
      idempotent: true,
      retry: { forMs: context.joinTimeoutMs, everyMs: 1_000, when: "waiting: " },
      timeoutMs: 180_000,
    }),
  ]);
}

/** Whether the node is a broker of this cluster already, which only needs its vote. */
export const hasBrokerData = (node: HostNode, { seen }: Context): boolean =>
  combinedOn(node, seen) && seen.nodes[node.name]?.data.state === "present";

/** Skips a check of a join if the node has started. On an empty disk, a process may be only the `format` of a unit that keeps restarting. */
export function unlessStarted(
  node: HostNode,
  { seen }: Context,
): { readonly unless: q.Probe } | { readonly idempotent: true } {
  const facts = seen.nodes[node.name];
  return facts?.data.state === "present" || detailsOf(facts).joining
    ? { unless: q.running(node) }
    : { idempotent: true };
}

/** The command that checks or formats the directories that hold only topics. */
export function topicDirs(
  action: "check" | "format",
  node: HostNode,
  nodeId: string,
  cluster: Arg,
  context: Context,
): Command {
  const { unit, dataDir } = context.options;
  const dirs = logDirsIn(context.seen.nodes[node.name]?.settings).filter((dir) =>
    dir !== dataDir.replace(/\/$/, "")
  );
  return combinedOn(node, context.seen) && dirs.length > 0
    ? sh`kafka_topic_dirs ${action} ${unit} ${cluster} ${nodeId} ${dirs} && `
    : sh``;
}

/**
 * Checks the partitions before a broker joins. A broker that returns empty as the last in-sync replica
 * becomes the leader, and the other replicas then delete their records. An `add` is checked too if another
 * broker exists, because it may continue an interrupted repair.
 */
export function joinCheck(node: HostNode, nodeId: string, context: Context, isRepair: boolean) {
  const hasOthers = context.nodes.some(({ name }) =>
    name !== node.name && isBroker(context.seen.nodes[name]?.settings)
  );
  return q.given(
    combinedOn(node, context.seen) && !hasBrokerData(node, context) && (isRepair || hasOthers),
    () => [
      step(
        `replicas:${node.name}`,
        run(checkReplicas("join", node, nodeId, context.nodes, context.seen, context.options.home)),
        {
          title: `check that other brokers lead the partitions that ${node.name} has lost`,
          on: q.node(node),
          effect: q.preflightOn(node),
          ...unlessStarted(node, context),
          retry: { forMs: 120_000, everyMs: 2_000, when: "waiting: " },
          timeoutMs: 180_000,
        },
      ),
    ],
  );
}

/** Deletes the vote that a former voter has cast for itself. Kafka 4 cannot start as an observer with that vote. */
export const dropOwnVote = ({ options }: Context): Command =>
  sh`kafka_drop_own_vote ${options.unit} ${options.dataDir}`;

/**
 * Writes the mark `joining`, with which Quorate counts this broker as a learner. It also updates the bootstrap servers if
 * needed, because a broker that was stopped may know none of the present voters.
 */
export function markBroker(node: HostNode, context: Context) {
  const servers = joinsWithOwnList(node, context)
    ? sh``
    : sh`kafka_bootstrap_servers ${context.options.config} ${q.derived("healthyEndpoints")} && `;
  const mark = sh`kafka_mark_joining ${context.service} ${context.options.dataDir}`;
  const facts = context.seen.nodes[node.name];
  // A running broker gets these with its restart, which can be rolled back.
  const corrections = facts?.process === "yes" ? {} : brokerCorrections(node, context.seen, context.options);
  const lines = isCombined(facts?.settings)
    ? [
      ...advertising(endpointOf(node, context.options), facts, context.options),
      ...toLines({ ...withoutAutoJoin(facts), ...corrections }),
    ]
    : [];
  const edit = lines.length === 0 ? sh`` : sh`kafka_configure ${context.options.config} ${lines} && `;
  return q.configureStep(
    node,
    layout(context),
    sh`${dropOwnVote(context)} && ${servers}${edit}${mark}`,
    {
      title: `mark the broker on ${node.name} as joining`,
    },
  );
}

/** `retire` of a broker that has lost its vote. Its start guard stays: a `format` in its unit could found a second cluster. */
export const release = (node: HostNode, context: Context) =>
  step(
    `leave-latch:${node.name}`,
    run(sh`${dropOwnVote(context)} && kafka_release ${context.service}`),
    {
      title: `delete the recorded member id on ${node.name}; its broker keeps running`,
      on: q.node(node),
      effect: q.effect("unlatches", node),
      idempotent: true,
    },
  );
