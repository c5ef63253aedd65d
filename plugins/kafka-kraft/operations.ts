/**
 * The commands behind the phases of `playbook.ts`.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, type Member, run, sh, step } from "quorate";
import { checkAutoJoin, disableForNextStart } from "./auto_join/steps.ts";
import { combinedOn } from "./broker/broker.ts";
import { keepRole, lacksRole, restartBroker } from "./broker/role.ts";
import { joinCheck, release, waitBroker } from "./broker/steps.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { detailsOf } from "./details.ts";
import { configure, configureNew, nodeIdOf, preflight, stage, startNew, writeUnit } from "./first_start.ts";
import { nodeIdIn } from "./options.ts";
import { recoveryPhases } from "./recovery/recovery.ts";
import { addBootstrapServers, reconfigure, resume, withBootstrapServers } from "./settings/steps.ts";
import { testAcceptance, testLogin } from "./security/peer_trust.ts";
import { advertise } from "./static/advertise.ts";
import { conversion } from "./static/conversion.ts";
import { isStatic } from "./static/ids.ts";
import { staticPhases } from "./static/rejoin.ts";
import { unregister } from "./upgrade/features.ts";
import { controllerUpgrade, endInterruptedUpgrade } from "./upgrade/steps.ts";

/** The endpoint of the leader, which alone accepts changes of the voters, and the cluster id. */
const cluster = [q.derived("leader"), q.derived("clusterId")];

/** A request that timed out may have taken effect. Each try therefore checks the guard and the rules again (S13). */
const retry = { forMs: 30_000, everyMs: 500, unserved: true } as const;

/**
 * Kafka has no learners: a learner is an observer with the mark `joining`, so this step deletes the mark. `verify` also asks for
 * the health, because that makes the engine check the node again.
 */
const removeLearner = (member: Member, name: string, context: Context) =>
  step(`remove:${name}`, run(sh`kafka_end_join ${context.service}`), {
    title: `give up the join of ${member.id} (${name})`,
    on: q.node({ name }),
    effect: q.removes(member),
    onlyIf: q.learner(q.member(member.id)),
    verify: q.not(q.any(q.recorded(q.member(member.id)), q.healthy({ name }))),
  });

/**
 * Kafka accepts a removal that loses the quorum. So this command prefix checks at the last moment that the other voters
 * still follow the leader. The removal of a dead voter needs no check, because the quorum does not depend on it.
 */
const othersFollow = (member: Member) =>
  member.health === "healthy" ? sh`kafka_others_follow ${q.derived("leader")} ${member.id} && ` : sh``;

/**
 * Removes a voter, and first deletes a leftover `joining` mark. A removed voter keeps running as an observer
 * until it is fenced, and with that mark it would count as a learner.
 */
const removeVoter = (member: Member, context: Context) => [
  ...given(
    context.nodes.find(({ name }) => name === member.node && detailsOf(context.seen.nodes[name]).joining),
    (node) => [
      step(`joined:${node.name}`, run(sh`kafka_end_join ${context.service}`), {
        title: `delete the mark of the finished join on ${node.name}`,
        on: q.node(node),
        effect: q.configures(node, "unchanged"),
        idempotent: true,
      }),
    ],
  ),
  q.removeStep(member, sh`${othersFollow(member)}kafka_remove_voter ${cluster} ${member.id}`, {
    elects: true,
    retry,
  }),
];

/** The standard latch, which here also updates the bootstrap servers and deletes the mark of a join. */
function latchStep(node: q.HostNode, context: Context) {
  // The usual `diskId` function rejects a directory that holds a broker's files.
  const nodeLayout = { ...layout(context), ...combinedOn(node, context.seen) && { diskId: "kafka_ids" } };
  const latch = q.latch(node, nodeLayout, [...q.formerClusters(context.seen.nodes)]);
  if (latch.action.do !== "run") return latch;
  const write = withBootstrapServers(node, context, latch.action.command);
  return { ...latch, action: run(sh`${write} && kafka_end_join ${context.service}`) };
}

const replacedIn = (change: ChangeOf<"add" | "replace" | "repairWiped">): Member | undefined =>
  change.case === "replace" ? change.member : undefined;

const operations = {
  context: contextOf,
  layout,
  parallel: true,
  // `forbids` refuses every change of an unsupported node. Treat such a node as shared too, so that a step
  // planned without `forbids` cannot fence it.
  sharesProcess: (node, context) =>
    combinedOn(node, context.seen) || detailsOf(context.seen.nodes[node.name]).unsupported !== undefined,

  snapshot: (context, leaving) =>
    q.snapshotSteps(context, leaving, "metadata.tgz", (file, host) => ({
      title: `archive the metadata log of ${host.name}`,
      command: sh`kafka_archive ${context.options.dataDir} ${file}`,
    })),

  preflight: (node, context, change) => [
    ...writeUnit(node, context),
    ...testLogin(node, context, replacedIn(change)),
    ...joinCheck(node, nodeIdOf(node, context), context, change.case === "repairWiped"),
    // After an interrupted change of its role, a broker must reach the step whose undo starts it again.
    ...lacksRole(node, context) ? [] : [preflight(node, context)],
  ],
  stage: (node, context, change) => [
    ...change.case === "bootstrap"
      ? writeUnit(node, context)
      : q.clearLatch(node, context.seen, layout(context)),
    stage(node, context),
  ],
  configure: (node, context) => [configure(node, context), ...restartBroker(node, context)],
  // A join that is resumed after `policy.joinTimeout` has only 1 s left, which is too short for a JVM to
  // start.
  catchUp: (node, context, change) => [
    q.waitInSync(node, Math.max(context.joinTimeoutMs, 30_000)),
    ...keepRole(node, context),
    ...testAcceptance(node, context, replacedIn(change)),
  ],
  promote: (node, { options: { listener, port } }) => {
    const voter = [q.memberId({ node: node.name }), listener, node.address, port];
    return [q.promoteStep(node, sh`kafka_add_voter ${cluster} ${voter}`, { retry })];
  },
  remove: (member, context) =>
    member.role === "learner" && member.node !== undefined && context.seen.nodes[member.node]?.reached
      ? [removeLearner(member, member.node, context)]
      : removeVoter(member, context),
  resume,
  reconfigure,
  // The latch comes last, because only a missing latch makes the next run repeat the edit.
  latch: (node, context) => [...disableForNextStart(node, context), latchStep(node, context)],

  configureNew: (node, context, change) => [configureNew(node, context, change)],
  startNew: (node, context, change) => [startNew(node, context, change)],
} satisfies q.Operations<Bound, Context>;

/** The former member whose registration a change deletes. A removed controller registers again when its host boots. */
function memberToUnregister(
  change: ChangeOf<"remove" | "replace" | "retire">,
  context: Context,
): string | undefined {
  if (change.case === "retire") {
    // A clone has the id of a present member, whose registration must stay.
    const isClone = context.seen.members.some(({ id }) => id === change.staleId);
    return isClone ? undefined : change.staleId;
  }
  // A successor with the same node id has registered under it.
  const isInherited = change.case === "replace" &&
    nodeIdOf(change.node, context) === nodeIdIn(change.member.id);
  return isInherited ? undefined : change.member.id;
}

const standard = q.standardPhases(operations);

/** The phases of KRaft controllers. */
export const kafkaKraftPhases = {
  ...standard,
  ...q.upgradePhases((change, context: Context) => ({
    ...controllerUpgrade(change, context),
    snapshot: operations.snapshot(context, undefined),
  })),
  ...recoveryPhases,
  ...staticPhases,
  checkAutoJoin: (change: ChangeOf<"remove" | "replace">, context: Context) =>
    checkAutoJoin(change.member, change.case === "remove" ? change.node : change.oldNode, context.seen),
  unregister: (change: ChangeOf<"remove" | "replace" | "retire">, context: Context) =>
    given(memberToUnregister(change, context), (memberId) => unregister(memberId, context)),
  release: (change: ChangeOf<"retire">, context: Context) => [release(change.node, context)],
  /** A unit that runs `format` before each start has given the wiped disk new ids, before the start guard stopped it. */
  setAside: (change: ChangeOf<"retire" | "repairWiped" | "rebuild">, context: Context) => {
    const found = context.seen.nodes[change.node.name]?.data.identity;
    const isFormatted = change.case === "repairWiped" && typeof found === "object";
    return standard.setAside(
      isFormatted ? { ...change, member: { ...change.member, id: found.memberId } } : change,
      context,
    );
  },
  addBootstrapServers,
  settleVersion: (change: ChangeOf<"repairConfig">, context: Context) =>
    given(change.settings.release, (version) => endInterruptedUpgrade(change.node, version, context)),
  waitBroker: (change: ChangeOf<"upgrade" | "downgrade">, context: Context) =>
    waitBroker(change.node, context),
};

/** The tasks that make a static quorum dynamic. */
export const kafkaKraftTasks: readonly q.Task<Bound>[] = [advertise, conversion];

/** Whether the node is a broker of this cluster that has lost its vote. */
function isOwnBroker({ node, impostor }: ChangeOf<"retire">, { seen }: Context): boolean {
  const { latch } = seen.nodes[node.name] ?? {};
  return combinedOn(node, seen) && typeof latch === "object" && latch.clusterId === seen.clusterId &&
    !impostor;
}

/** Makes a playbook for KRaft controllers from a table of `kafkaKraftPhases`. */
export const kafkaKraftTable = q.defineTable({
  operations,
  variants: {
    retire: { broker: isOwnBroker, other: () => true },
    replace: {
      static: (_: unknown, context: Context) => isStatic(context.seen),
      dead: (change: ChangeOf<"replace">) => change.dead,
      healthy: () => true,
    },
    repairWiped: {
      staticBroker: (change: ChangeOf<"repairWiped">, context: Context) =>
        isStatic(context.seen) && combinedOn(change.node, context.seen),
      static: (_: unknown, context: Context) => isStatic(context.seen),
      broker: (change: ChangeOf<"repairWiped">, context: Context) => combinedOn(change.node, context.seen),
      dedicated: () => true,
    },
    repairConfig: {
      interruptedUpgrade: (change: ChangeOf<"repairConfig">) =>
        change.latchOnly && change.settings.release !== undefined,
      withoutRestart: (change: ChangeOf<"repairConfig">) => change.latchOnly,
      withRestart: () => true,
    },
    recover: {
      allowed: (_: unknown, context: Context) => context.options.unofficialRecovery === true,
      other: () => true,
    },
  },
});
