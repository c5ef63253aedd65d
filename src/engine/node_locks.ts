/**
 * S20, one manager at a time. During a change, SSH sessions hold `flock` on a majority of the recorded nodes, of the
 * desired nodes, and of their union. A lock is released when its connection closes. Any two majorities share a node, so
 * two managers never both act; the loser yields without an error. The node that sorts first is locked first, so that one
 * of two simultaneous managers succeeds.
 *
 * Facts from before the locks may show another manager's unfinished work. So each release writes its time into the lock
 * file. If every lock taken still has the line that the check found, and that line is older than the check, no manager
 * has been active since: it would have held one of these locks.
 *
 * @module
 */
import type { Session } from "../model/fleet.ts";
import { memberOn, type Observation, type Target } from "../model/observation.ts";
import { quorumOf } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";
import { placedAt } from "../playbook/contract/placement.ts";
import type { ServiceRun } from "./outside.ts";

type LockReply =
  | { readonly kind: "held"; readonly session: Session }
  | { readonly kind: "busy"; readonly holder: string }
  | { readonly kind: "refused"; readonly refusal: Refusal };

export interface Locks {
  /** Takes what is missing of a majority; undefined when it is held. */
  majority(target: Target, seen: Observation): Promise<Exclude<LockReply, { kind: "held" }> | undefined>;
  /** From now on the locks of these nodes are enough; without any, a majority is needed again. Returns whether that is a change. */
  narrowTo(nodes: readonly string[] | undefined): boolean;
  /** The session on one node, opened if it is not there. */
  on(node: string): Promise<LockReply>;
  /** Nobody else has held the lock of any of these nodes since before this look began. */
  quietSince(seen: Observation): boolean;
  /** The nodes whose agents are there, as they said just now: before what cannot be taken back. */
  alive(): Promise<ReadonlySet<string>>;
  /** Why these nodes are not a majority any more. */
  lost(target: Target, seen: Observation, alive: ReadonlySet<string>): Refusal | undefined;
  /** Releases all locks. They can be taken again. */
  close(): Promise<void>;
}

/** An agent lets the lock go 45 s after it has heard the last of us: whoever answered just now holds it still. */
const HEARD_MS = 2_000;

/**
 * `every`: where the quorum is lost its majority cannot be locked; then the lock is held on each of these nodes, all that
 * can be reached, and whoever holds it anywhere is at work (S19).
 *
 * Locks are named after the unit: what two configs call the same service may differ, what runs on the node does not.
 */
export function nodeLocks(
  { service, outside, target: { nodes } }: ServiceRun,
  every?: readonly string[],
): Locks {
  let only: readonly string[] | undefined;
  const votesOf = (target: Target, seen: Observation): readonly Electorate[] =>
    (only ?? every)?.map((name) => ({ name, nodes: [name], size: 1 })) ?? electorates(target, seen);
  const sessions = new Map<string, Session>();
  /** Nodes whose lock was lost once: another manager may have held a majority since, so they count no more. */
  const broken = new Set<string>();
  const on = async (node: string): Promise<LockReply> => {
    const known = sessions.get(node);
    if (known?.held) return { kind: "held", session: known };
    if (known !== undefined) broken.add(node);
    const reply = await outside.fleet.lock(node, `/run/quorate/${placedAt(service, nodes, node).unit}.lock`);
    if (reply.kind === "busy") return reply;
    if (reply.kind === "held") {
      sessions.set(node, reply.session);
      return reply;
    }
    const why = reply.reply.kind === "unreachable"
      ? reply.reply.trouble.detail
      : reply.reply.kind === "exited"
      ? new TextDecoder().decode(reply.reply.stderr).trim()
      : "no answer";
    return { kind: "refused", refusal: cannotLock(node, why) };
  };
  const isAlive = async (node: string): Promise<boolean> => {
    const session = sessions.get(node);
    if (session === undefined || !session.held || broken.has(node)) return false;
    return await session.alive(HEARD_MS);
  };
  return {
    on,
    narrowTo(nodes) {
      const before = only;
      only = nodes;
      return before?.join() !== nodes?.join();
    },
    async majority(target, seen) {
      const votes = votesOf(target, seen);
      const nodes = [...new Set(votes.flatMap((v) => v.nodes))].sort();
      // A node that was not just reached would only time out. It counts as not locked below.
      const seenNow = nodes.filter((n) => seen.nodes[n]?.reached === true);
      const [first, ...rest] = seenNow;
      const replies = first === undefined ? [] : [await on(first)];
      if (replies[0]?.kind !== "busy") replies.push(...await Promise.all(rest.map(on)));
      const busy = replies.find((r) => r.kind === "busy");
      if (busy !== undefined) return busy;
      const held = new Set([...sessions].filter(([, s]) => s.held).map(([n]) => n));
      const short = votes.find((v) => !enough(v, held));
      if (short === undefined) return undefined;
      const silent = short.nodes.filter((n) => !seenNow.includes(n));
      return replies.find((r) => r.kind === "refused") ??
        {
          kind: "refused",
          refusal: unreached(silent, seen, (only ?? every) === undefined) ?? tooFew(short, held),
        };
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
      return new Set(nodes.filter((_, i) => answers[i]));
    },
    lost(target, seen, alive) {
      const short = votesOf(target, seen).find((v) => !enough(v, alive));
      if (short === undefined) return undefined;
      return only === undefined ? tooFew(short, alive) : cannotLock(short.name, "the connection was lost");
    },
    async close() {
      await Promise.all([...sessions.values()].map((s) => s.close()));
      sessions.clear();
      broken.clear();
    },
  };
}

interface Electorate {
  readonly name: string;
  readonly nodes: readonly string[];
  /** Members on no node of the config count against us: their nodes cannot be locked. */
  readonly size: number;
}

/**
 * Who votes on who is the manager: recorded, desired, and both together. Two managers see the same record, whatever
 * their configs say, so their majorities of it meet.
 */
function electorates(target: Target, seen: Observation): readonly Electorate[] {
  const recorded = seen.members.flatMap((m) => m.node === undefined ? [] : [m.node]);
  const desired = target.desired.map((n) => n.name);
  const both = [...new Set([...recorded, ...desired])];
  const unknown = target.policy.removeUnfenced ? 0 : seen.members.length - recorded.length;
  return [
    { name: "nodes in the member list", nodes: recorded, size: recorded.length + unknown },
    { name: "nodes under `members:`", nodes: desired, size: desired.length },
    { name: "nodes in the member list or under `members:`", nodes: both, size: both.length + unknown },
  ].filter((e) => e.size > 0);
}
const enough = (e: Electorate, held: ReadonlySet<string>): boolean =>
  e.nodes.filter((n) => held.has(n)).length >= quorumOf(e.size, 0).needed;

const tooFew = (short: Electorate, held: ReadonlySet<string>): Refusal => ({
  rule: "S20",
  evidence: `the lock is held on ${short.nodes.filter((n) => held.has(n)).length} of the ${short.size} ` +
    `${short.name}, but ${quorumOf(short.size, 0).needed} are needed`,
  unblock: "check the network between this machine and the nodes; the next run continues",
  reason: { kind: "notLocked" },
});
const cannotLock = (node: string, why: string): Refusal => ({
  rule: "S20",
  evidence: `the lock on ${node} could not be taken: ${why}`,
  unblock:
    `check that ${node} is reachable and that its /run/quorate is writable. Quorate must lock a majority of the nodes`,
  reason: { kind: "notLocked", node },
});

/** A node that is under `members:` without being a member may be one that a recovery has given up, so it is not asked back. */
function unreached(silent: readonly string[], seen: Observation, isMajority: boolean): Refusal | undefined {
  const [first] = silent;
  if (first === undefined) return undefined;
  const refusal = cannotLock(first, seen.nodes[first]?.trouble?.detail ?? "it was not seen");
  if (!isMajority || seen.state !== "held" || silent.some((n) => memberOn(seen, n) !== undefined)) {
    return refusal;
  }
  return {
    ...refusal,
    unblock:
      `a majority of the nodes under \`members:\` must be reachable, and ${silent.join(", ")} ${
        silent.length === 1 ? "is" : "are"
      } not. ` +
      "Replace hosts that are gone for good: put new ones under `nodes:` and `members:` (`quorate edit`), and run `quorate apply`",
  };
}
