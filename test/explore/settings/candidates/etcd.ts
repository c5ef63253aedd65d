/**
 * The settings of etcd that the search draws, by the names of their flags.
 *
 * @module
 */
import type { Candidate } from "../types.ts";
import { each } from "./lines.ts";

const UNTIL_3_5 = { version: ["3.4", "3.5"] };
const ONLY_3_5 = { version: ["3.5"] };
const FROM_3_5 = { version: ["3.5", "3.6", "3.7"] };
const FROM_3_6 = { version: ["3.6", "3.7"] };
/** The config file has these settings in sections, and etcd ignores them at its top level. */
const NOT_IN_FILE = ["variable", "flag", "unit"];
const ALL_HOSTS = "@ADDRESS1@,@ADDRESS2@,@ADDRESS3@,@ADDRESS4@,@ADDRESS5@,@ADDRESS6@";
const CIPHERS = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

export const candidates: readonly Candidate[] = [
  ...each({ risk: "limit" }, "enable-grpc-gateway=false"),
  ...each({ risk: "high", givesUpDurability: true }, "unsafe-no-fsync=true"),
  ...each(
    { risk: "high" },
    `host-whitelist=${ALL_HOSTS}
    strict-reconfig-check=false
    election-timeout=2000 heartbeat-interval=200
    initial-election-tick-advance=false
    quota-backend-bytes=4294967296
    max-request-bytes=10485760
    max-txn-ops=1024
    snapshot-count=20
    max-wals=1
    max-snapshots=1
    auto-compaction-retention=10 auto-compaction-mode=revision
    backend-batch-interval=2s
    backend-batch-limit=100000
    grpc-keepalive-min-time=10m
    max-concurrent-streams=4
    listen-metrics-urls=http://@ADDRESS@:2381`,
  ),
  ...each({ risk: "high", needs: { version: ["3.4"] } }, "pre-vote=true"),
  ...each(
    { risk: "high", needs: UNTIL_3_5 },
    `experimental-initial-corrupt-check=true
    experimental-corrupt-check-time=5s
    experimental-enable-lease-checkpoint=true
    experimental-compaction-batch-limit=10
    enable-v2=true`,
  ),
  ...each(
    { risk: "high", needs: ONLY_3_5 },
    `experimental-compact-hash-check-enabled=true experimental-compact-hash-check-time=5s
    experimental-enable-lease-checkpoint-persist=true experimental-enable-lease-checkpoint=true
    experimental-bootstrap-defrag-threshold-megabytes=1
    experimental-stop-grpc-service-on-defrag=true
    experimental-txn-mode-write-with-shared-buffer=false`,
  ),
  ...each(
    { risk: "high", needs: FROM_3_5 },
    `pre-vote=false
    listen-client-http-urls=http://@ADDRESS@:2382`,
  ),
  ...each(
    { risk: "high", needs: FROM_3_5, ways: NOT_IN_FILE },
    `socket-reuse-port=true
    socket-reuse-address=true`,
  ),
  ...each({ risk: "high", needs: FROM_3_6, ways: NOT_IN_FILE }, "peer-skip-client-san-verification=true"),
  ...each(
    { risk: "high", needs: FROM_3_6 },
    `max-learners=2
    snapshot-catchup-entries=10
    corrupt-check-time=5s
    compact-hash-check-time=5s
    compaction-batch-limit=10
    bootstrap-defrag-threshold-megabytes=1
    feature-gates=InitialCorruptCheck=true,CompactHashCheck=true,LeaseCheckpoint=true,LeaseCheckpointPersist=true`,
  ),
  ...each({ risk: "high", needs: { ...FROM_3_5, auth: ["password"] } }, "auth-token-ttl=5"),
  ...each(
    { risk: "high", needs: { ...FROM_3_5, tls: ["mutual"] } },
    `tls-min-version=TLS1.3 tls-max-version=TLS1.3
    tls-max-version=TLS1.2 cipher-suites=${CIPHERS}`,
  ),
  ...each({ risk: "high", needs: ONLY_3_5 }, "experimental-enable-v2v3=/v2 enable-v2=true"),
  ...each(
    { risk: "low" },
    `log-level=error logger=zap
    log-outputs=stdout logger=zap
    metrics=extensive
    enable-pprof=true
    cors=http://localhost:8080
    grpc-keepalive-interval=30s
    grpc-keepalive-timeout=5s`,
  ),
  ...each({ risk: "low", needs: FROM_3_5 }, "backend-bbolt-freelist-type=array"),
  ...each(
    { risk: "low", needs: FROM_3_6 },
    `log-format=console
    warning-apply-duration=1s
    warning-unary-request-duration=1s
    watch-progress-notify-interval=5s
    compaction-sleep-interval=100ms
    downgrade-check-time=1s`,
  ),
];
