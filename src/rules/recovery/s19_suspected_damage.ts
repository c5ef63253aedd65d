/**
 * S19: handles data whose damage is suspected only because of an error in a log. A fault of the host, such as a limit
 * on file size, can cause the same error. No new cluster starts from such a disk, but starting its member shows whether
 * the data is usable.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Remedy } from "../../model/advice/remedy.ts";
import { divergedOnDisk } from "../data/s27_stored_histories.ts";
import { cannotRun } from "./s19_member_can_start.ts";

/** The observation as if the data on this node were intact, unless its damage is proven. */
export function withoutSuspicion(seen: Observation, node: string): Observation {
  const facts = seen.nodes[node];
  if (!facts?.data.suspected) return seen;
  return {
    ...seen,
    nodes: { ...seen.nodes, [node]: { ...facts, data: { ...facts.data, state: "present" } } },
  };
}

/** The nodes whose data an operator may test with a start. `former`: the clusters that this manager knows to be replaced. */
export function toTestByStart(seen: Observation, former: readonly string[] = []): readonly NodeFacts[] {
  const hosts = Object.values(seen.nodes);
  const hasOwnData = ({ node }: NodeFacts): boolean =>
    cannotRun(withoutSuspicion(seen, node), { name: node }) === undefined;
  // A running server with unknown data could win the election, and overwrite the last copy.
  if (hosts.some((facts) => facts.reached && facts.process !== "no" && !hasOwnData(facts))) return [];
  const suspects = hosts.filter((facts) =>
    facts.data.suspected && facts.fenced === "no" && hasOwnData(facts) &&
    typeof facts.data.identity === "object" && !former.includes(facts.data.identity.clusterId)
  );
  // Members with different histories must not run together (S27).
  const running = hosts.filter((facts) => facts.process !== "no");
  const haveOneHistory = (started: readonly NodeFacts[]): boolean =>
    divergedOnDisk(seen, [...new Set([...running, ...started])].map(({ node }) => node)) === undefined;
  return haveOneHistory(suspects)
    ? suspects
    : suspects.filter((facts) => haveOneHistory([facts])).slice(0, 1);
}

export function testByStartText(suspects: readonly NodeFacts[]): AdviceText {
  const nodes = suspects.map(({ node }) => node);

  return advise(
    {
      check: `the data on ${
        nodes.join(", ")
      }, because a fault of the host can cause the same error as damage`,
    },
    ":",
    { fix: `what \`quorate explain ${nodes[0]}\` shows` },
    "and",
    ...[...new Set(suspects.map(startText))].flatMap((start) => [start, "or"] as const),
  );
}

/**
 * The commands with which an operator starts the member as a test. They reload the unit, which may contain the fix, and
 * reset its start limit, so that intact data does not fail. They do not wait, because without a quorum a start may
 * never finish.
 */
const startText = ({ unit: { name } }: NodeFacts): AdviceText =>
  name === undefined
    ? advise(
      { start: "the member" },
      "or",
      { wait: "until its supervisor does", which: "can take 5 minutes" },
    )
    : advise({
      shell: `systemctl daemon-reload; systemctl reset-failed ${name}; systemctl restart --no-block ${name}`,
      on: "that host",
    });

export const startsOf = (suspects: readonly NodeFacts[]): readonly Remedy[] =>
  suspects.map(({ node }) => ({ do: "unit", node, verb: "restart" }));
