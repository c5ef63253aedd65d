/**
 * Brings a voter of a static quorum back with an empty log, on its own host or on a new one.
 *
 * Kafka knows such a voter only by its node id, so it votes at once. That is safe after a majority of the other voters has received a
 * new record without it. They then have everything that the lost disk acknowledged, every election needs one of them, and none of
 * them votes for a shorter log. `refusals.ts` rules out a forgotten vote.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, type HostNode, type Member, run, type Settings, sh, step } from "quorate";
import { testLogin } from "../security/peer_trust.ts";
import { joinCheck, topicDirs, unlessStarted, waitBroker } from "../broker/steps.ts";
import { type Context, layout } from "../context.ts";
import { activate, format, FORMAT_MS, propertiesToJoin, stage, writeUnit } from "../first_start.ts";
import { endpointOf, nodeIdIn } from "../options.ts";
import { propertiesLikePeers } from "../settings/joiner.ts";
import type { PeersContext } from "../settings/like_peers.ts";
import { toLines } from "../settings/lines.ts";
import { sampleDeletions } from "../settings/sample.ts";
import { namesAllVoters } from "./differing_lists.ts";
import { endpointsOf, moved, outdatedList, type SuccessorMark, voterList, VOTERS } from "./voter_list.ts";

type Rejoin = ChangeOf<"repairWiped" | "replace">;

const clusterId = q.derived("clusterId");

/** The former and the new endpoint of a voter that moves to another host. */
function successionOf(change: Rejoin, { seen, options }: PeersContext): SuccessorMark | undefined {
  if (change.case !== "replace") return undefined;
  const to = endpointOf(change.node, options);
  const former = new Set([...change.member.peerUrls, ...endpointsOf(nodeIdIn(change.member.id), seen)]);
  former.delete(to);
  return former.size === 0 ? undefined : { from: [...former], to };
}

/**
 * A node keeps its own list, unless it takes the voter over from another host, or the list has other voters. With an empty
 * log and a list of itself alone, it would lead a second cluster.
 */
function listToRejoin(change: Rejoin, cluster: PeersContext): string {
  const { seen } = cluster;
  const leadersList = voterList(seen) ?? "";
  const succession = successionOf(change, cluster);
  if (succession !== undefined) return moved(leadersList, nodeIdIn(change.member.id), succession);
  const facts = seen.nodes[change.node.name];
  const ownList = facts && (outdatedList(facts, seen)[VOTERS] ?? facts.settings?.[VOTERS]);
  return ownList && namesAllVoters(ownList, seen) ? ownList : leadersList;
}

/** The properties that the node lacks. A node that has kept its file needs only the config's and its peers' values. */
export function propertiesToRejoin(change: Rejoin, cluster: PeersContext): Settings {
  const current = cluster.seen.nodes[change.node.name]?.settings ?? {};
  const hasFile = current["process.roles"] !== undefined && current[VOTERS] !== undefined;
  const wanted = {
    ...hasFile
      ? { ...cluster.options.settings, ...propertiesLikePeers(change.node, cluster.seen, cluster.options) }
      : propertiesToJoin(change.node, cluster),
    "node.id": nodeIdIn(change.member.id),
    [VOTERS]: listToRejoin(change, cluster),
  };
  return Object.fromEntries(Object.entries(wanted).filter(([key, value]) => current[key] !== value));
}

/** The arguments of `kafka_configure` that write those properties. */
const editsToRejoin = (change: Rejoin, context: Context): readonly string[] => [
  ...sampleDeletions(change.node, context.seen),
  ...toLines(propertiesToRejoin(change, context)),
];

function preflight(change: Rejoin, context: Context) {
  const { node } = change;
  const id = nodeIdIn(change.member.id);
  const checkTopicDirs = topicDirs("check", node, id, clusterId, context);
  const formatVoter = format(context, clusterId, "static", editsToRejoin(change, context));
  return [
    ...writeUnit(node, context),
    ...testLogin(node, context, change.member),
    ...joinCheck(node, id, context, true),
    step(`try:${node.name}`, run(sh`${checkTopicDirs}${formatVoter}`), {
      title: `check that Kafka runs on ${node.name}: format a temporary directory for voter ${id}`,
      on: q.node(node),
      effect: q.preflightOn(node),
      ...unlessStarted(node, context),
      timeoutMs: FORMAT_MS,
    }),
  ];
}

/** The end of the leader's log, or else of any log that is known. */
function currentOffset({ members, nodes }: q.Observation): bigint {
  const leader = nodes[members.find((member) => member.leader)?.node ?? ""];
  const [offset = 0n] = [leader, ...Object.values(nodes)].flatMap((facts) => facts?.view?.index ?? []);
  return offset;
}

/**
 * Writes the mark `successor`, which shows later runs which disk is the voter, and which entries of the voter
 * lists are outdated.
 */
function markSuccessor(change: Rejoin, context: Context): q.Command {
  const { service, seen, options } = context;
  const unmoved = { to: endpointOf(change.node, options), from: [] };
  const { to, from } = successionOf(change, context) ?? seen.nodes[change.node.name]?.tookOver ?? unmoved;
  const lines = [
    `voter=${nodeIdIn(change.member.id)}`,
    `to=${to}`,
    `from=${from.join()}`,
    `since=${currentOffset(seen)}`,
  ];
  return sh`quorate_mark ${service} successor ${lines}`;
}

/**
 * Proves that the other voters are up to date, and creates the new directory. Both happen in one command, so
 * the voter never exists without the proof.
 */
function configure(change: Rejoin, context: Context) {
  const { node, member } = change;
  const id = nodeIdIn(member.id);
  const lines = editsToRejoin(change, context);
  const proof = sh`kafka_others_follow ${q.derived("leader")} ${member.id}`;
  const formatTopicDirs = topicDirs("format", node, id, clusterId, context);
  const write = lines.length === 0 ? sh`` : sh`kafka_configure ${context.options.config} ${lines} && `;
  const prepare = sh`${formatTopicDirs}${write}${markSuccessor(change, context)}`;
  const enable = sh`quorate_enable ${context.options.unit}`;
  const command = sh`${proof} && ${prepare} && ${activate(node, context, clusterId)} && ${enable}`;
  return step(`configure:${node.name}`, run(command), {
    title:
      `check that the others commit without voter ${id}, and move its formatted directory into place on ${node.name}`,
    on: q.node(node),
    effect: q.configures(node, "existing"),
    ...unlessStarted(node, context),
  });
}

const start = (node: HostNode, member: Member, context: Context) => ({
  ...q.startExisting(node, layout(context)),
  effect: q.starts(node, "existing", { inherits: member.id }),
});

export const staticPhases = {
  preflightVoter: preflight,
  /** A dedicated controller whose host still answers must not return beside its successor. */
  fenceOld: (change: ChangeOf<"replace">, context: Context) => {
    const facts = context.seen.nodes[change.oldNode?.name ?? ""];
    return q.given(
      facts?.reached && !facts.sharesProcess && change.oldNode,
      (node) => [q.fence(node, layout(context))],
    );
  },
  rejoinVoter: (change: Rejoin, context: Context) => [
    // Until the voter has a log, its latch is what shows that the disk was wiped.
    ...change.case === "replace" ? q.clearLatch(change.node, context.seen, layout(context)) : [],
    stage(change.node, context),
    configure(change, context),
    start(change.node, change.member, context),
    q.waitSettled("wait-joined", [change.node], context.seen),
    ...waitBroker(change.node, context),
  ],
};
