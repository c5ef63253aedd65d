/**
 * The playbook of Ceph monitors: its operations, and the cases in which Ceph differs from the standard order.
 *
 * A monitor is never registered or promoted: it copies the data after its start, and then adds itself to the monmap as a
 * voter. There is no leadership transfer, and Quorate manages no settings.
 *
 * @module
 */
import * as q from "quorate";
import { given, sh } from "quorate";
import { clearSeed, createSeed, startNew } from "./bootstrap.ts";
import {
  type Bound,
  type Context,
  contextOf,
  duringElection,
  election,
  layout,
  monitors,
} from "./context.ts";
import {
  createStore,
  enable,
  endRetries,
  preflight,
  stage,
  stageToJoin,
  start,
  startAgain,
  waitJoined,
} from "./join_steps.ts";
import { recoverFromDisk, restoreSnapshot } from "./recovery/steps.ts";
import { firstMonitor, joinsAlone, mustBeNoMember, startSecond } from "./second_monitor.ts";
import { latch, mustBeSpare, snapshot } from "./shared_steps.ts";
import { endInterruptedUpgrade, upgradeSteps } from "./upgrade/steps.ts";

const operations = {
  context: contextOf,
  layout,
  snapshot,
  latch,

  stage: (n, c, change) =>
    change.case === "bootstrap" ? [stage(n, c)] : [
      // A dead monitor is removed only for a node that has shown that it can start one (S12).
      ...given(change.case === "replace" && change.dead, () => [preflight(n, c)]),
      stageToJoin(n, c),
      createStore(n, c),
    ],
  start: (n, c) => [start(n, c)],
  catchUp: (n, c) => [waitJoined(n, c), enable(n, c)],
  // The removed monitor exits automatically. To stop it while the monmap names it would stop all writes for 15 s.
  remove: (m) => [
    q.removeStep(m, sh`ceph_do ${monitors} mon remove ${m.id} ${election}`, {
      title: `remove the monitor ${m.id}; writes pause for up to 5 s`,
      elects: true,
      retry: duringElection,
    }),
  ],
  /**
   * A wiped monitor has forgotten what it acknowledged. Together with a monitor that was behind, it would be a majority that
   * lacks writes: seen on 16.2 and later, and Ceph does not notice. Once the others have held the quorum without it, every
   * acknowledged write is on a majority that does not need its copy. So the monmap of its new store comes from a quorum that
   * was formed without it, after its disk was seen empty.
   */
  rejoin: (n, c, { member }) => [
    ...endRetries(n, c),
    q.mustHaveQuorum(n),
    stageToJoin(n, c),
    createStore(n, c, member),
    startAgain(n, c),
    waitJoined(n, c),
    enable(n, c),
  ],
  resume: (n, c, change) => {
    const first = change.case === "restart" ? firstMonitor(n, c.seen) : undefined;
    return [first === undefined ? q.startOwn(n, c.seen, layout(c, n)) : startSecond(n, c, first)];
  },
  stop: (n, c) => [mustBeSpare(n, c), q.stopStep(n, layout(c, n), { elects: true })],
  restart: (n, c) => [mustBeSpare(n, c), q.restartStep(n, layout(c, n), { elects: true })],

  configureNew: createSeed,
  startNew,
  clearIntent: clearSeed,
} satisfies q.Operations<Bound, Context>;

const standard = q.standardPlaybook(operations);

export const cephMonPlaybook = q.playbook<Bound>()({
  ...standard,
  // A monitor that was looking for the others may have joined them before it was fenced.
  retire: (f) => {
    const c = contextOf(f);
    return [
      q.fence(f.node, layout(c, f.node)),
      ...given(joinsAlone(f.node, f.seen), (first) => [startSecond(f.node, c, first)]),
      mustBeNoMember(f.node),
      q.setAside(f.node, f.staleId ?? "none", layout(c, f.node)),
    ];
  },
  rebuild: (f) => [
    ...given(f.seen.nodes[f.node.name]?.process === "yes", () => [mustBeSpare(f.node, contextOf(f))]),
    ...standard.rebuild(f),
  ],
  // After the latch, an interrupted join or upgrade is finished.
  repairConfig: (f) =>
    given(q.holdsItsData(f.seen, f.member), () => [
      ...standard.repairConfig(f),
      ...given(f.seen.nodes[f.node.name]?.joining, () => [enable(f.node, contextOf(f))]),
      ...endInterruptedUpgrade(f.node, contextOf(f)),
    ]),
  upgrade: (f) => upgradeSteps(f, contextOf(f)),
  recover: (f) => recoverFromDisk(f, contextOf(f)),
  restore: (f) => restoreSnapshot(f, contextOf(f)),
});
