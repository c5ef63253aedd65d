/**
 * The settings that the plugin's code deals with, and those that forbid changes.
 *
 * @module
 */
import { forTls } from "./own.ts";
import { exactly, javaBoolean, names, type ZooKeeperRow } from "./row.ts";

const JOINER = "test/unit/zookeeper/joiner_test.ts";
const JOIN_SETTINGS = "test/unit/zookeeper/join_settings_test.ts";
const LIMITS = "test/unit/zookeeper/limiting_settings_test.ts";
const FULL_SERVER = "test/local/zookeeper/unserved_probe_test.ts";
const CONFIG_STEPS = "test/local/zookeeper/config_steps_test.ts";

export const HANDLED_ROWS: readonly ZooKeeperRow[] = [
  // Members
  {
    names: ["server.*", "dynamicConfigFile"],
    kind: "handled",
    traits: ["onlyInFile", "derived", "listed"],
    why: "Quorate writes the list of servers",
    test: CONFIG_STEPS,
  },
  {
    names: ["peerType"],
    kind: "handled",
    traits: ["onlyInFile", "derived", "listed"],
    why: "the role in the list of servers overrides it",
    test: "test/lab/zookeeper_first_start_test.ts",
  },
  {
    names: ["group.*", "weight.*"],
    kind: "forbids",
    traits: ["onlyInFile", "derived", "listed"],
    changes: "changing the members",
    why: "a quorum is not a plain majority",
    test: "test/files/zookeeper/static_list_test.ts",
  },
  {
    names: ["reconfigEnabled"],
    kind: "forbids",
    type: "boolean",
    traits: ["onlyInFile", "derived"],
    changes: "changing the members, if it contradicts `membership:`",
    why: "it decides where the list of servers is stored",
    test: "test/files/zookeeper/static_list_test.ts",
  },
  {
    names: ["standaloneEnabled"],
    kind: "forbids",
    type: "boolean",
    traits: ["onlyInFile", "derived"],
    changes: "shrinking a dynamic ensemble to one voter, if Quorate cannot set it to `false` first",
    why: "the leader rejects such a list",
    test: LIMITS,
  },
  {
    names: ["oraclePath"],
    kind: "forbids",
    traits: ["onlyInFile"],
    changes: "changing the members from or to two voters",
    why: "one of two servers can be a quorum",
    test: JOIN_SETTINGS,
  },
  {
    names: ["leaderServes"],
    kind: "forbids",
    type: exactly("no"),
    changes: "with `no`: a single voter, and changing the members of a static ensemble",
    why: "such a leader answers no client, and does not report its list",
    test: LIMITS,
  },
  {
    names: ["DigestAuthenticationProvider.enabled"],
    kind: "forbids",
    type: javaBoolean,
    changes: "with `false`: changing the members as a digest super user",
    why: "the servers reject that login",
    test: LIMITS,
  },

  // A server's first start
  {
    names: ["db.autocreate"],
    kind: "handled",
    type: javaBoolean,
    traits: ["derived"],
    why: "an empty server gets `false`, so that it does not vote",
    test: CONFIG_STEPS,
  },
  {
    names: ["datadir.autocreate"],
    kind: "handled",
    type: javaBoolean,
    why: "a server with a log disk gets `false`, so that it does not start without that disk",
    test: "test/unit/zookeeper/refusal_advice_test.ts",
  },
  {
    names: ["syncEnabled"],
    kind: "handled",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "an observer without a log would have a gap as a voter, so a joiner gets observer.syncEnabled",
    test: JOINER,
  },
  {
    names: ["observer.syncEnabled", "observer.election.DelayMs", "observer.reconnectDelayMs"],
    kind: "handled",
    why: "voters ignore it, and a joiner gets the default",
    test: JOINER,
  },
  {
    names: ["observerMasterPort"],
    kind: "handled",
    type: "integer",
    traits: ["onlyInFile"],
    why: "only followers open that port, so a joiner follows the leader if none has it",
    test: JOINER,
  },
  {
    names: ["authProvider.*"],
    kind: "handled",
    traits: ["openEnded", "inherited"],
    why: "a server rejects the ACLs of a provider that it lacks, so a joiner gets its peers' providers",
    test: JOINER,
  },
  {
    names: forTls("protocol enabledProtocols ciphersuites crl ocsp"),
    kind: "handled",
    traits: ["inherited"],
    why: "a joiner gets its peers' value, so that it can connect, and rejects the same certificates",
    test: JOINER,
  },
  {
    names: ["forceSnapshotSync"],
    kind: "handled",
    why: "it can revive an uncommitted write, so Quorate reports it, and compares the logs before a restart",
    test: "test/lab/zookeeper_history_test.ts",
  },
  {
    names: ["fastleader.minNotificationInterval"],
    kind: "handled",
    why: "Quorate's units have it, for faster elections",
    test: "test/local/zookeeper/documented_commands_test.ts",
  },

  // The connections between servers
  {
    names: ["quorumListenOnAllIPs"],
    kind: "handled",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "without it, Quorate refuses a restart that would leave a server listening only on loopback",
    test: "test/local/zookeeper/own_line_test.ts",
  },
  {
    names: ["sslQuorum", "portUnification"],
    kind: "handled",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "TLS is switched in three rounds, and a server that could not connect is refused",
    test: "test/unit/zookeeper/quorum_tls_test.ts",
  },
  {
    names: names(`ssl.quorum.hostnameVerification ssl.quorum.clientHostnameVerification
      ssl.quorum.allowReverseDnsLookup ssl.quorum.clientAuth`),
    kind: "handled",
    why: "it decides which names Quorate requires in the servers' certificates",
    test: "test/lab/zookeeper_releases_tls_test.ts",
  },
  {
    names: ["quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"],
    kind: "handled",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "a server that could not log in to the others is refused",
    test: JOIN_SETTINGS,
  },
  {
    names: ["quorum.auth.kerberos.servicePrincipal"],
    kind: "forbids",
    traits: ["onlyInFile"],
    changes: "with `_HOST`: adding a host",
    why: "servers accept only the hosts that their list had when they started",
    test: JOIN_SETTINGS,
  },
  {
    names: ["fips-mode"],
    kind: "forbids",
    type: javaBoolean,
    traits: ["beforeUpgrade", "inherited"],
    changes:
      "with SASL passwords between servers: a join or an upgrade with 3.9.4 or later, unless it is false",
    why: "FIPS mode rejects DIGEST-MD5",
    test: LIMITS,
  },

  // The node check
  {
    names: ["4lw.commands.whitelist"],
    kind: "handled",
    type: "set",
    why: "a static ensemble gets the word `conf` before its members change",
    test: "test/unit/zookeeper/conf_word_test.ts",
  },
  {
    names: ["localSessionsEnabled"],
    kind: "handled",
    type: "boolean",
    traits: ["onlyInFile"],
    why: "a local session proves no quorum, so the check sends a write",
    test: "test/local/zookeeper/read_test.ts",
  },
  {
    names: ["-Dreadonlymode.enabled"],
    kind: "handled",
    why: "a read-only server counts as one that finds no majority",
    test: FULL_SERVER,
  },
  {
    names: ["maxClientCnxns"],
    kind: "handled",
    type: "integer",
    traits: ["onlyInFile", "connections"],
    why: "a full server closes connections, so its health is unknown, and it is not restarted",
    test: FULL_SERVER,
  },
  {
    names: ["maxCnxns", "connection_throttle_tokens"],
    kind: "handled",
    why: "a full server closes connections, so its health is unknown, and it is not restarted",
    test: FULL_SERVER,
  },
  {
    names: ["ssl.clientAuth"],
    kind: "handled",
    why: "unless it is `none`, the check presents the server's certificate",
    test: "test/local/zookeeper/client_tls_test.ts",
  },
  {
    names: ["superUser", "superUser.*"],
    kind: "handled",
    traits: ["openEnded"],
    why: "Quorate can change the members as this SASL user",
    test: "test/local/zookeeper/login_test.ts",
  },

  // Files
  {
    names: ["autopurge.purgeInterval"],
    kind: "handled",
    type: "integer",
    traits: ["onlyInFile", "hours"],
    why: "Quorate warns if nothing deletes old logs",
    test: "test/local/zookeeper/plan_test.ts",
  },
  {
    names: ["digest.enabled"],
    kind: "handled",
    type: javaBoolean,
    why:
      "servers with and without digests work together, and a copy of the data is read with the server's value",
    test: "test/local/zookeeper/copy_needs_test.ts",
  },
];
