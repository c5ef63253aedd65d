/**
 * Judges advice for manual work. Its declared effect is checked by the same rules as `quorate restart`.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { advise, adviseAll } from "../../model/advice/advise.ts";
import { type ManualEffect, oneAtATime } from "../../model/advice/manual_work.ts";
import { type Member, memberOn, takesPart, voters } from "../../model/facts/observation.ts";
import { type Problem, withUnblock } from "../../model/problems/problem.ts";
import { distinct, isRefusal, keyOf, preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import { during } from "../../playbook/projection.ts";
import { hostNode, type Input, isDesired } from "../input.ts";
import { nodeObjection, objectionsTo, policyObjections } from "../objections.ts";
import { requestedTask, shutdownBeside } from "../upkeep/requests.ts";
import { fitted, withFailedLogin } from "./host_state.ts";

/** Rewrites the problem's advice so that it is safe, and fits the state of its hosts. Calling it twice changes nothing. */
export function judgeAdvice<Advised extends Problem>(input: Input, unjudged: Advised): Advised {
  const problem = judgeEffect(input, withFailedLogin(input.seen, unjudged));
  if (problem.unblock === undefined) return problem;
  const preconditions = isRefusal(problem) ? preconditionsOf(problem) : problem.preconditions ?? [];
  const fit = (advice: string): AdviceText => fitted(input.seen, advice, preconditions);
  return withUnblock(problem, fit(problem.unblock), problem.firstStep && fit(problem.firstStep));
}

/** Advice that stops a member either uses Quorate's own commands for that, or says what must be fixed first. */
function judgeEffect<Advised extends Problem>(input: Input, problem: Advised): Advised {
  const declared = effectOf(problem);
  if (declared === undefined || declared.isPermitted !== undefined) return problem;
  const { state, conflicts } = input.seen;
  // S19 asks for the stop of a whole cluster on purpose.
  if (state === "lost" || state === "never-formed" || (isRefusal(problem) && problem.rule === "S19")) {
    return problem;
  }
  if (state === "unknown" || conflicts.length > 0) {
    // While the cluster's state is in doubt, keep advice to stop a process. Stopping a foreign process may be the only
    // fix, and that advice states its own conditions.
    if (problem.effect === undefined && declared.does === "stops") return problem;
    const hasCondition = problem.unblock?.includes(oneAtATime());
    const caution = advise(
      { note: "Quorate cannot count the quorum" },
      "so",
      hasCondition ? { check: "the others yourself" } : { workOn: oneAtATime() },
    );
    return withSentence({ ...problem, effect: { ...declared, isPermitted: false } }, caution);
  }
  const nodes = votersAtStake(input, declared);
  if (nodes.length === 0) return problem;

  let { seen } = input;
  const raised = nodes.flatMap((node) => {
    const objections = objectionsToStop({ ...input, seen }, node);
    // Stops accumulate, so judge the next stop with this member down. A restarted member returns before the next one
    // stops.
    if (declared.does === "stops") seen = during(seen, { does: "pauses", node });
    return objections.map((objection) => ({ node, objection }));
  });
  const forbidding = raised.filter(({ objection }) => !isOwnLimit(problem, objection));
  const [first] = forbidding;
  const effect = { ...declared, isPermitted: first === undefined };
  const verb = effect.does === "stops" ? "stop" : "restart";
  if (first === undefined) {
    const isByHand = effect.byHand || raised.length > 0 || !nodes.every((node) => canMaintain(input, node));
    const how = isByHand
      ? `by hand, ${oneAtATime("quorate status")}`
      : `with ${commandsFor(input, effect, nodes)}`;
    return withSentence({ ...problem, effect }, advise({ interrupt: [verb, how] }));
  }

  const { objection } = first;
  const remedies = problem.remedies?.filter((remedy) => remedy.do !== "unit" && remedy.do !== "run");
  const forbidden = { ...problem, effect, ...remedies && { remedies } };
  const isTooSmall = objection.reason?.kind === "restartStopsAll";
  const why = isTooSmall ? "a cluster of fewer than 3 voters does not serve meanwhile" : objection.evidence;
  // A cure never waits for its own result. If it costs only a pause, the advice stays whole, and names that cost.
  const costsOnlyPause = forbidding.every((one) => isLasting(input, problem, one.objection));
  if (costsOnlyPause) {
    return withSentence(
      forbidden,
      advise({ for: `that ${verb}`, choose: `a time when clients can wait: ${why} (${objection.rule})` }),
    );
  }

  const names = [...new Set(forbidding.map((one) => one.node))].join(" or ");
  const ban = advise({
    doNot: [verb, `${names} now, although the fix needs that: ${why} (${objection.rule})`],
  });
  const before = effect.otherwise ?? whatComesFirst(input, problem, objection);
  const firstStep = before === undefined
    ? advise(ban, "first", { findCause: first.node })
    : advise(before, "but", ban);
  const laterWork = before !== undefined && effect.otherwise === undefined && adviceIn(problem);
  return withUnblock(forbidden, advise(firstStep, "onlyAfterwards", laterWork), firstStep);
}

/** A warning has plain text, which never appears under `Next`. The types of all other problems demand advice. */
const adviceIn = ({ unblock = "" }: Problem): AdviceText => asAdvice(unblock);

function withSentence<Advised extends Problem>(problem: Advised, sentence: AdviceText): Advised {
  const added = advise(".", sentence);
  const after = (advice: AdviceText): AdviceText =>
    adviseAll(advice === "" ? [added] : [advice, added], ". ");
  return withUnblock(problem, after(adviceIn(problem)), problem.firstStep && after(problem.firstStep));
}

/** The declared effect, or else the one that follows from the remedies and the preconditions. */
function effectOf(problem: Problem): ManualEffect | undefined {
  if (problem.effect !== undefined) return problem.effect;
  const units = problem.remedies?.filter((remedy) => remedy.do === "unit") ?? [];
  const interrupted = units.filter(({ verb }) => verb === "stop" || verb === "restart");
  if (interrupted.length > 0) {
    const does = interrupted.some(({ verb }) => verb === "stop") ? "stops" : "restarts";
    return { does, nodes: interrupted.map(({ node }) => node) };
  }
  const nodes = (isRefusal(problem) ? preconditionsOf(problem) : []).flatMap((one) =>
    one.kind === "serviceStopped" || one.kind === "foreignDataRemoved" ? one.node : []
  );
  return nodes.length === 0 ? undefined : { does: "stops", nodes };
}

/** The nodes whose possibly working voter this effect would stop. The leader comes last (S11). */
const votersAtStake = ({ seen }: Input, { nodes }: ManualEffect): readonly string[] =>
  voters(seen).filter((member) =>
    takesPart(member) || member.health === "unknown" || mayCarryQuorum(seen, member.node)
  )
    .toSorted((one, other) => Number(one.leader) - Number(other.leader))
    .flatMap(({ node }) => node ?? []).filter((node) => nodes?.includes(node) ?? true);

/**
 * Whether the quorum may depend on this unhealthy member. If the cluster serves with too few healthy voters, some
 * running member that counts as unhealthy must be voting.
 */
export const mayCarryQuorum = ({ state, quorum, nodes }: Input["seen"], node = ""): boolean =>
  state === "held" && quorum.healthy < quorum.needed && nodes[node]?.process === "yes";

function objectionsToStop(input: Input, name: string): readonly Refusal[] {
  const member = memberOn(input.seen, name);
  const node = hostNode(input, name);
  if (member === undefined || node === undefined) return [];
  // Ignore `readOnly` and `allow`, because they limit only what Quorate does, not manual work.
  const { readOnly: _readOnly, allow: _allow, ...policy } = input.target.policy;
  const byHand = { ...input, target: { ...input.target, policy } };
  const restart = requestedTask("restart", member, node, "advised", { do: "restart" });
  return distinct([
    ...objectionsTo(byHand, restart),
    shutdownBeside(input, name),
    ...policyObjections(byHand, restart),
  ]);
}

/**
 * Whether the objection is this very problem. It keeps Quorate from stopping the member, but is no reason against a
 * manual stop.
 */
function isOwnLimit(problem: Problem, objection: Refusal): boolean {
  // If both limitations can only be removed by a manual restart, neither may block the other, or they would wait for
  // each other forever.
  if (problem.effect?.byHand && objection.effect?.byHand) return true;
  return objection.reason?.kind === "unsupported" && isRefusal(problem) &&
    keyOf(problem) === keyOf(objection);
}

/** Whether Quorate's commands can stop this member, and start it again. A later `apply` would not start one that is leaving. */
const canMaintain = (input: Input, name: string): boolean =>
  input.target.policy.readOnly === undefined && isDesired(input, name) &&
  nodeObjection({ name }, input.seen.nodes[name], "start") === undefined;

function commandsFor({ target, seen }: Input, effect: ManualEffect, nodes: readonly string[]): string {
  // `quorate restart` refuses unless all members are healthy.
  const areHealthy = seen.members.every(({ role, health }) => role === "observer" || health === "healthy");
  if (effect.does === "restarts" && effect.nodes === undefined && areHealthy) {
    return `\`quorate restart ${target.service}\``;
  }
  const work = effect.does === "restarts" ? " -- true" : "";
  return nodes.map((node) => `\`quorate maintain ${node}${work}\``).join(", then ");
}

/**
 * Whether the objection protects only availability (S6), and may last until this very problem is fixed: the cluster is
 * too small, the problem keeps the missing voter out, or Quorate cannot replace that voter's lost host before the fix.
 */
function isLasting({ seen }: Input, problem: Problem, { rule, reason }: Refusal): boolean {
  if (reason?.kind === "restartStopsAll") return true;
  const down = voters(seen).filter(({ health }) => health !== "healthy");
  const isKeptOut = ({ health, node = "" }: Member): boolean =>
    waitsForOthers(problem, node) ||
    (problem.effect?.byHand === true && health === "unhealthy" && !seen.nodes[node]?.reached);
  return rule === "S6" && down.length > 0 && down.every(isKeptOut);
}

/** The advice that clears the objection. Undefined if that would also need a forbidden stop, or this very fix. */
function whatComesFirst(input: Input, problem: Problem, objection: Refusal): AdviceText | undefined {
  const effect = effectOf(objection);
  if (effect !== undefined) {
    const isForbidden = votersAtStake(input, effect).some((node) => objectionsToStop(input, node).length > 0);
    return isForbidden ? effect.otherwise : judgeAdvice(input, objection).unblock;
  }
  const toRepair = preconditionsOf(objection).flatMap((one) =>
    one.kind === "serviceWorks" ? one.node ?? [] : []
  );
  if (toRepair.length === 0) return objection.unblock;
  const cutOff = problem.preconditions?.flatMap((one) => one.kind === "portOpen" ? one.from : []) ?? [];
  // A healthy member would be down only as a result of following this same advice.
  const others = toRepair.filter((node) =>
    memberOn(input.seen, node)?.health !== "healthy" && !waitsForOthers(problem, node) &&
    !cutOff.includes(node) &&
    !mayCarryQuorum(input.seen, node)
  );
  return others.length === 0 ? undefined : advise("first", { repair: others.join(", ") });
}

/** Whether the problem is a limitation that keeps this node from joining, and whose fix interrupts only other members. */
function waitsForOthers(problem: Problem, node: string): boolean {
  if (!isRefusal(problem) || problem.reason?.kind !== "unsupported") return false;
  return problem.reason.node === node && problem.effect?.nodes?.includes(node) === false;
}
