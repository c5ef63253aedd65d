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

const votes = (m: Member): boolean => m.health === "healthy" && m.role === "voter";

const isTakeover = (f: ChangeOf<"replace">, c: Context): boolean =>
  f.dead && f.oldNode !== undefined && canVacate(c.seen, f.member, f.oldNode, c.nodes);

/** Only a takeover replaces a server in one change. Any other replacement begins with its `add` or its `remove`. */
function firstPart(f: Membership, c: Context): Membership {
  if (f.case !== "replace" || isTakeover(f, c)) return f;
  return f.dead ? { case: "remove", member: f.member } : { case: "add", node: f.node };
}

/** The node of the member that leaves, if it can be reached. */
function oldHost(f: Leaving, c: Context): HostNode | undefined {
  const n = f.case === "remove" ? f.node : f.oldNode;
  return n !== undefined && c.seen.nodes[n.name]?.reached ? n : undefined;
}

const isFenced = (f: Leaving | ChangeOf<"rebuild">, c: Context): boolean =>
  f.case === "rebuild" || oldHost(f, c) !== undefined;

/** The phases of a static ensemble. */
export const staticPhases = {
  ...dynamic,
  snapshot: (f: Membership, c: Context) => dynamic.snapshot(firstPart(f, c), c),
  settle: (f: Membership, c: Context) => dynamic.settle(firstPart(f, c), c),
  preflight: (f: ChangeOf<"replace">, c: Context) => preflight(f.node, c),

  finishRoll: (f: ChangeOf<"add" | "remove" | "replace">, c: Context) => {
    if (f.case === "add" || (f.case === "replace" && !f.dead)) return finishRoll(c);
    if (f.member.role !== "voter") return [];
    if (votes(f.member) || oldHost(f, c) === undefined) return finishRoll(c);
    // After a fence, an interrupted change need not be finished: no server uses the fenced one's list (`shareQuorum`).
    // With a pause all members leave a leader that is no member, so that leader need not yield first.
    return pauses(c, f.member) ? [] : yieldStray(c);
  },
  roll: (f: ChangeOf<"add" | "remove" | "replace">, c: Context) => {
    const part = firstPart(f, c);
    if (part.case === "add") return roll(c, undefined, part.node);
    if (part.case === "replace") return roll(c, part.member, undefined, false);
    return given(part.member.role === "voter", () => roll(c, part.member));
  },

  stepDown: (f: Leaving, c: Context) => given(oldHost(f, c), (n) => yieldFirst(n, f.member, c)),
  prepareElection: (f: Leaving | ChangeOf<"rebuild">, c: Context) =>
    given(isFenced(f, c), () => prepareElection(f.member, c)),
  fenceOld: (f: Leaving, c: Context) => given(oldHost(f, c), (n) => [q.fence(n, layout(c))]),
  forceElection: (f: Leaving | ChangeOf<"rebuild">, c: Context) =>
    given(isFenced(f, c), () => forceElection(f.member, c)),
  setOldAside: (f: Leaving, c: Context) =>
    given(oldHost(f, c), (n) => [q.setAside(n, f.member.id, layout(c))]),
  /** Once the dead server is fenced, the new one takes its id over (`vacated`). */
  takeOverId: ({ node: n, member }: ChangeOf<"replace">, c: Context) => [
    register(n, c, member.id),
    configure(n, c),
    q.startExisting(n, layout(c)),
    q.waitInSync(n, c.joinTimeoutMs),
  ],

  followLeader: (f: RepairConfig, c: Context) => followLeader(f.node, c),
  reconfigure: ({ node: n, settings, mayStop }: RepairConfig, c: Context) =>
    // All servers without the recorded list get it, also those that will be removed: all must agree on who restarts last.
    settings[SERVERS] !== undefined ? finishRoll(c, n) : [
      { ...writeList(`configure:${n.name}`, n, c, settings), ...takeBack(n, c, settings) },
      (mayStop ? restartWithPause : reload)(`restart:${n.name}`, n, c),
    ],
  /** During a pause a voter may be lost with an older list, and a latch would claim that it has the recorded one. */
  latch: (f: ChangeOf<"bootstrap" | "repairConfig">, c: Context) =>
    given(f.case === "bootstrap" || f.latchOnly || !f.mayStop, () => dynamic.latch(f, c)),
};

/** No latch is written before all servers have the recorded list (`hasTheList`). */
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
      voting: (f: ChangeOf<"remove">) => votes(f.member),
      notVoting: (f: ChangeOf<"remove">) => !votes(f.member),
    },
    replace: {
      healthy: (f: ChangeOf<"replace">) => !f.dead,
      dead: isTakeover,
      deadWithoutTakeover: (f: ChangeOf<"replace">) => f.dead,
    },
    repairConfig: {
      ...latchOnlyVariants,
      leadersList: needsOtherList,
      withRestart: (f: RepairConfig) => !f.latchOnly,
    },
  },
  setUp: {
    fits: (f) => isStatic(f.options.zookeeper),
    otherwise:
      "this playbook is for a static ensemble, but the service has `membership: dynamic`: start from `quorate playbook zookeeper`",
    sampleOptions: { membership: "static" },
  },
});
