/**
 * Fetches the facts for replica_verdict.ts, and turns its finding into a message. One step asks a broker for
 * the partitions, and then asks every broker for `min.insync.replicas`. The requests are sent from the node,
 * because it has the credentials.
 *
 * @module
 */
import * as q from "quorate";
import {
  type AdviceText,
  advise,
  type Asked,
  type Command,
  type HostNode,
  type Judgement,
  type Observation,
  sh,
} from "quorate";
import { detailsOf } from "../details.ts";
import { toolIn, type Tools } from "../tools.ts";
import { type Metadata, metadataIn, minimumsIn } from "../wire/partitions.ts";
import { describeMinimums } from "../wire/requests.ts";
import { brokerListeners, isBroker, logDirsIn } from "./broker.ts";
import {
  NO_SUCH_TOPIC,
  NOTHING_KNOWN,
  type PartitionFinding,
  type Purpose,
  replicaVerdict,
} from "./replica_verdict.ts";
import { shutdownWarning } from "./shutdown.ts";

/** The state of the check, which is carried from one of its commands to the next. */
interface Question {
  readonly purpose: Purpose;
  readonly node: string;
  readonly tools: Tools;
  readonly self: number;
  readonly running: readonly number[];
  readonly dirs: readonly string[];
  /** What the operator has to know if the check passes. */
  readonly warning?: string | undefined;
  /** `LISTENER://HOST:PORT` of the running brokers, in the order in which they are asked for the partitions. */
  readonly addresses: readonly string[];
  /** The index of the address that is asked, and the number of attempts before this one. */
  readonly at: number;
  readonly attempt: number;
  /** Why the first address gave no answer in this attempt. */
  readonly error?: string | undefined;
  /** Set once a broker has described the partitions. */
  readonly metadata?: Metadata | undefined;
}

/** The seconds before each further attempt, while the partitions are unknown. */
const RETRY_PAUSES_S = [2, 4, 8];
/** bash needs quadratic time to encode a request. */
const TOPICS_PER_REQUEST = 50;

/** The advice for checking the replicas by hand, if Quorate cannot check them. */
function byHand({ purpose, tools }: Question): string {
  const condition = purpose === "stop"
    ? "each partition of this broker has min.insync.replicas in-sync replicas on other brokers"
    : "another in-sync replica leads each partition that this broker has lost";
  return `in \`${toolIn(tools, "topics")} --describe\`, ${condition}`;
}

/** The first command of the check. The node's own broker is asked first. */
export function checkReplicas(
  purpose: Purpose,
  node: HostNode,
  nodeId: string,
  nodes: readonly HostNode[],
  seen: Observation,
  home: string,
): Command {
  const running = [node, ...nodes.filter(({ name }) => name !== node.name)]
    .map((broker) => ({ broker, facts: seen.nodes[broker.name] }))
    .filter(({ facts }) => isBroker(facts?.settings) && facts?.process === "yes");
  // Offer the bound address too, because a node may be unable to reach a public address, especially its own.
  const offered = running.flatMap(({ broker, facts }) =>
    brokerListeners(broker, facts?.settings).flatMap(({ name, bound, advertised }) =>
      [...new Set(broker === node ? [bound] : [advertised, bound])].map((address) => ({ name, address }))
    )
  );
  const addresses = brokerListeners(node, seen.nodes[node.name]?.settings)
    .flatMap((own) => offered.filter(({ name }) => name === own.name))
    .map(({ name, address }) => `${name}://${address}`);
  if (!/^\d+$/.test(nodeId) || addresses.length === 0) {
    return sh`quorate_refuse ${[
      `the partitions of ${node.name} are unknown: no running broker under \`nodes:\` has a node.id and a listener for other nodes`,
      `start a broker with such a listener, or use Kafka's own tools for ${node.name}`,
    ]}`;
  }
  return askPartitions({
    purpose,
    node: node.name,
    tools: { home, confluent: detailsOf(seen.nodes[node.name]).confluent },
    self: Number(nodeId),
    running: running.flatMap(({ facts }) => facts?.settings?.["node.id"] ?? []).map(Number),
    dirs: logDirsIn(seen.nodes[node.name]?.settings),
    ...purpose === "stop" && { warning: shutdownWarning(seen.nodes[node.name]) },
    addresses,
    at: 0,
    attempt: 0,
  });
}

/** The cluster id is a late value, so the check runs only while the quorum is held. */
function askPartitions(question: Question, before: Command = sh``): Command {
  const { addresses, at } = question;
  const command = sh`${before}echo ${q.derived("clusterId")} && kafka_partitions ${addresses[at] ?? ""}`;
  return q.judged(command, question, byHand(question));
}

export const judgeReplicas = (question: Question, output: Asked): Judgement =>
  question.metadata === undefined
    ? afterPartitions(question, output)
    : afterMinimums(question, question.metadata, output);

/** With a usable list of partitions, asks every broker for `min.insync.replicas`. Without one, tries the next address. */
function afterPartitions(question: Question, output: Asked): Judgement {
  const { addresses, at, self, dirs } = question;
  const [clusterId, answer] = output.out.split("\n");
  const metadata = metadataIn(answer);
  if (metadata === undefined || metadata.clusterId !== clusterId) {
    const failed = at === 0 ? { ...question, error: q.lastErrorOf(output) } : question;
    return at + 1 < addresses.length
      ? { is: "open", next: askPartitions({ ...failed, at: at + 1 }) }
      : judgementOf(NOTHING_KNOWN, failed);
  }
  const own = metadata.partitions.filter(({ replicas }) => replicas.includes(self));
  const topics = [NO_SUCH_TOPIC, ...new Set(own.map(({ topic }) => topic))];
  const requests = Object.values(Object.groupBy(topics, (_, i) => Math.floor(i / TOPICS_PER_REQUEST)))
    .map((batch = []) => describeMinimums(batch));
  const listener = addresses[at]?.split("://")[0];
  const brokers = metadata.brokers.map(({ address }) => `${listener}://${address}`);
  const next = sh`kafka_partition_folders ${dirs} && kafka_ask_brokers ${requests.join("\n")} ${brokers}`;
  return { is: "open", next: q.judged(next, { ...question, metadata }, byHand(question)) };
}

/** Judges the output: a line `folder NAME` for each partition on the node's disks, and `broker ANSWER…` for each broker. */
function afterMinimums(question: Question, { brokers, partitions }: Metadata, output: Asked): Judgement {
  const linesOf = (word: string): readonly string[] =>
    output.out.split("\n").filter((line) => line.startsWith(word)).map((line) => line.slice(word.length));
  const replies = linesOf("broker ");
  if (output.code !== 0 || replies.length !== brokers.length) return judgementOf(NOTHING_KNOWN, question);
  const answering = brokers.map(({ id }, index) => ({
    id,
    answers: (replies[index] ?? "").split(" ").map(minimumsIn),
  }))
    .filter(({ answers }) => !answers.includes(undefined));
  const finding = replicaVerdict(question.purpose, {
    self: question.self,
    running: question.running,
    partitions,
    listed: brokers.map(({ id }) => id),
    answering: answering.map(({ id }) => id),
    minimums: answering.flatMap(({ answers }) => answers.flatMap((broker) => broker ?? [])),
    folders: linesOf("folder "),
  });
  if (finding !== undefined) return judgementOf(finding, question);
  const { warning } = question;
  return { is: "passed", ...warning !== undefined && { warning } };
}

const MAX_NAMED_PARTITIONS = 8;
const refused = (evidence: string, unblock: AdviceText): Judgement => ({ is: "refused", evidence, unblock });

function judgementOf({ kind, partitions }: PartitionFinding, question: Question): Judgement {
  const { node, attempt, addresses, error } = question;
  const more = partitions.length - MAX_NAMED_PARTITIONS;
  const names = partitions.slice(0, MAX_NAMED_PARTITIONS).join(", ") + (more > 0 ? ` and ${more} more` : "");
  const tool = (name: string): string => toolIn(question.tools, name);
  const addReplicas = advise({ add: ["replicas", "each such partition"], with: tool("reassign-partitions") });
  switch (kind) {
    case "lost":
      return { is: "passed", warning: `${node} had the only replica of ${names}; those records are lost` };
    case "othersBehind":
      return { is: "failed", why: `waiting: not all replicas of ${names} are in sync` };
    case "stillInSync":
      return { is: "failed", why: `waiting: Kafka still lists ${node} as an in-sync replica of ${names}` };
    case "onlyReplica":
      return refused(
        `stopping ${node} would take ${names} offline: there is no other replica`,
        advise(
          addReplicas,
          "alternatively",
          {
            onlyIf: "you accept the outage, and `quorate status` says that the cluster tolerates a failure",
            stop: `Kafka on ${node} yourself`,
          },
        ),
      );
    case "everyReplicaRequired":
      return refused(
        `stopping ${node} would take ${names} below min.insync.replicas, which requires every replica`,
        advise(addReplicas, "or", { lower: "min.insync.replicas", with: tool("configs") }),
      );
    case "othersDown":
      return refused(
        `stopping ${node} would take ${names} offline or below min.insync.replicas, because other replicas are down`,
        advise(
          { start: "their brokers" },
          "or",
          { add: ["replicas", "other brokers"], with: tool("reassign-partitions") },
          { note: `\`${tool("topics")} --describe --under-replicated-partitions\` lists the partitions` },
        ),
      );
    case "noOtherLeader":
      return refused(
        `${node} has lost ${names}, and no other in-sync replica leads; an empty leader would erase the other replicas`,
        advise(
          { start: "the other brokers" },
          {
            if: "no leader is elected",
            procedure: ["elect-unclean-leader", `with ${tool("leader-election")}`],
            which: "may lose the newest records",
          },
        ),
      );
    case "unknown": {
      const pause = RETRY_PAUSES_S[attempt];
      const again = { ...question, at: 0, attempt: attempt + 1, error: undefined, metadata: undefined };
      if (pause !== undefined) return { is: "open", next: askPartitions(again, sh`sleep ${pause} && `) };
      const why = error ?? `the brokers at ${addresses.join(" ")} did not describe ${names}`;
      return refused(
        `the partitions of ${node} are unknown: ${why}`,
        advise({ check: "that the brokers answer and allow Describe and DescribeConfigs on all topics" }),
      );
    }
  }
}
