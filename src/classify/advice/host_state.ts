/**
 * Fits any advice to the state of the hosts that it concerns. Rules, plugins and tests on a node write their advice
 * without that state. Applying a function twice changes nothing.
 *
 * An edit of a member that is empty or keeps restarting begins with the stop of its unit, because the fault may be all
 * that keeps an empty member from founding a cluster. Such a member does not serve, so the stop costs no vote.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { hasFailed, isStarting } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Precondition } from "../../model/advice/precondition.ts";
import type { Problem } from "../../model/problems/problem.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { failedLoginOf, toReach } from "../../model/advice/usual_advice.ts";
import { isUnqueried } from "../../rules/quorum/s24_unknown_quorum.ts";

/** If the host of a silent member answers, the login is the problem, and no advice about a lost host applies. */
export function withFailedLogin<Advised extends Problem>({ nodes }: Observation, problem: Advised): Advised {
  const node = problem.reason?.kind === "memberSilent" ? problem.reason.node ?? "" : "";
  const trouble = failedLoginOf(nodes[node]);
  if (trouble === undefined) return problem;
  const { evidence } = problem;
  return {
    ...problem,
    evidence: evidence.includes(trouble.detail) ? evidence : `${evidence}. ${trouble.detail}`,
    unblock: toReach(node, trouble),
    reason: { kind: "unreachable", node, trouble: trouble.code },
  };
}

/** Advice to reach a host, to stop a member or to give up data names its hosts, and needs no further stop. */
const NO_EDITS: readonly Precondition["kind"][] = ["hostUp", "serviceStopped", "foreignDataRemoved"];

/** The nodes on which the operator has to change something. */
const nodesIn = (preconditions: readonly Precondition[]): readonly string[] => [
  ...new Set(
    preconditions.flatMap((one) => "node" in one && !NO_EDITS.includes(one.kind) ? one.node ?? [] : []),
  ),
];

/** Makes advice ready to follow: with any stop that has to come first, and with the names of the service and the hosts. */
export function fitted(
  seen: Observation,
  advice: string,
  preconditions: readonly Precondition[],
): AdviceText {
  const nodes = nodesIn(preconditions);
  // A plugin's check knows no names, so its commands have placeholders.
  const filled = advice.replaceAll(
    /(`quorate \w+) SERVICE( NODE)?/g,
    (_, command, node = "") =>
      `${command} ${seen.service}${node && nodes.length === 1 ? ` ${nodes[0]}` : node}`,
  );
  const text = afterStop(seen, filled, preconditions);
  const isNamed = (node: string): boolean => new RegExp(`(?<![\\w/-])${RegExp.escape(node)}\\b`).test(text);
  return nodes.length === 0 || nodes.some(isNamed) ? text : advise({ for: nodes.join(", "), do: text });
}

const ANY_EDIT = "any edit on";

/**
 * Puts the stop of the unit before work on a member that its supervisor may start at any moment. That start would use a
 * half-finished edit, and the fault that the operator removes may be all that keeps an empty member from founding a cluster.
 */
export function afterStop(
  { nodes }: Observation,
  text: string,
  preconditions: readonly Precondition[],
): AdviceText {
  const advice = asAdvice(text);
  const toStop = Object.values(nodes).filter((facts) =>
    preconditions.some((precondition) => needsStop(facts, precondition))
  );
  if (toStop.length === 0 || advice.includes(ANY_EDIT)) return advice;
  const commands = toStop.map(({ unit }) =>
    unit.stopCommand ? `\`${unit.stopCommand}\`` : systemctl("stop", unit)
  );
  const stop = advise({
    before: `${ANY_EDIT} ${toStop.map(({ node }) => node).join(", ")}`,
    stop: "the unit",
    with: [...new Set(commands)].join(" or "),
  });
  return advise(stop, ";", advice);
}

function needsStop(facts: NodeFacts, precondition: Precondition): boolean {
  const { kind } = precondition;
  const isForAll = kind === "hostSetting" && precondition.node === undefined;
  if (!isForAll && !nodesIn([precondition]).includes(facts.node)) return false;
  const isDown = hasFailed(facts) && !isUnqueried(facts);
  if (facts.data.state === "empty" || facts.data.state === "blank") return isDown || isStarting(facts);
  // A static pod is started by the edit of its manifest.
  if (facts.unit.stopCommand !== undefined) return false;
  // A member whose start times out may only be waiting for the others.
  const keepsRestarting = isDown && facts.unit.active !== "failed" && facts.unit.result !== "timeout";
  return keepsRestarting && (kind === "hostSetting" || kind === "serviceWorks");
}
