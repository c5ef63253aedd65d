/**
 * The settings of ZooKeeper that the search draws, by their keys in zoo.cfg. Other Java properties begin with -D.
 *
 * @module
 */
import type { Candidate } from "../types.ts";
import { each } from "./lines.ts";

/** ZooKeeper reads these keys only from zoo.cfg. */
const IN_FILE = ["file"];
const AS_PROPERTY = ["flag", "variable"];
const DYNAMIC = { membership: ["dynamic"] };

export const candidates: readonly Candidate[] = [
  ...each({ risk: "limit" }, "leaderServes=no"),
  ...each({ risk: "limit", ways: IN_FILE, needs: DYNAMIC, restartsToShrink: true }, "standaloneEnabled=true"),
  ...each({ risk: "limit", needs: DYNAMIC }, "DigestAuthenticationProvider.enabled=false"),
  ...each({ risk: "high", givesUpDurability: true }, "forceSync=no"),
  ...each({ risk: "high", when: "early" }, "multiAddress.enabled=true"),
  ...each(
    { risk: "high", when: "late" },
    `db.autocreate=false
    datadir.autocreate=false`,
  ),
  ...each(
    { risk: "high", ways: IN_FILE },
    `syncEnabled=false
    localSessionsEnabled=true localSessionsUpgradingEnabled=true
    tickTime=1500
    initLimit=30
    syncLimit=8
    connectToLearnerMasterLimit=4
    maxClientCnxns=10
    maxSessionTimeout=8000
    quorumListenOnAllIPs=true
    observerMasterPort=2191
    peerType=participant
    autopurge.purgeInterval=1 autopurge.snapRetainCount=3
    metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider`,
  ),
  ...each(
    { risk: "high", ways: AS_PROPERTY },
    `-Djute.maxbuffer=4194304
    -Dznode.container.maxNeverUsedIntervalMs=600000
    -Dreadonlymode.enabled=true
    -Dznode.container.checkIntervalMs=1000`,
  ),
  ...each(
    { risk: "high" },
    `observer.syncEnabled=false
    extendedTypesEnabled=true
    emulate353TTLNodes=true extendedTypesEnabled=true
    skipACL=yes
    jute.maxbuffer.extrasize=2097152
    kerberos.removeHostFromPrincipal=true kerberos.removeRealmFromPrincipal=true
    snapCount=50
    commitLogCount=10
    snapshotSizeFactor=-1
    txnLogSizeLimitInKb=8
    snapshot.compression.method=gz
    snapshot.trust.empty=true
    digest.enabled=false
    closeSessionTxn.enabled=false
    maxCnxns=20
    globalOutstandingLimit=10
    connection_throttle_tokens=20
    observer.reconnectDelayMs=3000
    observer.election.DelayMs=2000
    electionPortBindRetry=1
    leader.maxTimeToWaitForEpoch=2000
    leader.maxConcurrentSnapSyncs=1
    learner.asyncSending=true
    follower.skipLearnerRequestToNextProcessor=true
    flushDelay=50
    enforceQuota=true`,
  ),
  ...each(
    { risk: "high", when: "early", needs: { version: ["3.9"] } },
    "serializeLastProcessedZxid.enabled=false",
  ),
  ...each(
    { risk: "low", ways: IN_FILE },
    `minSessionTimeout=6000
    clientPortListenBacklog=16
    quorum.cnxn.threads.size=40
    jvm.pause.monitor=true`,
  ),
  ...each({ risk: "low", ways: AS_PROPERTY }, "-Djava.net.preferIPv4Stack=true"),
  ...each(
    { risk: "low" },
    `cnxTimeout=2000
    quorumCnxnTimeoutMs=3000
    tcpKeepAlive=true
    fastleader.maxNotificationInterval=2000
    learner.closeSocketAsync=true
    leader.closeSocketAsync=true
    snapSizeLimitInKb=64
    maxBatchSize=1
    audit.enable=true
    maxResponseCacheSize=0
    request_throttle_max_requests=20
    request_stale_latency_check=true
    watchManagerName=org.apache.zookeeper.server.watch.WatchManagerOptimized
    nio.numWorkerThreads=0
    commitProcessor.numWorkerThreads=0
    fsync.warningthresholdms=10`,
  ),
];
