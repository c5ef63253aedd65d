/**
 * A member that has been down for `policy.replaceAfter` is replaced by a spare. This only decides which nodes are desired.
 * The replacement is the ordinary case `replace`, with all its rules: it needs a quorum, and removes the dead member only after
 * the spare has passed its preflight (S12). A spare that fails is not chosen again in that run, and the dead member stays.
 *
 * Source: Rook waits 10 minutes and replaces one monitor at a time. Consul shrank its quorum by removals without a replacement
 * (consul#5922), and Cluster API retried without end.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { namedBy } from "../../model/runs/change_key.ts";
import type { HostNode, Notice } from "../../model/facts/node.ts";
import { hasUntrustedHostKey } from "../../model/problems/problem.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { toRebuild } from "../../model/runs/request.ts";
import { unrelatedCluster } from "../../rules/identity/s01_bootstrap.ts";
import type { Input } from "../input.ts";
import { decideSpare, type SpareDecision } from "./choice.ts";
import { isDown, withDowntime, withReplacements } from "./downtime.ts";
import { failbackVerdict, withoutFormerSpares } from "./failback.ts";
import { substituted, type Substitution, substitutionsIn } from "./substitution.ts";
import type { Target } from "../../model/facts/observation.ts";

interface WithSpares {
  /** The input with the currently desired nodes in its `target`, and the updated downtimes in its `memory`. */
  readonly input: Input;
  readonly notices: readonly Notice[];
  /** Adds a note to each refusal about a node that is down, saying whether a spare will replace it. */
  explained(verdict: Verdict): Verdict;
}

/** Puts spares in the place of the members that they replace, or are due to replace now. A prediction keeps them there. Pure. */
export function withSpares(configured: Input): WithSpares {
  const { seen, request, target: { spares = [], hasSparesPlaced } } = configured;
  // S1: only the configured members can show that a cluster without latches is this service's.
  if (spares.length === 0 || hasSparesPlaced || unrelatedCluster(configured.target, seen).length > 0) {
    return { input: configured, notices: [], explained: (verdict) => verdict };
  }
  const target: Target = { ...configured.target, hasSparesPlaced: true };
  const current = substitutionsIn(target, seen);
  if (request?.do === "failback") {
    const input = { ...configured, target, memory: withoutFormerSpares(configured) };
    return { input, notices: [], explained: (verdict) => failbackVerdict(configured, verdict, current) };
  }

  const members = substituted(target.desired, current);
  const memory = withDowntime({ ...configured, memory: withReplacements(configured, members) }, members);
  const input = { ...configured, memory, target: { ...target, desired: members } };
  // A configured member that a spare has replaced can serve as a spare itself.
  const decisions = decideSpares(input, [...spares, ...current.map(({ member }) => member)]);
  return {
    input: { ...input, target: { ...target, desired: substituted(members, dueNow(input, decisions)) } },
    notices: noticesOf(input, current, decisions),
    explained(verdict) {
      if (verdict.kind !== "refused") return verdict;
      return {
        ...verdict,
        refusals: verdict.refusals.map((refusal) => explained(refusal, decisions, spares)),
      };
    },
  };
}

/** One decision for each member that is down. No spare is chosen twice. */
function decideSpares(input: Input, candidates: readonly HostNode[]): readonly SpareDecision[] {
  const members = input.target.desired;
  const decisions: SpareDecision[] = [];
  for (const member of members.filter((node) => isDown(input, node))) {
    const free = candidates.filter((node) =>
      !members.includes(node) && decisions.every(({ spare }) => spare !== node)
    );
    decisions.push(decideSpare(input, member, free));
  }
  return decisions;
}

/** The substitution that is due now. There is at most one at a time, and none while an earlier join is unfinished. */
function dueNow({ seen, request }: Input, decisions: readonly SpareDecision[]): readonly Substitution[] {
  if (seen.members.some(({ role }) => role === "learner")) return [];
  // Do not replace a member that an operator has asked to rebuild.
  const next = decisions.find(({ isDue, node }) => isDue && node.name !== toRebuild(request));
  return next?.spare === undefined ? [] : [{ member: next.node, spare: next.spare }];
}

const noticesOf = (
  { target: { service }, seen }: Input,
  current: readonly Substitution[],
  decisions: readonly SpareDecision[],
): readonly Notice[] => [
  ...current.map(({ spare, member }): Notice => ({
    code: "spare",
    certainty: "proven",
    about: member.name,
    text: `the spare ${spare.name} stands in for ${member.name}; to switch back: quorate failback ${service}`,
  })),
  ...decisions.map(({ node, text, spare, isDue }): Notice => ({
    code: "spare",
    certainty: "proven",
    about: node.name,
    text: `${node.name} is down; ${text}${
      spare !== undefined && !isDue && seen.nodes[node.name]?.reached
        ? ", unless a repair brings it back first"
        : ""
    }`,
  })),
];

/** Adds to a refusal whether a spare will replace its node. While a spare is ready, only a host key needs an operator. */
function explained(
  refusal: Refusal,
  decisions: readonly SpareDecision[],
  spares: readonly HostNode[],
): Refusal {
  const { reason } = refusal;
  const about = reason?.kind === "triedInVain"
    ? namedBy(reason.change).subject
    : reason && "node" in reason && reason.node;
  const decision = decisions.find(({ node }) => node.name === about);
  if (decision === undefined) return refusal;
  if (decision.spare === undefined || decision.needsOperator || hasUntrustedHostKey(refusal)) {
    const isSpare = spares.includes(decision.node) &&
      refusal.remedies?.some((one) => one.do === "removeMember");
    const unblock = isSpare
      ? advise(
        refusal.unblock,
        ".",
        { note: `that edit belongs under \`spares:\`, because ${about} is a spare` },
      )
      : refusal.unblock;
    return { ...refusal, evidence: `${refusal.evidence}; ${decision.text}`, unblock };
  }
  const { remedies: _remedies, firstStep: _firstStep, ...rest } = refusal;
  return {
    ...rest,
    unblock: advise({ nothing: `the node may recover; otherwise ${decision.text}` }),
    actionable: false,
  };
}
