/**
 * Fingerprints of a member's data (S27): the revision at an applied index, from every check, and a hash of all keys before a
 * change.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  type Comparison,
  type Fingerprint,
  memberOn,
  type Observation,
  outputOf,
  quote,
  voters,
} from "quorate";
import { askingShell } from "./check.ts";
import { ownEndpoint } from "../etcdctl.ts";
import text from "./comparison.sh" with { type: "text" };
import { withGateway } from "./gateway.ts";
import { type JsonObject, listOf, objectOf, parseJson, wholeOf } from "./json.ts";
import { clientUrl, type EtcdOptions } from "../options.ts";
import { identityOf } from "./member_list.ts";
import { detailsOf } from "../details.ts";

const MAX_LATER_INDEXES = 16;
const ONLY_REVISIONS = "a member gave its revision, but no hash of its keys";

const answerOf = (asked: Asked | undefined) => parseJson(outputOf(asked) ?? "");

/** The revision in an answer, if it is from this member. */
function revisionIn(answer: JsonObject, memberId: string | undefined): bigint | undefined {
  const by = identityOf(answer.header)?.memberId;
  return by !== undefined && by === memberId ? wholeOf(objectOf(answer.header).revision) : undefined;
}

/**
 * The revision at the applied index, if it is certain. etcd's status is not atomic: it reads the revision, then the committed
 * index, then the applied index (`maintenanceServer.Status`, 3.4 to 3.7).
 *
 * 1. An entry counts as committed before it is applied. So if both indexes are equal, the revision includes no later entry.
 * 2. The revision of a later read includes every entry up to the applied index. So if it is the same, no entry is missing.
 *
 * The same holds up to `later`, an index that the member applied before that read. Each check adds an entry to the log, so the members
 * are rarely asked at the same index.
 */
export function revisionAtIndex(
  status: JsonObject | undefined,
  read: Asked | undefined,
  later = 0n,
): readonly Fingerprint[] {
  const own = identityOf(status?.header)?.memberId;
  const before = revisionIn(status ?? {}, own);
  const after = revisionIn(objectOf(answerOf(read)), own);
  const index = wholeOf(status?.raftAppliedIndex);
  const hasAppliedAll = index !== undefined && index === wholeOf(status?.raftIndex);
  const isRevisionUnchanged = before !== undefined && before === after;
  if (!hasAppliedAll || !isRevisionUnchanged) return [];
  const laterIndexes = Math.min(Math.max(0, Number(later - index)), MAX_LATER_INDEXES);
  return Array.from(
    { length: 1 + laterIndexes },
    (_, offset) => ({ at: `index ${index + BigInt(offset)}`, is: `revision ${before}` }),
  );
}

/**
 * The median of the voters' revisions. Every voter has it after a linearizable read, unless its data has
 * diverged. The lowest revision may be compacted by now, and the highest may belong to a member that has
 * applied entries twice.
 */
function commonRevision(seen: Observation): bigint | undefined {
  const revisions = voters(seen).flatMap((voter) => {
    const facts = seen.nodes[voter.node ?? ""];
    const hasConfirmedRead = facts?.view?.identity?.memberId === voter.id &&
      facts.view.linearizable === "yes";
    return hasConfirmedRead ? detailsOf(facts).revision ?? [] : [];
  });
  return revisions.toSorted((a, b) => Number(a - b))[Math.floor(revisions.length / 2)];
}

/** From this size on, a hash that has to wait for the disk would pause the member for seconds. */
const CACHE_FROM_BYTES = 100_000_000;

export const etcdComparison = (options: EtcdOptions): Comparison => ({
  ask: (node, seen) => {
    const member = memberOn(seen, node.name);
    if (member === undefined) return "";
    const words = [
      ownEndpoint(member, node, options, seen) ?? clientUrl(node, options),
      member.id,
      `${commonRevision(seen) ?? 0}`,
    ];
    const bytes = seen.nodes[node.name]?.view?.database?.bytes ?? 0;
    if (bytes >= CACHE_FROM_BYTES) {
      words.push(`${options.dataDir}/member/snap/db`, member.leader ? "leader" : "follower");
    }
    return `${askingShell(options)}\n${text}etcd_compare ${words.map(quote).join(" ")}\n`;
  },
  read: readComparison,
});

function readComparison(given: Asks): readonly Fingerprint[] {
  const asks = withGateway(given);
  const [memberId, wanted] = asks.wanted?.out.split(" ") ?? [];
  const status = objectOf(objectOf(listOf(answerOf(asks.status))[0]).Status);
  const later = wholeOf(objectOf(answerOf(asks.later)).raftAppliedIndex);
  const byIndex = (revisionIn(status, memberId) === undefined ? [] : revisionAtIndex(status, asks.get, later))
    .map((fingerprint) => ({ ...fingerprint, partial: ONLY_REVISIONS }));
  const revision = wholeOf(wanted);
  if (!revision) return byIndex;
  // Under load no two members report the same index, and a member that is behind has no hash of this revision.
  const read = revisionIn(objectOf(answerOf(asks.get)), memberId);
  const reached = read === undefined ? [] : [{
    at: `a read after revision ${revision}`,
    is: read >= revision ? `revision ${revision} or later` : "an earlier revision",
    partial: ONLY_REVISIONS,
  }];
  const answer = objectOf(objectOf(listOf(answerOf(asks.hash))[0]).HashKV);
  const compacted = wholeOf(answer.compact_revision);
  const hash = revisionIn(answer, memberId) === undefined ? [] : [{
    at: `revision ${revision}${compacted ? ` (compacted at ${compacted})` : ""}`,
    is: `hash ${wholeOf(answer.hash) ?? 0}`,
  }];
  // Without a hash a member must not count as compared, unless it is behind.
  const isBehind = read !== undefined && read < revision;
  return hash.length > 0 || isBehind ? [...byIndex, ...reached, ...hash] : [];
}
