/**
 * Reads the member record from etcd's answers. `member list` returns it, and so does each command that changes members:
 * its answer has the members after the change (`MemberAddResponse` and the like, 3.4 and later).
 *
 * @module
 */
import { type Asked, type Identity, outputOf, type RecordedMember } from "quorate";
import { idOf, type Json, listOf, objectOf, parseJson, textOf, textsOf } from "./json.ts";

/** Whose answer this is, and of which cluster. */
export function identityOf(header: Json | undefined): Identity | undefined {
  const { cluster_id, member_id } = objectOf(header);
  const [clusterId, memberId] = [idOf(cluster_id), idOf(member_id)];
  return clusterId === undefined || memberId === undefined ? undefined : { clusterId, memberId };
}

/** A list counts whole or not at all: one member that cannot be read must not look like one that is not there. */
export function membersIn(json: string, clusterId?: string): readonly RecordedMember[] | undefined {
  const list = objectOf(parseJson(json));
  const cluster = identityOf(list.header)?.clusterId;
  if (cluster === undefined || cluster !== (clusterId ?? cluster)) return undefined;
  return allOrNone(listOf(list.members));
}

function allOrNone(listed: readonly Json[]): readonly RecordedMember[] | undefined {
  const members = listed.map(readMember);
  return members.length > 0 && members.every((m) => m !== undefined) ? members : undefined;
}

/**
 * The members after a promotion: etcdctl prints its answer only as text, which names nobody but who votes from then on. etcd
 * answers when the promotion is committed.
 */
export function promotedIn(
  text: string,
  before: readonly RecordedMember[] = [],
): readonly RecordedMember[] | undefined {
  const id = /^Member +([0-9a-f]+) promoted in cluster /m.exec(text)?.[1];
  return before.some((m) => m.id === id)
    ? before.map((m) => (m.id === id ? { ...m, role: "voter" } : m))
    : undefined;
}

function readMember(json: Json | undefined): RecordedMember | undefined {
  const m = objectOf(json);
  const id = idOf(m.ID);
  const peerUrls = textsOf(m.peerURLs);
  if (id === undefined || peerUrls.length === 0) return undefined;
  return {
    id,
    name: textOf(m.name) ?? "",
    role: m.isLearner === true ? "learner" : "voter",
    peerUrls,
    clientUrls: textsOf(m.clientURLs),
  };
}

/** The answer of `etcd_disk_members`, a line for each entry of the database's bucket `members`: all members, or undefined. */
export function storedMembers(asked: Asked | undefined): readonly RecordedMember[] | undefined {
  const lines = (outputOf(asked) ?? "").split("\n").filter((line) => line !== "");
  return allOrNone(lines.map((line) => objectOf(parseJson(line))).map((m) => ({ ...m, ID: m.id })));
}
