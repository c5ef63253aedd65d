/**
 * The commands behind the phases of `playbook.ts`. A static ensemble shares most of them.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, type JoinCase, sh } from "quorate";
import { nameAdoptedEnsemble } from "./adopt/ensemble_name.ts";
import { configureNew, nameNewEnsemble } from "./bootstrap.ts";
import { testPeerCertificates } from "./certs/name_tests.ts";
import { configure, stage } from "./configure_steps.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { promote, recordIds, register, remove, replaceWildcards } from "./membership_steps.ts";
import { displaceAfterPromotion, displaceBeforeEmptyStart } from "./observer_history.ts";
import { isStatic } from "./options.ts";
import { newEnsemble } from "./recovery/steps.ts";
import { restartWithLog } from "./settings/observer_steps.ts";
import { configureAgain, restoreLostFiles, writeSettings } from "./settings/steps.ts";
import { latch, restart, snapshot, startOwn } from "./shared_steps.ts";
import { mustBeSpare, restartLeaderless } from "./static/rolling_restart.ts";
import { FORMER } from "./upgrade/interrupted.ts";
import { endInterruptedUpgrade, serverUpgrade, startOrRollBack } from "./upgrade/steps.ts";

const upgradePhases = q.upgradePhases(serverUpgrade);

export const operations = {
  context: contextOf,
  layout,
  latch,
  snapshot,

  stage: (host, context) => stage(host, context),
  register: (host, context) => [...displaceBeforeEmptyStart(context), register(host, context)],
  configure: (host, context) => [configure(host, context), ...restartWithLog(host, context)],
  promote: (host, context) => [promote(host, context), ...displaceAfterPromotion(host, context)],
  remove: (member, context) => [remove(member, context)],
  resume: (host, context, change) => [
    change.case === "restart" && context.seen.nodes[host.name]?.process === "yes"
      ? restartLeaderless(host, context)
      : startOwn(host, context),
  ],
  stop: (host, context) => [mustBeSpare(host, context), q.stopStep(host, layout(context), { elects: true })],
  restart: (host, context) => [restart(host, context)],
  reconfigure: (
    host,
    context,
    { settings },
  ) => [writeSettings(host, context, settings), restart(host, context)],

  configureNew,
  startNew: (host, context) => {
    const command = sh`zk_start_new ${context.service} ${context.options.unit} ${context.options.dataDir}`;
    return [q.startNew(host, layout(context), command)];
  },
  initialize: nameNewEnsemble,
} satisfies q.Operations<Bound, Context>;

const standard = q.standardPhases(operations);

/** The phases of a dynamic ensemble. */
export const zookeeperPhases = {
  ...standard,
  ...upgradePhases,
  prepareUpgrade: (change: ChangeOf<"upgrade" | "downgrade">, context: Context) => [
    ...testPeerCertificates(change, context),
    ...upgradePhases.prepareUpgrade(change, context),
  ],
  ...q.recoveryPhases(layout, newEnsemble),
  replaceWildcards: (_: unknown, context: Context) => replaceWildcards(context),
  recordIds: (_: ChangeOf<JoinCase | "repairConfig">, context: Context) => recordIds(context),

  /** A blank server has lost either its log or its snapshots, and has just been fenced. */
  restage: ({ node: host }: ChangeOf<"repairWiped">, context: Context) => [
    ...stage(host, context, context.seen.nodes[host.name]?.data.state === "blank"),
    configureAgain(host, context),
  ],
  /**
   * The quorum check is part of this phase, so that a custom playbook cannot omit it. `db.autocreate=false`
   * keeps the server from voting before it is in sync.
   */
  startEmpty: (
    change: ChangeOf<"repairWiped">,
    context: Context,
  ) => [
    ...displaceBeforeEmptyStart(context),
    q.mustHaveQuorum(change.node),
    q.startExisting(change.node, layout(context)),
  ],

  restoreFiles: (change: ChangeOf<"repairCrashed">, context: Context) =>
    restoreLostFiles(change.node, context),
  startOrRollBack: (change: ChangeOf<"repairCrashed">, context: Context) =>
    startOrRollBack(change.node, context),

  /** A server that has diverged before its first latch has no name beside its data yet. */
  latchIfMissing: (change: ChangeOf<"rebuild">, context: Context) => {
    const usual = standard.latchIfMissing(change, context);
    return change.member.diverged && usual.length > 0 ? latch(change.node, context) : usual;
  },
  waitElection: (change: ChangeOf<"rebuild">, context: Context) =>
    given(
      context.seen.nodes[change.node.name]?.process !== "no",
      () => [q.waitQuorum("wait until the other servers hold the quorum")],
    ),

  nameEnsemble: (change: ChangeOf<"repairConfig">, context: Context) =>
    nameAdoptedEnsemble(change.node, context),
  settleVersion: (change: ChangeOf<"repairConfig">, context: Context) =>
    given(change.settings[FORMER], (running) => [...endInterruptedUpgrade(change.node, running, context)]),
};

/** The variants of `repairConfig` that restart nothing. */
export const latchOnlyVariants = {
  interruptedUpgrade: (change: ChangeOf<"repairConfig">) =>
    change.latchOnly && change.settings[FORMER] !== undefined,
  withoutRestart: (change: ChangeOf<"repairConfig">) => change.latchOnly,
};

/** Makes a playbook for a dynamic ensemble from a table of `zookeeperPhases`. */
export const zookeeperTable = q.defineTable({
  operations,
  variants: {
    repairConfig: {
      ...latchOnlyVariants,
      withRestart: (change: ChangeOf<"repairConfig">) => !change.latchOnly,
    },
  },
  setUp: {
    fits: (change) => !isStatic(change.options.zookeeper),
    otherwise:
      "this playbook is for a dynamic ensemble, but the service has `membership: static`: start from `quorate playbook zookeeper-static`",
  },
});
