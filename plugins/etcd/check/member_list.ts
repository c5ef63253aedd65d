/**
 * Reads the member record from etcd's answers. `member list` returns it, and so does each command that changes members:
 * its answer has the members after the change (`MemberAddResponse` and the like, 3.4 and later).
 *
 * @module
 */
import { type Asked, type Identity, outputOf, type RecordedMember } from "quorate";
import { idOf, type Json, listOf, objectOf, parseJson, textOf, textsOf } from "./json.ts";

/** The ids of the answering member and of its cluster. */
export function identityOf(header: Json | undefined): Identity | undefined {
  const { cluster_id, member_id } = objectOf(header);
  const clusterId = idOf(cluster_id);
  const memberId = idOf(member_id);
  return clusterId === undefined || memberId === undefined ? undefined : { clusterId, memberId };
}

/**
 * Returns all members, or undefined if any entry is unreadable. An unreadable member must not be mistaken for
 * a missing member.
 */
export function membersIn(json: string, clusterId?: string): readonly RecordedMember[] | undefined {
  const list = objectOf(parseJson(json));
  const cluster = identityOf(list.header)?.clusterId;
  const isOtherCluster = clusterId !== undefined && cluster !== clusterId;
  if (cluster === undefined || isOtherCluster) return undefined;
  return allOrNone(listOf(list.members));
}

function allOrNone(listed: readonly Json[]): readonly RecordedMember[] | undefined {
  const members = listed.map(readMember);
  return members.length > 0 && members.every((m) => m !== undefined) ? members : undefined;
}

/** `Member 8e9e05c52164694d promoted in cluster cdf818194e3a8c32` */
const PROMOTED = /^Member +([0-9a-f]+) promoted in cluster /m;

/**
 * The members after a promotion. For that, etcdctl prints only the id of the new voter, once the promotion is
 * committed.
 */
export function promotedIn(
  text: string,
  before: readonly RecordedMember[] = [],
): readonly RecordedMember[] | undefined {
  const id = PROMOTED.exec(text)?.[1];
  return before.some((m) => m.id === id)
    ? before.map((m) => (m.id === id ? { ...m, role: "voter" } : m))
    : undefined;
}

function readMember(json: Json | undefined): RecordedMember | undefined {
  const entry = objectOf(json);
  const id = idOf(entry.ID);
  const peerUrls = textsOf(entry.peerURLs);
  if (id === undefined || peerUrls.length === 0) return undefined;
  return {
    id,
    name: textOf(entry.name) ?? "",
    role: entry.isLearner === true ? "learner" : "voter",
    peerUrls,
    clientUrls: textsOf(entry.clientURLs),
  };
}

/** The answer of `etcd_disk_members`, a line for each entry of the database's bucket `members`: all members, or undefined. */
export function storedMembers(asked: Asked | undefined): readonly RecordedMember[] | undefined {
  const lines = (outputOf(asked) ?? "").split("\n").filter((line) => line !== "");
  const entries = lines.map((line) => objectOf(parseJson(line)));
  // The database calls the field `id`, and etcdctl calls it `ID`.
  return allOrNone(entries.map((entry) => ({ ...entry, ID: entry.id })));
}
