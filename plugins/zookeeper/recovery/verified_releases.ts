/**
 * The releases of ZooKeeper on which `recover` has been tested. It depends on internals that a release may change: the format
 * of the log, the epoch files, and how servers treat an id that is not in their list.
 *
 * @module
 */
import { advise, type Change, type Observation, type Refusal } from "quorate";

const VERIFIED: readonly string[] = ["3.8", "3.9", "3.10"];

const verifiedText = (conjunction: "and" | "or"): string =>
  `${VERIFIED.slice(0, -1).join(", ")} ${conjunction} ${VERIFIED.at(-1)}`;

/** Refuses `recover` on another release (S22). A recovery that was already decided is finished. */
export function unverifiedForbids(change: Change, seen: Observation): Refusal | undefined {
  if (change.case !== "recover" || change.decided) return undefined;
  const node = change.node.name;
  const version = seen.nodes[node]?.installed;
  if (version === undefined || VERIFIED.some((minor) => version.startsWith(`${minor}.`))) return undefined;
  return {
    rule: "S22",
    evidence: `${node} has ZooKeeper ${version}, but the recover command is verified only for ${
      verifiedText("and")
    }`,
    unblock: advise(
      { install: `ZooKeeper ${verifiedText("or")}`, on: "the members" },
      "and",
      { again: true },
      { to: `stay on ${version}`, manual: ["zookeeper.md", "Other releases"] },
    ),
    reason: { kind: "unsupported", what: "unproven", node, version },
    preconditions: [{ kind: "installed", version: VERIFIED.at(-1) }],
  };
}
