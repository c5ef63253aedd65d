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

  preflight: (n, context) => [preflight(n, context)],
  stage: (n, context, change) =>
    change.case === "bootstrap" ? [stage(n, context)] : [stageToJoin(n, context), createStore(n, context)],
  start: (n, context) => [start(n, context)],
  catchUp: (n, context) => [waitJoined(n, context), enable(n, context)],
  // The removed monitor exits automatically. To stop it while the monmap names it would stop all writes for 15 s.
  remove: (m) => [
    q.removeStep(m, sh`ceph_do ${monitors} mon remove ${m.id} ${election}`, {
      title: `remove the monitor ${m.id}; writes pause for up to 5 s`,
      elects: true,
      retry: duringElection,
    }),
  ],
  rejoin: (n, context, { member }) => [
    stageToJoin(n, context),
    createStore(n, context, member),
    startAgain(n, context),
    waitJoined(n, context),
    enable(n, context),
  ],
  resume: (n, context, change) => {
    const first = change.case === "restart" ? firstMonitor(n, context.seen) : undefined;
    return [
      first === undefined ? q.startOwn(n, context.seen, layout(context, n)) : startSecond(n, context, first),
    ];
  },
  stop: (n, context) => [mustBeSpare(n, context), q.stopStep(n, layout(context, n), { elects: true })],
  restart: (n, context) => [mustBeSpare(n, context), q.restartStep(n, layout(context, n), { elects: true })],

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
  endRetries: (change: ChangeOf<"repairWiped">, context: Context) => endRetries(change.node, context),
  /** The check is part of this phase, so that no copy can lose it. */
  rejoin: (
    change: ChangeOf<"repairWiped">,
    context: Context,
  ) => [q.mustHaveQuorum(change.node), ...standard.rejoin(change, context)],
  checkNoMember: ({ node: n }: ChangeOf<"retire">, context: Context) => [
    ...given(joinsAlone(n, context.seen), (first) => [startSecond(n, context, first)]),
    mustBeNoMember(n),
  ],
  setAside: (change: ChangeOf<"retire" | "rebuild">, context: Context) =>
    change.case === "rebuild" ? standard.setAside(change, context) : [
      q.setAside(change.node, change.staleId ?? "none", layout(context, change.node)),
    ],
  checkOthers: ({ node: n }: ChangeOf<"rebuild">, context: Context) =>
    given(context.seen.nodes[n.name]?.process === "yes", () => [mustBeSpare(n, context)]),
  finishInterrupted: ({ node: n, member }: ChangeOf<"repairConfig">, context: Context) =>
    given(q.holdsItsData(context.seen, member), () => [
      ...given(context.seen.nodes[n.name]?.joining, () => [enable(n, context)]),
      ...endInterruptedUpgrade(n, context),
    ]),
};

/** Makes a playbook for Ceph's monitors from a table of `cephMonPhases`. */
export const cephMonTable = q.defineTable({ operations });
