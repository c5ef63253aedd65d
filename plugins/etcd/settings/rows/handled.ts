/**
 * The settings for which the plugin has code: it adapts to them, or refuses certain changes. Names that begin with `cluster.`
 * stand for what the cluster stores, by the buckets of its database.
 *
 * @module
 */
import { boolean, duration, onByDefault, urls } from "../value_types.ts";
import { type EtcdRow, FEATURE_GATES, gate, OF_FIRST_START } from "./row.ts";

const GATEWAY_TEST = "test/lab/etcd_learner_access_test.ts";
const JOIN_TEST = "test/unit/etcd/settings/like_peers_test.ts";
const TRAITS_TEST = "test/unit/etcd/settings/table_test.ts";

const DISCOVERY = {
  kind: "forbids",
  changes: "a join or repair of that node",
  why: "etcd exits if it also has the member list that a join needs",
  traits: [...OF_FIRST_START, "mayListMembers"],
  test: "test/unit/etcd/settings/unwritable_settings_test.ts",
} as const;

export const FORBIDS: readonly EtcdRow[] = [
  { names: ["ETCD_DISCOVERY"], ...DISCOVERY, removedIn: "3.7.0" },
  { names: ["ETCD_DISCOVERY_SRV"], ...DISCOVERY },
  { names: ["ETCD_DISCOVERY_ENDPOINTS"], ...DISCOVERY, since: "3.6.0" },
  {
    names: ["ETCD_PROXY"],
    kind: "forbids",
    changes: "a join or repair of that node",
    why: "on an empty disk, etcd starts as a proxy",
    traits: ["notAdopted", "notCopied"],
    removedIn: "3.6.0",
    test: "test/unit/etcd/settings/unwritable_settings_test.ts",
  },
  {
    names: ["ETCD_FORCE_NEW_CLUSTER"],
    kind: "forbids",
    changes: "each start of that member, unless Quorate can turn the setting off",
    why: "the member would remove all others",
    type: boolean,
    traits: ["computed", "notCompared"],
    test: "test/local/etcd/settings/force_new_cluster_test.ts",
  },
  {
    names: ["ETCD_ENABLE_GRPC_GATEWAY"],
    kind: "forbids",
    changes: "joins and repairs with passwords on 3.6 or later, if it is off on the joiner or on all voters",
    why: "only the gateway reports the status of such a learner",
    type: onByDefault,
    test: "test/local/etcd/settings/effective_settings_test.ts",
  },
  {
    names: ["ETCD_LISTEN_CLIENT_HTTP_URLS"],
    kind: "forbids",
    changes: "joins and repairs with passwords on 3.6 or later, if the joiner reaches no voter at these URLs",
    why: "the check of such a learner needs a token from a voter's gateway",
    type: urls,
    traits: ["listener"],
    test: GATEWAY_TEST,
  },
  {
    names: ["ETCD_CLIENT_CERT_ALLOWED_HOSTNAME"],
    kind: "forbids",
    changes: "the join of a node whose client certificate has none of these names",
    why: "the new member would reject Quorate's checks",
    type: "set",
    test: GATEWAY_TEST,
  },
  {
    names: ["ETCD_PEER_CERT_ALLOWED_CN", "ETCD_PEER_CERT_ALLOWED_HOSTNAME"],
    kind: "forbids",
    changes: "the join of a node whose peer certificate has none of these names",
    why: "the members would reject the new member",
    type: "set",
    test: "test/lab/etcd_peer_trust_test.ts",
  },
  {
    names: ["ETCD_PEER_CRL_FILE", "ETCD_CLIENT_CRL_FILE"],
    kind: "forbids",
    changes: "a start with 3.6 or later, if the list is in PEM format or has version 1",
    why: "etcd would reject every connection",
    test: "test/local/etcd/settings/effective_settings_test.ts",
  },
  {
    names: ["ETCD_AUTH_TOKEN"],
    kind: "forbids",
    changes:
      "with passwords, the join of a node with another kind of token than the voters, or a new one with another key",
    why: "it would reject the voters' tokens, and Quorate copies no keys",
    test: JOIN_TEST,
  },
];

export const HANDLED: readonly EtcdRow[] = [
  {
    names: ["ETCD_HOST_WHITELIST"],
    kind: "handled",
    why: "the gateway rejects other host names, so the check sends one of these",
    type: "set",
    test: GATEWAY_TEST,
  },
  {
    names: ["ETCD_LISTEN_METRICS_URLS"],
    kind: "handled",
    why: "the check asks there whether a silent member has a leader, and a new address changes these URLs",
    type: urls,
    traits: ["listener"],
    test: "test/local/etcd/addresses_test.ts",
  },
  {
    names: ["ETCD_GRPC_KEEPALIVE_MIN_TIME"],
    kind: "handled",
    why:
      "etcd closes the connection of a client that pings more often, as etcdctl would during a defragmentation",
    type: duration,
    test: "test/unit/etcd/defrag_test.ts",
  },
  {
    names: ["ETCD_LOG_OUTPUTS"],
    kind: "handled",
    why:
      "etcd exits if it cannot open a log file, and the test start writes none, so Quorate tests its folder",
    type: "set",
    test: "test/local/etcd/log_files_test.ts",
  },
  {
    names: ["ETCD_ENABLE_LOG_ROTATION"],
    kind: "handled",
    why: "it needs a log file, so the test start turns it off",
    type: boolean,
    test: "test/local/etcd/preflight_test.ts",
  },
  {
    names: [FEATURE_GATES],
    kind: "handled",
    why: "each gate in it is compared and written as a setting of its own",
    since: "3.6.0",
    instead: "ETCD_EXPERIMENTAL_… for each feature",
    test: JOIN_TEST,
  },
  {
    names: [gate("SetMemberLocalAddr")],
    kind: "handled",
    why: "the member connects from its advertised address, and so does the test of its certificate",
    type: boolean,
    test: TRAITS_TEST,
  },
  {
    names: ["ETCD_LOGGER", "ETCD_V2_DEPRECATION"],
    kind: "handled",
    why: "later versions exit on an earlier value, so an upgrade is refused until it is changed",
    test: TRAITS_TEST,
  },
  {
    names: ["cluster.auth", "cluster.authUsers", "cluster.authRoles"],
    kind: "handled",
    why: "Quorate logs in with options.ctlEnv or its certificate, and tests that it has the role root",
    test: "test/lab/etcd_auth_test.ts",
  },
  {
    names: ["cluster.alarm"],
    kind: "handled",
    why: "NOSPACE and CORRUPT stop writes, so each check reads them",
    test: "test/local/etcd/alarm_advice_test.ts",
  },
  {
    names: ["cluster.cluster"],
    kind: "handled",
    why: "the cluster's version and a pending downgrade decide which versions may start",
    test: "test/unit/etcd/versions_test.ts",
  },
  {
    names: ["cluster.members", "cluster.members_removed"],
    kind: "handled",
    why: "it is the member list, which is also read from the disk of a stopped member",
    test: "test/local/etcd/disk_identity_test.ts",
  },
  {
    names: ["cluster.key", "cluster.lease", "cluster.meta"],
    kind: "handled",
    why: "a recovery raises the revision, and revokes short leases",
    test: "test/lab/etcd_recovery_clients_test.ts",
  },
];
