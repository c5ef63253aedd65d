/**
 * Asks the bootstrap servers for their quorum. `format --standalone` on an empty disk makes a second quorum with the
 * same cluster id, while the first one may still serve (S3).
 *
 * @module
 */
import {
  type Asks,
  type HostNode,
  type NamedMember,
  type Observation,
  quote,
  type ServingQuorum,
} from "quorate";
import { listIn } from "../broker/broker.ts";
import { answersIn } from "../check/answers.ts";
import { hasCommitted, leaderOf, progressIn } from "../check/progress.ts";
import { membersOf } from "../check/view.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { SERVERS } from "../settings/bootstrap_servers.ts";

/** An idle leader appends a record every 500 ms, and each poll pauses for half of that. */
const POLLS = 8;

export const namedControllers =
  (options: KafkaKraftOptions) => (node: HostNode, seen: Observation): readonly NamedMember[] => {
    // After a recovery, Quorate's id of the cluster is Kafka's id, a dot, and an epoch.
    const [kafkaId = ""] = (seen.clusterId ?? "").split(".");
    return listIn(seen.nodes[node.name]?.settings?.[SERVERS]).map((endpoint) => ({
      host: endpoint.replaceAll(/:\d+$|[[\]]/g, ""),
      setting: SERVERS,
      question: `ask quorum 0 kafka_quorum ${quote(endpoint)} ${quote(kafkaId)} ${POLLS}\n`,
      read: (asks) => quorumIn(asks, kafkaId, options),
    }));
  };

/** A controller of another cluster answers the first request with an error. A newly committed record proves the quorum. */
function quorumIn(
  asks: Asks,
  clusterId: string,
  options: KafkaKraftOptions,
): ServingQuorum | undefined {
  const answers = answersIn(asks.quorum);
  const progress = progressIn(answers);
  if (answers.own?.error !== 0 || progress === undefined || !hasCommitted(progress)) return undefined;
  const leaderId = leaderOf(progress.last)?.id;
  return leaderId === undefined
    ? undefined
    : { clusterId, members: membersOf(progress.last, options), leaderId };
}
