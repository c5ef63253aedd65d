/**
 * The schema of `options:` for a service of KRaft controllers. Every run loads this file, so it imports nothing else of the plugin.
 *
 * @module
 */
import { type OptionsSpec, packageOptions } from "quorate";

/** Keys that decide a controller's identity, its quorum, or how Quorate reaches it. */
const RESERVED_KEYS = [
  "process\\.roles",
  "(node|broker)\\.id",
  "controller\\.quorum\\.(voters|bootstrap\\.servers|auto\\.join\\.enable)",
  "controller\\.listener\\.names",
  "(advertised\\.)?listeners",
  "listener\\.security\\.protocol\\.map",
  "(metadata\\.)?log\\.dirs?",
  "metadata\\.max\\.idle\\.interval\\.ms",
];
/**
 * Keys of secrets that the config format rejects. This pattern does no masking (src/model/text/secret.ts does). It must not grow, because a
 * valid config has to keep loading.
 */
const SECRET_KEYS = ".*(password|secret|jaas\\.config|\\.key)";

export const kafkaKraftOptions = {
  ids: {
    kind: "map",
    doc:
      "A map from node name to `node.id`, in quotes. No broker may have one of these ids. A node that is left out keeps the id in its properties file.",
    keys: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
    example: "n1",
    values: "^(0|[1-9][0-9]{0,8})$",
    valueExample: '"3001"',
    sample: { n1: "3001", n2: "3002", n3: "3003" },
    default: {},
  },
  home: {
    kind: "path",
    doc: "Kafka's installation, with the folder `bin`; `/usr` for Confluent's packages.",
    default: "/opt/kafka",
  },
  unit: {
    kind: "string",
    doc: "The systemd unit of the controller. Quorate writes it on a node that has none.",
    default: "kafka-controller.service",
    pattern: "^[A-Za-z0-9:_.@-]+\\.service$",
    example: "kafka-controller.service",
    exclusive: "unit",
  },
  user: {
    kind: "string",
    doc: "The user in a unit that Quorate writes.",
    default: "kafka",
    pattern: "^[a-z_][a-z0-9_-]*$",
    example: "kafka",
  },
  config: {
    kind: "path",
    doc: "The controller's properties file, as the unit names it.",
    default: "/etc/kafka/controller.properties",
    exclusive: "path",
  },
  dataDir: {
    kind: "path",
    doc: "The directory of the metadata log: `metadata.log.dir`, or the first in `log.dirs`.",
    default: "/var/lib/kafka-controller/data",
    exclusive: "path",
  },
  listener: {
    kind: "string",
    doc: "The first name in `controller.listener.names`.",
    default: "CONTROLLER",
    pattern: "^[A-Z][A-Z0-9_-]*$",
    example: "CONTROLLER",
  },
  port: {
    kind: "integer",
    doc: "The port of that listener.",
    default: 9093,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  settings: {
    kind: "map",
    doc: "More properties to keep in that file. A change restarts the controllers, one at a time.",
    // Any property name, except the reserved and the secret ones.
    keys: `^(?!(?:${[...RESERVED_KEYS, SECRET_KEYS].join("|")})$)[A-Za-z][A-Za-z0-9_.-]*$`,
    example:
      "num.io.threads; secrets and keys for ids, roles, voters, listeners or directories are not allowed",
    // Printable ASCII without backslashes, and without a space at either end.
    values: "^(?! )[ -\\[\\]-~]*(?<! )$",
    valueExample: '"8": a number needs quotes. Use only ASCII, and no backslashes',
    default: {},
  },
  unofficialRecovery: {
    kind: "boolean",
    doc: "Allows `recover` after a lost majority, by a method that Apache Kafka does not support.",
  },
  convertStaticQuorum: {
    kind: "boolean",
    doc:
      "Makes a static quorum dynamic, so that its voters can change. It needs Kafka 4.1 or later, and cannot be undone.",
    default: false,
  },
  ...packageOptions({
    versions: "[0-9]+\\.[0-9]+\\.[0-9]+",
    example: "4.4.0",
    files: "/srv/kafka_4.4.0-1_all.deb",
    installs:
      "Kafka in `home`, for example by switching a symbolic link. It must not write into the jars of the running controller.",
  }),
} as const satisfies OptionsSpec;
