/**
 * The commands behind the phases of `playbook.ts`.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, type Member, node, run, sh, step } from "quorate";
import { checkAutoJoin } from "./adopt/auto_join.ts";
import { combinedOn } from "./broker/broker.ts";
import { keepRole, lacksRole, restartBroker } from "./broker/role.ts";
import { joinCheck, release, waitBroker } from "./broker/steps.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { detailsOf } from "./details.ts";
import { configure, configureNew, nodeIdOf, preflight, stage, startNew, writeUnit } from "./first_start.ts";
import { nodeIdIn } from "./options.ts";
import { recoveryPhases } from "./recovery/recovery.ts";
import { addBootstrapServers, reconfigure, resume, withBootstrapServers } from "./settings/steps.ts";
import { testLogin } from "./security/security.ts";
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

/** Only its mark makes an observer a learner. Its node has to be checked to see that it is gone, which `healthy` causes. */
const removeLearner = (member: Member, name: string, context: Context) =>
  step(`remove:${name}`, run(sh`kafka_end_join ${context.service}`), {
    title: `give up the join of ${member.id} (${name})`,
    on: node({ name }),
    effect: q.removes(member),
    onlyIf: q.learner(q.member(member.id)),
    verify: q.not(q.any(q.recorded(q.member(member.id)), q.healthy({ name }))),
  });

/** Kafka accepts a removal that loses the quorum, so the node counts again at the last moment. A dead voter is in no quorum. */
const othersFollow = (member: Member) =>
  member.health === "healthy" ? sh`kafka_others_follow ${q.derived("leader")} ${member.id} && ` : sh``;

/** A removed voter runs on as an observer until it is fenced. With the mark of an interrupted join, it would pass for a learner. */
const removeVoter = (member: Member, context: Context) => [
  ...given(
    context.nodes.find(({ name }) => name === member.node && detailsOf(context.seen.nodes[name]).joining),
    (n) => [
      step(`joined:${n.name}`, run(sh`kafka_end_join ${context.service}`), {
        title: `delete the mark of the finished join on ${n.name}`,
        on: node(n),
        effect: q.configures(n, "unchanged"),
        idempotent: true,
      }),
    ],
  ),
  q.removeStep(member, sh`${othersFollow(member)}kafka_remove_voter ${cluster} ${member.id}`, {
    elects: true,
    retry,
  }),
];

const operations = {
  context: contextOf,
  layout,
  parallel: true,
  // `forbids` refuses every change of an unsupported node. This also holds for a step that was planned without asking it.
  sharesProcess: (n, context) =>
    combinedOn(n, context.seen) || detailsOf(context.seen.nodes[n.name]).unsupported !== undefined,

  snapshot: (context, leaving) =>
    q.snapshotSteps(context, leaving, "metadata.tgz", (file, host) => ({
      title: `archive the metadata log of ${host.name}`,
      command: sh`kafka_archive ${context.options.dataDir} ${file}`,
    })),

  preflight: (n, context, change) => [
    ...writeUnit(n, context),
    ...testLogin(n, context),
    ...joinCheck(n, nodeIdOf(n, context), context, change.case === "repairWiped"),
    // After an interrupted change of its role, a broker must reach the step whose undo starts it again.
    ...lacksRole(n, context) ? [] : [preflight(n, context)],
  ],
  stage: (n, context, change) => [
    ...change.case === "bootstrap" ? writeUnit(n, context) : q.clearLatch(n, context.seen, layout(context)),
    stage(n, context),
  ],
  configure: (n, context) => [configure(n, context), ...restartBroker(n, context)],
  // A join that is resumed after `policy.joinTimeout` has 1 s left, in which no JVM starts.
  catchUp: (
    n,
    context,
  ) => [q.waitInSync(n, Math.max(context.joinTimeoutMs, 30_000)), ...keepRole(n, context)],
  promote: (n, { options: { listener, port } }) => {
    const voter = [q.memberId({ node: n.name }), listener, n.address, port];
    return [q.promoteStep(n, sh`kafka_add_voter ${cluster} ${voter}`, { retry })];
  },
  remove: (member, context) =>
    member.role === "learner" && member.node !== undefined && context.seen.nodes[member.node]?.reached
      ? [removeLearner(member, member.node, context)]
      : removeVoter(member, context),
  resume,
  reconfigure,
  latch: (n, context) => {
    const k = { ...layout(context), ...combinedOn(n, context.seen) && { diskId: "kafka_ids" } };
    const own = q.latch(n, k, [...q.formerClusters(context.seen.nodes)]);
    const { action } = own;
    return [
      action.do === "run"
        ? {
          ...own,
          action: run(
            sh`${withBootstrapServers(n, context, action.command)} && kafka_end_join ${context.service}`,
          ),
        }
        : own,
    ];
  },

  configureNew: (n, context, change) => [configureNew(n, context, change)],
  startNew: (n, context, change) => [startNew(n, context, change)],
} satisfies q.Operations<Bound, Context>;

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
  unregister: (change: ChangeOf<"remove" | "replace">, context: Context) =>
    // The successor may have the same node id, and has registered under it.
    given(
      change.case === "remove" || nodeIdOf(change.node, context) !== nodeIdIn(change.member.id),
      () => unregister(change.member, context),
    ),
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

/** A broker of this cluster that has lost its vote. */
function isOwnBroker({ node: n, impostor }: ChangeOf<"retire">, { seen }: Context): boolean {
  const { latch } = seen.nodes[n.name] ?? {};
  return combinedOn(n, seen) && typeof latch === "object" && latch.clusterId === seen.clusterId && !impostor;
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
