/**
 * S19: a new cluster needs proof that each member of the old one does not serve. The proof is that its process is not
 * running, keeps crashing, or reports that it has no leader. No flag replaces that proof, because the recovery would
 * stop a cluster that may be healthy.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { answersText, isUnqueried, toListProcesses, toQueryText } from "../quorum/s24_unknown_quorum.ts";

/**
 * The nodes whose member is not proven to have stopped serving. A process that only has another role, such as a Kafka
 * broker, needs no such proof.
 */
export function unqueriedIn({ nodes, members }: Observation): readonly NodeFacts[] {
  const hosts = Object.values(nodes);
  const listed = [
    ...members.map(({ node }) => node),
    ...hosts.flatMap(({ latch }) => typeof latch === "string" ? [] : latch.voters),
  ];
  const isBystander = ({ node, sharesProcess, view }: NodeFacts): boolean =>
    sharesProcess === true && view?.local !== "yes" && listed.length > 0 && !listed.includes(node);
  return hosts.filter((facts) => isUnqueried(facts) && !isBystander(facts));
}

/** The advice to stop these members. It also disables their units, so that no scheduled run starts them again. */
export function stopText(running: readonly NodeFacts[]): AdviceText {
  const commands = running.map(({ unit }) =>
    unit.stopCommand ? `\`${unit.stopCommand}\`` : systemctl("disable --now", unit)
  );
  return advise({
    stop: "the service",
    on: running.map(({ node }) => node).join(", "),
    with: [...new Set(commands)].join(" or "),
  });
}

export function unqueriedMembers(seen: Observation): Refusal | undefined {
  const running = unqueriedIn(seen);
  if (running.length === 0) return undefined;
  const withoutProcessList = running.find(({ process }) => process === "unknown")?.node;
  // The processes cannot be listed, so Quorate could not verify that stopping the service has worked.
  if (withoutProcessList !== undefined) {
    return {
      rule: "S24",
      evidence: `the processes on ${withoutProcessList} cannot be listed, so its member may be serving`,
      unblock: toListProcesses(withoutProcessList),
      reason: { kind: "unreadable", node: withoutProcessList, what: "processes" },
    };
  }
  const mayNoticeSoon = running.some(({ view }) => view?.local === "yes" && view.toQuery === undefined);

  return {
    rule: "S19",
    evidence: `the service runs on ${answersText(running)}, and has not reported that it has no leader`,
    unblock: advise(
      mayNoticeSoon &&
        advise({ if: "the outage has just begun", wait: "for a minute" }, "and", { again: "this command" }),
      "otherwise",
      toQueryText(seen, running),
      { onlyIf: "you have checked that clients get no service", do: stopText(running) },
      "and",
      { again: "this command" },
    ),
    reason: { kind: "unqueried", nodes: running.map(({ node }) => node) },
  };
}
