/**
 * The commands behind the phases of `playbook.ts`.
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, sh } from "quorate";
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
import { newStore } from "./recovery/steps.ts";
import { firstMonitor, joinsAlone, mustBeNoMember, startSecond } from "./second_monitor.ts";
import { latch, mustBeSpare, snapshot } from "./shared_steps.ts";
import { endInterruptedUpgrade, monitorUpgrade } from "./upgrade/steps.ts";

const operations = {
  context: contextOf,
  layout,
  snapshot,
  latch,

  preflight: (n, c) => [preflight(n, c)],
  stage: (n, c, change) =>
    change.case === "bootstrap" ? [stage(n, c)] : [stageToJoin(n, c), createStore(n, c)],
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
  rejoin: (n, c, { member }) => [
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

const standard = q.standardPhases(operations);

/** The phases of Ceph's monitors. */
export const cephMonPhases = {
  ...standard,
  ...q.upgradePhases(monitorUpgrade),
  ...q.recoveryPhases(layout, newStore),
  endRetries: (f: ChangeOf<"repairWiped">, c: Context) => endRetries(f.node, c),
  /** The check is part of this phase, so that no copy can lose it. */
  rejoin: (f: ChangeOf<"repairWiped">, c: Context) => [q.mustHaveQuorum(f.node), ...standard.rejoin(f, c)],
  checkNoMember: ({ node: n }: ChangeOf<"retire">, c: Context) => [
    ...given(joinsAlone(n, c.seen), (first) => [startSecond(n, c, first)]),
    mustBeNoMember(n),
  ],
  setAside: (f: ChangeOf<"retire" | "rebuild">, c: Context) =>
    f.case === "rebuild" ? standard.setAside(f, c) : [
      q.setAside(f.node, f.staleId ?? "none", layout(c, f.node)),
    ],
  checkOthers: ({ node: n }: ChangeOf<"rebuild">, c: Context) =>
    given(c.seen.nodes[n.name]?.process === "yes", () => [mustBeSpare(n, c)]),
  finishInterrupted: ({ node: n, member }: ChangeOf<"repairConfig">, c: Context) =>
    given(q.holdsItsData(c.seen, member), () => [
      ...given(c.seen.nodes[n.name]?.joining, () => [enable(n, c)]),
      ...endInterruptedUpgrade(n, c),
    ]),
};

/** Makes a playbook for Ceph's monitors from a table of `cephMonPhases`. */
export const cephMonTable = q.defineTable({ operations });
