/**
 * The settings that have no effect on Quorate's work, and may differ between servers.
 *
 * @module
 */
import { forTls } from "./own.ts";
import { names, type ZooKeeperRow } from "./row.ts";

export const HARMLESS_ROWS: readonly ZooKeeperRow[] = [
  // Keys that ZooKeeper parses itself
  {
    names: ["connectToLearnerMasterLimit"],
    kind: "harmless",
    type: "integer",
    traits: ["onlyInFile", "ticks"],
    why: "it only limits one attempt to reach the leader",
  },
  {
    names: ["clientPortListenBacklog"],
    kind: "harmless",
    type: "integer",
    traits: ["onlyInFile", "connections"],
    why: "it only sizes a queue; a reconfiguration can erase it from zoo.cfg, and a restart then restores it",
  },
  {
    names: ["quorum.cnxn.threads.size"],
    kind: "harmless",
    type: "integer",
    traits: ["onlyInFile", "threads"],
    why: "it only sizes a thread pool",
  },
  {
    names: ["autopurge.snapRetainCount"],
    kind: "harmless",
    type: "integer",
    traits: ["onlyInFile", "snapshots"],
    why: "ZooKeeper keeps at least three snapshots, with their logs",
  },
  { names: ["electionAlg"], kind: "harmless", traits: ["onlyInFile"], why: "only one value is valid" },
  {
    names: ["sslQuorumReloadCertFiles"],
    kind: "harmless",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "Quorate restarts a server for a new certificate in any case",
  },
  {
    names: names(
      `jvm.pause.monitor jvm.pause.info-threshold.ms jvm.pause.warn-threshold.ms jvm.pause.sleep.time.ms
      metricsProvider.className`,
    ),
    kind: "harmless",
    traits: ["onlyInFile"],
    why: "it only affects logs and metrics",
  },
  {
    names: ["metricsProvider.*"],
    kind: "harmless",
    traits: ["onlyInFile", "openEnded"],
    why: "it only affects metrics",
  },

  // System properties
  {
    names: ["admin.enableServer", "admin.serverPort"],
    kind: "harmless",
    traits: ["listener"],
    why: "Quorate does not use the admin server",
  },
  {
    names: names(`admin.commandURL admin.httpVersion admin.idleTimeout admin.rateLimiterIntervalInMS
      admin.restore.enabled admin.snapshot.enabled IPAuthenticationProvider.usexforwardedfor`),
    kind: "harmless",
    why: "Quorate does not use the admin server",
  },
  {
    names: names(
      `audit.enable fsync.warningthresholdms -Dfsync.warningthresholdms jmx.log4j.* leader.ackLoggingFrequency
      messageTracker.* pathStats.* log.* root.logger console.threshold tracelog.* auditlog.*`,
    ),
    kind: "harmless",
    why: "it only affects logs and metrics",
  },
  {
    names: names(`snapCount snapSizeLimitInKb preAllocSize txnLogSizeLimitInKb snapshot.compression.method
      serializeLastProcessedZxid.enabled`),
    kind: "harmless",
    why: "it only affects the server's own files, and a snapshot's name says how it is compressed",
  },
  {
    names: names(
      `commitLogCount snapshotSizeFactor leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs
      observerMaster.sizeLimit`,
    ),
    kind: "harmless",
    why: "it only decides how and when a follower gets the leader's data",
  },
  {
    names: names(
      `cnxTimeout quorumCnxnTimeoutMs tcpKeepAlive fastleader.maxNotificationInterval leader.maxTimeToWaitForEpoch
      leaderConnectDelayDuringRetryMs multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs
      leader.closeSocketAsync learner.closeSocketAsync learner.asyncSending -Dleader.closeSocketAsync
      -Dlearner.closeSocketAsync -Dlearner.asyncSending -Dleader.nodelay -Dfollower.nodelay`,
    ),
    kind: "harmless",
    why: "it only affects the timing of connections between servers",
  },
  {
    names: ["electionPortBindRetry"],
    kind: "harmless",
    why: "the server exits after its last attempt, and is then started like any crashed server",
  },
  {
    names: names(`flushDelay maxBatchSize maxWriteQueuePollTime commitProcessor.* enableEagerACLCheck
      follower.skipLearnerRequestToNextProcessor forward_learner_requests_to_commit_processor_disabled`),
    kind: "harmless",
    why: "it only affects the throughput; a write is still logged before it is acknowledged",
  },
  {
    names: names(
      `globalOutstandingLimit connection_throttle_* request_throttle_* request_throttler.shutdownTimeout
      request_stale_connection_check request_stale_latency_check throttled_op_wait_time largeRequestMaxBytes
      largeRequestThreshold multiRead.maxOps multiRead.maxResponseBytes`,
    ),
    kind: "harmless",
    why: "it only delays or rejects requests under load, and a failed check leaves the health unknown",
  },
  {
    names: names(
      `nio.* netty.* clientTcpKeepAlive intBufferStartingSizeBytes maxResponseCacheSize bitHashCacheSize
      maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers watcherClean*`,
    ),
    kind: "harmless",
    why: "it only tunes the threads, buffers and caches for clients",
  },
  {
    names: ["-Dznode.container.checkIntervalMs", "-Dznode.container.maxPerMinute"],
    kind: "harmless",
    why: "it only decides how soon expired znodes are deleted",
  },
  {
    names: [
      ...forTls("handshakeDetectionTimeoutMillis"),
      ...names(
        `ssl.hostnameVerification ssl.clientHostnameVerification ssl.allowReverseDnsLookup client.certReload`,
      ),
    ],
    kind: "harmless",
    why: "it only decides which clients this server accepts, and how long a handshake may take",
  },
  {
    names: names(`allowSaslFailedClients ensembleAuthName requireKerberosConfig kerberos.canonicalizeHostNames
      kerberos.minReLoginTimeMs kerberos.shutdownTimeoutMs`),
    kind: "harmless",
    why: "it affects logins, but neither the names of clients nor their permissions",
  },
  {
    names: names(
      `client.secure clientCnxnSocket disableAutoWatchReset request.timeout sasl.client sasl.client.*
      sasl.clientconfig server.principal server.realm shuffleDnsResponse hostProvider.dnsSrvRefreshIntervalSeconds`,
    ),
    kind: "harmless",
    why: "only clients read it",
  },
];
