/**
 * Assesses the results of adopting an existing cluster: the advice in the adoption's remarks, and a cluster that cannot
 * be adopted. Pure.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Assessment } from "../../model/problems/assessment.ts";
import { isContradiction } from "../../model/problems/contradiction.ts";
import { withCaution } from "../../model/advice/manual_work.ts";
import { conditionOf, mayRunElsewhere } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import {
  type AdvisedProblem,
  type Cause,
  type FailedTest,
  nodesOf,
  type Problem,
  withUnblock,
} from "../../model/problems/problem.ts";
import { distinct } from "../../model/problems/refusal.ts";
import type { SetupObstacle, SetupProblem } from "../../playbook/contract/adopt.ts";
import { afterStop } from "../advice/host_state.ts";
import { toWork } from "../advice/own_errors.ts";
import { assess, assessAdvice, knownCauses } from "./assess.ts";
import type { Input } from "../input.ts";

/** Returns the remark after the rules have judged the restart that it advises. */
export function assessRemark<Remark extends SetupProblem>(input: Input, remark: Remark): Remark {
  if (remark.effect === undefined) {
    const nodes = remark.host === undefined ? nodesOf(remark) : [remark.host];
    return withUnblock(remark, afterStop(input.seen, remark.unblock, toWork(nodes)));
  }
  // Ignore two objections of the plugin: the limitation that this very restart removes, and a missing name, which the
  // first `apply` assigns.
  const supported = ["unnamed", ...remark.reason?.kind === "unsupported" ? [remark.reason.what] : []];
  const { nodes = [] } = remark;
  const areNodesKnown = nodes.length > 0 && nodes.every((node) => node in input.seen.nodes);
  const effect = { ...areNodesKnown && { nodes }, ...remark.effect };
  return assessAdvice({ ...input, assumed: { supported } }, { ...remark, effect });
}

/** A cluster for which no config can be written. No `quorate` command can repair it, so its assessment has no `ways`. */
export interface Unmanaged extends Pick<Assessment, "availability" | "problems" | "causes"> {
  /** The problem whose advice is the next action. */
  readonly next: AdvisedProblem | undefined;
  /** The obstacles to the adoption that are less urgent. */
  readonly later: readonly SetupProblem[];
}

/**
 * Assesses a cluster that cannot be adopted. Members that are down rank before the obstacles to the adoption.
 *
 * @param input Has a provisional config. Its paths may be wrong, so nothing is concluded about data.
 * @param missed The nodes whose running members the check has not found.
 * @param unmet The requirements that have failed their tests.
 */
export function assessUnmanaged(
  obstacles: readonly SetupObstacle[],
  input?: Input,
  missed: readonly string[] = [],
  unmet: readonly FailedTest[] = [],
): Unmanaged {
  const isComplete = input !== undefined && missed.length === 0;
  const { availability = "unknown", problems = [] } = isComplete ? assess(input) : {};
  const contradictions = distinct([...obstacles, ...problems].filter(isContradiction));
  const doubted = contradictions.flatMap(nodesOf);
  const down = input === undefined ? [] : membersDown(input.seen, [...missed, ...doubted]);
  const [decision] = contradictions.map((one) => ({
    ...one,
    remedies: [{ do: "again", args: [] }] as const,
  }));
  // The other obstacles were read from the same facts, so they wait for the next search.
  if (decision !== undefined) {
    return { availability, problems: [...contradictions, ...down], next: decision, later: [] };
  }
  const judged = obstacles.map((obstacle) =>
    isComplete ? assessRemark(input, obstacle) : withCaution(obstacle)
  );
  const urgent = judged.find(({ comesFirst }) => comesFirst) ?? (down.length === 0 ? judged[0] : undefined);
  const causes = input === undefined || down.length === 0 ? [] : causesOf(input, down, unmet);
  const next = urgent ?? causes.find(({ unblock }) => unblock !== undefined) ?? down[0];
  return {
    availability,
    ...causes.length > 0 && { causes },
    problems: urgent === undefined ? down : [...down, urgent],
    next: next && input ? withStop(input.seen, next, down) : next,
    later: judged.filter((obstacle) => obstacle !== urgent),
  };
}

function withStop(seen: Observation, next: AdvisedProblem, down: readonly Problem[]): AdvisedProblem {
  const toEdit = toWork(down.flatMap(nodesOf));
  return next.unblock === undefined ? next : { ...next, unblock: afterStop(seen, next.unblock, toEdit) };
}

const causesOf = (
  input: Input,
  down: readonly Problem[],
  unmet: readonly FailedTest[],
): readonly Cause[] =>
  [...knownCauses(input, down).causes ?? [], ...unmet].map((cause) => assessAdvice(input, cause));

const STATES = {
  failed: "has failed",
  stopped: "is not running",
  out: "runs but does not serve",
  silent: "does not answer",
} as const;

function membersDown(seen: Observation, missed: readonly string[]): readonly AdvisedProblem[] {
  const checked = Object.values(seen.nodes).filter(({ node }) => !missed.includes(node));
  return Object.entries(STATES).flatMap(([state, text]): readonly AdvisedProblem[] => {
    const nodes = checked.filter((facts) => stateOf(seen, facts) === state).map(({ node }) => node);
    if (nodes[0] === undefined) return [];
    const evidence = `the service ${text} on ${nodes.join(", ")}`;
    return [{
      nodes,
      certainty: "proven",
      evidence,
      unblock: advise({ findCause: nodes[0] }, "and", { fix: "it" }),
    }];
  });
}

function stateOf(seen: Observation, facts: NodeFacts): keyof typeof STATES | undefined {
  const isUnhealthy = memberOn(seen, facts.node)?.health === "unhealthy";
  const condition = conditionOf(facts);
  if (condition === "unreachable") return isUnhealthy ? "silent" : undefined;
  if (facts.view?.local === "yes" || mayRunElsewhere(facts)) return undefined;
  if (condition === "failed" || condition === "stopped") return condition;
  return seen.state === "lost" || isUnhealthy ? "out" : undefined;
}
