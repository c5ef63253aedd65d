/**
 * ZooKeeper's playbook: its operations, and the cases in which ZooKeeper differs from the standard order.
 *
 * A server joins as an observer. There is no leadership transfer. A static ensemble also needs a rolling restart for each new
 * list of servers; `finishRoll` and `roll` have no steps in a dynamic one.
 *
 * @module
 */
import * as q from "quorate";
import { given, sh } from "quorate";
import { configureNew, nameNewEnsemble } from "./bootstrap.ts";
import { configure, stage } from "./configure_steps.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { nameAdoptedEnsemble } from "./adopt/ensemble_name.ts";
import { promote, recordIds, register, remove, replaceWildcards } from "./membership_steps.ts";
import { isStatic } from "./options.ts";
import { recoverFromDisk, restoreSnapshot } from "./recovery/steps.ts";
import { configureAgain, restoreLostFiles, writeSettings } from "./settings/steps.ts";
import { latch, restart, snapshot, startOwn } from "./shared_steps.ts";
import { removeStatic, repairStaticConfig, replaceDeadStatic } from "./static/cases.ts";
import { withElection } from "./static/leader_fence.ts";
import { finishRoll, mustBeSpare, restartLeaderless, roll } from "./static/rolling_restart.ts";
import { FORMER } from "./upgrade/interrupted.ts";
import { endInterruptedUpgrade, startOrRollBack, upgradeSteps } from "./upgrade/steps.ts";

const operations = {
  context: contextOf,
  layout,
  // The new server first shows as an observer that it can serve.
  removesDeadAfterSync: true,
  latch,

  preflight: (_, c) => finishRoll(c),
  snapshot: (c, leaving) => [...snapshot(c, leaving), ...replaceWildcards(c)],
  stage: (n, c) => stage(n, c),
  register: (n, c) => [...recordIds(c), register(n, c)],
  configure: (n, c) => [configure(n, c)],
  promote: (n, c) => [promote(n, c), ...roll(c, undefined, n)],
  remove: (m, c) => [remove(m, c)],
  /**
   * A wiped server starts empty under its own id. Started too early, it could win an election together with a server that is
   * behind, and acknowledged writes would be lost. Once a majority has served without it, every such write is on a majority
   * that does not need its copy. So the quorum is checked after its disk was seen empty and its process was gone.
   * `db.autocreate=false` also keeps the server from voting before it is in sync.
   *
   * A blank server has lost either its log or its snapshots. It counts as wiped, and the remains are set aside first.
   */
  rejoin: (n, c) => [
    ...stage(n, c, c.seen.nodes[n.name]?.data.state === "blank"),
    configureAgain(n, c),
    q.mustHaveQuorum(n),
    q.startExisting(n, layout(c)),
  ],
  resume: (n, c, change) => [
    change.case === "restart" && c.seen.nodes[n.name]?.process === "yes"
      ? restartLeaderless(n, c)
      : startOwn(n, c),
  ],
  stop: (n, c) => [mustBeSpare(n, c), q.stopStep(n, layout(c), { elects: true })],
  restart: (n, c) => [restart(n, c)],
  reconfigure: (n, c, { settings }) => [writeSettings(n, c, settings), restart(n, c)],

  configureNew,
  startNew: (
    n,
    c,
  ) => [q.startNew(n, layout(c), sh`zk_start_new ${c.service} ${c.options.unit} ${c.options.dataDir}`)],
  initialize: nameNewEnsemble,
} satisfies q.Operations<Bound, Context>;

const standard = q.standardPlaybook(operations);

export const zookeeperPlaybook = q.playbook<Bound>()({
  ...standard,
  remove: (f) =>
    isStatic(f.options.zookeeper) ? removeStatic(f.member, f.node, contextOf(f)) : standard.remove(f),
  replace: (f) => {
    if (!isStatic(f.options.zookeeper)) return standard.replace(f);
    // A static list changes by one server at a time. The next change removes a healthy old member.
    return f.dead ? replaceDeadStatic(f, contextOf(f)) : standard.add(f);
  },
  // Lost files or an interrupted upgrade may be the cause of the crash.
  repairCrashed: (f) => [...restoreLostFiles(f.node, contextOf(f)), ...startOrRollBack(f.node, contextOf(f))],
  // To stop a leader causes an election. Its data is set aside, in the last step, only when the others have won that.
  rebuild: (f) => {
    const mayRun = f.seen.nodes[f.node.name]?.process !== "no";
    // A server that has diverged before its first latch has no name beside its data yet.
    const steps = standard.rebuild(f)
      .flatMap((s) => f.member.diverged && s.effect.does === "latches" ? latch(f.node, contextOf(f)) : [s]);
    return [
      ...withElection(f.member, contextOf(f), steps.slice(0, -1)),
      ...given(mayRun, () => [q.waitQuorum("wait until the other servers hold the quorum")]),
      ...steps.slice(-1),
    ];
  },
  repairConfig: (f) => {
    const c = contextOf(f), running = f.settings[FORMER];
    if (!f.latchOnly) return isStatic(c.options) ? repairStaticConfig(f, c) : standard.repairConfig(f);
    // No latch yet: the latch may have to wait for the list of servers, and the list waits for the end of the upgrade.
    if (running !== undefined) return endInterruptedUpgrade(f.node, running, c);
    return [...nameAdoptedEnsemble(f.node, c), ...recordIds(c), ...standard.repairConfig(f)];
  },
  upgrade: (f) => upgradeSteps(f, contextOf(f)),
  // An upgrade can be given up until its last server is upgraded.
  downgrade: (f) => upgradeSteps(f, contextOf(f)),
  recover: (f) => recoverFromDisk(f, contextOf(f)),
  restore: (f) => restoreSnapshot(f, contextOf(f)),
});
