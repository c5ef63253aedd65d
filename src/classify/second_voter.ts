/**
 * Handles an interrupted join of a second voter. Where members join as voters, the new one can exit right after it was
 * added. The first then has no quorum, and the second has no data yet that would identify it as a member.
 *
 * @module
 */
import type { Verdict } from "../model/change.ts";
import type { HostNode, NodeFacts } from "../model/node.ts";
import { type Member, voters } from "../model/observation.ts";
import { plain } from "../model/refusal.ts";
import { full, heldByPerson, unfit } from "../rules/node_fit.ts";
import { hostNode, type Input } from "./input.ts";

/** Starts the second of two members that ended while it joined, or says what keeps the service from that. */
export function secondOrLost(i: Input): Verdict | undefined {
  const [first, second, ...more] = voters(i.seen).map((m) => ({ m, n: hostNode(i, m.node) }))
    .sort((a, b) => Number(isJoiner(i, a.n)) - Number(isJoiner(i, b.n)));
  const n = second?.n;
  if (first === undefined || n === undefined || more.length > 0) return undefined;
  const f = i.seen.nodes[n.name];
  if (!isJoiner(i, n) || f === undefined || !servedWith(i, first.m, f)) return undefined;
  if ((unfit(n, f) ?? heldByPerson(n, f, "stopped") ?? full(n, f)) !== undefined) return undefined;
  const change = { case: "restart", nodes: [n] } as const;
  const stop = i.judge.forbids(change, i.seen);
  return stop === undefined
    ? { kind: "change", change }
    : { kind: "quorumLost", lost: [n.name], refusal: plain(stop) };
}

/** It was to join, has never served, and does not run. */
function isJoiner({ seen }: Input, n: HostNode | undefined): boolean {
  const f = n === undefined ? undefined : seen.nodes[n.name];
  return f?.joining === true && f.data.state === "blank" && f.process === "no";
}

/** The first one runs on its own data, and the store of the joiner was made for the same cluster. */
function servedWith({ seen }: Input, first: Member, joiner: NodeFacts): boolean {
  const own = first.node === undefined ? undefined : seen.nodes[first.node];
  const id = own?.view?.identity;
  return own?.process === "yes" && own.data.state === "present" && id?.memberId === first.id &&
    typeof joiner.data.identity === "object" && joiner.data.identity.clusterId === id.clusterId;
}
