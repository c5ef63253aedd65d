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
  electWithout,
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
import { healthyNodes } from "./settings/effective.ts";
import { writeSettings } from "./settings/joiner.ts";
import { entryRemark, keepEntry, predecessorOf, restoreEntry } from "./settings/monmap_entry.ts";
import { removalLimitS } from "./settings/timeouts.ts";
import { latch, mustBeSpare, snapshot } from "./shared_steps.ts";
import { endInterruptedUpgrade, monitorUpgrade } from "./upgrade/steps.ts";

const operations = {
  context: contextOf,
  layout,
  snapshot,
  latch,

  preflight: (host, context) => [preflight(host, context)],
  stage: (host, context, change) =>
    change.case === "bootstrap" ? [stage(host, context)] : [
      ...keepEntry(host, predecessorOf(host, context), context),
      stageToJoin(host, context),
      ...writeSettings(host, context),
      createStore(host, context),
    ],
  start: (host, context) => [start(host, context)],
  catchUp: (host, context) => [
    waitJoined(host, context),
    ...restoreEntry(host, context),
    enable(host, context),
  ],
  // The removed monitor exits automatically. Stopping it while it is in the monmap would block all writes for
  // 15 s.
  remove(member, { seen }) {
    const limitS = removalLimitS(healthyNodes(seen));
    const limit = limitS === undefined ? sh`` : sh` ${limitS}`;
    return [q.removeStep(member, sh`ceph_do ${monitors} mon remove ${member.id} ${election}${limit}`, {
      title: `remove the monitor ${member.id}${entryRemark(member, seen)}; writes pause for up to 5 s`,
      elects: true,
      retry: duringElection,
    })];
  },
  rejoin: (host, context, { member }) => [
    electWithout(member),
    stageToJoin(host, context),
    ...writeSettings(host, context),
    createStore(host, context, member),
    startAgain(host, context),
    waitJoined(host, context),
    enable(host, context),
  ],
  resume: (host, context, change) => {
    const first = change.case === "restart" ? firstMonitor(host, context.seen) : undefined;
    return [
      first === undefined
        ? q.startOwn(host, context.seen, layout(context, host))
        : startSecond(host, context, first),
    ];
  },
  stop: (
    host,
    context,
  ) => [mustBeSpare(host, context), q.stopStep(host, layout(context, host), { elects: true })],
  restart: (
    host,
    context,
  ) => [mustBeSpare(host, context), q.restartStep(host, layout(context, host), { elects: true })],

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
  /** A node may join again after its monitor has left, so it keeps the monitor's entry. */
  leave(change: ChangeOf<"remove" | "replace" | "repairWiped">, context: Context) {
    const leave = standard.leave(change, context);
    if (change.case !== "remove" || change.node === undefined) return leave;
    if (!context.seen.nodes[change.node.name]?.reached) return leave;
    // A host that leaves for good may have a broken disk, which must not block the removal.
    const optional = change.why === undefined;
    return [...keepEntry(change.node, change.member, context, optional), ...leave];
  },
  endRetries: (change: ChangeOf<"repairWiped">, context: Context) => endRetries(change.node, context),
  /** The quorum check is part of this phase, so that a custom playbook cannot omit it. */
  rejoin: (
    change: ChangeOf<"repairWiped">,
    context: Context,
  ) => [q.mustHaveQuorum(change.node), ...standard.rejoin(change, context)],
  checkNoMember: ({ node: host }: ChangeOf<"retire">, context: Context) => [
    ...given(joinsAlone(host, context.seen), (first) => [startSecond(host, context, first)]),
    mustBeNoMember(host),
  ],
  setAside: (change: ChangeOf<"retire" | "rebuild">, context: Context) =>
    change.case === "rebuild" ? standard.setAside(change, context) : [
      q.setAside(change.node, change.staleId ?? "none", layout(context, change.node)),
    ],
  checkOthers: ({ node: host }: ChangeOf<"rebuild">, context: Context) =>
    given(context.seen.nodes[host.name]?.process === "yes", () => [mustBeSpare(host, context)]),
  finishInterrupted: ({ node: host, member }: ChangeOf<"repairConfig">, context: Context) =>
    given(q.holdsItsData(context.seen, member), () => [
      ...given(
        context.seen.nodes[host.name]?.joining,
        () => [...restoreEntry(host, context), enable(host, context)],
      ),
      ...endInterruptedUpgrade(host, context),
    ]),
};

/** Makes a playbook for Ceph's monitors from a table of `cephMonPhases`. */
export const cephMonTable = q.defineTable({ operations });
