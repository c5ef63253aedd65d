/**
 * Recognizes a config from before a member was replaced, as on an earlier image of the management node. It changes only
 * advice.
 *
 * Each refusal is then right, but following its advice would remove the healthy successor. Two facts together show the
 * cause: a healthy voter that this manager has never listed, and a listed host that the latches record as removed. A
 * deliberate edit can look the same. But listing the present voters changes no member, so that advice is harmless if it
 * is wrong.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { endpointIn } from "../../model/network/endpoint.ts";
import { type Member, memberOn, voters } from "../../model/facts/observation.ts";
import { nodesOf, type Problem } from "../../model/problems/problem.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { departedEntries } from "../../model/quorum/roster.ts";
import { type Input, isDesired } from "../input.ts";
import { isHostOf } from "../membership/replaced_line.ts";

/** The nodes of the config that have left the cluster, and the voters that have replaced them. */
export interface ReplacedMembers {
  readonly removed: readonly string[];
  readonly present: readonly Member[];
}

type Outdated = Problem & Required<Pick<Problem, "nodes">> & {
  readonly unblock: AdviceText;
  readonly members: readonly string[];
};

/** Undefined unless both signs of an outdated config are there. */
export function replacementSinceConfig(input: Input): ReplacedMembers | undefined {
  const { target, seen, judge: { claims } } = input;
  const { recordedMembers } = target;
  if (seen.state !== "held" || seen.conflicts.length > 0 || !claims || !recordedMembers) return undefined;
  const unknown = voters(seen).filter(({ id, node, health }) =>
    health === "healthy" && !isDesired(input, node) && !recordedMembers.includes(id)
  );
  const nodes = target.desired.filter((node) =>
    memberOn(seen, node.name) === undefined &&
    departedEntries(seen).some((entry) => isHostOf({ target, seen, service: { claims } }, entry, node))
  ).map(({ name }) => name);
  return unknown.length === 0 || nodes.length === 0 ? undefined : { removed: nodes, present: unknown };
}

/** The advice is the config that matches the cluster. */
export function outdatedConfig(input: Input): Outdated | undefined {
  const replacement = replacementSinceConfig(input);
  if (replacement === undefined) return undefined;
  const { removed, present } = namesIn(replacement);
  return {
    nodes: replacement.removed,
    members: replacement.present.map(({ id }) => id),
    certainty: "probable",
    evidence: `the config lists ${removed}, which has left the cluster, and the healthy voter ${present} ` +
      "was in no config that this management node has applied",
    unblock: configUpdateText(replacement),
    preconditions: [{ kind: "configured", key: "members" }],
    loses: null,
  };
}

export function configUpdateText(replacement: ReplacedMembers): AdviceText {
  const { removed, present } = namesIn(replacement);
  return advise(
    { use: "the current config" },
    "alternatively",
    { listHost: present },
    "and",
    { replaceMember: [removed, "it"] },
    { if: `${removed} is meant to return`, check: "that both are under `nodes:`" },
    ":",
    { note: `no healthy voter leaves before ${removed} has joined` },
    { if: `${removed} is not meant to return`, unset: [removed, "`nodes:` too"] },
  );
}

const namesIn = ({ removed, present }: ReplacedMembers): Record<keyof ReplacedMembers, string> => ({
  removed: removed.join(", "),
  present: present.map(hostText).join(", "),
});

const hostText = ({ name, peerUrls: [url = ""] }: Member): string =>
  `${name} (${endpointIn(url)?.host ?? url})`;

/** Gives the refusals that an outdated config causes its advice, because their own would remove the healthy voter. */
export function withOutdatedConfig(input: Input, verdict: Verdict): Verdict {
  const outdated = verdict.kind === "refused" ? outdatedConfig(input) : undefined;
  if (verdict.kind !== "refused" || outdated === undefined) return verdict;
  const isCaused = (refusal: Refusal): boolean =>
    refusal.reason?.kind === "cannotFence"
      ? outdated.members.includes(refusal.reason.member)
      : nodesOf(refusal).some((node) => outdated.nodes.includes(node));
  const caused = verdict.refusals.filter(isCaused).map((refusal, index): Refusal => {
    const { remedies: _remedies, firstStep: _firstStep, effect: _effect, ...rest } = refusal;
    return {
      ...rest,
      evidence: index === 0 ? `${outdated.evidence}; ${refusal.evidence}` : refusal.evidence,
      unblock: outdated.unblock,
      preconditions: [{ kind: "configured", key: "members" }],
      loses: null,
    };
  });
  return { ...verdict, refusals: [...caused, ...verdict.refusals.filter((refusal) => !isCaused(refusal))] };
}
