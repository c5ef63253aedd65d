/**
 * The settings that only the active controller applies, to all brokers and topics. A voter with other values works normally until
 * it leads. They are what Kafka's `ControllerServer` passes to `QuorumController`, and what `ControllerApis` reads.
 *
 * @module
 */
import type { KafkaRow } from "./row.ts";

const REQUIRED = {
  kind: "forbids",
  changes: "the join of a node without it, if all voters have it",
  test: "test/unit/kafka-kraft/joiner_test.ts",
  traits: ["required"],
} as const;

export const activeControllerRows: readonly KafkaRow[] = [
  {
    names: ["broker.session.timeout.ms"],
    kind: "equal",
    default: "9000",
    type: "integer",
    why: "a leader with a shorter timeout fences working brokers",
  },
  {
    names: ["unclean.leader.election.enable"],
    kind: "equal",
    default: "false",
    type: "boolean",
    why: "the leader's value decides whether a replica that lacks acknowledged records may take over",
  },
  {
    names: ["min.insync.replicas"],
    kind: "equal",
    default: "1",
    type: "integer",
    traits: ["alsoOfBroker"],
    why:
      "the leader's value decides which replicas are eligible leaders, and can become the whole cluster's minimum",
  },
  {
    names: ["default.replication.factor"],
    kind: "equal",
    default: "1",
    type: "integer",
    traits: ["alsoOfBroker"],
    why: "a new topic gets the leader's number of replicas",
  },
  {
    names: ["num.partitions"],
    kind: "equal",
    default: "1",
    type: "integer",
    traits: ["alsoOfBroker"],
    why: "a new topic gets the leader's number of partitions",
  },
  {
    names: ["delete.topic.enable"],
    kind: "equal",
    default: "true",
    type: "boolean",
    why: "the leader's value decides whether clients can delete topics",
  },
  {
    names: ["auto.leader.rebalance.enable"],
    kind: "equal",
    default: "true",
    type: "boolean",
    why: "a leader with it moves partitions back to brokers that an operator has drained",
  },
  {
    names: ["eligible.leader.replicas.enable"],
    kind: "equal",
    default: "false",
    type: "boolean",
    why: "in Kafka 3.9, the leader's value decides which replicas may take over a partition",
  },
  {
    names: ["remote.log.storage.system.enable"],
    kind: "equal",
    default: "false",
    type: "boolean",
    traits: ["alsoOfBroker", "needsPlugin"],
    why: "a leader without it rejects the creation and every change of a topic with tiered storage",
  },
  {
    names: ["delegation.token.max.lifetime.ms"],
    kind: "equal",
    default: "604800000",
    type: "integer",
    why: "the leader's value limits the life of each new delegation token",
  },
  {
    names: ["delegation.token.expiry.time.ms"],
    kind: "equal",
    default: "86400000",
    type: "integer",
    why: "the leader's value decides when a delegation token expires",
  },
  {
    names: ["allow.everyone.if.no.acl.found"],
    kind: "equal",
    default: "false",
    type: "boolean",
    traits: ["alsoOfBroker", "unlisted"],
    why: "the leader's value decides whether every client may change a resource that has no ACL",
  },
  {
    names: ["super.users"],
    kind: "handled",
    test: "test/unit/kafka-kraft/joiner_test.ts",
    traits: ["unlisted"],
    why:
      "a leader rejects the brokers that it does not list, so a joiner gets the users that all voters have",
  },
  { ...REQUIRED, names: ["authorizer.class.name"], why: "a leader without it ignores the ACLs" },
  {
    ...REQUIRED,
    names: ["create.topic.policy.class.name", "alter.config.policy.class.name"],
    why: "a leader without it accepts the changes that the policy forbids",
  },
  {
    ...REQUIRED,
    names: ["principal.builder.class"],
    why: "a leader without it cannot tell whose request a broker forwards",
  },
  {
    ...REQUIRED,
    names: ["delegation.token.secret.key", "delegation.token.master.key"],
    why: "a leader without it neither creates nor renews delegation tokens",
  },
  {
    ...REQUIRED,
    names: ["zookeeper.metadata.migration.enable"],
    type: "boolean",
    why: "a leader without it ends the migration from ZooKeeper for good",
  },
  {
    names: [
      "leader.imbalance.*",
      "unclean.leader.election.interval.ms",
      "delegation.token.expiry.check.interval.ms",
      "broker.heartbeat.interval.ms",
      "controller.performance*",
      "controller.quota.window.*",
    ],
    kind: "harmless",
    why: "it only changes when the leader does its periodic work, or what it measures",
  },
];
