/**
 * S3: reports healthy members whose identity cannot be recorded. Without that record, Quorate could neither start nor repair
 * them, so such a service is not in sync.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isInBootstrap } from "../no_quorum/bootstrap.ts";
import { type Finding, type Input, isDesired, refused } from "../input.ts";

export const findUnrecordedMembers = (input: Input): readonly Finding[] =>
  voters(input.seen)
    .filter(({ health, node }) => health === "healthy" && isDesired(input, node))
    .flatMap(({ node = "" }) => input.seen.nodes[node] ?? [])
    .filter(cannotBeRecorded)
    .map((facts) => refused(unrecorded(facts)));

/** A latch needs the member's data (`driftOf`). A login without root is reported on its own, and may not read that data. */
const cannotBeRecorded = (facts: NodeFacts): boolean =>
  facts.reached && !facts.notRoot && facts.latch === "none" && facts.data.state !== "present" &&
  !isInBootstrap(facts);

function unrecorded({ node, data }: NodeFacts): Refusal {
  const directory = data.place?.dataPath ?? "its data directory";
  const why = data.why ?? `its data is not in ${directory}`;
  return {
    rule: "S3",
    evidence:
      `the member on ${node} serves, but its identity cannot be recorded, so Quorate could not repair it: ${why}`,
    unblock: advise(
      { check: `that ${directory} has the data and the id of the running member`, on: node },
      { if: "the member uses another directory", correct: "the data directory under `options:`" },
    ),
    reason: { kind: "unreadable", node, what: "owner" },
  };
}
