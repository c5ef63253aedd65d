/**
 * The commands behind the phases of `playbook.ts`. A static ensemble shares most of them.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, type JoinCase, sh } from "quorate";
import { nameAdoptedEnsemble } from "./adopt/ensemble_name.ts";
import { configureNew, nameNewEnsemble } from "./bootstrap.ts";
import { configure, stage } from "./configure_steps.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { promote, recordIds, register, remove, replaceWildcards } from "./membership_steps.ts";
import { isStatic } from "./options.ts";
import { newEnsemble } from "./recovery/steps.ts";
import { configureAgain, restoreLostFiles, writeSettings } from "./settings/steps.ts";
import { latch, restart, snapshot, startOwn } from "./shared_steps.ts";
import { mustBeSpare, restartLeaderless } from "./static/rolling_restart.ts";
import { FORMER } from "./upgrade/interrupted.ts";
import { endInterruptedUpgrade, serverUpgrade, startOrRollBack } from "./upgrade/steps.ts";

export const operations = {
  context: contextOf,
  layout,
  latch,
  snapshot,

  stage: (n, c) => stage(n, c),
  register: (n, c) => [register(n, c)],
  configure: (n, c) => [configure(n, c)],
  promote: (n, c) => [promote(n, c)],
  remove: (m, c) => [remove(m, c)],
  resume: (n, c, change) => [
    change.case === "restart" && c.seen.nodes[n.name]?.process === "yes"
      ? restartLeaderless(n, c)
      : startOwn(n, c),
  ],
  stop: (n, c) => [mustBeSpare(n, c), q.stopStep(n, layout(c), { elects: true })],
  restart: (n, c) => [restart(n, c)],
  reconfigure: (n, c, { settings }) => [writeSettings(n, c, settings), restart(n, c)],

  configureNew,
  startNew: (n, c) => {
    const command = sh`zk_start_new ${c.service} ${c.options.unit} ${c.options.dataDir}`;
    return [q.startNew(n, layout(c), command)];
  },
  initialize: nameNewEnsemble,
} satisfies q.Operations<Bound, Context>;

const standard = q.standardPhases(operations);

/** The phases of a dynamic ensemble. */
export const zookeeperPhases = {
  ...standard,
  ...q.upgradePhases(serverUpgrade),
  ...q.recoveryPhases(layout, newEnsemble),
  replaceWildcards: (_: unknown, c: Context) => replaceWildcards(c),
  recordIds: (_: ChangeOf<JoinCase | "repairConfig">, c: Context) => recordIds(c),

  /** A blank server has lost either its log or its snapshots, and has just been fenced. */
  restage: ({ node: n }: ChangeOf<"repairWiped">, c: Context) => [
    ...stage(n, c, c.seen.nodes[n.name]?.data.state === "blank"),
    configureAgain(n, c),
  ],
  /** The check is part of this phase, so that no copy can lose it. `db.autocreate=false` keeps the server from voting before it is in sync. */
  startEmpty: (
    f: ChangeOf<"repairWiped">,
    c: Context,
  ) => [q.mustHaveQuorum(f.node), q.startExisting(f.node, layout(c))],

  restoreFiles: (f: ChangeOf<"repairCrashed">, c: Context) => restoreLostFiles(f.node, c),
  startOrRollBack: (f: ChangeOf<"repairCrashed">, c: Context) => startOrRollBack(f.node, c),

  /** A server that has diverged before its first latch has no name beside its data yet. */
  latchIfMissing: (f: ChangeOf<"rebuild">, c: Context) => {
    const usual = standard.latchIfMissing(f, c);
    return f.member.diverged && usual.length > 0 ? latch(f.node, c) : usual;
  },
  waitElection: (f: ChangeOf<"rebuild">, c: Context) =>
    given(
      c.seen.nodes[f.node.name]?.process !== "no",
      () => [q.waitQuorum("wait until the other servers hold the quorum")],
    ),

  nameEnsemble: (f: ChangeOf<"repairConfig">, c: Context) => nameAdoptedEnsemble(f.node, c),
  settleVersion: (f: ChangeOf<"repairConfig">, c: Context) =>
    given(f.settings[FORMER], (running) => [...endInterruptedUpgrade(f.node, running, c)]),
};

/** The variants of `repairConfig` that restart nothing. */
export const latchOnlyVariants = {
  interruptedUpgrade: (f: ChangeOf<"repairConfig">) => f.latchOnly && f.settings[FORMER] !== undefined,
  withoutRestart: (f: ChangeOf<"repairConfig">) => f.latchOnly,
};

/** Makes a playbook for a dynamic ensemble from a table of `zookeeperPhases`. */
export const zookeeperTable = q.defineTable({
  operations,
  variants: {
    repairConfig: { ...latchOnlyVariants, withRestart: (f: ChangeOf<"repairConfig">) => !f.latchOnly },
  },
  setUp: {
    fits: (f) => !isStatic(f.options.zookeeper),
    otherwise:
      "this playbook is for a dynamic ensemble, but the service has `membership: static`: start from `quorate playbook zookeeper-static`",
  },
});
