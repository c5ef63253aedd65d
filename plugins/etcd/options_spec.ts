/**
 * The schema of `options:` for an etcd service.
 *
 * @module
 */
import { containerOption, issueOption, type OptionsSpec } from "quorate";

/**
 * ETCD_* variables that follow from the other options or from the state of the cluster. A write-ahead log elsewhere
 * would stay behind when the data directory is set aside.
 */
const OWN = [
  "NAME",
  "DATA_DIR",
  "WAL_DIR",
  "INITIAL_.*",
  "LISTEN_(?:CLIENT|PEER)_URLS",
  "ADVERTISE_CLIENT_URLS",
  "DISCOVERY.*",
  "FORCE_NEW_CLUSTER",
  "(?:PEER_)?(?:CERT_FILE|KEY_FILE|CLIENT_CERT_AUTH)",
  "PEER_TRUSTED_CA_FILE",
];

const VERSION = "^v?3\\.[0-9]+\\.[0-9]+$";
/** Lines of sha256sum: one release archive, or packages. */
const FILE = "[0-9a-fA-F]{64} +\\*?[^\\s~*][^\\n]*";
const PACKAGE = `${FILE}\\.(?:deb|rpm)`;

export const etcdOptions = {
  unit: {
    kind: "string",
    doc: "The systemd unit that runs etcd.",
    default: "etcd.service",
    pattern: "^[A-Za-z0-9:_.@\\\\-]+\\.service$",
    example: "etcd.service",
    exclusive: "unit",
  },
  dataDir: {
    kind: "path",
    doc: "The data directory. Old data is renamed, not deleted.",
    default: "/var/lib/etcd/default",
    exclusive: "path",
  },
  container: containerOption,
  envFile: {
    kind: "path",
    doc: "The unit's environment file. Quorate changes only its own lines.",
    default: "/etc/default/etcd",
    exclusive: "path",
  },
  clientPort: {
    kind: "integer",
    doc: "The port of client URLs.",
    default: 2379,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  peerPort: {
    kind: "integer",
    doc: "The port of peer URLs.",
    default: 2380,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  ctlEnv: {
    kind: "path",
    doc: "A file of ETCDCTL_* variables on the node. The credentials in it stay there.",
  },
  user: {
    kind: "string",
    doc: "The user that runs etcd, if the node has no unit and Quorate writes one.",
    default: "etcd",
    pattern: "^[a-z_][a-z0-9_-]{0,31}$",
    example: "etcd",
  },
  binary: { kind: "path", doc: "The etcd binary on the node.", default: "/usr/bin/etcd" },
  tls: {
    kind: "group",
    doc: "Certificates on the node; with them, all URLs are https.",
    options: {
      ca: { kind: "path", doc: "The CA that signed the server and client certificates.", required: true },
      cert: { kind: "path", doc: "The server certificate.", required: true },
      key: { kind: "path", doc: "The key of the server certificate.", required: true },
      clientCert: {
        kind: "path",
        doc: "The client certificate of etcdctl on the node. Default: cert.",
        needs: "clientKey",
      },
      clientKey: { kind: "path", doc: "The key of clientCert.", needs: "clientCert" },
      peerCa: { kind: "path", doc: "The CA that signed the peer certificates. Default: ca." },
      peerCert: { kind: "path", doc: "The peer certificate. Default: cert.", needs: "peerKey" },
      peerKey: { kind: "path", doc: "The key of peerCert.", needs: "peerCert" },
      clientCertAuth: {
        kind: "boolean",
        doc:
          "Whether clients must show a certificate signed by ca. To turn this off on existing members, also set " +
          "ETCD_TRUSTED_CA_FILE: none under env.",
        default: true,
      },
      peerClientCertAuth: {
        kind: "boolean",
        doc:
          "The value of ETCD_PEER_CLIENT_CERT_AUTH. Peers must show a certificate signed by peerCa in any case.",
      },
      issue: issueOption,
    },
  },
  archives: {
    kind: "map",
    doc:
      "For upgrades and new nodes: release archives, or .deb or .rpm packages, on the management node, by " +
      "version. Each value is the output of sha256sum.",
    keys: VERSION,
    example: "3.6.17",
    values: `^(?:${FILE}|${PACKAGE}(?:\n${PACKAGE})*)\n?$`,
    valueExample: "the output of `sha256sum` for one release archive, or for packages",
  },
  installCommands: {
    kind: "map",
    doc:
      "Your own install command for each version, as an alternative to archives. The command runs on the node and installs etcd at `binary`.",
    keys: VERSION,
    example: "3.6.17",
  },
  configureMembers: {
    kind: "boolean",
    doc: "true: keep the settings of members as in this config. false: configure only nodes that join.",
    default: true,
  },
  env: {
    kind: "map",
    doc: "More ETCD_* variables to keep in envFile.",
    keys: `^ETCD_(?!(?:${OWN.join("|")})$)[A-Z0-9_]+$`,
    example: "ETCD_QUOTA_BACKEND_BYTES, not one that the other options set",
    default: {},
  },
} as const satisfies OptionsSpec;
