/**
 * S20, one manager at a time. During a change, SSH sessions hold `flock` on a majority of the voters, of the recorded
 * nodes, of the desired nodes, and of the union of the last two. A lock is released when its connection closes. Any two
 * majorities share a node, so two managers never both act; the loser yields without an error. The node that sorts first
 * is locked first, so that one of two simultaneous managers succeeds.
 *
 * One learner that cannot be locked is not counted, or it would block its own removal. docs/design/engine.md shows that
 * the locks still intersect.
 *
 * Facts from before the locks may show another manager's unfinished work. So each release writes its time into the lock
 * file. If every lock taken still has the line that the check found, and that line is older than the check, no manager
 * has been active since: it would have held one of these locks.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Reply, Session } from "../../model/io/fleet.ts";
import {
  type Member,
  memberOn,
  type Observation,
  type Target,
  voters,
} from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import type { ServiceRun } from "../outside.ts";

type LockReply =
  | { readonly kind: "held"; readonly session: Session }
  | { readonly kind: "busy"; readonly holder: string }
  | { readonly kind: "refused"; readonly refusal: Refusal; readonly isStale?: true };

const isTaken = (reply: LockReply): boolean => reply.kind === "busy" || "isStale" in reply;

export interface Locks {
  /** Locks a majority of the nodes. Returns the obstacle, or undefined on success. */
  majority(target: Target, seen: Observation): Promise<Exclude<LockReply, { kind: "held" }> | undefined>;
  /**
   * From now on, requires only the locks of these nodes. `undefined` requires a majority again. Returns whether the
   * requirement has changed.
   */
  narrowTo(nodes: readonly string[] | undefined): boolean;
  /** The session that holds the lock on one node. It is opened if necessary. */
  on(node: string): Promise<LockReply>;
  /** Whether no other manager has held any of these locks since this observation began. */
  quietSince(seen: Observation): boolean;
  /** The nodes that confirm now that their lock is still held. Call it before an irreversible step. */
  alive(): Promise<ReadonlySet<string>>;
  /** A refusal if the `alive` nodes are no longer a majority. */
  lost(target: Target, seen: Observation, alive: ReadonlySet<string>): Refusal | undefined;
  /** Releases all locks. They can be taken again. */
  close(): Promise<void>;
}

/** A node releases its lock after 45 s without a message. So a node that has answered this recently still holds it. */
const HEARD_MS = 2_000;
/** So a session that this manager has lost keeps its lock for 45 s after its last command. */
const STALE_LOCK_MS = 60_000;

/**
 * Creates the node locks of a run. `every` lists nodes that must all be locked, instead of a majority. After a lost
 * quorum no majority may be reachable, so a recovery locks every reachable node (S19).
 *
 * Locks are named after the unit, because two configs may give the same service different names.
 *
 * A lock that a lost session of this manager still holds is no reason to yield, because no other run does the work. It
 * cannot be skipped either, because that session's last command may still be running. So it is waited for, until `stop`.
 */
export function nodeLocks(
  { service, outside, target: { nodes } }: ServiceRun,
  every?: readonly string[],
  stop?: AbortSignal,
): Locks {
  let narrowedTo: readonly string[] | undefined;
  // Each node that must be locked forms its own group, so that the group's majority is that node.
  const groupsOf = (target: Target, seen: Observation): readonly LockGroup[] =>
    (narrowedTo ?? every)?.map((name) => ({ name, nodes: [name], size: 1, learners: [] })) ??
      lockGroups(target, seen);
  const sessions = new Map<string, Session>();
  /**
   * The nodes whose lock was lost at some point. They no longer count, because another manager may have held a majority
   * since.
   */
  const onceLost = new Set<string>();
  const on = async (node: string, sinceMs = outside.clock.now()): Promise<LockReply> => {
    const known = sessions.get(node);
    if (known?.held) return { kind: "held", session: known };
    if (known !== undefined) onceLost.add(node);
    const reply = await outside.fleet.lock(node, `/run/quorate/${placedAt(service, nodes, node).unit}.lock`);
    if (reply.kind === "busy") {
      // A parallel step of this run has taken the lock meanwhile.
      if (sessions.get(node)?.held) return await on(node);
      if (reply.holder !== outside.holder || reply.isInUseHere || stop?.aborted) return reply;
      if (outside.clock.now() - sinceMs > STALE_LOCK_MS) {
        return { kind: "refused", refusal: stillHeld(node), isStale: true };
      }
      await outside.clock.sleep(500, stop);
      return await on(node, sinceMs);
    }
    if (reply.kind === "held") {
      sessions.set(node, reply.session);
      return reply;
    }
    return { kind: "refused", refusal: cannotLock(node, errorIn(reply.reply)) };
  };
  const isAlive = async (node: string): Promise<boolean> => {
    const session = sessions.get(node);
    if (session === undefined || !session.held || onceLost.has(node)) return false;
    return await session.alive(HEARD_MS);
  };
  return {
    on,
    narrowTo(nodes) {
      const before = narrowedTo;
      narrowedTo = nodes;
      return before?.join() !== nodes?.join();
    },
    async majority(target, seen) {
      const groups = groupsOf(target, seen);
      const nodes = [...new Set(groups.flatMap((group) => group.nodes))].sort();
      // A node that was not just reached would only time out. It counts as not locked below.
      const reached = nodes.filter((node) => seen.nodes[node]?.reached === true);
      const [first, ...rest] = reached;
      const replies = first === undefined ? [] : [await on(first)];
      if (!replies.some(isTaken)) replies.push(...await Promise.all(rest.map((node) => on(node))));
      const taken = replies.find(isTaken);
      if (taken !== undefined && taken.kind !== "held") return taken;
      const held = new Set([...sessions].filter(([, session]) => session.held).map(([node]) => node));
      const unmet = groups.find((group) => !hasMajority(group, held));
      if (unmet === undefined) return undefined;
      const silent = unmet.nodes.filter((node) => !reached.includes(node));
      const needsMajority = (narrowedTo ?? every) === undefined;
      const refusal = unreached(silent, seen, needsMajority) ?? tooFew(unmet, held);
      return replies.find((reply) => reply.kind === "refused") ?? { kind: "refused", refusal };
    },
    quietSince(seen) {
      const tookMs = outside.clock.now() - seen.at;
      return [...sessions].every(([node, { found }]) => {
        const lock = seen.nodes[node]?.lock;
        return typeof lock === "object" && lock.line === found && lock.freeMs > tookMs;
      });
    },
    async alive() {
      const nodes = [...sessions.keys()];
      const answers = await Promise.all(nodes.map(isAlive));
      return new Set(nodes.filter((_, index) => answers[index]));
    },
    lost(target, seen, alive) {
      const unmet = groupsOf(target, seen).find((group) => !hasMajority(group, alive));
      if (unmet === undefined) return undefined;
      return narrowedTo === undefined
        ? tooFew(unmet, alive)
        : cannotLock(unmet.name, "the connection was lost");
    },
    async close() {
      await Promise.all([...sessions.values()].map((session) => session.close()));
      sessions.clear();
      onceLost.clear();
    },
  };
}

function errorIn(reply: Reply): string {
  if (reply.kind === "unreachable") return reply.trouble.detail;
  return reply.kind === "exited" ? new TextDecoder().decode(reply.stderr).trim() : "no answer";
}

/** Nodes of which a majority must be locked. */
interface LockGroup {
  readonly name: string;
  readonly nodes: readonly string[];
  /** The size of the group. It includes members that are on no node of the config, although they cannot be locked. */
  readonly size: number;
  /** The learners that `size` includes. */
  readonly learners: readonly Member[];
}

/**
 * The groups of which a manager must lock a majority each. Two managers may have different configs, but they read the
 * same member list. So their majorities of that list share a node, and only one of them gets its lock.
 */
function lockGroups(target: Target, seen: Observation): readonly LockGroup[] {
  const desired = target.desired.map((node) => node.name);
  function group(name: string, members: readonly Member[], moreNodes: readonly string[] = []): LockGroup {
    const nodes = [...new Set([...members.flatMap(({ node }) => node ?? []), ...moreNodes])];
    const outside = target.policy.removeUnfenced ? [] : members.filter(({ node }) => node === undefined);
    const counted = [...outside, ...seen.members.filter(({ node }) => nodes.includes(node ?? ""))];
    const learners = counted.filter(({ role }) => role === "learner");
    return { name, nodes, size: nodes.length + outside.length, learners };
  }
  return [
    group("nodes in the member list", seen.members),
    group("voters", voters(seen)),
    group("nodes under `members:`", [], desired),
    group("nodes in the member list or under `members:`", seen.members, desired),
  ].filter(({ size }) => size > 0);
}

/** Why no run can lock a majority, if the check has reached too few nodes for that. It takes no lock. */
export function tooFewToLock(target: Target, seen: Observation): Refusal | undefined {
  const reached = new Set(Object.keys(seen.nodes).filter((node) => seen.nodes[node]?.reached));
  const unmet = lockGroups(target, seen).find((group) => !hasMajority(group, reached));
  return unmet && unreached(unmet.nodes.filter((node) => !reached.has(node)), seen, true);
}

/** The number of locks that the group needs. At least one is needed, also if a learner is its only node. */
function neededIn({ size, learners }: LockGroup, held: ReadonlySet<string>): number {
  const lacksLearner = learners.some(({ node }) => node === undefined || !held.has(node));
  return quorumOf(lacksLearner ? Math.max(size - 1, 1) : size, 0).needed;
}

const hasMajority = (group: LockGroup, held: ReadonlySet<string>): boolean =>
  group.nodes.filter((node) => held.has(node)).length >= neededIn(group, held);

const tooFew = (unmet: LockGroup, held: ReadonlySet<string>): Refusal => ({
  rule: "S20",
  evidence:
    `the lock is held on ${unmet.nodes.filter((node) => held.has(node)).length} of the ${unmet.size} ` +
    `${unmet.name}, but ${neededIn(unmet, held)} are needed`,
  unblock: advise({ check: "the network between this machine and the nodes" }, NEXT_RUN),
  reason: { kind: "notLocked" },
});

const stillHeld = (node: string): Refusal => ({
  ...cannotLock(node, "an SSH session that Quorate has lost still holds it, and may be running a command"),
  unblock: advise({ findOut: "which process hangs", on: node, with: "`lslocks | grep quorate`" }, NEXT_RUN),
});

const cannotLock = (node: string, why: string): Refusal => ({
  rule: "S20",
  evidence: `the lock on ${node} could not be taken: ${why}`,
  unblock: advise(
    { check: `that ${node} is reachable and that its /run/quorate is writable` },
    ".",
    { note: "Quorate must lock a majority of the nodes" },
  ),
  reason: { kind: "notLocked", node },
});

/**
 * The refusal for unreachable nodes that must be locked. If none of them is a member, the advice is to replace them
 * rather than bring them back, because a recovery may have given them up.
 */
function unreached(silent: readonly string[], seen: Observation, isMajority: boolean): Refusal | undefined {
  const [first] = silent;
  if (first === undefined) return undefined;
  const refusal = cannotLock(first, seen.nodes[first]?.trouble?.detail ?? "it was not seen");
  if (!isMajority || seen.state !== "held" || silent.some((node) => memberOn(seen, node) !== undefined)) {
    return refusal;
  }
  return {
    ...refusal,
    unblock: advise(
      {
        note: `a majority of the nodes under \`members:\` must be reachable, and ${silent.join(", ")} ${
          silent.length === 1 ? "is" : "are"
        } not`,
      },
      {
        to: "replace hosts that are gone for good",
        add: ["new ones", "`nodes:` and `members:`"],
        with: "`quorate edit`",
      },
      "and",
      { run: "quorate apply" },
    ),
  };
}
