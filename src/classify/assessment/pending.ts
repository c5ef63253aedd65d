/**
 * Describes the problem that a pending change solves. No rule objects to that change, so no refusal describes the problem.
 *
 * @module
 */
import { type Change, type Changes, stoppedIn } from "../../model/runs/change.ts";
import { conditionOf, isDown, loggedDamageText } from "../../model/facts/member_process.ts";
import { memberText } from "../../model/facts/observation.ts";
import { originalOf } from "../../rules/data/s15_clone.ts";
import type { Problem } from "../../model/problems/problem.ts";
import { cannotRun } from "../../rules/recovery/s19_member_can_start.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import { type Input, isDesired } from "../input.ts";
import { ownErrorOf } from "../advice/own_errors.ts";

/** Whether the change is upkeep, which is due although nothing is wrong. */
export function isRoutine(change: Change): boolean {
  if (change.case === "task" && change.requested?.do === "approval") return true;
  if (change.case === "task") return change.cures === undefined && change.requested === undefined;
  return change.case === "prune" || (change.case === "repairConfig" && change.latchOnly);
}

export function problemBehind(input: Input, change: Change): Problem {
  const problem = { nodes: affectedNodes(change), evidence: evidenceFor(input, change) };
  return change.case === "rebuild" && !change.requested && change.why === undefined
    ? { ...problem, certainty: "probable" }
    : { ...problem, certainty: "proven" };
}

function affectedNodes(change: Change): readonly string[] {
  if (change.case === "restart") return stoppedIn(change);
  if (change.case === "bootstrap" || change.case === "quorumLost") return [];
  const node = change.case === "replace" ? change.oldNode : change.node;
  return node === undefined ? [] : [node.name];
}

function evidenceFor(input: Input, change: Change): string {
  const [node = ""] = affectedNodes(change);
  switch (change.case) {
    case "bootstrap":
      if (Object.values(input.seen.nodes).some(({ intent }) => typeof intent === "object")) {
        return "the bootstrap of the cluster is unfinished";
      }
      return "the cluster has not been created yet";
    case "restart":
      return stoppedMembers(input, change);
    case "add":
      if (input.seen.members.some((member) => member.node === node && member.role === "voter")) {
        return `${node} has a vote, but has not finished its join`;
      }
      return `${node} is not a voter yet`;
    case "remove":
      if (change.why !== undefined) return `${memberText(change.member)} has to join again: ${change.why}`;
      if (isDesired(input, node)) return `${node} has to join again`;
      return `${memberText(change.member)} is a ${
        change.member.role === "learner" ? "learner" : "member"
      }, but is not listed under \`members:\``;
    case "replace":
      if (change.dead) return `${memberText(change.member)} is down`;
      return `the config lists ${change.node.name} in place of ${memberText(change.member)}`;
    case "retire":
      if (change.impostor) return `${node} has started a cluster of its own`;
      if (change.staleId === "pristine") return `${node} is down: it has only the package's default instance`;
      if (originalOf(input.seen, change.node.name)) {
        return `${node} is a clone, with a copy of another member's data`;
      }
      return `${node} still has the data or the unit of a former member`;
    case "repairCrashed":
      if (ownErrorOf(input.seen.nodes[node]) !== undefined) return `${node} is down: the service has failed`;
      if (!isDown(conditionOf(input.seen.nodes[node]))) {
        return `${node} is running but does not serve requests`;
      }
      return `${node} is down: the service is stopped`;
    case "repairWiped":
      if (input.seen.nodes[node]?.data.isOnNewDisk) {
        return `${node} is down: it has lost its data, and its newly formatted disk is accepted as the replacement`;
      }
      return `${node} is down: it has lost its data`;
    case "rebuild":
      if (change.why !== undefined) return `${node} is down: ${change.why}`;
      if (change.requested) return `a rebuild of ${node} was requested`;
      return `${node} is down, with signs of damaged data`;
    case "repairConfig":
      if (change.latchOnly) return `the identity of ${node} is not recorded yet`;
      if (change.why !== undefined) return `${node} needs another setting: ${change.why}`;
      if (change.peerUrl !== undefined) return `the peer URL of ${node} differs from the config`;
      return `the settings of ${node} differ from the config`;
    case "upgrade":
    case "downgrade":
      return `${node} runs ${change.from}, and the config asks for ${input.target.version ?? change.to}`;
    case "prune":
      return `${node} keeps more old data than policy.backup.keep allows`;
    case "task":
      return `${change.task} is due on ${node}: ${change.why}`;
    case "recover":
    case "restore":
    case "quorumLost":
      return "the quorum is lost";
  }
}

/** Lists the members that the restart starts, and then why it cannot start the others. */
function stoppedMembers({ seen, target }: Input, restart: Changes["restart"]): string {
  const started = stoppedIn(restart);
  const stateOf = (node: string): string => {
    if (ownErrorOf(seen.nodes[node]) !== undefined) return "the service has failed";
    return conditionOf(seen.nodes[node]) === "running"
      ? "the service needs a restart"
      : "the service is stopped";
  };
  const others = target.desired.filter(({ name }) => !started.includes(name));
  return [
    ...[...Map.groupBy(started, stateOf)].map(([state, nodes]) => `${state} on ${nodes.join(", ")}`),
    ...[loggedDamageText(started.flatMap((node) => seen.nodes[node] ?? [])) ?? []].flat(),
    ...Object.values(seen.nodes).filter(isFrozen).map(({ node }) => `the process on ${node} is frozen`),
    ...others.flatMap((node) => cannotRun(seen, node) ?? []),
  ].join("; ");
}
