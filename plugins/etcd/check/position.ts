/**
 * Reads the position that the quorum has committed (S32). The revision rises only when keys change, so restarts cannot hide a
 * rollback. The Raft index also shows a restore whose revision was raised with `--bump-revision`.
 *
 * @module
 */
import { type Asked, type Asks, type NodeReading, outputOf, type Position } from "quorate";
import { idOf, type JsonObject, objectOf, parseJson, wholeOf } from "./json.ts";
import { identityOf } from "./member_list.ts";

/** `status`: the member's status before the write of the check. */
export function committedPosition(asks: Asks, status: JsonObject | undefined): Position {
  const read = objectOf(parseJson(outputOf(asks.get) ?? ""));
  const revision = wholeOf(objectOf(read.header).revision);
  const index = leadersIndex(status ?? {}, objectOf(parseJson(outputOf(asks.later) ?? "")));
  return {
    ...revision !== undefined && { revision: String(revision) },
    ...index !== undefined && { "Raft index": String(index) },
  };
}

/**
 * What the database of a stopped member has applied. A member applies only committed entries. `members`: the length of its
 * stored list.
 */
export function storedPositions(
  asks: Asks,
  members: number,
): Pick<NodeReading, "storedPositions" | "unshared"> {
  const revision = numberIn(asks["stored-revision"]);
  const index = numberIn(asks["stored-index"]);
  if (revision === undefined && index === undefined) {
    const [firstIndex, firstRevision] = outputOf(asks["first-position"])?.trim().split(" ") ?? [];
    return beforeFirstLeader(firstIndex, firstRevision, members);
  }
  const position = { ...revision && { revision }, ...index && { "Raft index": index } };
  // After `--force-new-cluster`, a sole member has the ids of the cluster, but its writes are not the cluster's.
  if (members === 1) return { unshared: { position } };
  return { storedPositions: [position], ...beforeFirstLeader(index, revision, members) };
}

/** A bootstrap and a restore both begin the log with one entry for each member. The first leader adds another. */
const beforeFirstLeader = (
  index: string | undefined,
  revision: string | undefined,
  members: number,
): Pick<NodeReading, "unshared"> =>
  members > 1 && index === String(members) && revision
    ? { unshared: { position: { revision }, neverJoined: true } }
    : {};

const numberIn = (asked: Asked | undefined): string | undefined =>
  /^(\d+)\n$/.exec(outputOf(asked) ?? "")?.[1];

/**
 * The commit index, if this member is the leader and has committed an entry between the two statuses. The
 * index of a follower may lag, and so may the index of a leader before its first commit in its own term.
 */
function leadersIndex(first: JsonObject, later: JsonObject): bigint | undefined {
  const leader = idOf(first.leader);
  const isLeader = leader !== undefined && leader === identityOf(first.header)?.memberId;
  if (!isLeader || wholeOf(first.raftTerm) !== wholeOf(later.raftTerm)) return undefined;
  const before = wholeOf(first.raftIndex);
  const after = wholeOf(later.raftIndex);
  return before !== undefined && after !== undefined && after > before ? after : undefined;
}
