/**
 * The settings that have no effect on Quorate's work. Adoption copies those that all members share into `options.env`.
 *
 * @module
 */
import { boolean, duration, integer, onByDefault } from "../value_types.ts";
import { type EtcdRow, gate } from "./row.ts";

/** Makes the rows for one reason. */
const because = (why: string) => (names: readonly string[], more: Details = {}): EtcdRow => ({
  names,
  kind: "harmless",
  why,
  ...more,
});
type Details = Omit<EtcdRow, "names" | "kind" | "why">;

const logs = because("it only changes the member's log, metrics or traces");
const storage = because(
  "it only changes how fast or how much the member stores, and the Raft log protects each write",
);
const timing = because("it only changes timing, and no wait of Quorate depends on it");
const clients = because("it only changes how the member serves other clients");
const start = because("it only changes the member's own start, and Quorate waits for the result");
const unused = because("etcd reads it, and does nothing with it");

const RENAMED: Details = { traits: ["renamed"] };

export const HARMLESS: readonly EtcdRow[] = [
  logs(["ETCD_LOG_LEVEL", "ETCD_LOG_ROTATION_CONFIG_JSON", "ETCD_METRICS"]),
  logs(["ETCD_LOG_FORMAT"], { since: "3.6.0" }),
  logs(["ETCD_ENABLE_PPROF"], { type: boolean }),
  logs(["ETCD_DEBUG"], { type: boolean, removedIn: "3.5.0", instead: "ETCD_LOG_LEVEL=debug" }),
  logs(["ETCD_LOG_OUTPUT"], { type: "set", removedIn: "3.5.0", instead: "ETCD_LOG_OUTPUTS" }),
  logs(["ETCD_LOG_PACKAGE_LEVELS"], { removedIn: "3.5.0", instead: "ETCD_LOG_LEVEL" }),
  logs(["ETCD_CLIENT_DEBUG"], { traits: ["withoutFlag"] }),
  logs(["ETCD_ENABLE_DISTRIBUTED_TRACING"], { ...RENAMED, type: boolean }),
  logs([
    "ETCD_DISTRIBUTED_TRACING_ADDRESS",
    "ETCD_DISTRIBUTED_TRACING_INSTANCE_ID",
    "ETCD_DISTRIBUTED_TRACING_SERVICE_NAME",
  ], RENAMED),
  logs(["ETCD_DISTRIBUTED_TRACING_SAMPLING_RATE"], { ...RENAMED, type: integer }),
  logs(["ETCD_WARNING_APPLY_DURATION"], { ...RENAMED, type: duration }),
  // etcd 3.5 has this one under neither name.
  logs(["ETCD_WARNING_UNARY_REQUEST_DURATION"], { ...RENAMED, type: duration, since: "3.6.0" }),

  storage(["ETCD_SNAPSHOT_COUNT", "ETCD_MAX_SNAPSHOTS", "ETCD_MAX_WALS", "ETCD_BACKEND_BATCH_LIMIT"], {
    type: integer,
  }),
  storage(["ETCD_BACKEND_BATCH_INTERVAL"], { type: duration }),
  storage(["ETCD_BACKEND_BBOLT_FREELIST_TYPE"]),
  storage(["ETCD_EXPERIMENTAL_BACKEND_BBOLT_FREELIST_TYPE"], {
    removedIn: "3.5.0",
    instead: "ETCD_BACKEND_BBOLT_FREELIST_TYPE",
  }),
  storage(["ETCD_SNAPSHOT_CATCHUP_ENTRIES", "ETCD_COMPACTION_BATCH_LIMIT"], { ...RENAMED, type: integer }),
  storage(["ETCD_COMPACTION_SLEEP_INTERVAL"], { ...RENAMED, type: duration }),
  storage(["ETCD_MEMORY_MLOCK"], { ...RENAMED, type: boolean }),
  storage([gate("TxnModeWriteWithSharedBuffer")], {
    type: onByDefault,
    formerly: "ETCD_EXPERIMENTAL_TXN_MODE_WRITE_WITH_SHARED_BUFFER",
  }),

  timing([
    "ETCD_RAFT_READ_TIMEOUT",
    "ETCD_RAFT_WRITE_TIMEOUT",
    "ETCD_GRPC_KEEPALIVE_INTERVAL",
    "ETCD_GRPC_KEEPALIVE_TIMEOUT",
  ], { type: duration }),
  timing(["ETCD_COMPACT_HASH_CHECK_TIME", "ETCD_DOWNGRADE_CHECK_TIME"], { ...RENAMED, type: duration }),
  timing(["ETCD_INITIAL_ELECTION_TICK_ADVANCE"], { type: onByDefault, traits: ["firstStart"] }),

  clients(["ETCD_CORS"], { type: "set" }),
  // Only a config file has this key.
  clients(["ETCD_CLIENT_SKIP_CLIENT_SAN_VERIFICATION"], { type: boolean, traits: ["notAdopted"] }),
  clients(["ETCD_AUTH_TOKEN_TTL", "ETCD_BCRYPT_COST", "ETCD_MAX_CONCURRENT_STREAMS"], { type: integer }),
  clients(["ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL"], { ...RENAMED, type: duration }),
  clients([gate("StopGRPCServiceOnDefrag")], {
    type: boolean,
    formerly: "ETCD_EXPERIMENTAL_STOP_GRPC_SERVICE_ON_DEFRAG",
  }),
  clients([gate("FastLeaseKeepAlive")], { type: onByDefault, since: "3.7.0" }),
  clients([gate("PriorityRequest")], { type: boolean, since: "3.7.0" }),
  because("the gates that it sets are harmless")([gate("AllBeta")], { type: boolean }),

  start(["ETCD_BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES"], { ...RENAMED, type: integer }),
  start([gate("InitialCorruptCheck")], {
    type: boolean,
    formerly: "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK",
  }),
  start(["ETCD_SELF_SIGNED_CERT_VALIDITY"], { type: integer }),
  start(["ETCD_VERIFY"], { traits: ["withoutFlag"] }),
  start(["ETCD_NEXT_CLUSTER_VERSION_COMPATIBLE"], { type: boolean, removedIn: "3.5.0" }),
  because("Quorate starts no second process, and looks for other listeners itself")(
    ["ETCD_SOCKET_REUSE_PORT", "ETCD_SOCKET_REUSE_ADDRESS"],
    { type: boolean },
  ),
  because("Quorate's own rules for a change of members are stricter")(["ETCD_STRICT_RECONFIG_CHECK"], {
    type: onByDefault,
  }),

  because("only a program that embeds etcd can give it a value")(["ETCD_GRPC_ADDITIONAL_SERVER_OPTIONS"]),
  // Flags of etcd 0.4.
  unused([
    "ETCD_CLUSTER_ACTIVE_SIZE",
    "ETCD_CLUSTER_REMOVE_DELAY",
    "ETCD_CLUSTER_SYNC_INTERVAL",
    "ETCD_CONFIG",
    "ETCD_FORCE",
    "ETCD_MAX_RESULT_BUFFER",
    "ETCD_MAX_RETRY_ATTEMPTS",
    "ETCD_PEER_HEARTBEAT_INTERVAL",
    "ETCD_PEER_ELECTION_TIMEOUT",
    "ETCD_RETRY_INTERVAL",
    "ETCD_SNAPSHOT",
    "ETCD_V",
    "ETCD_VV",
  ]),
];
