/**
 * The phases in which a static ensemble differs from a dynamic one. Its list changes by one server at a time, and each change ends
 * when all servers have the new list (`server_list.ts`).
 *
 * @module
 */
import * as q from "quorate";
import { type ChangeOf, given, type HostNode, type Member } from "quorate";
import { configure } from "../configure_steps.ts";
import { type Context, layout } from "../context.ts";
import { register } from "../membership_steps.ts";
import { latchOnlyVariants, operations, zookeeperPhases as dynamic } from "../operations.ts";
import { isStatic } from "../options.ts";
import { preflight } from "../preflight/preflight.ts";
import { takeBack } from "../settings/steps.ts";
import { forceElection, prepareElection } from "./leader_fence.ts";
import { pauses } from "./pause.ts";
import { needsLeadersList } from "./reused_ids.ts";
import {
  finishRoll,
  followLeader,
  reload,
  restartWithPause,
  roll,
  writeList,
  yieldFirst,
  yieldStray,
} from "./rolling_restart.ts";
import { canVacate, listText, SERVERS } from "./server_list.ts";

type Membership = ChangeOf<"add" | "remove" | "replace" | "repairWiped">;
type Leaving = ChangeOf<"remove" | "replace">;
type RepairConfig = ChangeOf<"repairConfig">;

const votes = (member: Member): boolean => member.health === "healthy" && member.role === "voter";

const isTakeover = (change: ChangeOf<"replace">, context: Context): boolean =>
  change.dead && change.oldNode !== undefined &&
  canVacate(context.seen, change.member, change.oldNode, context.nodes);

/**
 * Only an id takeover replaces a server in one change. Any other replacement is split, and this returns its
 * first `add` or `remove`.
 */
function firstPart(change: Membership, context: Context): Membership {
  if (change.case !== "replace" || isTakeover(change, context)) return change;
  return change.dead ? { case: "remove", member: change.member } : { case: "add", node: change.node };
}

/** The node of the member that leaves, if the member can be fenced there. */
function oldHost(change: Leaving, context: Context): HostNode | undefined {
  if (change.case === "remove" && change.diskMayReturn) return undefined;
  const host = change.case === "remove" ? change.node : change.oldNode;
  return host !== undefined && context.seen.nodes[host.name]?.reached ? host : undefined;
}

const isFenced = (change: Leaving | ChangeOf<"rebuild">, context: Context): boolean =>
  change.case === "rebuild" || oldHost(change, context) !== undefined;

/** The phases of a static ensemble. */
export const staticPhases = {
  ...dynamic,
  snapshot: (change: Membership, context: Context) => dynamic.snapshot(firstPart(change, context), context),
  settle: (change: Membership, context: Context) => dynamic.settle(firstPart(change, context), context),
  preflight: (change: ChangeOf<"replace">, context: Context) => preflight(change.node, context),

  finishRoll: (change: ChangeOf<"add" | "remove" | "replace">, context: Context) => {
    if (change.case === "add" || (change.case === "replace" && !change.dead)) return finishRoll(context);
    if (change.member.role !== "voter") return [];
    if (votes(change.member) || oldHost(change, context) === undefined) return finishRoll(context);
    // After a fence, an interrupted change need not be finished, because no server uses the fenced server's
    // list (`shareQuorum`). With a pause, all members abandon a leader that is not a member, so that leader
    // need not step down first.
    return pauses(context, change.member) ? [] : yieldStray(context);
  },
  roll: (change: ChangeOf<"add" | "remove" | "replace">, context: Context) => {
    const part = firstPart(change, context);
    if (part.case === "add") return roll(context, undefined, part.node);
    if (part.case === "replace") return roll(context, part.member, undefined, false);
    return given(part.member.role === "voter", () => roll(context, part.member));
  },

  stepDown: (change: Leaving, context: Context) =>
    given(oldHost(change, context), (host) => yieldFirst(host, change.member, context)),
  prepareElection: (change: Leaving | ChangeOf<"rebuild">, context: Context) =>
    given(isFenced(change, context), () => prepareElection(change.member, context)),
  fenceOld: (change: Leaving, context: Context) =>
    given(oldHost(change, context), (host) => [q.fence(host, layout(context))]),
  forceElection: (change: Leaving | ChangeOf<"rebuild">, context: Context) =>
    given(isFenced(change, context), () => forceElection(change.member, context)),
  setOldAside: (change: Leaving, context: Context) =>
    given(oldHost(change, context), (host) => [q.setAside(host, change.member.id, layout(context))]),
  /** Once the dead server is fenced, the new one takes its id over (`vacated`). */
  takeOverId: ({ node: host, member }: ChangeOf<"replace">, context: Context) => [
    register(host, context, member.id),
    configure(host, context),
    q.startExisting(host, layout(context)),
    q.waitInSync(host, context.joinTimeoutMs),
  ],

  followLeader: (change: RepairConfig, context: Context) => followLeader(change.node, context),
  reconfigure: ({ node: host, settings, mayStop }: RepairConfig, context: Context) =>
    // Every server that lacks the recorded list gets it, including servers that will be removed, so that all
    // agree on which server restarts last.
    settings[SERVERS] !== undefined ? finishRoll(context, host) : [
      {
        ...writeList(`configure:${host.name}`, host, context, settings),
        ...takeBack(host, context, settings),
      },
      (mayStop ? restartWithPause : reload)(`restart:${host.name}`, host, context),
    ],
  /** During a pause a voter may be lost with an older list, and a latch would claim that it has the recorded one. */
  latch: (change: ChangeOf<"bootstrap" | "repairConfig">, context: Context) =>
    given(
      change.case === "bootstrap" || change.latchOnly || !change.mayStop,
      () => dynamic.latch(change, context),
    ),
};

/**
 * Whether the member needs a list other than the recorded list. No latch is written before all servers have
 * the recorded list (`hasTheList`).
 */
function needsOtherList({ member, node, settings }: RepairConfig, { seen }: Context): boolean {
  const list = settings[SERVERS];
  return (member.health !== "healthy" && needsLeadersList(node, seen)) ||
    (list !== undefined && list !== listText(seen.members));
}

/** Makes a playbook for a static ensemble from a table of `staticPhases`. */
export const staticTable = q.defineTable({
  operations,
  variants: {
    remove: {
      voting: (change: ChangeOf<"remove">) => votes(change.member),
      notVoting: (change: ChangeOf<"remove">) => !votes(change.member),
    },
    replace: {
      healthy: (change: ChangeOf<"replace">) => !change.dead,
      dead: isTakeover,
      deadWithoutTakeover: (change: ChangeOf<"replace">) => change.dead,
    },
    repairConfig: {
      ...latchOnlyVariants,
      leadersList: needsOtherList,
      withRestart: (change: RepairConfig) => !change.latchOnly,
    },
  },
  setUp: {
    fits: (change) => isStatic(change.options.zookeeper),
    otherwise:
      "this playbook is for a static ensemble, but the service has `membership: dynamic`: start from `quorate playbook zookeeper`",
    sampleOptions: { membership: "static" },
  },
});
