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
import { type ChangeOf, type HostNode, type Member, node, run, type Settings, sh, step } from "quorate";
import { testLogin } from "../security/security.ts";
import { joinCheck, topicDirs, unlessStarted, waitBroker } from "../broker/steps.ts";
import { type Context, layout } from "../context.ts";
import { activate, format, FORMAT_MS, propertiesToJoin, stage, writeUnit } from "../first_start.ts";
import { endpointOf, nodeIdIn } from "../options.ts";
import type { Cluster } from "../settings/like_peers.ts";
import { endpointsOf, moved, outdatedList, type Succession, voterList, VOTERS } from "./voter_list.ts";

type Rejoin = ChangeOf<"repairWiped" | "replace">;

const clusterId = q.derived("clusterId");

function successionOf(
  { case: kind, member, node: n }: Rejoin,
  { seen, options }: Cluster,
): Succession | undefined {
  const to = endpointOf(n, options);
  const from = [...new Set([...member.peerUrls, ...endpointsOf(nodeIdIn(member.id), seen)])].filter((one) =>
    one !== to
  );
  return kind === "replace" && from.length > 0 ? { from, to } : undefined;
}

/** The properties that the node lacks. A node that has kept its file needs none. */
export function propertiesToRejoin(change: Rejoin, cluster: Cluster): Settings {
  const id = nodeIdIn(change.member.id);
  const facts = cluster.seen.nodes[change.node.name];
  const there = facts?.settings ?? {};
  const succession = successionOf(change, cluster);
  const own = succession === undefined && facts &&
    (outdatedList(facts, cluster.seen)[VOTERS] ?? there[VOTERS]);
  const list = own || (voterList(cluster.seen) ?? "");
  const isComplete = there["process.roles"] !== undefined && there[VOTERS] !== undefined;
  const wanted = {
    ...isComplete ? cluster.options.settings : propertiesToJoin(change.node, cluster),
    "node.id": id,
    [VOTERS]: succession === undefined ? list : moved(list, id, succession),
  };
  return Object.fromEntries(Object.entries(wanted).filter(([key, value]) => there[key] !== value));
}

const pairs = (change: Rejoin, context: Context): readonly string[] =>
  Object.entries(propertiesToRejoin(change, context)).map(([key, value]) => `${key}=${value}`);

function preflight(change: Rejoin, context: Context) {
  const n = change.node;
  const id = nodeIdIn(change.member.id);
  return [
    ...writeUnit(n, context),
    ...testLogin(n, context),
    ...joinCheck(n, id, context, true),
    step(
      `try:${n.name}`,
      run(
        sh`${topicDirs("check", n, id, clusterId, context)}${
          format(context, clusterId, "static", pairs(change, context))
        }`,
      ),
      {
        title: `check that Kafka runs on ${n.name}: format a temporary directory for voter ${id}`,
        on: node(n),
        effect: q.preflightOn(n),
        ...unlessStarted(n, context),
        timeoutMs: FORMAT_MS,
      },
    ),
  ];
}

/** The proof and the new directory are one command, so no voter exists that the proof does not cover. */
function configure(change: Rejoin, context: Context) {
  const n = change.node;
  const id = nodeIdIn(change.member.id);
  const keys = pairs(change, context);
  const succession = successionOf(change, context);
  const proof = sh`kafka_others_follow ${q.derived("leader")} ${change.member.id} && `;
  const write = keys.length === 0 ? sh`` : sh`kafka_configure ${context.options.config} ${keys} && `;
  const { to, from } = succession ?? context.seen.nodes[n.name]?.tookOver ??
    { to: endpointOf(n, context.options), from: [] };
  const since = context.seen.nodes[context.seen.members.find((m) => m.leader)?.node ?? ""]?.view?.index ??
    Object.values(context.seen.nodes).find(({ view }) => view?.index !== undefined)?.view?.index ?? 0n;
  const lines = [`voter=${id}`, `to=${to}`, `from=${from.join()}`, `since=${since}`];
  const mark = sh`quorate_mark ${context.service} successor ${lines} && `;
  const dirs = topicDirs("format", n, id, clusterId, context);
  return step(
    `configure:${n.name}`,
    run(
      sh`${proof}${dirs}${write}${mark}${
        activate(n, context, clusterId)
      } && quorate_enable ${context.options.unit}`,
    ),
    {
      title:
        `check that the others commit without voter ${id}, and move its formatted directory into place on ${n.name}`,
      on: node(n),
      effect: q.configures(n, "existing"),
      ...unlessStarted(n, context),
    },
  );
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
      (n) => [q.fence(n, layout(context))],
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
