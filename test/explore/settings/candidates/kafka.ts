/**
 * The settings of Kafka's controllers that the search draws.
 *
 * @module
 */
import type { Candidate } from "../types.ts";
import { each } from "./lines.ts";

const ALSO_DYNAMIC = ["file", "override", "dynamic"];
const FROM_4 = { version: ["4.4"] };
const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

export const candidates: readonly Candidate[] = [
  ...each({ risk: "limit", needs: FROM_4 }, "controller.quorum.auto.join.enable=true"),
  ...each(
    { risk: "high" },
    `controller.quorum.fetch.timeout.ms=4000
    controller.quorum.election.timeout.ms=2000
    controller.quorum.election.backoff.max.ms=2000
    controller.quorum.request.timeout.ms=4000
    controller.quorum.append.linger.ms=100
    metadata.max.idle.interval.ms=250
    metadata.log.max.snapshot.interval.ms=5000
    metadata.max.retention.ms=10000
    metadata.log.segment.bytes=8388608
    broker.session.timeout.ms=18000
    authorizer.class.name=${AUTHORIZER} super.users=User:ANONYMOUS
    allow.everyone.if.no.acl.found=true
    early.start.listeners=CONTROLLER
    connections.max.idle.ms=5000
    socket.request.max.bytes=1048576
    unstable.api.versions.enable=true
    unstable.feature.versions.enable=true
    delegation.token.max.lifetime.ms=86400000
    delegation.token.expiry.time.ms=3600000
    controlled.shutdown.enable=false
    delete.topic.enable=false
    auto.leader.rebalance.enable=false
    num.partitions=6
    default.replication.factor=3`,
  ),
  ...each(
    { risk: "high", needs: FROM_4 },
    `controller.quorum.fetch.max.bytes=4096
    internal.metadata.max.batch.size.in.bytes=4194304
    controller.quorum.fetch.snapshot.max.bytes=4096`,
  ),
  ...each({ risk: "high", needs: { version: ["3.9"] } }, "eligible.leader.replicas.enable=true"),
  ...each(
    { risk: "high", ways: ALSO_DYNAMIC },
    `max.connections.per.ip=12
    max.connections=40
    max.connection.creation.rate=10
    min.insync.replicas=2
    unclean.leader.election.enable=true`,
  ),
  ...each(
    { risk: "low" },
    `controller.quorum.retry.backoff.ms=200
    queued.max.requests=5
    socket.send.buffer.bytes=8192
    socket.listen.backlog.size=10
    leader.imbalance.check.interval.seconds=5
    broker.rack=rack@NUMBER@`,
  ),
  ...each(
    { risk: "low", ways: ALSO_DYNAMIC },
    `log.retention.ms=5000
    log.cleanup.policy=compact
    message.max.bytes=2048
    compression.type=gzip
    log.flush.interval.messages=1`,
  ),
];
