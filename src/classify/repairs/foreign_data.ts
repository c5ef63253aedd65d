/**
 * `rebuild` for a node with another cluster's data (`src/rules/data/s15_foreign_data.ts`). Once an operator has confirmed it,
 * the node is treated like a joiner that has started a cluster of its own: it is fenced, and its data is kept for good. It
 * then joins like any empty node.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { decide } from "../../model/advice/decision.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { LEAVE_SERVICE } from "../../model/advice/usual_advice.ts";
import { foreignDataOn, foreignDataText } from "../../model/facts/foreign_data.ts";
import type { ForeignData } from "../../model/facts/observation.ts";
import { isSplit, nodesOf } from "../../model/problems/problem.ts";
import { eachOf, keyOf, type Refusal } from "../../model/problems/refusal.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { toRebuild } from "../../model/runs/request.ts";
import { keepsRememberedData } from "../../rules/data/s15_foreign_data.ts";
import { choose } from "../choose.ts";
import { imagine } from "../imagine.ts";
import { due, hostNode, type Input, isDesired } from "../input.ts";
import { nodeObjection, objectionsToRunning } from "../objections.ts";

/** Whether `quorate rebuild` would offer to set another cluster's data on this node aside. */
export function rebuildsForeignData(input: Input, node: string): boolean {
  const found = foreignDataOn(input.seen, node);
  return found !== undefined && objectionsToRebuild(input, found).length === 0;
}

function objectionsToRebuild(input: Input, found: ForeignData): readonly Refusal[] {
  const node = hostNode(input, found.node);
  if (node === undefined || !isDesired(input, node.name)) return [notDesired(found)];
  const objection = found.objection ?? keepsRememberedData(input, found) ??
    nodeObjection(node, found.facts, "start");
  if (objection !== undefined) return eachOf(objection);
  const request = { do: "rebuild", node: node.name } as const;
  const confirmed = imagine({ ...input, seen: { ...input.seen, ...found.without }, request });
  return objectionsToRunning(confirmed, { case: "retire", node, impostor: true });
}

const notDesired = (found: ForeignData): Refusal => ({
  rule: "S15",
  evidence: `${foreignDataText(found)}, and is not under \`members:\`, so it would not join`,
  unblock: advise({ addMember: found.node }, "or", LEAVE_SERVICE),
  reason: { kind: "notDesired", node: found.node },
});

/** The verdict for `quorate rebuild`, while its node has another cluster's data. No other change comes before it. */
export function foreignRebuild(input: Input): Verdict | undefined {
  const found = foreignDataOn(input.seen, toRebuild(input.request));
  const facts = input.seen.nodes[found?.node ?? ""];
  const node = hostNode(input, found?.node);
  // A plan has already predicted that the data is gone.
  if (found === undefined || node === undefined || facts?.data.state === "empty") return undefined;
  const refusals = objectionsToRebuild(input, found);
  if (refusals.length > 0) return { kind: "refused", refusals };
  if (facts?.impostor === "joiner") return choose(input, [due({ case: "retire", node, impostor: true })]);

  const hasChanged = input.request?.do === "rebuild" && input.request.givenUp !== undefined;
  const why = hasChanged
    ? "Its process or its data has changed since the confirmation"
    : "`rebuild` sets such data aside only after a confirmation at a terminal, which `--yes` does not replace";
  const refusal = offer(input, found);
  return { kind: "refused", refusals: [{ ...refusal, evidence: `${refusal.evidence}. ${why}` }] };
}

const offer = (input: Input, found: ForeignData): Refusal => ({
  rule: "S15",
  evidence: foreignDataText(found),
  reason: { kind: "holdsData", node: found.node, cluster: found.clusterId },
  ...rebuildAdvice(input, found),
});

function rebuildAdvice({ target: { service } }: Input, { node, neverJoined }: ForeignData) {
  const decision = decide(
    advise({ findOut: `whether anybody needs the data on ${node}` }),
    neverJoined
      ? `no acknowledged write: the data has never been in a quorum, and is kept on ${node}`
      : `the writes of the cluster on ${node}, whose data is kept there`,
    [
      "nobody does",
      advise({ run: `quorate rebuild ${service} ${node}`, which: "shows it, and asks at a terminal" }),
    ],
    ["another service does", LEAVE_SERVICE],
  );
  // The command makes the stop itself, and the rules have permitted it.
  const effect = { does: "stops", nodes: [node], isPermitted: true } as const;
  return { ...decision, effect, remedies: [quorate("rebuild", service, node)] as const };
}

/** Where `rebuild` works, one refusal that names it takes the place of all that this node's data has caused. */
export function withRebuildAdvice(input: Input, verdict: Verdict): Verdict {
  if (verdict.kind !== "refused" && verdict.kind !== "wait") return verdict;
  const { foreignData = [], conflicts } = input.seen;
  const found = foreignData.find(({ node }) => rebuildsForeignData(input, node));
  if (found === undefined || toRebuild(input.request) === found.node) return verdict;
  const isConflict = (refusal: Refusal): boolean => conflicts.map(keyOf).includes(keyOf(refusal));
  const others = verdict.refusals.filter((one) => !isConflict(one) && nodesOf(one).join() !== found.node);
  if (others.length === verdict.refusals.length) return verdict;
  // Alerts and the headline depend on the reason of a conflict.
  const conflict = conflicts.find(isSplit) ?? conflicts.find(({ rule }) => rule === "S3");
  const refusal = conflict === undefined
    ? offer(input, found)
    : { ...conflict, ...rebuildAdvice(input, found) };
  return { ...verdict, refusals: [refusal, ...others] };
}
