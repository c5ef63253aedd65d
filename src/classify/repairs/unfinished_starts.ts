/**
 * Finds members that serve now, but may not keep serving: their start has not finished, or they still run with
 * temporary settings that Quorate gave them for one start. Until that is resolved, the cluster does not match the
 * config.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { isStarting } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { type Finding, type Input, isDesired, wait } from "../input.ts";

/**
 * Finds the healthy voters with an unfinished start. `findRepairs` handles members that do not serve, and
 * `findUnfinishedJoins` handles learners.
 */
export function findUnfinishedStarts(input: Input): readonly Finding[] {
  return input.seen.members.flatMap(({ node = "", role, health, maintenance }): readonly Finding[] => {
    const facts = input.seen.nodes[node];
    const isServingVoter = role === "voter" && health === "healthy" && !maintenance;
    if (facts === undefined || !isServingVoter || !isDesired(input, node)) return [];
    if (isStarting(facts)) return [wait(`the unit on ${node} is still starting`, startNeverEnds(facts))];
    const override = facts.unit.temporaryOverride;
    if (override === undefined) return [];
    return [wait(`${node} runs with temporary settings`, runsOverridden(input, node, override))];
  });
}

/** The refusal for a member that serves while its supervisor still waits for it to become ready. */
export function startNeverEnds({ node, unit }: NodeFacts): Refusal {
  const name = unit.name ?? "its unit";
  return {
    rule: "node",
    evidence: `the member on ${node} serves, but ${name} is still starting. ` +
      "If that start times out, systemd stops the member",
    unblock: advise(
      { correct: name, on: node, soThat: "its start finishes" },
      ":",
      {
        check:
          "that Type= fits the command (a process that stays in the foreground must not have Type=forking or Type=oneshot), " +
          "and that each ExecStartPost= exits",
      },
      ".",
      { note: "the correction takes effect at the member's next start" },
    ),
    reason: { kind: "unsupported", what: "startNeverEnds", node },
    preconditions: [{ kind: "hostSetting", node }],
  };
}

function runsOverridden({ target }: Input, node: string, override: string): Refusal {
  return {
    rule: "node",
    evidence: `the member on ${node} runs with settings that Quorate gave to one start only (${override}), ` +
      "and systemd would not restart it after a crash",
    unblock: advise({
      run: `quorate restart ${target.service}`,
      which: "starts each member with its own settings",
    }),
    reason: { kind: "unsupported", what: "temporaryOverride", node },
    remedies: [quorate("restart", target.service)],
  };
}
