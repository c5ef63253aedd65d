/**
 * The settings with which a member does harm if its value differs from that of its peers. A joiner gets the peers' value.
 *
 * @module
 */
import { boolean, DEFAULT_QUOTA, duration, integer, onByDefault, quota, retention } from "../value_types.ts";
import { type EtcdRow, gate } from "./row.ts";

const OFF = { kind: "equal", default: "false", type: boolean } as const;

const LEADER_COMPACTS = "the leader compacts the history of all members by its own values";
const REJECTS_REQUESTS = "a member with a lower limit rejects requests that the others accept";
const LEADER_CHECKS =
  "only the leader looks for corrupt data, so the check stops while a member without it leads";
const NO_COMMON_TLS =
  "a member with another choice rejects peers and clients, or accepts what the others forbid";
const NO_V2 = "a member without the v2 API rejects the clients that use it";

export const EQUAL: readonly EtcdRow[] = [
  {
    names: ["ETCD_QUOTA_BACKEND_BYTES"],
    kind: "equal",
    default: DEFAULT_QUOTA,
    type: quota,
    why: "the member with the lowest quota raises the alarm NOSPACE, which stops the writes of all",
  },
  { names: ["ETCD_AUTO_COMPACTION_MODE"], kind: "equal", default: "periodic", why: LEADER_COMPACTS },
  {
    names: ["ETCD_AUTO_COMPACTION_RETENTION"],
    kind: "equal",
    default: "0",
    type: retention,
    why: LEADER_COMPACTS,
  },
  {
    names: ["ETCD_HEARTBEAT_INTERVAL"],
    kind: "equal",
    default: "100",
    type: integer,
    why: "followers start elections if the leader sends its heartbeats less often than they expect",
  },
  {
    names: ["ETCD_ELECTION_TIMEOUT"],
    kind: "equal",
    default: "1000",
    type: integer,
    why: "a member with a shorter timeout starts elections during delays that the others tolerate",
  },
  {
    // 3.4 has another default (like_peers.ts).
    names: ["ETCD_PRE_VOTE"],
    kind: "equal",
    default: "true",
    type: onByDefault,
    why: "a member without pre-vote deposes the leader each time that it returns from a partition",
  },
  {
    names: ["ETCD_MAX_REQUEST_BYTES"],
    kind: "equal",
    default: "1572864",
    type: integer,
    why: REJECTS_REQUESTS,
  },
  { names: ["ETCD_MAX_TXN_OPS"], kind: "equal", default: "128", type: integer, why: REJECTS_REQUESTS },
  {
    names: ["ETCD_MAX_LEARNERS"],
    kind: "equal",
    default: "1",
    type: integer,
    since: "3.6.0",
    why: "each member applies its own limit to a new learner, so their member lists can diverge",
  },
  {
    names: ["ETCD_UNSAFE_NO_FSYNC"],
    ...OFF,
    why: "a member without fsync acknowledges writes that a power cut erases",
  },
  {
    names: [gate("LeaseCheckpoint")],
    ...OFF,
    formerly: "ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT",
    why: "a leader without checkpoints lets the next election extend all leases",
  },
  {
    names: [gate("LeaseCheckpointPersist")],
    ...OFF,
    formerly: "ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT_PERSIST",
    why: "a member that stores no checkpoints extends all leases if it leads after a restart",
  },
  {
    names: [gate("CompactHashCheck")],
    ...OFF,
    formerly: "ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED",
    why: LEADER_CHECKS,
  },
  {
    names: ["ETCD_CORRUPT_CHECK_TIME"],
    kind: "equal",
    default: "0s",
    type: duration,
    traits: ["renamed"],
    why: LEADER_CHECKS,
  },
  {
    names: [gate("AllAlpha")],
    ...OFF,
    since: "3.6.0",
    why: "it turns on lease checkpoints and the leader's check for corrupt data",
  },
  { names: ["ETCD_CIPHER_SUITES"], kind: "equal", default: "", type: "set", why: NO_COMMON_TLS },
  { names: ["ETCD_TLS_MIN_VERSION"], kind: "equal", default: "TLS1.2", why: NO_COMMON_TLS },
  { names: ["ETCD_TLS_MAX_VERSION"], kind: "equal", default: "", why: NO_COMMON_TLS },
  {
    // Only a config file has this key (config_file/defaults.ts).
    names: ["ETCD_CLIENT_CERT_ALLOWED_CN"],
    kind: "equal",
    default: "",
    type: "set",
    traits: ["notAdopted"],
    yieldsToRepair: true,
    why: "a member without it admits clients that the others reject",
  },
  {
    names: ["ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION"],
    ...OFF,
    traits: ["renamed"],
    why: "a member without it rejects peers whose certificates lack the address from which they connect",
  },
  { names: ["ETCD_ENABLE_V2"], ...OFF, removedIn: "3.6.0", why: NO_V2 },
  { names: ["ETCD_EXPERIMENTAL_ENABLE_V2V3"], kind: "equal", default: "", removedIn: "3.6.0", why: NO_V2 },
];
