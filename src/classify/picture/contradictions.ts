/**
 * Tests the picture of a service before any advice: one table of facts that must agree. If two do not, Quorate cannot
 * know which is right, so it shows both, and derives nothing from either. No verdict changes. Pure.
 *
 * A new row must hold for every service. A plugin only supplies facts.
 *
 * @module
 */
import type { Way } from "../../model/advice/way.ts";
import type { Assessment, Warning } from "../../model/problems/assessment.ts";
import { type Contradiction, restsOnDoubt } from "../../model/problems/contradiction.ts";
import { nodesOf, type Problem } from "../../model/problems/problem.ts";
import { caseTraits, type Verdict } from "../../model/runs/change.ts";
import { afterStop } from "../advice/host_state.ts";
import { UNKNOWN_LOSS } from "../advice/loss.ts";
import { oneIdOnEachNode } from "./ids.ts";
import {
  type FactCheck,
  majorityRuns,
  type Picture,
  portsAreOwn,
  processIsMember,
  versionsMix,
} from "./rows.ts";

type About = Contradiction["reason"]["about"];

/** The rows about single nodes come first, because they may explain the others. */
const TABLE: readonly (readonly [About, FactCheck])[] = [
  ["process", processIsMember],
  ["ports", portsAreOwn],
  ["ids", oneIdOnEachNode],
  ["versions", versionsMix],
  ["majority", majorityRuns],
];

/** The rows that fail. */
export function contradictionsIn(picture: Picture, verdict?: Verdict): readonly Contradiction[] {
  const { seen } = picture;
  const checked = Object.values(seen.nodes).filter(({ reached }) => reached);
  const settled = checked.filter(({ node, fenced, joining }) =>
    fenced !== "yes" && !joining && node !== nodeToSetUp(verdict)
  );
  // Setting a node up replaces its process and its ids, but never stops another program.
  return TABLE.flatMap(([about, row]) =>
    row(picture, about === "ports" ? checked : settled).map((
      { nodes, evidence, unblock },
    ): Contradiction => ({
      rule: "node",
      evidence,
      unblock: afterStop(seen, unblock, nodes.map((node) => ({ kind: "hostSetting", node }))),
      reason: { kind: "contradiction", about, nodes },
      preconditions: [{ kind: "changedByHand", what: "contradiction" }],
    }))
  );
}

/** A mere start resolves no contradiction. */
function nodeToSetUp(verdict: Verdict | undefined): string | undefined {
  if (verdict?.kind !== "change") return undefined;
  const { change } = verdict;
  const setsUp = caseTraits(change.case).renewsData || change.case === "retire";
  return setsUp && "node" in change ? change.node?.name : undefined;
}

/** The warnings about a host, which hold whatever runs on it. */
const OF_HOST: readonly Warning["code"][] = ["disk", "certificate", "clock"];

type Findings = Pick<Assessment, "verdict" | "problems" | "causes" | "warnings" | "ways">;

/** Puts the contradictions first, and leaves out all that was concluded about their nodes. */
export function withContradictions<Found extends Findings>(picture: Picture, found: Found): Found {
  const contradictions = contradictionsIn(picture, found.verdict);
  if (contradictions.length === 0) return found;
  const doubted = contradictions.flatMap(nodesOf);
  const isDerived = (problem: Problem): boolean => restsOnDoubt(problem, contradictions);
  // Without a quorum, every way out counts the members, so it depends on all of them.
  const isCounted = picture.seen.state !== "held" || contradictions.some(isOfCluster);
  const isIndependent = (way: Way): boolean => {
    const nodes = nodesOfWay(way);
    return !isCounted && way.isOwnAdvice === true && nodes.length > 0 &&
      !nodes.some((node) => doubted.includes(node));
  };
  return {
    ...found,
    problems: [...contradictions, ...found.problems.filter((problem) => !isDerived(problem))],
    causes: [],
    warnings: found.warnings.filter((warning) => OF_HOST.includes(warning.code) || !isDerived(warning)),
    ways: [...contradictions.map(decisionOn), ...found.ways.filter(isIndependent)],
  };
}

const isOfCluster = ({ reason: { about } }: Contradiction): boolean =>
  about === "majority" || about === "versions";

const nodesOfWay = ({ node, preconditions }: Way): readonly string[] =>
  [node, ...preconditions.map((one) => "node" in one ? one.node : undefined)].filter((name) =>
    name !== undefined
  );

const decisionOn = ({ unblock, preconditions = [] }: Contradiction): Way => ({
  rung: "correct",
  isOwnAdvice: true,
  preconditions,
  remedies: [],
  loses: UNKNOWN_LOSS,
  text: unblock,
  instruction: unblock,
});
