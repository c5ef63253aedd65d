/**
 * The schema of `options:` for a ZooKeeper service.
 *
 * @module
 */
import { containerOption, issueOption, type OptionsSpec, packageOptions } from "quorate";
import { namesWith, patternOf } from "./settings/table.ts";

/** Patterns for the keys of zoo.cfg that `options.settings` must not set. */
const DERIVED = namesWith("derived").map(patternOf);

export const zookeeperOptions = {
  unit: {
    kind: "string",
    doc: "The systemd unit that runs ZooKeeper. If a node has no such unit, Quorate creates it.",
    default: "zookeeper.service",
    pattern: "^[A-Za-z0-9:_.@\\\\-]+\\.service$",
    example: "zookeeper.service",
    exclusive: "unit",
    perNode: true,
  },
  initScript: {
    kind: "boolean",
    doc:
      "Set to true if systemd generates the unit from an init script, as it does for Debian's zookeeperd. Default: false.",
  },
  container: containerOption,
  dataDir: {
    kind: "path",
    doc: "The data directory, which contains the myid file. Old data is renamed, not deleted.",
    default: "/var/lib/zookeeper/data",
    exclusive: "path",
    perNode: true,
  },
  dataLogDir: {
    kind: "path",
    doc:
      "The directory of the transaction logs, if they are stored separately, such as on a dedicated disk. Default: the data " +
      "directory.",
    exclusive: "path",
    perNode: true,
  },
  config: {
    kind: "path",
    doc:
      "The path of zoo.cfg. ZooKeeper must be able to write to the folder of this file, because it keeps the dynamic configuration there.",
    default: "/etc/zookeeper/quorate/zoo.cfg",
    exclusive: "path",
    perNode: true,
  },
  membership: {
    kind: "string",
    doc:
      "dynamic: the ensemble keeps its own list of servers (reconfigEnabled=true). static: the list is in the zoo.cfg of " +
      "each server, and Quorate changes it there, one server after the other.",
    default: "dynamic",
    pattern: "^(dynamic|static)$",
    example: "dynamic or static",
  },
  allowPause: {
    kind: "boolean",
    doc:
      "For a static ensemble. true: Quorate may stop the service for a few seconds to remove or replace a dead server, or to add a " +
      "third one, if the quorum needs every running server. No data is at risk. Default: false.",
  },
  clientPort: {
    kind: "integer",
    doc: "The port for clients.",
    default: 2181,
    min: 1,
    max: 65535,
    exclusive: "port",
    perNode: true,
  },
  clientPortBound: {
    kind: "boolean",
    doc:
      "true: each server listens for clients on only one address. New servers use the address of their node. Default: false (listen on all addresses).",
  },
  clientTls: {
    kind: "boolean",
    doc: "Set to true if clients must use TLS. clientPort then means secureClientPort. Quorate " +
      "connects with the server's trust store and, unless ssl.clientAuth is none, its key, which must be a PEM file. Default: false.",
  },
  tls: {
    kind: "group",
    doc: "Certificates for the PEM key stores and trust stores that are configured under `settings`.",
    options: { issue: issueOption },
  },
  clientSasl: {
    kind: "path",
    doc:
      "A JAAS file on the node, if clients must log in with SASL. Quorate logs in as the user in the file's Client section " +
      "(DigestLoginModule). Default: no login.",
  },
  quorumPort: {
    kind: "integer",
    doc: "The port on which followers connect to the leader.",
    default: 2888,
    min: 1,
    max: 65535,
    exclusive: "port",
    perNode: true,
  },
  electionPort: {
    kind: "integer",
    doc: "The port of leader elections.",
    default: 3888,
    min: 1,
    max: 65535,
    exclusive: "port",
    perNode: true,
  },
  auth: {
    kind: "path",
    doc:
      "A file on the node with a login, such as `digest super:PASSWORD`. A dynamic ensemble needs a super user. By default, Quorate creates a super user on each " +
      "node. This default works only if Quorate also created the systemd unit.",
    perNode: true,
  },
  ensemble: {
    kind: "string",
    doc: "For an adopted ensemble: its name and the highest server id ever used, as NAME HIGHEST. The " +
      "first apply stores both in the znode /quorate. After that, this option has no effect.",
    pattern: "^[0-9A-Za-z]{1,64} [0-9]{1,3}$",
    example: "5f3c09a1 3",
  },
  unnamedData: {
    kind: "map",
    doc:
      "With `ensemble`: a map from node name to `myid`, in quotes, for servers that did not serve, or were unreachable, during `init --from`. " +
      "Their data counts as this ensemble's until it gets its name.",
    keys: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
    example: "n1",
    values: "^(0|[1-9][0-9]{0,2})$",
    valueExample: '"1"',
  },
  goneServers: {
    kind: "map",
    doc:
      "With `ensemble`: a map from node name to server id, in quotes, for hosts that were lost for good before the first apply. " +
      "The ensemble then gets its name without them. Keep these hosts powered off until they are replaced.",
    keys: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
    example: "n3",
    values: "^(0|[1-9][0-9]{0,2})$",
    valueExample: '"3"',
  },
  user: {
    kind: "string",
    doc:
      "The user that runs ZooKeeper. Applies only if an init script starts ZooKeeper, or if Quorate creates the unit.",
    default: "zookeeper",
    pattern: "^[a-z_][a-z0-9_-]{0,31}$",
    example: "zookeeper",
    perNode: true,
  },
  java: {
    kind: "path",
    doc: "The Java binary on the node, version 9 or later. ZooKeeper 3.10 needs 17 or later.",
    default: "/usr/bin/java",
    perNode: true,
  },
  classPath: {
    kind: "string",
    doc: "The class path for ZooKeeper's shell, and for units that Quorate writes.",
    default: "/etc/zookeeper/conf:/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar",
    pattern: "^[A-Za-z0-9_./:*+@-]+$",
    example: "/opt/zookeeper/conf:/opt/zookeeper/lib/*",
    perNode: true,
  },
  jvm: {
    kind: "string",
    doc: "Java flags for units that Quorate writes.",
    default: "-Xmx512m -XX:+ExitOnOutOfMemoryError -Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    pattern: "^[A-Za-z0-9_./:=+,* -]*$",
    example: "-Xmx2g",
  },
  configureMembers: {
    kind: "boolean",
    doc:
      "true: keep the settings of all members in line with this config. false: configure only nodes that join.",
    default: true,
  },
  settings: {
    kind: "map",
    doc: "More settings to keep in zoo.cfg. Their values must not contain spaces or quotes.",
    keys: `^(?!(?:${DERIVED.join("|")})$)[A-Za-z0-9_.-]+$`,
    example: "autopurge.purgeInterval; a key is not allowed here if another option sets it",
    default: {},
  },
  ...packageOptions({
    versions: "3\\.[0-9]+\\.[0-9]+",
    example: "3.9.6",
    files: "/srv/libzookeeper-java_3.9.6-1_all.deb",
    installs: "ZooKeeper's jars in `classPath`. " +
      "The command must replace the files (`install`, `mv`), not write into them (`cp`): the running server still reads them.",
  }),
} as const satisfies OptionsSpec;
