/**
 * Decides which advice is put ahead of the ways out that follow from the verdict. No later code changes which way is
 * first.
 *
 * @module
 */
import { ONLY_ON_OWN_DATA } from "../model/manual_work.ts";
import { nodesOf, type Problem } from "../model/problem.ts";
import { needsOperator, type Refusal } from "../model/refusal.ts";
import type { Way } from "../model/way.ts";
import type { Input } from "./input.ts";
import type { Copies } from "./way_out/copies.ts";
import { UNKNOWN_LOSS } from "./way_out/loss.ts";
import { noSafeAction } from "./way_out/manual_advice.ts";
import { failedAmong, toWork } from "./way_out/own_errors.ts";
import { wayOut } from "./way_out/way_out.ts";

/** What a command knows beyond the node checks. */
export interface Background extends Copies {
  /** True if the members are known only from one host's settings, so others may exist. */
  readonly areMembersGuessed?: boolean;
  /** Refusals that may have caused the outage, such as a refused renewal of a certificate. */
  readonly causes?: readonly Refusal[];
}

const SEARCH_FIRST =
  "look for the other members first: they may still serve, and a new cluster would then be a second one. " +
  "If no other host is left, continue with the config that init writes. " +
  "Otherwise give one --from for each reachable host that may be a member";

const WIDER_SEARCH: Way = {
  rung: "correct",
  text: SEARCH_FIRST,
  instruction: SEARCH_FIRST,
  preconditions: [{ kind: "configured", key: "members" }],
  remedies: [],
  loses: null,
  widensSearch: true,
};

/**
 * The advice for a cluster in which no member has ever been in a quorum. There is nothing to recover, so the failed
 * starts have to be fixed.
 */
function failedFirstStart({ seen, memory }: Input): readonly Way[] {
  if (seen.state !== "lost" || memory.clusterId !== undefined) return [];
  const hasNoHistory = Object.values(seen.nodes).every(({ latch, data, view }) =>
    latch === "none" && (data.state === "blank" || view?.neverJoined)
  );
  const failed = failedAmong(seen, Object.keys(seen.nodes));
  if (!hasNoHistory || failed.length === 0) return [];
  const fix = `fix what made ${failed.join(", ")} fail (see \`quorate explain ${
    failed[0]
  }\`), and start the service there`;
  const text = `${fix}. ${ONLY_ON_OWN_DATA}`;
  return [{
    rung: "start",
    text,
    instruction: text,
    preconditions: toWork(failed),
    remedies: [],
    loses: UNKNOWN_LOSS,
  }];
}

export function withFirstWay(
  input: Input,
  problems: readonly Problem[],
  found: readonly Way[],
  { areMembersGuessed, causes = [] }: Background,
): readonly Way[] {
  const ways = [
    ...wayOut(input, { kind: "refused", refusals: causes }).ways,
    ...failedFirstStart(input),
    ...found,
  ];
  // The rules know only the hosts in the config, so they may permit a new cluster while other hosts serve. If the
  // members are guessed, advise a wider search.
  const [first, ...others] = ways;
  if (first !== undefined) {
    return areMembersGuessed && first.loses !== null ? [...withSearch(input, first), ...others] : ways;
  }
  const problem = problems.find(needsOperator);
  if (problem === undefined) return [];
  const text = noSafeAction(nodesOf(problem)[0] ?? input.target.desired[0]?.name ?? "NODE");
  return [{ rung: "correct", text, instruction: text, preconditions: [], remedies: [], loses: UNKNOWN_LOSS }];
}

/**
 * Adds the advice to search for further hosts. Advice to fix a member's error stays first, but gets a caution, because
 * a start on empty data could create a second cluster.
 */
function withSearch({ seen }: Input, way: Way): readonly Way[] {
  const toFix = way.preconditions.flatMap((condition) =>
    condition.kind === "serviceWorks" ? condition.node ?? [] : []
  );
  const fixesError = (way.rung === "start" || way.rung === "correct") && failedAmong(seen, toFix).length > 0;
  if (!fixesError) return [WIDER_SEARCH, way];
  return [unlessOthersServe(way), WIDER_SEARCH];
}

export function unlessOthersServe(way: Way): Way {
  const caution = "if no other host serves this cluster,";
  return { ...way, text: `${caution} ${way.text}`, instruction: `${caution} ${way.instruction ?? way.text}` };
}
