/**
 * The cases in which a static ensemble differs from the standard order. Its list changes by one server at a time, and each
 * change ends when all servers have the new list (`server_list.ts`).
 *
 * @module
 */
import {
  type Changes,
  fence,
  given,
  holdsItsData,
  type HostNode,
  type Member,
  nodesToLatch,
  setAside,
  startExisting,
  waitInSync,
  waitSettled,
} from "quorate";
import { configure } from "../configure_steps.ts";
import { type Context, layout } from "../context.ts";
import { promote, register, remove } from "../membership_steps.ts";
import { preflight } from "../preflight/preflight.ts";
import { takeBack } from "../settings/steps.ts";
import { latch, snapshot } from "../shared_steps.ts";
import { withElection } from "./leader_fence.ts";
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

const settle = (joined: readonly HostNode[], c: Context, left: Member) => [
  waitSettled("wait-all", joined, c.seen, left),
  ...nodesToLatch(c.nodes, c.seen, joined, left).flatMap((n) => latch(n, c)),
];

/**
 * While one of three servers is dead, no other can be restarted for a shorter list. But all lists have the id of the dead one.
 * Once that server is fenced, the new one takes its id over (`vacated`), and its vote counts at once. A server that cannot be
 * fenced is removed first, which may need a pause (`pause.ts`); the next change adds the new one.
 */
export function replaceDeadStatic({ member, node: n, oldNode: old }: Changes["replace"], c: Context) {
  if (old === undefined || !canVacate(c.seen, member, old, c.nodes)) {
    return [...preflight(n, c), ...removeStatic(member, old, c)];
  }
  return [
    ...preflight(n, c),
    ...snapshot(c, member),
    ...withElection(member, c, [fence(old, layout(c))]),
    remove(member, c),
    setAside(old, member.id, layout(c)),
    register(n, c, member.id),
    configure(n, c),
    startExisting(n, layout(c)),
    waitInSync(n, c.joinTimeoutMs),
    promote(n, c),
    ...roll(c, member, undefined, false),
    ...settle([n], c, member),
  ];
}

/**
 * The vote of a healthy member counts until it is out of every list, so it is stopped last. A member that does not serve is
 * fenced first, which makes its own list harmless. So is a learner: it may have taken over an id that others count, and
 * another server gets that id once the record no longer has it.
 */
export function removeStatic(m: Member, n: HostNode | undefined, c: Context) {
  const at = n !== undefined && c.seen.nodes[n.name]?.reached ? n : undefined;
  const votes = m.health === "healthy" && m.role === "voter";
  // With a pause all members leave a leader that is no member, so that leader need not yield first.
  const strayYields = pauses(c, m) ? [] : yieldStray(c);
  return [
    ...snapshot(c, m),
    ...given(!votes && at, (host) => withElection(m, c, [fence(host, layout(c))])),
    // After a fence, an interrupted change need not be finished: no server uses the fenced one's list (`shareQuorum`).
    ...(m.role !== "voter" ? [] : votes || at === undefined ? finishRoll(c) : strayYields),
    ...given(votes && at, (host) => yieldFirst(host, m, c)),
    remove(m, c),
    ...given(m.role === "voter", () => roll(c, m)),
    ...given(votes && at, (host) => [fence(host, layout(c))]),
    ...given(at, (host) => [setAside(host, m.id, layout(c))]),
    ...settle([], c, m),
  ];
}

/** Restarts a server with other settings, or with another list of servers. */
export function repairStaticConfig(
  { member, node: n, settings, mayStop }: Changes["repairConfig"],
  c: Context,
) {
  const list = settings[SERVERS];
  const isWithoutList = member.health !== "healthy" && needsLeadersList(n, c.seen);
  // No latch before all servers have the recorded list (`hasTheList`).
  if (isWithoutList || list !== undefined && list !== listText(c.seen.members)) {
    return followLeader(n, c);
  }
  return [
    // All servers without the recorded list get it, also those that will be removed: all must agree on who restarts last.
    ...list !== undefined ? finishRoll(c, n) : [
      { ...writeList(`configure:${n.name}`, n, c, settings), ...takeBack(n, c, settings) },
      (mayStop ? restartWithPause : reload)(`restart:${n.name}`, n, c),
    ],
    waitSettled("wait-all", [n], c.seen),
    // During a pause a voter may be lost with an older list, and a latch would claim that it has the recorded one.
    ...given(!mayStop && holdsItsData(c.seen, member), () => latch(n, c)),
  ];
}
